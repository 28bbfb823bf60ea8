package org.remora.topology.io;

import java.text.Normalizer;
import java.util.Collection;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.remora.topology.BadGraphException;

/**
 * Normalises the names in input files, to detect names that look alike but have different
 * characters.
 */
public final class Names {
  private static final int LISTED_MAX = 5;

  /** The values that stand for "nothing here": signs alone, and the usual words. */
  private static final Pattern PLACEHOLDER =
      Pattern.compile(
          "[\\p{P}\\p{Sm} ]*+(?:NA|NC|(?i:n[/.] ?[ac]|none|null|nil|nan|tb[acd]|todo|unknown|unused|empty"
              + "|spare|vacant|reserved|unassigned|unset|undefined|missing|(?:un|dis)connected|unplugged|unpatched"
              + "|no[ _-](?:link|cable|device|neighbou?r|connection|value|zone|rack)"
              + "|not[ _-]?(?:connected|used|in use|applicable|available|assigned|set|advertised)))?[\\p{P}\\p{Sm} ]*+");

  private static final Pattern SIGNS = Pattern.compile("[^\\p{L}\\p{M}\\p{N}]+");
  private static final Pattern ACCENTS = Pattern.compile("\\p{InCombiningDiacriticalMarks}+");
  private static final Pattern NUMBER = Pattern.compile("0*([0-9]+)");

  /** Cyrillic and Greek letters that resemble, in either case, those of {@link #LATIN}. */
  private static final String NOT_LATIN = "авсенкморѕтхуіјαβεηικμνορτχυζ";

  private static final String LATIN = "abcehkmopstxyijabehikmnoptxyz";

  private Names() {}

  /** Whether a cell of a table is empty, or says so with a value like {@code -} or {@code N/A}. */
  public static boolean isPlaceholder(String value) {
    boolean numbered = !value.isEmpty() && Character.isDigit(value.charAt(value.length() - 1));
    // An underscore is an identifier, which graph libraries write as the name of a node.
    return !numbered && !value.equals("_") && PLACEHOLDER.matcher(clean(value)).matches();
  }

  /** Whether a zone is a placeholder. NA and NC are not, because they also name regions. */
  public static boolean isNoZone(String value) {
    return isPlaceholder(value) && !value.equals("NA") && !value.equals("NC");
  }

  /** Refuses a placeholder or a list in the place of one name. */
  public static void requireValue(String what, String value) {
    if (isNoZone(value) || HostList.isOne(value)) {
      throw new BadGraphException("'" + shortened(value) + "' is no " + what);
    }
  }

  /** Refuses a new zone that is no name, or may be another spelling of a known zone. */
  public static void requireNewZone(String zone, Collection<String> known) {
    requireValue("name of a zone", zone);
    for (String other : known) {
      if (foldedZone(other).equals(foldedZone(zone))) {
        throw new BadGraphException("the plan spells the zone '" + zone + "' as '" + other + "'");
      }
    }
  }

  /** The first few items and the number of further ones, for a message. */
  public static String some(Collection<?> items) {
    return items.stream()
            .limit(LISTED_MAX)
            .map(item -> shortened(item.toString()))
            .collect(Collectors.joining(", "))
        + (items.size() > LISTED_MAX ? " and " + (items.size() - LISTED_MAX) + " more" : "");
  }

  /** Makes a note of {@code prefix} and {@link #some} of the items, unless there are none. */
  public static void noteAny(Consumer<String> notes, String prefix, Collection<?> items) {
    if (!items.isEmpty()) {
      notes.accept(prefix + some(items));
    }
  }

  /** A number and the words that agree with it, for a message. */
  public static String count(int number, String singular, String plural) {
    return number + " " + (number == 1 ? singular : plural);
  }

  /** The beginning of a text, for a message. */
  static String shortened(String text) {
    return text.length() > 60 ? text.substring(0, 60) + "…" : text;
  }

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

  /**
   * Equal for names that differ only in what {@link #clean} removes, in case, in width, or in
   * dashes.
   */
  public static String folded(String name) {
    String clean = Normalizer.normalize(clean(name), Normalizer.Form.NFKC).toLowerCase(Locale.ROOT);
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

  /** Like {@link #folded}, and without the punctuation of a sentence at the end. */
  static String foldedZone(String name) {
    String folded = folded(name);
    int end = folded.length();
    while (end > 0 && " .,;:!?。、".indexOf(folded.charAt(end - 1)) >= 0) {
      end--;
    }
    return folded.substring(0, end);
  }

  /** Equal also for names that differ in signs, accents, leading zeros or look-alike letters. */
  static String skeleton(String name) {
    String text =
        ACCENTS.matcher(Normalizer.normalize(folded(name), Normalizer.Form.NFD)).replaceAll("");
    for (int i = 0; i < LATIN.length(); i++) {
      text = text.replace(NOT_LATIN.charAt(i), LATIN.charAt(i));
    }
    // The N marks the end of a number, so that 1-12 and 11-2 stay different.
    return SIGNS.matcher(NUMBER.matcher(text).replaceAll("$1N")).replaceAll("");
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
