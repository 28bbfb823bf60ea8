package org.remora.apps.group;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import org.remora.admin.MachineClient;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.JsonArrays;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.config.Seat;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** The actions of {@code remora client machine}. */
@Command(
    name = "machine",
    description =
        "Adds, replaces, moves or removes a machine: a replica with its memory, or one of them. No other member"
            + " restarts, and no group file changes. If it is interrupted, run it again.",
    synopsisSubcommandLabel = "CHANGE",
    footer = {
      "",
      "Examples:",
      "  remora client --group shop/group.yaml machine replace 2 d.example"
    })
final class MachineAction implements Runnable {
  private static final String NAME = "Or memory-NUMBER, for a machine with only a memory.";

  @ParentCommand private ClientCommand parent;
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new BadInputException(
        "machine needs one of list, add, replace, move or remove; see --help");
  }

  @Command(
      name = "list",
      description = "Prints the machines, and notes them beside the group file.",
      sortOptions = false,
      footer = {"", "Examples:", "  remora client --group shop/group.yaml machine list"})
  int list() {
    Group known = parent.newest();
    return parent.ask(
        known,
        client -> {
          Group group = new MachineClient(known, client).refresh();
          List<Seat> seats =
              Succession.seats(group).stream().filter(seat -> !seat.isRemoved()).toList();
          return parent.print(
              object ->
                  JsonArrays.objects(
                      object,
                      "machines",
                      seats,
                      seat -> {
                        object.writeNumberProperty("machine", seat.number());
                        object.writeStringProperty("name", seat.name());
                        JsonText.write(seat.addresses(), object);
                      }),
              seats.stream()
                  .map(seat -> seat.name() + " " + seat.address())
                  .collect(Collectors.joining(System.lineSeparator())));
        });
  }

  @Command(
      name = "add",
      description = "Adds a machine under the lowest free number.",
      sortOptions = false,
      footer = {"", "Examples:", "  remora client --group shop/group.yaml machine add e.example"})
  int add(
      @Parameters(paramLabel = "HOST") String host,
      @Option(
              names = "--memory",
              description = "The machine holds only a memory. For a group that has such machines.")
          boolean isMemory,
      @Mixin Arrival arrival) {
    Group group = parent.newest();
    Location location = arrival.location(spec, group, !isMemory, host);
    refuseOtherName(group, "", location);
    return parent.answered(() -> {
      MachineClient client = client(group, arrival.certificates);
      List<Seat> before = Succession.seats(client.refresh());
      String machine =
          isMemory ? Seat.nameOfMemory(client.addMemory(location)) : "" + client.add(location);
      Group next = client.group();
      arrival.hasChanged = !before.contains(Succession.seat(next, machine));
      return arrival.await(parent, next, machine, Arrival.Kind.ADDED);
    });
  }

  @Command(
      name = "replace",
      description = "Gives the number of a dead or running machine to an empty one.",
      sortOptions = false,
      footer = {
        "",
        "Examples:",
        "  remora client --group shop/group.yaml machine replace 2 d.example"
      })
  int replace(
      @Parameters(paramLabel = "NUMBER", description = NAME) String machine,
      @Parameters(paramLabel = "HOST") String host,
      @Mixin Arrival arrival) {
    return relocate(machine, host, arrival, Arrival.Kind.REPLACED);
  }

  @Command(
      name = "move",
      description = "Gives a machine another address. It takes its data along.",
      sortOptions = false,
      footer = {
        "",
        "Examples:",
        "  remora client --group shop/group.yaml machine move 3 f.example"
      })
  int move(
      @Parameters(paramLabel = "NUMBER", description = NAME) String machine,
      @Parameters(paramLabel = "HOST") String host,
      @Mixin Arrival arrival) {
    return relocate(machine, host, arrival, Arrival.Kind.MOVED);
  }

  /** The {@link Seat#name} that an argument means. */
  private static String nameOf(String given) {
    if (!given.matches("(?i)(memory-)?[+-]?[0-9]{1,9}")) {
      throw new BadInputException("NUMBER must be as 'machine list' prints it, not " + given);
    }
    int number = numberIn(given);
    boolean isMemory = Character.isLetter(given.charAt(0));
    return isMemory ? Seat.nameOfMemory(number) : Integer.toString(number);
  }

  private static int numberIn(String machine) {
    return Integer.parseInt(machine.replaceFirst("(?i)^memory-", ""));
  }

  private int relocate(String given, String host, Arrival arrival, Arrival.Kind kind) {
    Group group = parent.newest();
    String machine = nameOf(given);
    int number = numberIn(machine);
    boolean isMemory = machine.startsWith("memory");
    Location location = arrival.location(spec, group, !isMemory, host);
    refuseOtherName(group, machine, location);
    arrival.keepsSigner = kind == Arrival.Kind.MOVED;
    if (!arrival.keepsSigner && !isMemory) {
      OrderingLimits.checkReplacement(parent, group, number, location);
    }
    // Nothing stops a lone memory at its old address, so its journal must not run at two.
    boolean moves = kind == Arrival.Kind.MOVED && !isMemory;
    return parent.answered(() -> {
      MachineClient client = client(group, arrival.certificates);
      List<Seat> before = Succession.seats(client.refresh());
      if (moves) {
        client.move(number, location);
      } else {
        client.replace(machine, location);
      }
      Group next = client.group();
      arrival.wasThere = before.contains(Succession.seat(next, machine));
      arrival.hasChanged = !arrival.wasThere;
      return arrival.await(
          parent,
          next,
          machine,
          moves ? Procedures.of(next).arrivalAfterMove() : Arrival.Kind.REPLACED);
    });
  }

  private MachineClient client(Group group, Revocation certificates) {
    return new MachineClient(group, parent.admin(group)).revoking(certificates);
  }

  @Command(
      name = "remove",
      description = "Removes a dead or running machine.",
      sortOptions = false,
      footer = {"", "Examples:", "  remora client --group shop/group.yaml machine remove 4"})
  int remove(
      @Parameters(paramLabel = "NUMBER", description = NAME) String given,
      @Mixin Revocation certificates) {
    Group group = parent.newest();
    String machine = nameOf(given);
    certificates.within(spec);
    certificates.check(group);
    if (!machine.startsWith("memory")) {
      OrderingLimits.checkWithout(parent, group, numberIn(machine));
    }
    return parent.answered(() -> {
      MachineClient client = client(group, certificates);
      client.remove(machine);
      MachineFiles.saveOrWarn(client.group(), parent.err());
      return parent.print(
          object -> {
            object.writeNumberProperty("removed", numberIn(machine));
            object.writeStringProperty("name", machine);
          },
          "Machine " + machine + " is removed. Switch it off.");
    });
  }

  /** The members compare addresses only as text, because they must not wait for a name server. */
  private static void refuseOtherName(Group group, String machine, Location to) {
    InetAddress address = new InetSocketAddress(to.card(), 0).getAddress();
    for (Seat seat : Succession.seats(group)) {
      String host = seat.at().getHostString();
      if (address != null
          && to.firstPort() == 0
          && !seat.isRemoved()
          && !seat.name().equals(machine)
          && !host.equals(to.card())
          && address.equals(new InetSocketAddress(host, 0).getAddress())) {
        throw new BadInputException(to.card() + " is the host of machine " + seat.name());
      }
    }
  }
}
