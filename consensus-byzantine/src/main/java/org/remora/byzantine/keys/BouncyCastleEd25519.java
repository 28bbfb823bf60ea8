package org.remora.byzantine.keys;

import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * Ed25519 from Bouncy Castle's lightweight API. RFC 8032 permits two ways to verify a signature:
 * with and without the cofactor. This implementation uses the cofactor; {@link TorsionFree}
 * explains the difference.
 */
final class BouncyCastleEd25519 implements Ed25519 {
  /** The key that has signed last. */
  private volatile @Nullable Pair last;

  /** A private key with its public key, which takes as long to compute as the rest of signing. */
  private static final class Pair {
    final byte[] seed;
    final byte[] publicKey;

    Pair(byte[] seed) {
      this.seed = seed.clone();
      publicKey = publicKey(seed);
    }
  }

  @Override
  public String name() {
    return "Bouncy Castle";
  }

  @Override
  public byte[] sign(byte[] seed, byte[] message) {
    Pair pair = last;
    if (pair == null || !MessageDigest.isEqual(pair.seed, seed)) {
      pair = new Pair(seed);
      last = pair;
    }
    byte[] signature = new byte[SIGNATURE_BYTES];
    org.bouncycastle.math.ec.rfc8032.Ed25519.sign(
        pair.seed, 0, pair.publicKey, 0, message, 0, message.length, signature, 0);
    return signature;
  }

  @Override
  public boolean verify(byte[] publicKey, byte[] message, byte[] signature) {
    return signature.length == SIGNATURE_BYTES
        && publicKey.length == KEY_BYTES
        && org.bouncycastle.math.ec.rfc8032.Ed25519.verify(
            signature, 0, publicKey, 0, message, 0, message.length);
  }

  /**
   * Whether the first 32 bytes are the canonical encoding of a point of prime order. The public key
   * of every honest signer is such a point.
   */
  static boolean isOfPrimeOrder(byte[] point) {
    return org.bouncycastle.math.ec.rfc8032.Ed25519.validatePublicKeyFull(point, 0);
  }

  /** The public key of a private key. */
  static byte[] publicKey(byte[] seed) {
    byte[] publicKey = new byte[KEY_BYTES];
    org.bouncycastle.math.ec.rfc8032.Ed25519.generatePublicKey(seed, 0, publicKey, 0);
    return publicKey;
  }
}
