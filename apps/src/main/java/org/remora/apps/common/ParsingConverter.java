package org.remora.apps.common;

import java.util.function.Function;
import picocli.CommandLine.ITypeConverter;

/**
 * Converts the value of a command-line option. It uses the same parser as the configuration file,
 * so both accept the same values.
 *
 * @param <T> the type of the option
 */
public class ParsingConverter<T> implements ITypeConverter<T> {
  private final Function<String, T> parser;

  /** A converter for a parser that refuses a text with an {@link IllegalArgumentException}. */
  protected ParsingConverter(Function<String, T> parser) {
    this.parser = parser;
  }

  @Override
  public final T convert(String text) {
    try {
      return parser.apply(text);
    } catch (NumberFormatException e) {
      throw new BadValueException(": must be a number, not " + text);
    } catch (IllegalArgumentException e) {
      throw new BadValueException(": " + e.getMessage());
    }
  }
}
