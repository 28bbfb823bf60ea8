package org.remora.apps.group;

import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.admin.MachineClient;
import org.remora.admin.signed.Succession;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.Terminal;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Seat;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options for a new machine, and the steps after the group has got its address. */
final class Arrival {
  private static final long POLL_MILLIS = 250;

  enum Kind {
    ADDED,
    REPLACED,
    MOVED
  }

  @Option(
      names = "--card",
      paramLabel = "ADDRESS",
      description = "Over RDMA: the machine's card, if that is not HOST.")
  private @Nullable String card;

  @Option(
      names = "--first-port",
      paramLabel = "PORT",
      description = "Uses five ports from this one, for several members on one host.")
  private int firstPort;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description =
          "Exits with 1 if the machine is not ready by then. By default there is no limit. With 0,"
              + " the run that changes the group exits with 0.")
  private long seconds = Long.MAX_VALUE;

  @Mixin Revocation certificates;

  /** Whether the machine had its address before this command. */
  boolean wasThere;

  /** Whether this command has changed the group. */
  boolean hasChanged;

  /** Whether an orderer keeps its identity in Fabric, as after {@code move} on either log. */
  boolean keepsSigner;

  /** Checks all options, before anything is changed. */
  Location location(CommandSpec command, Group group, boolean hasReplica, String host) {
    certificates.within(command);
    certificates.check(group);
    Seat first = Succession.seats(group).get(0);
    if (seconds < 0) {
      throw new BadInputException("--wait must be at least 0, not " + seconds);
    } else if (card != null && !group.isOverRdma()) {
      throw new BadInputException("--card needs a group over RDMA");
    } else if (card == null
        && hasReplica
        && group.isOverRdma()
        && !first.at().getHostString().equals(first.at("admin", "clients").getHostString())) {
      throw new BadInputException(
          "--card is needed, because this group's cards have their own addresses");
    }
    try {
      return new Location(host, card == null ? host : card, firstPort);
    } catch (IllegalArgumentException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  /** Writes the machine's files, says what to do, and waits until it has caught up. */
  int await(ClientCommand parent, Group group, String machine, Kind kind)
      throws AdminException, InterruptedException {
    PrintWriter notes = parent.notes();
    Seat seat = Succession.seat(group, machine);
    int number = seat.number();
    String host = seat.at().getHostString();
    MachineFiles.saveOrWarn(group, parent.err());
    for (String name : seat.members()) {
      Path file = MachineListFiles.certificate(group, name).orElse(null);
      if (file != null
          && !Procedures.of(group).certify(certificates, name, host, kind == Kind.MOVED)) {
        notes.println(
            "The authority is not here: issue " + file + " yourself, or give --authority.");
      } else if (file != null
          && kind != Kind.MOVED
          && !group.toleratesLies()
          && Files.notExists(file.resolveSibling(name + ".key"))) {
        notes.println(
            "The key of "
                + name
                + " is not here. If it is lost, run 'remora revoke' for"
                + " this machine, and repeat this command.");
      }
    }
    OrderingLimits.Steps ordering = OrderingLimits.stepsFor(group, seat, keepsSigner);
    List<String> files = new ArrayList<>(MachineListFiles.neededBy(group, seat));
    files.addAll(ordering.files());
    String command = MachineFiles.command(group, seat) + ordering.options();
    notes.println(
        "Machine "
            + machine
            + (wasThere
                ? " has the address " + host + " already, so the group is unchanged."
                : " is "
                    + host
                    + (kind == Kind.ADDED ? "." : " now. Disable the service on the old one.")));
    if (kind == Kind.MOVED) {
      notes.println(
          "  move: its keys and its data, such as member-" + number + ", after it has stopped");
    }
    notes.println("  copy: " + String.join(" ", files));
    notes.println("  run:  " + command);
    if (seat.hasReplica() && BackupAction.mayBeOwnProgram(group)) {
      notes.println("        or, if the group runs your own program, that as member " + number);
    }
    ordering.lines().forEach(notes::println);
    notes.flush();
    Optional<String> lack = watch(parent, group, seat, kind == Kind.ADDED);
    parent.print(
        object -> {
          object.writeNumberProperty("machine", number);
          object.writeStringProperty("name", machine);
          JsonArrays.strings(object, "files", files);
          object.writeStringProperty("command", command);
          object.writeBooleanProperty("ready", lack.isEmpty());
        },
        "Machine "
            + machine
            + lack.map(why -> " " + why + ". Run the same command again to go on.")
                .orElse(" is ready."));
    // A script that repeats the command must still learn whether the machine is ready.
    return lack.isEmpty() || (seconds == 0 && hasChanged) ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private Optional<String> watch(ClientCommand parent, Group group, Seat seat, boolean admits)
      throws AdminException, InterruptedException {
    AdminClient admin = parent.admin(group);
    MachineClient client = new MachineClient(group, admin);
    int number = seat.number();
    long start = System.nanoTime();
    boolean isMember = !admits;
    if (admits && seat.hasReplica() && client.answers(number)) {
      parent.notes().println("Machine " + number + " runs already; no further one was added.");
    }
    while (true) {
      String waitsFor = "";
      if (!isMember && seat.hasReplica() && !client.answers(number)) {
        waitsFor = "does not answer: " + admin.silence(number).orElse("");
      } else if (!isMember) {
        try {
          client.admit(seat.name());
          isMember = true;
        } catch (AdminException e) {
          if (seat.hasReplica()) {
            throw e;
          }
          // A memory has no port to ask. The log refuses it while a majority would need it in vain.
          waitsFor = "is not admitted yet: " + e.getMessage();
        }
      }
      Optional<String> lack =
          isMember
              ? (seat.hasReplica() ? client.lack(number) : client.lackOfMemory(number))
              : Optional.of(waitsFor);
      if (lack.isEmpty() || System.nanoTime() - start >= TimeUnit.SECONDS.toNanos(seconds)) {
        Terminal.clear(parent.err());
        return lack;
      }
      Terminal.progress(parent.err(), "machine %s %.66s", seat.name(), lack.get());
      Thread.sleep(POLL_MILLIS);
    }
  }
}
