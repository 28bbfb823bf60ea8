package org.remora.apps.common;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.remora.checking.adversary.Liar;
import org.remora.group.config.ListenAddress;
import org.remora.group.config.MemorySettings;
import org.remora.group.config.SettingSource;
import org.remora.group.config.Transport;
import org.remora.memory.ProcessSet;
import org.remora.socket.Durability;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** Sets up picocli in the same way for all commands, and turns its errors into one line. */
public final class OptionParser {
  private OptionParser() {}

  /** A parser for a command with further subcommands. */
  public static CommandLine of(Object command, List<Class<?>> subcommands) {
    CommandLine parser = new CommandLine(command);
    // First, because the settings below apply only to the subcommands that exist.
    subcommands.forEach(parser::addSubcommand);
    ITypeConverter<Integer> ints = number(Integer::valueOf, "a 32-bit integer");
    ITypeConverter<Long> longs = number(Long::valueOf, "a 64-bit integer");
    ITypeConverter<Double> doubles = number(Double::valueOf, "a number");
    return parser
        // A proposal may begin with @.
        .setExpandAtFiles(false)
        .registerConverter(int.class, ints)
        .registerConverter(Integer.class, ints)
        .registerConverter(long.class, longs)
        .registerConverter(Long.class, longs)
        .registerConverter(double.class, doubles)
        .registerConverter(Double.class, doubles)
        .registerConverter(InetAddress.class, OptionParser::address)
        .registerConverter(Transport.class, new ParsingConverter<>(Transport::parse))
        .registerConverter(Durability.Policy.class, new ParsingConverter<>(MemorySettings::policy))
        .registerConverter(ProcessSet.class, new ParsingConverter<>(MemorySettings::processes))
        .registerConverter(ListenAddress.class, new ParsingConverter<>(ListenAddress::parse))
        .registerConverter(Liar.class, new ConstantConverter<>(Liar.class, "liar"));
  }

  /** Sets the options of an object from the words of a command line, and returns the object. */
  public static <T> T parse(T options, List<String> words) {
    try {
      of(options, List.of()).parseArgs(words.toArray(String[]::new));
    } catch (ParameterException e) {
      throw new BadInputException(message(e));
    }
    return options;
  }

  /** Those of these options of a command or mixin that the command line has, in the same order. */
  public static List<String> given(CommandSpec spec, String... options) {
    return Stream.of(options)
        .filter(name -> !spec.findOption(name).originalStringValues().isEmpty())
        .toList();
  }

  /**
   * The options of a command or mixin that have a value, by their names without the leading dashes.
   * A flag that is off is left out, so that a file may set it.
   */
  public static SettingSource.Options settings(CommandSpec spec) {
    SettingSource.Options settings = new SettingSource.Options();
    for (OptionSpec option : spec.options()) {
      Object value = option.getValue();
      if (!Boolean.FALSE.equals(value)) {
        settings.with(option.longestName().substring("--".length()), value);
      }
    }
    return settings;
  }

  /** The line for the user. A converter's message replaces picocli's, which names Java types. */
  public static String message(ParameterException e) {
    if (e.getCause() instanceof BadValueException bad) {
      ArgSpec argument = e.getArgSpec();
      String name =
          argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
      return name + bad.getMessage();
    }
    return String.valueOf(
        e.getCause() instanceof BadInputException bad ? bad.getMessage() : e.getMessage());
  }

  private static InetAddress address(String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new BadValueException(": unknown host " + host);
    }
  }

  private static <T> ITypeConverter<T> number(Function<String, T> parser, String expected) {
    return text -> {
      try {
        return parser.apply(text);
      } catch (NumberFormatException e) {
        throw new BadValueException(expected, text);
      }
    };
  }
}
