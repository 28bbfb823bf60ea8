package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Transport;
import org.remora.memory.internal.Names;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options of every command that runs a service, and the wait for the end of its host. */
public final class Hosting {
  private static final Duration START_POLL = Duration.ofMillis(10);
  private static final Duration POLL = Duration.ofMillis(250);

  @Option(
      names = "--with-memory",
      description =
          "Also hosts the memory that has this replica's number, so you need not start 'remora"
              + " memory' for it.")
  private boolean withMemory;

  @Option(
      names = "--auto-memory",
      description =
          "As --with-memory, if the group file gives that memory the replica's host, or an address"
              + " of this machine.")
  private boolean autoMemory;

  @Option(
      names = "--transport",
      paramLabel = "NAME",
      description =
          "The transport between the members: tcp, unix or rdma; by default what the group file"
              + " says. Clients use TCP.")
  private @Nullable Transport transport;

  @Option(
      names = "--until-input-ends",
      description =
          "Stops when standard input ends, so that this process does not outlive its" + " parent.")
  private boolean untilInputEnds;

  Hosting() {}

  /** Whether {@code --with-memory} or {@code --auto-memory} is given. */
  public boolean withMemory() {
    return withMemory || autoMemory;
  }

  /** Whether {@code --transport} is given. */
  public boolean hasTransport() {
    return transport != null;
  }

  /** Reads a group. Refuses one that names another service, whose log this one could not read. */
  public Group read(Path file, String service) {
    Group group = Group.readAsWritten(file, transport == null ? null : Names.of(transport));
    String named = group.service().orElse(service);
    if (!named.equals(service)) {
      throw new BadInputException(
          file + ": service: this group is started with 'remora " + commandOf(group) + "'");
    }
    return group;
  }

  /** The subcommand that runs a replica of a group. Refuses a service that has none. */
  public static String commandOf(Group group) {
    String service = group.service().orElse("store");
    return switch (service) {
      case "store" -> "replica";
      case "coordination", "ordering" -> service;
      default ->
          throw new BadInputException(
              "%s: service: must be store, coordination or ordering, not %s; any other service runs in"
                      .formatted(group, service)
                  + " its own program");
    };
  }

  /** Prepares the member that {@code --number} names. */
  public MemberStarter member(Group group, int number) {
    MachineListFiles.ownNumber(group, "--number", number, group.replicas().size());
    if (withMemory) {
      group.number(
          "with --with-memory, --number also selects the memory to host; that number",
          number,
          group.memories().size());
    }
    MemberStarter member = group.member(number);
    return member.withMemory(
        withMemory || (autoMemory && (member.hostsMemory() || hasAddressOfMemory(group, number))));
  }

  /** A machine may have one name for its replica, and another for its memory. */
  private static boolean hasAddressOfMemory(Group group, int number) {
    if (number > group.memories().size()) {
      return false;
    }
    try {
      return NetworkInterface.getByInetAddress(
              InetAddress.getByName(group.memories().get(number - 1).host()))
          != null;
    } catch (IOException e) {
      // Not an error: a replica must start while the machine of a memory is gone.
      LoggerFactory.getLogger(Hosting.class)
          .warn("memory {} is taken to be on another machine: {}", number, e.toString());
      return false;
    }
  }

  /** Whether the command is to host the memory of a machine that has no replica. */
  public boolean isOnlyMemory(Group group, int number) {
    return withMemory()
        && number <= group.memories().size()
        && Procedures.of(group).lacksReplica(number);
  }

  /** Runs the memory of a machine that has no replica, and returns the exit code. */
  public int runMemory(CommandSpec spec, Group group, int number, boolean json) {
    String listen = group.memories().get(number - 1).toString();
    String line =
        json
            ? JsonText.object(object -> {
              object.writeNumberProperty("memory", number);
              object.writeStringProperty("listen", listen);
            })
            : "memory " + number + " listens at " + listen + "; this machine has no replica";
    MemoryCommand.logRelease(number);
    try {
      ServiceHost host = ServiceHost.start(group, number, newest -> newest.startMemory(number));
      return run(spec, host, () -> Optional.of(line), false);
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Waits until a host ends or the command must stop, closes the host, and returns the exit code.
   *
   * @param announcement the line for standard output; empty while the host is not ready for it
   * @param announcesFirst whether the end of the input counts only after that line
   */
  public int run(
      CommandSpec spec,
      ServiceHost host,
      Supplier<Optional<String>> announcement,
      boolean announcesFirst) {
    try (Ending ending = new Ending(spec)) {
      return run(spec, ending, host, announcement, announcesFirst);
    }
  }

  int run(
      CommandSpec spec,
      Ending ending,
      ServiceHost host,
      Supplier<Optional<String>> announcement,
      boolean announcesFirst) {
    CompletableFuture<?> ended = host.ended();
    try (host) {
      Optional<String> line = Optional.empty();
      do {
        if (line.isEmpty()) {
          line = announcement.get();
          if (line.isPresent() || !announcesFirst) {
            ending.await(untilInputEnds);
          }
          line.ifPresent(text -> say(spec.commandLine().getOut(), text));
        }
      } while (!ended.isDone() && !ending.isTold(line.isEmpty() ? START_POLL : POLL));
    }
    return exitCode(host, spec.commandLine().getErr());
  }

  /** The exit code for a host that has ended. Prints the reason for a failure. */
  public static int exitCode(ServiceHost host, PrintWriter err) {
    try {
      host.ended().join();
      return ExitCode.HOLDS;
    } catch (CompletionException e) {
      if (e.getCause() instanceof ClosedReplicaException stopped) {
        say(err, String.valueOf(stopped.getMessage()));
        return ExitCode.FAILS;
      } else if (e.getCause() instanceof IOException refused) {
        throw new BadInputException(String.valueOf(refused.getMessage()));
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** The line that announces a running replica. */
  public static String listens(Member member, InetSocketAddress clients) {
    return "replica %d at %s accepts clients at %s"
        .formatted(member.number(), member.group().replicas().get(member.number() - 1), clients);
  }

  /** Prints a line and flushes it. */
  public static void say(PrintWriter to, String line) {
    synchronized (to) {
      to.println(line);
      to.flush();
    }
  }
}
