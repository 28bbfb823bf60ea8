package org.remora.topology.io;

import java.util.Locale;
import java.util.Set;

/**
 * Splits DOT text into tokens, as Graphviz does. It refuses an unquoted name such as {@code
 * leaf-1}, because Graphviz would split that name into several tokens.
 */
final class DotLexer {
  /** The kind of a token. A keyword is a WORD, but not in quotes. */
  enum Kind {
    WORD,
    NAME,
    QUOTED,
    EDGE,
    SIGN,
    END
  }

  /**
   * A token.
   *
   * @param text a keyword in lower case, a name without its quotes, "--" or "->", or one character
   */
  record Token(Kind kind, String text, int line) {
    boolean is(String sign) {
      return (kind == Kind.SIGN || kind == Kind.WORD || kind == Kind.EDGE) && text.equals(sign);
    }

    boolean isName() {
      return kind == Kind.NAME || kind == Kind.QUOTED;
    }
  }

  private static final Set<String> KEYWORDS =
      Set.of("strict", "graph", "digraph", "subgraph", "node", "edge");

  private final String text;
  private int at;
  private int line = 1;

  DotLexer(String text) {
    this.text = text;
  }

  Token next() {
    skipBlanks();
    if (at == text.length()) {
      return new Token(Kind.END, "the end of the file", line);
    }
    char c = text.charAt(at);
    int start = at;
    int startLine = line;
    if (text.startsWith("--", at) || text.startsWith("->", at)) {
      at += 2;
      return new Token(Kind.EDGE, text.substring(start, at), line);
    }
    if (c == '"') {
      return new Token(Kind.QUOTED, quoted(), startLine);
    }
    if (c == '<') {
      return new Token(Kind.NAME, html(), startLine);
    }
    if ("{}[]=;,:+@".indexOf(c) >= 0) {
      at++;
      return new Token(Kind.SIGN, String.valueOf(c), line);
    }
    if (isLetter(c)) {
      while (at < text.length() && (isLetter(text.charAt(at)) || isDigit(text.charAt(at)))) {
        at++;
      }
    } else {
      number();
    }
    requireWhole(start);
    String name = text.substring(start, at);
    String word = name.toLowerCase(Locale.ROOT);
    return KEYWORDS.contains(word)
        ? new Token(Kind.WORD, word, line)
        : new Token(Kind.NAME, name, line);
  }

  private void skipBlanks() {
    while (at < text.length()) {
      char c = text.charAt(at);
      if (c <= ' ') {
        countLines(at, at + 1);
        at++;
      } else if (c == '#' || text.startsWith("//", at)) {
        while (at < text.length() && text.charAt(at) != '\n' && text.charAt(at) != '\r') {
          at++;
        }
      } else if (text.startsWith("/*", at)) {
        int end = text.indexOf("*/", at + 2);
        if (end < 0) {
          throw CablingBuilder.error(line, "a comment is not closed");
        }
        countLines(at, end);
        at = end + 2;
      } else {
        return;
      }
    }
  }

  private void countLines(int from, int to) {
    for (int i = from; i < to; i++) {
      char c = text.charAt(i);
      line += c == '\n' || (c == '\r' && !text.startsWith("\n", i + 1)) ? 1 : 0;
    }
  }

  /** Only {@code \"} is an escape, and a backslash at the end of a line joins it with the next. */
  private String quoted() {
    StringBuilder value = new StringBuilder();
    int start = at++;
    while (at < text.length() && text.charAt(at) != '"') {
      char c = text.charAt(at);
      char next = at + 1 < text.length() ? text.charAt(at + 1) : ' ';
      if (c == '\\' && next == '"') {
        value.append('"');
        at += 2;
      } else if (c == '\\' && next == '\\') {
        value.append("\\\\");
        at += 2;
      } else if (c == '\\' && (next == '\n' || next == '\r')) {
        at += text.startsWith("\r\n", at + 1) ? 3 : 2;
      } else {
        value.append(c);
        at++;
      }
    }
    if (at == text.length()) {
      throw CablingBuilder.error(line, "a quote is not closed");
    }
    countLines(start, at);
    at++;
    return value.toString();
  }

  private String html() {
    int start = at;
    int depth = 0;
    do {
      if (at == text.length()) {
        throw CablingBuilder.error(line, "a '<' is not closed");
      }
      char c = text.charAt(at++);
      depth += c == '<' ? 1 : c == '>' ? -1 : 0;
    } while (depth > 0);
    countLines(start, at);
    return text.substring(start + 1, at - 1);
  }

  private void number() {
    at += text.charAt(at) == '-' ? 1 : 0;
    digits();
    if (at < text.length() && text.charAt(at) == '.') {
      at++;
      digits();
    }
  }

  private void digits() {
    while (at < text.length() && isDigit(text.charAt(at))) {
      at++;
    }
  }

  /**
   * Refuses a name without quotes that Graphviz would not read as one name: it reads 10.0.0.1 as
   * three, leaf-1 as two, and refuses others.
   */
  private void requireWhole(int start) {
    int end = at;
    while (end < text.length() && !isEnd(end)) {
      end++;
    }
    String name = text.substring(start, end);
    if (end > at || !name.matches("(?s).*[^-.].*")) {
      throw CablingBuilder.error(
          line,
          "the name "
              + name
              + " must be in double quotes; otherwise Graphviz does not read it as one name");
    }
  }

  private boolean isEnd(int i) {
    return text.charAt(i) <= ' '
        || "{}[]=;,:+\"<#".indexOf(text.charAt(i)) >= 0
        || text.startsWith("--", i)
        || text.startsWith("->", i)
        || text.startsWith("//", i)
        || text.startsWith("/*", i);
  }

  private static boolean isLetter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c >= '\u0080';
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}
