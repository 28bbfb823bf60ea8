package org.remora.topology.io;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;

/**
 * Reads a text table that was saved by a spreadsheet or written by hand. Any common separator is
 * accepted, and so are aligned columns. Other lines, such as a caption, may precede the header row.
 * Blank rows, divider lines and comments may appear between the rows. A row may omit empty values
 * at its end.
 *
 * @param <H> the type of the parsed header row, which says what each column holds
 */
public final class Table<H extends Table.Header> {
  /** The meaning of a table's columns. */
  public interface Header {
    /** The number of columns up to the last one that each row must have. */
    int needed();

    /** Whether the first column names nodes. */
    default boolean beginsWithNode() {
      return false;
    }
  }

  private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

  /** The header is in one of the first rows, below titles and notes on the export. */
  private static final int HEADER_ROWS = 30;

  private static final Pattern TOTAL =
      Pattern.compile(
          "(((grand|sub)[ -]?)?total(s|e|en)?|totaal|sum|summe|somme|suma|gesamt|insgesamt)[:\\s]*",
          Pattern.CASE_INSENSITIVE);
  private static final Pattern NUMBER = Pattern.compile("[-+]?[0-9][0-9., ]*(E[+-]?[0-9]+)?");
  private static final Pattern RULE = Pattern.compile("[-=_*`]{2,}");
  private static final Pattern ERROR =
      Pattern.compile("#(N/A|REF!|NAME\\?|VALUE!|DIV/0!|NULL!|NUM!)");
  private static final Pattern SHORTENED = Pattern.compile("[0-9][.,]?[0-9]*E[+-]?[0-9]+");
  private static final Pattern HASH_NUMBER = Pattern.compile("#[0-9]+");
  private static final Pattern TITLE = Pattern.compile("[^0-9]{2,}");

  private final Csv csv;
  private final H columns;
  private final List<String> header;
  private final int width;
  private int repeated;
  private int above;
  private boolean rowsAbove;
  private int comments;
  private final Csv body;
  private final List<Integer> withHash = new ArrayList<>();
  private @Nullable FirstColumn firstColumn;

  /** Whether all values of the first column begin with #, and whether any is a plain number. */
  private record FirstColumn(boolean allHashes, boolean anyNumber) {}

  private Table(Csv csv, H columns, List<String> header) {
    this.csv = csv;
    this.columns = columns;
    this.header = header;
    width = header.size();
    body = csv.rest();
  }

  /**
   * Finds the header.
   *
   * @param columns interprets a row as the header, or returns null
   * @param expected what the header must be, for the error
   */
  public static <H extends Header> Table<H> open(
      String text, Function<List<String>, @Nullable H> columns, String expected) {
    Table<H> best = null;
    for (char separator : SEPARATORS) {
      Table<H> table = open(new Csv(text, separator), columns);
      // With a wrong separator, part of a row below the header may look like one.
      if (table != null && (best == null || table.line() < best.line())) {
        best = table;
      }
    }
    if (best == null) {
      String aligned = AlignedColumns.toCsv(text, HEADER_ROWS, row -> columns.apply(row) != null);
      best = open(new Csv(aligned, ','), columns);
    }
    if (best != null) {
      return best;
    }
    Csv csv = new Csv(text, '\n');
    List<String> first = rowOrNull(csv);
    throw CablingBuilder.error(
        csv.line(),
        expected + (first == null ? "" : ", not '" + Names.shortened(first.get(0)) + "'"));
  }

  private static <H extends Header> @Nullable Table<H> open(
      Csv csv, Function<List<String>, @Nullable H> columns) {
    int above = 0;
    boolean rows = false;
    for (int i = 0; i < HEADER_ROWS; i++) {
      List<String> row = rowOrNull(csv);
      if (row == null) {
        return null;
      }
      H header = columns.apply(row);
      if (header != null && !(beginsWithHash(row) && beginsWithHeader(csv.rest(), columns))) {
        Table<H> table = new Table<>(csv, header, row);
        table.above = above;
        table.rowsAbove = rows;
        return table;
      }
      long values = row.stream().filter(value -> !value.isEmpty()).count();
      above += values == 0 || row.get(0).startsWith("sep=") ? 0 : 1;
      rows |= values > 1;
    }
    return null;
  }

  /** Whether the first row after any comments is a header, and no cable such as host1,host2. */
  private static <H extends Header> boolean beginsWithHeader(
      Csv csv, Function<List<String>, @Nullable H> columns) {
    List<String> first = rowOrNull(csv);
    while (first != null && beginsWithHash(first)) {
      first = rowOrNull(csv);
    }
    if (first == null || !first.stream().allMatch(TITLE.asMatchPredicate())) {
      return false;
    }
    for (List<String> row = rowOrNull(csv); row != null; row = rowOrNull(csv)) {
      if (!row.equals(first) && !Collections.disjoint(first, row)) {
        return false;
      }
    }
    return columns.apply(first) != null;
  }

  /** Uses the first row as the header, with the separator that splits it into the most values. */
  public static <H extends Header> Table<H> openAny(
      String text, Function<List<String>, H> columns) {
    char best = ',';
    int most = 0;
    for (char separator : SEPARATORS) {
      List<String> row = rowOrNull(new Csv(text, separator));
      if (row != null && row.size() > most) {
        best = separator;
        most = row.size();
      }
    }
    Csv csv = new Csv(text, best);
    List<String> row = csv.next();
    List<String> header = row == null ? List.of("") : row;
    return new Table<>(csv, columns.apply(header), header);
  }

  private static @Nullable List<String> rowOrNull(Csv csv) {
    try {
      return csv.next();
    } catch (BadGraphException e) {
      return null; // Not with this separator; with the right one the row is read again.
    }
  }

  /** The meaning of the columns, as found when the table was opened. */
  public H columns() {
    return columns;
  }

  /** The line of the file at which the current row begins, from 1. */
  public int line() {
    return csv.line();
  }

  /**
   * Whether there are lines with several values above the header. They would be rows if the header
   * were not one.
   */
  boolean hasRowsAbove() {
    return rowsAbove;
  }

  /** Notes on the lines that were left out. */
  public List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (above > 0) {
      notes.add(
          Names.count(above, "line above the header is", "lines above the header are")
              + " ignored");
    }
    if (repeated > 0) {
      notes.add("the header is repeated " + (repeated == 1 ? "once" : repeated + " times"));
    }
    if (comments > 0) {
      notes.add(Names.count(comments, "comment line (#) is", "comment lines (#) are") + " ignored");
    }
    Names.noteAny(notes::add, "a # is read as part of a value, not as a comment: line ", withHash);
    return notes;
  }

  /** The next row, as long as the header, or null at the end. */
  public @Nullable List<String> next() {
    for (List<String> row = csv.next(); row != null; row = csv.next()) {
      if (isRule(row)) {
        continue;
      }
      if (row.equals(header)) {
        repeated++; // As in prints, on each page.
        continue;
      }
      if (beginsWithHash(row) && isComment(row)) {
        comments++;
        continue;
      }
      if (beginsWithHash(row) || row.get(row.size() - 1).contains(" # ")) {
        withHash.add(line());
      }
      return fitted(row);
    }
    return null;
  }

  private static boolean beginsWithHash(List<String> row) {
    return Names.clean(row.get(0)).startsWith("#");
  }

  /** Whether a row that begins with # is a comment. Inventories also have labels such as #12. */
  private boolean isComment(List<String> row) {
    String first = row.get(0);
    if (row.stream().skip(1).allMatch(String::isEmpty)) {
      return true;
    }
    if (csv.beginsWithQuote() || ERROR.matcher(first).matches()) {
      return false;
    }
    if (firstColumn == null) {
      firstColumn = scanFirstColumn();
    }
    boolean numbered = HASH_NUMBER.matcher(first).matches() && !firstColumn.anyNumber();
    boolean usual = firstColumn.allHashes() && !first.startsWith("# ") && !first.startsWith("##");
    boolean label = columns.beginsWithNode() ? numbered && usual : numbered || usual;
    return !label;
  }

  private FirstColumn scanFirstColumn() {
    boolean allHashes = true;
    boolean anyNumber = false;
    for (List<String> row = rowOrNull(body); row != null; row = rowOrNull(body)) {
      allHashes &= beginsWithHash(row) || isRule(row) || isTotal(row) || row.equals(header);
      anyNumber |= NUMBER.matcher(row.get(0)).matches();
    }
    return new FirstColumn(allHashes, anyNumber);
  }

  /** Whether a row is empty, or a line drawn with characters. */
  private static boolean isRule(List<String> row) {
    for (String value : row) {
      if (!value.isEmpty()
          && (Character.isLetterOrDigit(value.charAt(0)) || !RULE.matcher(value).matches())) {
        return false;
      }
    }
    return true;
  }

  private List<String> fitted(List<String> row) {
    if (row.size() == width) {
      return row;
    }
    boolean more = row.stream().skip(width).anyMatch(value -> !value.isEmpty());
    if (more || row.size() < columns.needed()) {
      throw csv.error("a row must have " + width + " values like the header, not " + row.size());
    }
    while (row.size() < width) {
      row.add("");
    }
    return row;
  }

  /** Whether a row looks like a spreadsheet's totals: a word for a total, and only numbers. */
  public static boolean isTotal(List<String> row) {
    boolean word = false;
    for (String value : row) {
      if (!word && !value.isEmpty()) {
        word = "GIST".indexOf(value.charAt(0) & ~' ') >= 0 && TOTAL.matcher(value).matches();
        if (!word) {
          return false;
        }
      } else if (!value.isEmpty() && !NUMBER.matcher(value).matches()) {
        return false;
      }
    }
    return word;
  }

  /** Refuses a spreadsheet's error or shortened number in place of a name. */
  public static void requireName(int line, String value) {
    if (ERROR.matcher(value).matches()) {
      throw CablingBuilder.error(line, value + " is an error value from a spreadsheet, not a name");
    }
    if (SHORTENED.matcher(value).matches()) {
      throw CablingBuilder.error(
          line,
          value
              + " looks like a number that a spreadsheet converted to scientific notation:"
              + " format the column as text, or quote the value");
    }
  }

  /**
   * A whole number as spreadsheets write it: 3, 3.0 or 3E+00.
   *
   * @throws BadGraphException if it is none, or below {@code least}
   */
  public static int whole(int line, String what, String value, int least) {
    RuntimeException cause = null;
    if (value.length() < 16 && NUMBER.matcher(value).matches()) {
      try {
        int number = new BigDecimal(value).intValueExact();
        if (number >= least) {
          return number;
        }
      } catch (ArithmeticException | NumberFormatException e) {
        cause = e;
      }
    }
    BadGraphException error =
        CablingBuilder.error(line, what + " must be a whole number, not '" + value + "'");
    error.initCause(cause);
    throw error;
  }
}
