package org.remora.socket;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.Authentication;
import org.remora.socket.wire.Handshake;

/**
 * Keys that both ends of a connection were given beforehand. When the connection is made, each end
 * proves to the other that it knows the key, by an HMAC-SHA256 over fresh nonces of both ends.
 *
 * <p>For closed networks only: the data that follows is neither encrypted nor authenticated, so an
 * attacker on the path can read and change it. {@link TlsSecurity} is for networks where that may
 * happen.
 */
public final class PreSharedKeys implements Security {
  /** The shortest key, in bytes. A shorter one could be guessed from an observed handshake. */
  public static final int KEY_BYTES_MIN = 16;

  private final byte @Nullable [] secret;
  private final Map<Identity, byte[]> keys;

  /** Whether {@link #secret} is the secret of the clients, and not that of the members. */
  final boolean isOfClient;

  private PreSharedKeys(byte @Nullable [] secret, Map<Identity, byte[]> keys, boolean isOfClient) {
    this.isOfClient = isOfClient;
    this.secret = secret;
    this.keys = keys;
  }

  /**
   * One secret for a group whose members trust each other, because anybody who knows it can
   * impersonate any of them. The key of each pair is derived from the secret.
   *
   * @throws IllegalArgumentException if it is shorter than {@value #KEY_BYTES_MIN} bytes
   */
  public static PreSharedKeys ofGroup(byte[] secret) {
    return new PreSharedKeys(checked(secret), Map.of(), false);
  }

  /**
   * The keys of a {@link SocketGuest} that has only the {@link #clientSecret} of a group. It can
   * call the group's processes, but cannot connect as a member.
   *
   * @throws IllegalArgumentException if it is shorter than {@value #KEY_BYTES_MIN} bytes
   */
  public static PreSharedKeys ofClient(byte[] clientSecret) {
    return new PreSharedKeys(checked(clientSecret), Map.of(), true);
  }

  /** Derives the secret of a group's clients. It does not reveal the group's secret. */
  public static byte[] clientSecret(byte[] groupSecret) {
    return Authentication.hmac(
        checked(groupSecret), "remora clients".getBytes(StandardCharsets.UTF_8));
  }

  /** The key that {@code self} shares with the clients of its group; null if there is none. */
  byte @Nullable [] clientKey(Identity self) {
    return secret == null ? null : ofClient(clientSecret(secret)).key(self, Handshake.GUEST);
  }

  /**
   * The keys that this end shares with each other member; members without a key are refused. With a
   * key per pair no member can impersonate another.
   *
   * @throws IllegalArgumentException if one is shorter than {@value #KEY_BYTES_MIN} bytes
   */
  public static PreSharedKeys ofPairs(Map<Identity, byte[]> keys) {
    Map<Identity, byte[]> copy = new HashMap<>();
    keys.forEach((peer, key) -> copy.put(Objects.requireNonNull(peer), checked(key)));
    return new PreSharedKeys(null, copy, false);
  }

  /** The key that {@code self} shares with {@code peer}; null if there is none. */
  byte @Nullable [] key(Identity self, Identity peer) {
    byte[] group = secret;
    if (group == null) {
      return keys.get(peer);
    }
    String one = self.uri();
    String other = peer.uri();
    String pair = one.compareTo(other) < 0 ? one + " " + other : other + " " + one;
    return Authentication.hmac(
        group,
        "remora pair".getBytes(StandardCharsets.UTF_8),
        pair.getBytes(StandardCharsets.UTF_8));
  }

  private static byte[] checked(byte[] key) {
    if (key.length < KEY_BYTES_MIN) {
      throw new IllegalArgumentException(
          "a key of "
              + key.length
              + " bytes is too short; at least "
              + KEY_BYTES_MIN
              + " are needed");
    }
    return key.clone();
  }
}
