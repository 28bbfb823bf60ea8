package org.remora.byzantine.keys;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/**
 * Signs with one process's private key, and verifies with the public keys of all processes. Used on
 * the process's event loop only.
 */
public final class Ed25519Signer implements Signer {
  private static final int KEYS_MAX = 16_384;

  private final Ed25519 implementation;
  private final @Nullable PrivateKey key;
  private final Membership membership;
  private final Value group;
  private final Value publicKey;

  /** Keys known to be of prime order. That check takes longer than a verification. */
  private final Set<Value> goodKeys = ConcurrentHashMap.newKeySet();

  /**
   * The signer of process {@code self}.
   *
   * @throws IllegalArgumentException if {@code key} is not the key of that process in {@code
   *     membership}: the others would reject its signatures
   */
  public Ed25519Signer(Ed25519 implementation, int self, PrivateKey key, Membership membership) {
    this(implementation, key, membership);
    if (!publicKey.equals(key(self))) {
      throw new IllegalArgumentException(
          "the private key does not match the public key listed for"
              + " process "
              + self
              + " in the membership");
    }
  }

  private Ed25519Signer(Ed25519 implementation, @Nullable PrivateKey key, Membership membership) {
    this.implementation = implementation;
    this.key = key;
    this.membership = membership;
    group = membership.digest();
    publicKey = key == null ? Value.EMPTY : key.publicKey().toValue();
  }

  /** Only verifies the signatures of a group. It is for processes without a key in that group. */
  public static Ed25519Signer verifier(Ed25519 implementation, Membership membership) {
    return new Ed25519Signer(implementation, null, membership);
  }

  /**
   * The signer of a client of a Byzantine log. Its key need not be in {@code membership}: the
   * administrator may have added the client, or given it a new key.
   */
  public static Ed25519Signer ofClient(
      Ed25519 implementation, PrivateKey key, Membership membership) {
    return new Ed25519Signer(implementation, key, membership);
  }

  /**
   * This process's signature over {@code message}.
   *
   * @throws IllegalStateException if this is a {@link #verifier}
   */
  @Override
  public Value sign(Value message) {
    if (key == null) {
      throw new IllegalStateException("cannot sign: this signer has no private key");
    }
    return Value.of(implementation.sign(key.seed(), message.toBytes()));
  }

  @Override
  public boolean verify(int process, Value message, Value signature) {
    return process >= 1
        && process <= membership.processes()
        && signature.length() == Ed25519.SIGNATURE_BYTES
        && implementation.verify(
            membership.key(process).bytes(), message.toBytes(), signature.toBytes());
  }

  @Override
  public Value group() {
    return group;
  }

  @Override
  public Value key() {
    return publicKey;
  }

  @Override
  public Value key(int process) {
    return process >= 1 && process <= membership.processes()
        ? membership.key(process).toValue()
        : Value.EMPTY;
  }

  @Override
  public boolean verifyWith(Value other, Value message, Value signature) {
    return other.length() == Ed25519.KEY_BYTES
        && signature.length() == Ed25519.SIGNATURE_BYTES
        && implementation.verify(other.toBytes(), message.toBytes(), signature.toBytes())
        && isOfPrimeOrder(other);
  }

  /** With other keys, implementations may disagree on a signature; see {@link Membership}. */
  private boolean isOfPrimeOrder(Value other) {
    if (!goodKeys.contains(other)) {
      if (!BouncyCastleEd25519.isOfPrimeOrder(other.toBytes())) {
        return false;
      }
      if (goodKeys.size() >= KEYS_MAX) {
        goodKeys.clear();
      }
      goodKeys.add(Value.of(other.toBytes())); // a copy: the key shares the memory of a message
    }
    return true;
  }
}
