package org.remora.topology;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Locale;
import org.remora.topology.core.SeedStream;

/**
 * The seed for all random choices of the {@link Planner}. The same seed gives the same plan on
 * every JDK.
 *
 * <p>The planner can generate a plan's graph at random from the seed. The seed certificate is a
 * proof of crash tolerance for such a graph. It assumes that the seed was chosen uniformly at
 * random, without looking at the graph. So the proof is invalid if the seed has fewer than 128
 * bits, was picked by hand, or was selected among many seeds.
 *
 * @param hex the seed's bytes in lower-case hexadecimal digits
 */
public record Seed(String hex) {
  private static final int BITS_MIN = 128;

  /**
   * Checks the digits.
   *
   * @throws BadGraphException if {@code hex} is not an even number of hexadecimal digits
   */
  public Seed {
    hex = hex.toLowerCase(Locale.ROOT);
    if (hex.isEmpty() || hex.length() % 2 != 0 || !hex.matches("[0-9a-f]+")) {
      throw new BadGraphException(
          "a seed must be an even number of hexadecimal digits, not '" + hex + "'");
    }
  }

  /** Draws 256 bits from the system's secure generator. */
  public static Seed random() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return new Seed(HexFormat.of().formatHex(bytes));
  }

  /**
   * Reads a seed as a person gives it: hexadecimal digits of at least 128 bits are taken as they
   * are; anything shorter is taken as a hand-picked seed.
   */
  public static Seed parse(String text) {
    String trimmed = text.trim();
    if (trimmed.length() * 4 >= BITS_MIN && trimmed.matches("([0-9a-fA-F]{2})+")) {
      return new Seed(trimmed);
    }
    byte[] bytes = trimmed.getBytes(StandardCharsets.UTF_8);
    if (bytes.length == 0 || bytes.length * 8 >= BITS_MIN) {
      throw new BadGraphException(
          "a seed must be either a short text (1 to 15 bytes) or at least 32 hexadecimal digits;"
              + " the number of digits must be even");
    }
    return new Seed(HexFormat.of().formatHex(bytes));
  }

  /** The seed as {@link #parse} reads it, so a short one as its text. */
  String text() {
    String text = new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8);
    if (carriesCertificate()) {
      return hex;
    }
    // A program can make a short seed of bytes that nobody can type.
    return text.matches("[^\\p{C}\\uFFFD]+") && text.equals(text.trim())
        ? "'" + text + "'"
        : "of the bytes " + hex;
  }

  /** Whether the seed is long enough to carry a certificate. */
  public boolean carriesCertificate() {
    return hex.length() * 4 >= BITS_MIN;
  }

  /** A seed of 256 bits, derived from this one and {@code label}. */
  Seed derive(String label) {
    return new Seed(HexFormat.of().formatHex(SeedStream.key(this, label)));
  }
}
