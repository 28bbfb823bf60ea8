package org.remora.memory.internal;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Converts enum constants to and from their names in commands and traces, such as {@code
 * skip-phase-1}.
 */
public final class Names {
  private Names() {}

  /** The name of a constant: {@code skip-phase-1}. */
  public static String of(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The names of all constants of a type. */
  public static List<String> all(Class<? extends Enum<?>> type) {
    return Arrays.stream(type.getEnumConstants()).map(Names::of).toList();
  }

  /** The constant with a name, which must exist. */
  public static <E extends Enum<E>> E constant(Class<E> type, String name) {
    return Enum.valueOf(type, name.toUpperCase(Locale.ROOT).replace('-', '_'));
  }
}
