package org.remora.topology.io;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads a table whose columns are aligned with at least two spaces, as kubectl prints them. */
final class AlignedColumns {
  private static final Pattern CELL = Pattern.compile("\\H(?:\\h?\\H)*+");

  private AlignedColumns() {}

  /** The same lines with commas; empty if none of the first {@code linesMax} is a header. */
  static String toCsv(String text, int linesMax, Predicate<List<String>> isHeader) {
    StringBuilder csv = new StringBuilder();
    List<Integer> starts = List.of();
    Iterator<String> lines = text.lines().iterator();
    for (int line = 1; lines.hasNext() && (line <= linesMax || !starts.isEmpty()); line++) {
      String written = lines.next();
      List<MatchResult> cells = CELL.matcher(written).results().toList();
      List<String> row = cells.stream().map(MatchResult::group).toList();
      if (written.stripLeading().startsWith("#")) {
        row = List.of("#");
      } else if (starts.isEmpty()) {
        if (row.size() > 1 && isHeader.test(row)) {
          starts = cells.stream().map(MatchResult::start).toList();
        }
      } else if (row.size() != starts.size()) {
        row = byPosition(line, cells, starts);
      }
      csv.append(row.stream().map(Csv::quote).collect(Collectors.joining(","))).append('\n');
    }
    return starts.isEmpty() ? "" : csv.toString();
  }

  /** In a row with empty cells, only its position shows the column of a value. */
  private static List<String> byPosition(int line, List<MatchResult> cells, List<Integer> starts) {
    List<String> row = new ArrayList<>(Collections.nCopies(starts.size(), ""));
    for (MatchResult cell : cells) {
      int column = Collections.binarySearch(starts, cell.start());
      // A space may also be a separator that is too short.
      boolean isDoubtful = cells.size() == 1 && Names.clean(cell.group()).contains(" ");
      if (column < 0
          || isDoubtful
          || (column + 1 < starts.size() && cell.end() > starts.get(column + 1))) {
        throw CablingBuilder.error(
            line,
            "'" + Names.shortened(cell.group()) + "' is not aligned with one column of the header");
      }
      row.set(column, cell.group());
    }
    return row;
  }
}
