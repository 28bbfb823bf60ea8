package org.remora.testing.liar;

import java.util.function.Consumer;
import java.util.function.Function;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.edit.Part;

/**
 * A channel or a register, in which a liar can say something of its own accord.
 *
 * @param verb "sent", or "wrote to" and the register
 * @param notation the program's text for its values
 * @param toAll sends a value to all correct processes, or writes it at all memories
 */
record Outlet(String verb, Function<Value, String> notation, Consumer<Value> toAll) {
  private static final int TEXT_MAX = 100;

  /** Describes that a liar has said an edited form of a message. */
  String describe(Value message, Part parsed, Object how) {
    return verb + " " + quote(notation, message, parsed) + ", " + how;
  }

  /** The name of a register, as in a trace. */
  static String place(Region region, int register) {
    return region.name() + "[" + register + "]";
  }

  /** A value in the program's notation, shortened and in quotation marks. */
  static String quote(Function<Value, String> notation, Value value) {
    return quote(notation, value, value);
  }

  private static String quote(Function<Value, String> notation, Value value, Object otherwise) {
    String text;
    try {
      text = notation.apply(value);
    } catch (RuntimeException garbage) {
      text = otherwise.toString();
    }
    text = text.startsWith("0x") ? otherwise.toString() : text;
    return '"' + (text.length() > TEXT_MAX ? text.substring(0, TEXT_MAX) + "…" : text) + '"';
  }
}
