package org.remora.topology.io;

import java.text.Normalizer;
import java.util.Locale;

/**
 * Normalises the names in input files, to detect names that look alike but have different
 * characters.
 */
public final class Names {
  private Names() {}

  /**
   * The name with each run of white space, no-break spaces included, as one space, none at its
   * ends, without invisible characters, and with accents in the composed form.
   */
  public static String clean(String name) {
    if (isPlain(name)) {
      return name;
    }
    StringBuilder clean = new StringBuilder(name.length());
    boolean space = false;
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (Character.isWhitespace(c) || Character.isSpaceChar(c) || Character.isISOControl(c)) {
        space = true;
      } else if (!isInvisible(c)) {
        if (space && clean.length() > 0) {
          clean.append(' ');
        }
        space = false;
        clean.append(c);
      }
    }
    return Normalizer.normalize(clean, Normalizer.Form.NFC);
  }

  /** Equal for names that differ only in what {@link #clean} removes, in case, or in dashes. */
  public static String folded(String name) {
    String clean = clean(name).toLowerCase(Locale.ROOT);
    StringBuilder folded = null;
    for (int i = 0; i < clean.length(); i++) {
      char c = clean.charAt(i);
      if (c > '-' && (Character.getType(c) == Character.DASH_PUNCTUATION || c == '\u2212')) {
        folded = folded == null ? new StringBuilder(clean) : folded;
        folded.setCharAt(i, '-');
      }
    }
    return folded == null ? clean : folded.toString();
  }

  private static boolean isPlain(String name) {
    char before = ' ';
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c < ' ' || c > '~' || (c == ' ' && before == ' ')) {
        return false;
      }
      before = c;
    }
    return name.isEmpty() || before != ' ';
  }

  private static boolean isInvisible(char c) {
    // The zero-width joiners stay: some scripts spell with them.
    return Character.getType(c) == Character.FORMAT && c != '\u200C' && c != '\u200D';
  }
}
