package org.remora.byzantine.keys;

import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Checks an Ed25519 implementation before it is used: it must reproduce test 3 of RFC 8032, and
 * reject invalid signatures. In two of the invalid signatures, the scalar S is larger than the
 * order of the curve's group. These two are cases 6 and 7 of
 * github.com/novifinancial/ed25519-speccheck.
 */
final class SelfTest {
  private static final byte[] SEED =
      HexFormat.of().parseHex("c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7");
  private static final byte[] PUBLIC_KEY =
      HexFormat.of().parseHex("fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025");
  private static final byte[] MESSAGE = HexFormat.of().parseHex("af82");
  private static final byte[] SIGNATURE =
      HexFormat.of()
          .parseHex(
              "6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac"
                  + "18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a");

  /**
   * A signature over {@link #MESSAGE} whose R has a component of order 8. It is valid only with the
   * cofactor.
   */
  private static final byte[] WITH_TORSION =
      HexFormat.of()
          .parseHex(
              "2043e9e419b3bcfd0a9bbc00d6330c95df8a41e5e059800ed94a9cea0a97e3c7"
                  + "488f1f7be2f17a736d8dcdf7cd613baad14c9b75d3a779b2fce1af09532e4a01");

  private static final byte[] OTHER_KEY =
      HexFormat.of().parseHex("442aad9f089ad9e14647b1ef9099a1ff4798d78589e66f28eca69c11f582a623");
  private static final byte[] OTHER_MESSAGE =
      HexFormat.of().parseHex("85e241a07d148b41e47d62c63f830dc7a6851a0b1f33ae4bb2f507fb6cffec40");
  private static final byte[][] S_TOO_LARGE = {
    HexFormat.of()
        .parseHex(
            "e96f66be976d82e60150baecff9906684aebb1ef181f67a7189ac78ea23b6c0e"
                + "547f7690a0e2ddcd04d87dbc3490dc19b3b3052f7ff0538cb68afb369ba3a514"),
    HexFormat.of()
        .parseHex(
            "8ce5b96c8f26d0ab6c47958c9e68b937104cd36e13c33566acd2fe8d38aa1942"
                + "7e71f98a473474f2f13f06f97c20d58cc3f54b8bd0d272f42b695dd7e89a8c22")
  };

  private SelfTest() {}

  /**
   * Returns the candidate, wrapped in {@link TorsionFree} if it verifies with the cofactor. A
   * candidate that cannot verify at all is returned unchanged, and {@link #failure} reports the
   * reason.
   */
  static Ed25519 strict(Ed25519 candidate) {
    try {
      return candidate.verify(PUBLIC_KEY, MESSAGE, WITH_TORSION)
          ? new TorsionFree(candidate)
          : candidate;
    } catch (RuntimeException | LinkageError e) {
      return candidate;
    }
  }

  /** The reason why an implementation fails the test; null if it passes. */
  static @Nullable String failure(Ed25519 candidate) {
    try {
      if (!Arrays.equals(candidate.sign(SEED, MESSAGE), SIGNATURE)) {
        return "its signature differs from the test vector in RFC 8032";
      }
      if (!candidate.verify(PUBLIC_KEY, MESSAGE, SIGNATURE)) {
        return "the provider rejects a valid test signature from RFC 8032";
      }
      byte[] changed = SIGNATURE.clone();
      changed[40] ^= 1;
      if (candidate.verify(PUBLIC_KEY, MESSAGE, changed)
          || candidate.verify(PUBLIC_KEY, SEED, SIGNATURE)
          || candidate.verify(SEED, MESSAGE, SIGNATURE)) {
        return "it accepts an invalid signature";
      }
      if (candidate.verify(PUBLIC_KEY, MESSAGE, WITH_TORSION)) {
        return "it accepts a signature whose curve point R is not of prime order";
      }
      for (byte[] signature : S_TOO_LARGE) {
        if (candidate.verify(OTHER_KEY, OTHER_MESSAGE, signature)) {
          return "it accepts a signature whose scalar S is not below the group order";
        }
      }
      if (!Arrays.equals(candidate.sign(SEED, MESSAGE), SIGNATURE)
          || !candidate.verify(PUBLIC_KEY, MESSAGE, SIGNATURE)) {
        return "it gives a different result when it signs or verifies the same message again";
      }
      return null;
    } catch (RuntimeException | LinkageError e) {
      return e.toString();
    }
  }
}
