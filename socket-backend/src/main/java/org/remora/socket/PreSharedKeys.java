package org.remora.socket;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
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

  private static final int ROLE_SHIFT = 61;

  private final byte @Nullable [] secret;
  private final Map<Identity, byte[]> keys;

  /**
   * Whose {@link #secret} it is: 0 for the members, {@link Handshake#AS_CLIENT} for all clients, or
   * a {@link #clientNumber}.
   */
  final long client;

  private PreSharedKeys(byte @Nullable [] secret, Map<Identity, byte[]> keys, long client) {
    this.client = client;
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
    return new PreSharedKeys(checked(secret), Map.of(), 0);
  }

  /**
   * The keys of a {@link SocketGuest} that has only the {@link #clientSecret} of a group. It can
   * call the group's processes, but cannot connect as a member.
   *
   * @throws IllegalArgumentException if it is shorter than {@value #KEY_BYTES_MIN} bytes
   */
  public static PreSharedKeys ofClient(byte[] clientSecret) {
    return ofClient(clientSecret, Handshake.AS_CLIENT);
  }

  /** As above, for one client with its {@link #clientSecret(byte[], long)}. */
  public static PreSharedKeys ofClient(byte[] clientSecret, long number) {
    return new PreSharedKeys(checked(clientSecret), Map.of(), number);
  }

  /** A number for one client. It holds the role, and 61 of the random bits. */
  @SuppressWarnings("EnumOrdinal") // The order of the roles is fixed.
  public static long clientNumber(ClientIdentity.Role role, long random) {
    return Long.MIN_VALUE
        | (long) role.ordinal() << ROLE_SHIFT
        | random >>> (Long.SIZE - ROLE_SHIFT);
  }

  /** Derives the secret of the client with a {@link #clientNumber}. */
  public static byte[] clientSecret(byte[] groupSecret, long number) {
    return Authentication.hmac(
        checked(groupSecret), ("remora client " + number).getBytes(StandardCharsets.UTF_8));
  }

  /**
   * The guest that has proven the secret with this number. The id is empty for the clients' shared
   * secret.
   */
  @SuppressWarnings("EnumOrdinal") // The order of the roles is fixed.
  static ClientIdentity identity(long number) {
    if (number >= 0) {
      return ClientIdentity.shared(number == 0 ? "member" : "");
    }
    ClientIdentity.Role role = ClientIdentity.Role.values()[(int) (number >>> ROLE_SHIFT) & 3];
    return new ClientIdentity("typed-client", role, "", HexFormat.of().toHexDigits(number));
  }

  /** Derives the secret of a group's clients. It does not reveal the group's secret. */
  public static byte[] clientSecret(byte[] groupSecret) {
    return Authentication.hmac(
        checked(groupSecret), "remora clients".getBytes(StandardCharsets.UTF_8));
  }

  /** The key that {@code self} shares with the client of this number; null if there is none. */
  byte @Nullable [] clientKey(Identity self, long number) {
    if (secret == null || number > Handshake.AS_CLIENT) {
      return null;
    }
    byte[] ofClient = number < 0 ? clientSecret(secret, number) : clientSecret(secret);
    return ofClient(ofClient).key(self, Handshake.GUEST);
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
    return new PreSharedKeys(null, copy, 0);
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
