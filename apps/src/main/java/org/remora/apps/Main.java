package org.remora.apps;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.agreement.AgreeCommand;
import org.remora.apps.agreement.CampaignCommand;
import org.remora.apps.agreement.CheckCommand;
import org.remora.apps.agreement.TableCommand;
import org.remora.apps.bench.BenchCommand;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.HeapTrimmer;
import org.remora.apps.common.OptionParser;
import org.remora.apps.common.Terminal;
import org.remora.apps.common.Version;
import org.remora.apps.coordination.CoordinationCommand;
import org.remora.apps.devices.DevicesCommand;
import org.remora.apps.group.ClientCommand;
import org.remora.apps.group.InspectCommand;
import org.remora.apps.group.MemoryCommand;
import org.remora.apps.group.ReplicaCommand;
import org.remora.apps.group.ResolveCommand;
import org.remora.apps.init.CertificatesCommand;
import org.remora.apps.init.InitCommand;
import org.remora.apps.init.IssueCommand;
import org.remora.apps.init.RevokeCommand;
import org.remora.apps.init.UpCommand;
import org.remora.apps.node.ClusterCommand;
import org.remora.apps.node.NodeCommand;
import org.remora.apps.ordering.OrderingCommand;
import org.remora.apps.plan.PlanCommand;
import org.remora.apps.qualify.QualifyCommand;
import org.remora.group.GroupException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The root of the {@code remora} command. */
@Command(
    name = "remora",
    header = {
      "First steps, for a replicated key-value store on this machine:",
      "  remora init demo",
      "  remora up demo",
      "Then, in another terminal:",
      "  remora client --group demo/group.yaml put colour red",
      "  remora client --group demo/group.yaml get colour",
      ""
    },
    description = "Consensus using shared or RDMA memory.",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    synopsisSubcommandLabel = "COMMAND",
    footer = {"", "remora COMMAND --help explains a command."})
public final class Main implements Runnable {
  /** In the order of the help: first those that run a group. */
  private static final List<Class<?>> COMMANDS =
      List.of(
          InitCommand.class,
          UpCommand.class,
          ClientCommand.class,
          ReplicaCommand.class,
          MemoryCommand.class,
          CoordinationCommand.class,
          OrderingCommand.class,
          CertificatesCommand.class,
          IssueCommand.class,
          RevokeCommand.class,
          InspectCommand.class,
          ResolveCommand.class,
          DevicesCommand.class,
          QualifyCommand.class,
          PlanCommand.class,
          NodeCommand.class,
          ClusterCommand.class,
          AgreeCommand.class,
          CheckCommand.class,
          CampaignCommand.class,
          TableCommand.class,
          BenchCommand.class,
          CompletionCommand.class);

  private static final int ERROR_CHARS_MAX = 1000;

  /** Long-running commands, and the level from which their libraries log to standard error. */
  private static final Map<String, String> LOGGING =
      Map.of(
          "memory",
          "info",
          "replica",
          "info",
          "coordination",
          "info",
          "ordering",
          "info",
          "up",
          "warn",
          "node",
          "warn");

  private static final String LOG_LEVEL = "org.slf4j.simpleLogger.defaultLogLevel";

  private static final String TLS_LOG_LEVEL =
      "org.slf4j.simpleLogger.log.org.remora.socket.TlsSecurity";

  @Spec private CommandSpec spec;

  private Main() {}

  /**
   * Runs the command and exits with its code.
   *
   * @param args the command line
   */
  public static void main(String[] args) {
    if (Boolean.getBoolean("remora.trim-heap")) {
      HeapTrimmer.start();
    }
    PrintWriter err = utf8(FileDescriptor.err);
    for (int i = 0; i < args.length; i++) {
      if (!isDecoded(args[i])) {
        error(
            err,
            "remora",
            "argument "
                + (i + 1)
                + " is not valid in the character set "
                + System.getProperty("sun.jnu.encoding")
                + "; set LC_ALL to an installed locale that matches it (see 'locale -a')");
        System.exit(ExitCode.BAD_INPUT);
      }
    }
    // Modules without SLF4J log through the JDK, whose default format takes two lines.
    System.getProperties()
        .putIfAbsent(
            "java.util.logging.SimpleFormatter.format", "%1$tFT%1$tT.%1$tL%1$tz %4$.4s %5$s%6$s%n");
    shortenNameCache();
    System.exit(run(utf8(FileDescriptor.out), err, args));
  }

  /**
   * Java's HTTP client looks names up by itself, so it would call the former address of a member
   * for 30 s. A user's own times stay.
   */
  private static void shortenNameCache() {
    String found = "networkaddress.cache.ttl";
    String unknown = "networkaddress.cache.negative.ttl";
    if (Security.getProperty(found) == null && System.getProperty("sun.net.inetaddr.ttl") == null) {
      Security.setProperty(found, "1");
    }
    if ("10".equals(Security.getProperty(unknown))) { // as in the JDK's own file
      Security.setProperty(unknown, "1");
    }
  }

  /**
   * Whether an argument is what the user typed. Java replaces bytes that it cannot decode by
   * U+FFFD, so different keys would become one. That character is accepted only if the command line
   * really has it.
   */
  private static boolean isDecoded(String argument) {
    if (argument.indexOf('\uFFFD') < 0) {
      return true;
    }
    try {
      // Unlike the launcher, this fails on invalid UTF-8.
      return Files.readString(Path.of("/proc/self/cmdline")).contains('\0' + argument + '\0');
    } catch (IOException invalidOrUnknown) {
      return false;
    }
  }

  /** Runs the command. Returns the exit code. */
  public static int run(PrintWriter out, PrintWriter err, String... args) {
    // Numbers must not depend on the locale.
    Locale.setDefault(Locale.ROOT);
    if (System.getProperty(LOG_LEVEL) == null) {
      // The property is read when the first logger is created. That has not happened yet if the JVM
      // was started for this command.
      System.setProperty(LOG_LEVEL, args.length > 0 ? LOGGING.getOrDefault(args[0], "off") : "off");
    }
    if (args.length > 0 && args[0].equals("client") && System.getProperty(TLS_LOG_LEVEL) == null) {
      // The only warning before the client's certificate expires.
      System.setProperty(TLS_LOG_LEVEL, "warn");
    }
    int code =
        parser(args)
            .setOut(out)
            .setErr(err)
            .setParameterExceptionHandler(Main::badUsage)
            .setExecutionExceptionHandler(Main::failed)
            .execute(args);
    err.flush();
    if (out.checkError()) {
      error(err, "remora", "cannot write to standard output");
      return ExitCode.BAD_INPUT;
    }
    return code;
  }

  /** A parser for these arguments; without any, for all commands. */
  static CommandLine parser(String... args) {
    return OptionParser.of(new Main(), commandsFor(args));
  }

  /**
   * The subcommand that the first argument names, or all if it names none. Picocli reflects on
   * every subcommand that it is given, which would take a large part of a short run.
   */
  private static List<Class<?>> commandsFor(String[] args) {
    for (Class<?> command : COMMANDS) {
      if (args.length > 0 && command.getAnnotation(Command.class).name().equals(args[0])) {
        // A change of machines runs that command. Its signed libraries take long to load.
        if (command == ClientCommand.class
            && Stream.of(args)
                .anyMatch(word -> word.equals("machine") || word.startsWith("replace"))) {
          return List.of(command, CertificatesCommand.class);
        }
        return command == CompletionCommand.class ? COMMANDS : List.of(command);
      }
    }
    return COMMANDS;
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "no command was given; see --help");
  }

  /** Prints one line, without picocli's long usage text, which would hide it. */
  private static int badUsage(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    String message = OptionParser.message(e);
    if (e instanceof UnmatchedArgumentException unmatched) {
      List<String> arguments = unmatched.getUnmatched();
      if (unmatched.isUnknownOption()) {
        message = "unknown option " + arguments.get(0) + "; see --help";
      } else if (!command.getSubcommands().isEmpty()) {
        message =
            "unknown command "
                + arguments.get(0)
                + "; known: "
                + String.join(", ", command.getSubcommands().keySet());
      } else {
        message = "unexpected argument " + arguments.get(0) + "; see --help";
      }
    }
    error(command.getErr(), command.getCommandSpec().qualifiedName(), message);
    return ExitCode.BAD_INPUT;
  }

  private static int failed(Exception e, CommandLine command, CommandLine.ParseResult parsed) {
    String name = command.getCommandSpec().qualifiedName();
    if (e instanceof BadInputException || e instanceof GroupException) {
      error(command.getErr(), name, e.getMessage());
      return ExitCode.BAD_INPUT;
    }
    error(command.getErr(), name, "this is a bug: " + e);
    return ExitCode.FAILS;
  }

  /** Prints a message on one line, whatever text it quotes. */
  private static void error(PrintWriter err, String command, @Nullable String message) {
    String line = String.valueOf(message).replaceAll("[\\p{Cntrl}\\u2028\\u2029]", "?");
    if (line.length() > ERROR_CHARS_MAX) {
      // The remedy is at the end.
      int half = ERROR_CHARS_MAX / 2;
      line = line.substring(0, half) + "…" + line.substring(line.length() - half);
    }
    Terminal.clear(err);
    err.println(command + ": " + line);
    err.flush();
  }

  /** Writes UTF-8 on every machine: scripts must not depend on the locale. */
  private static PrintWriter utf8(FileDescriptor file) {
    return new PrintWriter(
        new OutputStreamWriter(new FileOutputStream(file), StandardCharsets.UTF_8));
  }
}
