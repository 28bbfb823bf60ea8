package org.remora.byzantine.keys;

import java.security.Provider;
import org.remora.byzantine.jca.NativeProviders;

/**
 * An implementation of Ed25519 [RFC 8032], from Bouncy Castle or from a JCA provider. Thread-safe.
 */
public interface Ed25519 {
  /** The size of a private key (its seed) and of a public key, in bytes. */
  int KEY_BYTES = 32;

  /** The size of a signature, in bytes. */
  int SIGNATURE_BYTES = 64;

  /** The name of the implementation, for display. */
  String name();

  /** The signature over {@code message} with the private key {@code seed}. */
  byte[] sign(byte[] seed, byte[] message);

  /**
   * Whether {@code signature} is a valid signature over {@code message} for {@code publicKey}. Any
   * input is safe: malformed input is just invalid.
   *
   * <p>For a key of prime order, as {@link Membership} requires, all implementations of this
   * package give the same answer on every signature: they accept those that RFC 8032 accepts
   * without the cofactor. Your own implementation must do so too, if other members of the group use
   * a different one.
   */
  boolean verify(byte[] publicKey, byte[] message, byte[] signature);

  /** Bouncy Castle's lightweight implementation. It is always available. */
  static Ed25519 bouncyCastle() {
    return new TorsionFree(new BouncyCastleEd25519());
  }

  /**
   * The implementation of a JCA provider.
   *
   * @throws IllegalArgumentException if it fails the self-test, for any reason
   */
  static Ed25519 of(Provider provider) {
    Ed25519 candidate = SelfTest.strict(new JcaEd25519(provider));
    String failure = SelfTest.failure(candidate);
    if (failure != null) {
      throw new IllegalArgumentException(
          "provider " + provider.getName() + " does not implement Ed25519 correctly: " + failure);
    }
    return candidate;
  }

  /**
   * The fastest available implementation: a native JCA provider that passes the self-test,
   * registered or on the class path, or else Bouncy Castle. The JDK's own implementation is slower
   * than both and is never chosen.
   */
  static Ed25519 best() {
    return NativeProviders.available()
        .map(provider -> SelfTest.strict(new JcaEd25519(provider)))
        .filter(candidate -> SelfTest.failure(candidate) == null)
        .findFirst()
        .orElseGet(Ed25519::bouncyCastle);
  }
}
