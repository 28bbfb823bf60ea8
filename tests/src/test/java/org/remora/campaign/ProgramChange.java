package org.remora.campaign;

import java.util.List;

/** A kind of change from one program to the next, as an edit of its source. */
@SuppressWarnings("ImmutableEnumChecker") // The lists are immutable.
enum ProgramChange {
  FIELD_ADDED(Kind.NEEDS_VERSION, "/*field*/", "long seen;", "/*effect*/", "till.seen++;"),
  FIELD_RENAMED(Kind.RENAME, "long total;", "total", "takings"),
  FIELD_RETYPED(Kind.FAULTY, "String memo", "char[] memo", "\"memo\";", "{'m'};"),
  FIELD_REMOVED(Kind.REMOVAL, "String memo = \"memo\";", "/*migration*/", ""),
  CONSTANT_ADDED(Kind.FREE, "/*constant*/", "COUPON,"),
  CONSTANT_RENAMED(Kind.RENAME, "CARD, ", "CARD", "PLASTIC"),
  CONSTANT_REMOVED(Kind.REMOVAL, "CHEQUE }", "/*migration*/", "till.way = Way.CASH;"),
  SUBTYPE_ADDED(Kind.FREE, "/*subtype*/", "record Seal() implements Tag {}"),
  SUBTYPE_RENAMED(Kind.RENAME, "record Blank()", "Blank", "Empty"),
  SUBTYPE_REMOVED(
      Kind.REMOVAL,
      "record Stamp() implements Tag {}",
      "/*migration*/",
      "till.tag = new Till().tag;"),
  COMMAND_ADDED(
      Kind.FREE,
      "/*command*/",
      "record Count() implements Request, Command<Till, Long> { public Long applyTo(Till till) { return till.count; } }",
      "/*probe*/",
      ", new Count()"),
  COMMAND_RENAMED(Kind.RENAME, "record Pay(", "Pay", "Settle"),
  COMMAND_REMOVED(
      Kind.REMOVAL,
      "record Legacy() implements Request, Command<Till, Long> { public Long applyTo(Till till) { return legacy(till); } }",
      "/*migration*/",
      ""),
  COMPONENT_ADDED(Kind.FREE, "/*component*/", ", String note", "/*component value*/", ", null"),
  COMPONENT_RENAMED(Kind.RENAME, "long cents", "cents", "pennies"),
  RESULT_EXTENDED(Kind.NEEDS_VERSION, "/*result*/", ", long fee", "/*result value*/", ", 1"),
  RESULT_RENAMED(Kind.RENAME, "long sum", "sum", "amount"),
  ANSWER_EXTENDED(
      Kind.NEEDS_VERSION,
      "/*answer*/",
      ", List<String> notes",
      "/*answer value*/",
      ", List.of(\"new\")"),
  ANSWER_RENAMED(Kind.RENAME, "long funds", "funds", "assets"),
  EVENT_ADDED(
      Kind.FREE,
      "/*new event*/",
      "record Rung() {}",
      "/*service*/",
      ".withEvents(Rung.class)",
      "/*effect*/",
      "context.emit(new Rung());"),
  EVENT_EXTENDED(
      Kind.NEEDS_VERSION, "/*event*/", ", String till", "/*event value*/", ", \"first\""),
  EVENT_RENAMED(Kind.RENAME, "long income", "income", "revenue"),
  REFUSAL_ADDED(
      Kind.FREE,
      "new IllegalStateException()",
      "new Rejected()",
      "/*service*/",
      ".withRefusal(Rejected.class)"),
  REFUSAL_EXTENDED(
      Kind.FREE,
      "/*refusal*/",
      "String why;",
      "/*refusal parameter*/",
      ", String why",
      "/*refusal value*/",
      ", null"),
  REFUSAL_RENAMED(Kind.RENAME, "long limit;", "limit", "ceiling"),
  EXCEPTION_CHANGED(Kind.FREE, "new IllegalStateException()", "new ArithmeticException()"),
  MIGRATION_THROWS(
      Kind.FAULTY, "/*migration*/", "if (till.count >= 0) throw new ArithmeticException();"),
  MIGRATION_READS_THE_CLOCK(Kind.FAULTY, "/*migration*/", "till.count = System.nanoTime();");

  enum Kind {
    /** It needs no declaration. Its edits are pairs of a text and its replacement. */
    FREE,
    NEEDS_VERSION,
    /** No declaration makes it right. */
    FAULTY,
    /** It has the declaration, the old name and the new one. */
    RENAME,
    /** It has the declaration, and then edits. */
    REMOVAL
  }

  final Kind kind;
  private final List<String> texts;

  ProgramChange(Kind kind, String... texts) {
    this.kind = kind;
    this.texts = List.of(texts);
  }

  /** A rename or a removal has its annotation only if it is declared. */
  String applyTo(String source, boolean isDeclared) {
    String first = texts.get(0);
    if (kind == Kind.RENAME) {
      String marked = isDeclared ? source.replace(first, "@EncodedAs(\"%\") " + first) : source;
      return marked
          .replaceAll("\\b" + texts.get(1) + "\\b", texts.get(2))
          .replace("%\")", texts.get(1) + "\")");
    }
    String edited = source;
    if (kind == Kind.REMOVAL) {
      edited =
          isDeclared
              ? source.replace(first, "@Removed " + first)
              : withoutUses(source.replace(first, first.endsWith("CHEQUE }") ? "}" : ""));
    }
    for (int i = kind == Kind.REMOVAL ? 1 : 0; i < texts.size(); i += 2) {
      String place = texts.get(i);
      edited =
          edited.replace(place, texts.get(i + 1) + (place.startsWith("/*") ? " " + place : ""));
    }
    return edited;
  }

  private String withoutUses(String source) {
    return switch (this) {
      case CONSTANT_REMOVED -> source.replace("till.way = Way.CHEQUE;", "");
      case SUBTYPE_REMOVED -> source.replace("till.tag = new Stamp();", "");
      case COMMAND_REMOVED -> source.replace(", new Legacy()", "");
      default -> source;
    };
  }
}
