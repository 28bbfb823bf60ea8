package org.remora.byzantine.keys;

import java.util.Arrays;
import java.util.Base64;
import org.remora.memory.Value;

/** The key that verifies a process's signatures. Immutable. */
public final class PublicKey {
  private final byte[] bytes;

  private PublicKey(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * The key with these 32 bytes.
   *
   * @throws IllegalArgumentException if there are more or fewer bytes
   */
  public static PublicKey of(byte[] bytes) {
    if (bytes.length != Ed25519.KEY_BYTES) {
      throw new IllegalArgumentException("a public key must have 32 bytes, not " + bytes.length);
    }
    return new PublicKey(bytes.clone());
  }

  /** A copy of the key's bytes. */
  public byte[] toBytes() {
    return bytes.clone();
  }

  /** The key's bytes, as {@link org.remora.memory.Signer#key()} returns them. */
  public Value toValue() {
    return Value.of(bytes);
  }

  /** Whether the key is a curve point of prime order, as every honestly generated key is. */
  public boolean isOfPrimeOrder() {
    return BouncyCastleEd25519.isOfPrimeOrder(bytes);
  }

  byte[] bytes() {
    return bytes;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof PublicKey that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /** The X.509 encoding in Base64, as between the BEGIN and END lines of a PEM file. */
  @Override
  public String toString() {
    return Base64.getEncoder().encodeToString(Der.publicKey(bytes));
  }
}
