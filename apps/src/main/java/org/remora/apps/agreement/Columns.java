package org.remora.apps.agreement;

import java.util.ArrayList;
import java.util.List;

/** Aligns the cells of a table in a text. */
final class Columns {
  private Columns() {}

  /** One line for each row, with at least two spaces between its cells. */
  static List<String> aligned(List<String[]> rows) {
    int[] widths = new int[rows.get(0).length];
    for (String[] row : rows) {
      for (int i = 0; i < row.length; i++) {
        widths[i] = Math.max(widths[i], chars(row[i]));
      }
    }
    List<String> lines = new ArrayList<>();
    for (String[] row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < row.length; i++) {
        line.append(row[i]).append(" ".repeat(widths[i] - chars(row[i]) + 2));
      }
      lines.add(line.toString().stripTrailing());
    }
    return lines;
  }

  private static int chars(String cell) {
    return cell.codePointCount(0, cell.length());
  }
}
