package org.remora.apps.group;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.BadValueException;
import org.remora.apps.common.Subcommand;
import org.remora.checking.adversary.Liar;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.memory.internal.Names;
import org.remora.store.StoreClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code remora replica} command: a replica of a key-value store on the replicated log. */
@Command(
    name = "replica",
    description = "Runs a replica of a key-value store until it is stopped.",
    footer = {
      "",
      "Runs until it receives a termination signal. With --until-input-ends, it also stops when"
          + " standard input ends. A leader hands over its leadership before it stops.",
      "Exit code: 0 after a requested stop, 1 if it failed, 2 for bad usage or bad input, such as a"
          + " --restore into a log that has data.",
      "",
      "Examples:",
      "  remora replica --group group.yaml --number 1 --with-memory"
    })
public final class ReplicaCommand extends Subcommand {
  @Option(
      names = "--group",
      required = true,
      paramLabel = "FILE.yaml",
      description = "The group file, with all members and their addresses.")
  private Path group = Path.of("group.yaml");

  @Option(
      names = "--number",
      required = true,
      paramLabel = "P",
      description = "The number of this replica in the group file, from 1.")
  private int number;

  @Mixin private Hosting hosting;

  @Option(
      names = "--faults",
      paramLabel = "KIND",
      description = {
        "The faults to tolerate: crash or byzantine. Must match the group file, which sets the"
            + " default."
      },
      converter = FaultsConverter.class)
  private @Nullable Faults faults;

  @Option(
      names = "--liar",
      paramLabel = "NAME",
      description =
          "Gives this replica the named Byzantine behaviour, such as 'equivocates' or"
              + " 'lies-to-clients', to test a Byzantine group. The replica counts as one of the f"
              + " faulty "
              + "ones.")
  private @Nullable Liar liar;

  @Option(
      names = "--restore",
      paramLabel = "FILE",
      description = {
        "Restores a backup (see 'remora client backup') into the store of a new group. Does"
            + " nothing if the backup is already restored. Fails if the group holds other data."
      })
  private @Nullable Path restore;

  @Option(
      names = "--json",
      description = "At start-up, prints the replica's number and addresses as a JSON object.")
  private boolean json;

  ReplicaCommand() {}

  @Override
  public Integer call() {
    Group file = hosting.read(group, "store");

    checkFaults(file);
    if (liar == null && hosting.isOnlyMemory(file, number)) {
      return hosting.runMemory(spec, file, number, json);
    }
    MemberStarter member = hosting.member(file, number);
    StoreService store = new StoreService(file, number, restore, err());
    if (liar != null) {
      member.liar(Names.of(liar), store::machine);
      Hosting.say(err(), "replica " + number + " lies on purpose: " + Names.of(liar));
    }
    try {
      ServiceHost host = ServiceHost.start(restore == null ? member : member.forRestore(), store);
      return hosting.run(
          spec,
          host,
          () -> host.member().flatMap(own -> host.adminAddress().map(at -> started(own, at))),
          false);
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private void checkFaults(Group file) {
    if (file.toleratesLies()) {
      if (faults == Faults.CRASH) {
        throw new BadInputException("--faults crash: " + group + " has a section 'byzantine'");
      } else if (restore != null) {
        throw new BadInputException(
            "--restore: a Byzantine group trusts no single replica; use 'remora client restore FILE'");
      }
    } else if (faults == Faults.BYZANTINE) {
      throw new BadInputException("--faults byzantine: " + group + " has no section 'byzantine'");
    } else if (liar != null) {
      throw new BadInputException("--liar: " + group + " has no section 'byzantine'");
    }
  }

  private String started(Member member, InetSocketAddress clients) {
    if (!json) {
      return Hosting.listens(member, clients);
    }
    return JsonText.object(object -> {
      object.writeNumberProperty("replica", number);
      object.writeStringProperty("listen", member.group().replicas().get(number - 1).toString());
      object.writeStringProperty("clients", StoreClient.authority(clients));
    });
  }

  enum Faults {
    CRASH,
    BYZANTINE
  }

  static final class FaultsConverter implements ITypeConverter<Faults> {
    @Override
    public Faults convert(String text) {
      if (!Names.all(Faults.class).contains(text)) {
        throw new BadValueException("crash or byzantine", text);
      }
      return Names.constant(Faults.class, text);
    }
  }
}
