package org.remora.topology.io;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;

/** Reads CSV text: rows of values between separators, with quotes as in RFC 4180. */
public final class Csv {
  private final String text;
  private final char separator;
  private int at;
  private int line = 1;
  private int rowLine;
  private int rowStart;

  Csv(String text, char separator) {
    this.text = text;
    this.separator = separator;
  }

  /** The number of the line, from 1, in which the last row begins. */
  int line() {
    return rowLine;
  }

  /** A second reader for the rows after the last one. */
  Csv rest() {
    Csv rest = new Csv(text, separator);
    rest.at = at;
    rest.line = line;
    return rest;
  }

  /** Whether the last row begins with a quote. */
  boolean beginsWithQuote() {
    return text.substring(rowStart, at).trim().startsWith("\"");
  }

  /** The next row that is not blank, or null at the end. */
  @Nullable List<String> next() {
    while (at < text.length()) {
      rowLine = line;
      rowStart = at;
      List<String> row = row();
      if (row.size() > 1 || !row.get(0).isEmpty()) {
        return row;
      }
    }
    rowLine = line;
    return null;
  }

  private List<String> row() {
    List<String> values = new ArrayList<>();
    do {
      values.add(value());
    } while (at < text.length() && text.charAt(at++) == separator);
    return values;
  }

  /** Reads up to the separator or the line's end, but not past it; of "\r\n" '\n' is left. */
  private String value() {
    while (at < text.length() && text.charAt(at) != separator && isBlank(text.charAt(at))) {
      at++;
    }
    if (at < text.length() && text.charAt(at) == '"') {
      return quoted();
    }
    int start = at;
    skipToEnd();
    String value = text.substring(start, at).trim();
    endLine();
    return value;
  }

  private void skipToEnd() {
    while (at < text.length() && text.charAt(at) != separator && !isLineEnd(text.charAt(at))) {
      at++;
    }
  }

  private void endLine() {
    if (at < text.length() && isLineEnd(text.charAt(at))) {
      at += text.startsWith("\r\n", at) ? 1 : 0;
      line++;
    }
  }

  private String quoted() {
    StringBuilder value = new StringBuilder();
    boolean separators = false;
    int start = ++at;
    while (true) {
      int close = text.indexOf('"', at);
      if (close < 0) {
        throw error("a quote is not closed");
      }
      value.append(text, at, close);
      at = close + 1;
      if (at == text.length() || text.charAt(at) != '"') {
        break;
      }
      value.append('"');
      at++;
    }
    int breaks = 0;
    for (int i = start; i < at; i++) {
      char c = text.charAt(i);
      breaks += c == '\n' || (c == '\r' && text.charAt(i + 1) != '\n') ? 1 : 0;
      separators |= breaks > 0 && c == separator;
    }
    if (separators) {
      // A lone quote, say as a ditto mark, would swallow the rows up to the next one.
      throw error(
          "a closing quote seems to be missing: the quoted value spans several"
              + " lines and contains column separators");
    }
    line += breaks;
    int end = at;
    skipToEnd();
    if (!text.substring(end, at).isBlank()) {
      throw error("'" + text.substring(end, at).trim() + "' follows a closing quote");
    }
    endLine();
    return value.toString();
  }

  private static boolean isLineEnd(char c) {
    return c == '\n' || c == '\r';
  }

  private static boolean isBlank(char c) {
    return c <= ' ' && !isLineEnd(c);
  }

  BadGraphException error(String what) {
    return CablingBuilder.error(rowLine, what);
  }

  /** A value in its written form, with quotes if it needs them. */
  public static String quote(String value) {
    boolean plain = value.equals(value.trim()) && !value.isEmpty() && !value.startsWith("#");
    for (int i = 0; i < value.length() && plain; i++) {
      plain = ",\"\r\n".indexOf(value.charAt(i)) < 0;
    }
    return plain ? value : '"' + value.replace("\"", "\"\"") + '"';
  }
}
