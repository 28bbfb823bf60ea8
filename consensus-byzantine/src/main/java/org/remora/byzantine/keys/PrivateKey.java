package org.remora.byzantine.keys;

import java.security.MessageDigest;
import java.security.SecureRandom;

/** The key that a process signs with. Immutable. {@link #toString} never reveals the secret. */
public final class PrivateKey {
  private final byte[] seed;
  private final byte[] publicKey;

  private PrivateKey(byte[] seed) {
    this.seed = seed;
    publicKey = BouncyCastleEd25519.publicKey(seed);
  }

  /** Generates a new key from the platform's secure random numbers. */
  public static PrivateKey generate() {
    byte[] seed = new byte[Ed25519.KEY_BYTES];
    new SecureRandom().nextBytes(seed);
    return new PrivateKey(seed);
  }

  /**
   * The key of a seed of 32 bytes.
   *
   * @throws IllegalArgumentException if the seed has another length
   */
  public static PrivateKey ofSeed(byte[] seed) {
    if (seed.length != Ed25519.KEY_BYTES) {
      throw new IllegalArgumentException(
          "the seed of an Ed25519 private key must have 32 bytes, not " + seed.length);
    }
    return new PrivateKey(seed.clone());
  }

  /** The public key that verifies this key's signatures. */
  public PublicKey publicKey() {
    return PublicKey.of(publicKey);
  }

  byte[] seed() {
    return seed;
  }

  /** Whether {@code other} is the same key. The comparison takes constant time. */
  @Override
  public boolean equals(Object other) {
    return other instanceof PrivateKey that && MessageDigest.isEqual(seed, that.seed);
  }

  @Override
  public int hashCode() {
    return publicKey().hashCode();
  }

  /** Shows only the public key. */
  @Override
  public String toString() {
    return "the private key for public key " + publicKey();
  }
}
