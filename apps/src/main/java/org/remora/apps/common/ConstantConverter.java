package org.remora.apps.common;

import java.util.List;
import org.remora.memory.internal.Names;
import picocli.CommandLine.ITypeConverter;

/**
 * Converts a word on the command line to the enum constant of that name.
 *
 * @param <E> the type of the constants
 */
public class ConstantConverter<E extends Enum<E>> implements ITypeConverter<E> {
  private final Class<E> type;
  private final String kind;

  /**
   * A converter for these constants.
   *
   * @param kind what they are, for the error message
   */
  protected ConstantConverter(Class<E> type, String kind) {
    this.type = type;
    this.kind = kind;
  }

  @Override
  public final E convert(String name) {
    List<String> known = Names.all(type);
    if (!known.contains(name)) {
      throw new BadInputException(
          "unknown " + kind + " " + name + "; known: " + String.join(", ", known));
    }
    return Names.constant(type, name);
  }
}
