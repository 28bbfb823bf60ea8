package org.remora.byzantine.keys;

import java.util.Arrays;

/**
 * Adds a check to Ed25519 verification, so that all correct processes accept the same signatures,
 * whichever implementation they use. Some implementations verify with the cofactor. The check makes
 * them as strict as those that verify without it.
 *
 * <p>RFC 8032 permits both kinds of verification. They differ on signatures whose curve point R
 * (the first half of a signature) has a component of small order. Only verification with the
 * cofactor accepts such a signature, and any signer can make one. If correct processes judged the
 * same signature differently, one Byzantine member could split the group.
 *
 * <p>With public keys of prime order, as {@link Membership} requires, both kinds of verification
 * agree on every signature whose R has no such component. So this class rejects every signature
 * whose R has such a component.
 */
record TorsionFree(Ed25519 implementation) implements Ed25519 {
  /** The neutral element. It has order 1. */
  private static final byte[] NEUTRAL = {
    1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0
  };

  @Override
  public String name() {
    return implementation.name();
  }

  @Override
  public byte[] sign(byte[] seed, byte[] message) {
    return implementation.sign(seed, message);
  }

  @Override
  public boolean verify(byte[] publicKey, byte[] message, byte[] signature) {
    // The cheaper check first: most rejected inputs are no valid signatures at all.
    return implementation.verify(publicKey, message, signature) && hasNoTorsion(signature);
  }

  private static boolean hasNoTorsion(byte[] signature) {
    return Arrays.equals(signature, 0, KEY_BYTES, NEUTRAL, 0, KEY_BYTES)
        || BouncyCastleEd25519.isOfPrimeOrder(signature);
  }
}
