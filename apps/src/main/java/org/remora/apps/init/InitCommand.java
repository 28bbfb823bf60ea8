package org.remora.apps.init;

import static org.remora.apps.common.BadInputException.refuseIf;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.bouncycastle.util.IPAddress;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Subcommand;
import org.remora.byzantine.log.ByzantineLog;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JsonGenerator;

/** The {@code remora init} command: writes the file, the keys and the certificates of a group. */
@Command(
    name = "init",
    description = "Creates a group: its file, keys and certificates.",
    footer = {
      "",
      "Overwrites nothing. Exit code: 0 if the group was written, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora init demo",
      "  remora init chain --service ordering --byzantine --members 4",
      "  remora init shop --hosts a.example,b.example,c.example --tls --data /var/lib/remora",
      "  remora init trial --transport rdma --cards 10.0.0.1",
      "  remora init fast --transport rdma --hosts a,b,c --cards 10.0.0.1,10.0.0.2,10.0.0.3 --tls",
      "  remora init locks --service coordination --byzantine --members 4",
      "  remora init bank --byzantine --hosts a,b,c,d",
      "  remora init trusting --byzantine --hosts a,b,c --memory-hosts d,e,f --clients 2"
    })
public final class InitCommand extends Subcommand {
  private static final int MEMBERS_MAX = 63;
  private static final int CLIENTS_MAX = 1_000;
  private static final int BYZANTINE_MEMORIES_MAX = 29;
  private static final List<String> SUCCESSOR_OPTIONS =
      List.of(
          "--succeeds",
          "--byzantine",
          "--hosts",
          "--members",
          "--lying-memories",
          "--days",
          "--aliases",
          "--json");

  @Parameters(paramLabel = "DIR", description = "The directory of the group; created if missing.")
  private Path directory = Path.of("");

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description =
          "store (a key-value store; the default), coordination (for ZooKeeper clients) or"
              + " ordering (for Hyperledger Fabric).")
  private String service = "store";

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "The number of members, all on free loopback ports; 3 by default.")
  private @Nullable Integer members;

  @Option(
      names = "--hosts",
      paramLabel = "A,B,C",
      description =
          "The names or addresses of the machines, in place of --members. Each runs a replica and"
              + " a memory.")
  private @Nullable String hosts;

  @Option(
      names = "--memory-hosts",
      paramLabel = "D,E,F",
      description =
          "Other machines for the memories. A Byzantine group trusts each of them, unless you give"
              + " --lying-memories. With RDMA, name their cards.")
  private @Nullable String memoryHosts;

  @Option(
      names = "--bind",
      paramLabel = "IP",
      description =
          "The address at which members listen in place of their hosts, such as 0.0.0.0 behind NAT.")
  private @Nullable String bind;

  @Option(
      names = "--transport",
      paramLabel = "NAME",
      description = "tcp (the default) or rdma, between the members. Clients always use TCP.")
  private String transport = "tcp";

  @Option(
      names = "--profile",
      paramLabel = "NAME",
      description =
          "fast: over RDMA, members spin and answer from RAM. A crash of most of them loses data.")
  private @Nullable String profile;

  @Option(
      names = "--cards",
      paramLabel = "A,B,C",
      description =
          "The IPv4 addresses or names of the RDMA cards, one for each of --hosts, which then are"
              + " for clients. Each list defaults to the other. One card without --hosts puts all"
              + " members on this machine.")
  private @Nullable String cards;

  @Option(
      names = "--tls",
      description =
          "Encrypts the connections, with certificates in place of a shared key; not those of ZooKeeper"
              + " clients, and not those over RDMA.")
  private boolean tls;

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "The lifetime of the certificates; " + Authority.DAYS_DEFAULT + " by default.")
  private @Nullable Integer days;

  @Option(
      names = "--aliases",
      paramLabel = "A,B",
      description =
          "Further host names or addresses in each replica's certificate, such as a load balancer's.")
  private String aliases = "";

  @Option(
      names = "--byzantine",
      description =
          "Tolerates f of 3f+1 machines that lie, so give at least 4. With 3 --members or with"
              + " --memory-hosts, f of 2f+1 replicas may lie, but no memory. Implies --tls. A"
              + " coordination service also gets the learner 'app'.")
  private boolean byzantine;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "With --byzantine: only the first N machines run the service, and the others hold just a"
              + " memory. 3 of 4 and 5 of 7 are enough. By default all run it.")
  private @Nullable Integer replicas;

  @Option(
      names = "--lying-memories",
      paramLabel = "B",
      description =
          "With --byzantine: how many of at least 3B+1 memories may lie; 0 trusts them all. By"
              + " default as many as possible, but 0 with --memory-hosts.")
  private @Nullable Integer lyingMemories;

  @Option(
      names = "--consortium",
      description =
          "For a Byzantine ordering service of at least 4 machines: each orderer has a Fabric"
              + " organisation of its own, with its own authorities.")
  private boolean consortium;

  @Option(
      names = "--succeeds",
      paramLabel = "FILE.yaml",
      description =
          "Writes the files that move this Byzantine group to memories that may lie. It keeps its"
              + " replicas, clients and settings. --hosts names the machines of its replicas, and"
              + " then further ones; with RDMA, their cards.")
  private @Nullable Path succeeds;

  @Option(
      names = "--clients",
      paramLabel = "N",
      description =
          "The number of clients of a Byzantine group; 1 by default. 'client add-client' adds more.")
  private @Nullable Integer clients;

  @Option(
      names = "--data",
      paramLabel = "PATH",
      description =
          "The directory for the data on each machine, relative to the group file; 'data' by"
              + " default.")
  private String data = "data";

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  InitCommand() {}

  @Override
  public Integer call() {
    Predecessor old = succeeds == null ? null : new Predecessor(succeeds);
    NewGroup group = old == null ? group() : successor(old);
    Duration lifetime = lifetime(days);
    checkUnused(group);
    List<String> written;
    try (NewFiles files = new NewFiles(directory)) {
      if (old == null) {
        group.write(files, lifetime, aliases("--aliases", aliases));
      } else {
        old.writeSuccessor(group, files, lifetime, aliases("--aliases", aliases));
      }
      written = files.keep();
    } catch (IOException e) {
      throw new BadInputException("cannot write to " + directory + ": " + OutputFile.reason(e));
    }
    PrintWriter out = out();
    List<NewGroup.Machine> machines =
        isLocal()
            ? List.of()
            : old == null ? group.machines() : Predecessor.machines(group, written);
    if (json) {
      out.print(JsonText.line(object -> json(object, group, written, machines)));
    } else if (old != null) {
      old.report(out, directory, group, machines);
      reportAuthority(out);
    } else {
      report(out, group);
    }
    return ExitCode.HOLDS;
  }

  /** The value of {@code --days}. */
  static Duration lifetime(@Nullable Integer days) {
    return Duration.ofDays(count("--days", days, Authority.DAYS_DEFAULT, Authority.DAYS_MAX));
  }

  /** Parses a list of aliases, which may be empty. Errors name its {@code source}. */
  static List<String> aliases(String source, String list) {
    return list.isBlank() ? List.of() : hosts(source, list);
  }

  private NewGroup group() {
    refuseIf(
        !List.of("store", "coordination", "ordering").contains(service),
        "--service must be store, coordination or ordering, not " + service);
    refuseIf(
        !List.of("tcp", "rdma").contains(transport),
        "--transport must be tcp or rdma, not " + transport);
    refuseIf(
        profile != null && !(profile.equalsIgnoreCase("fast") && isOverRdma()),
        "the only --profile is fast, and it needs --transport rdma");
    refuseIf(cards != null && !isOverRdma(), "--cards needs --transport rdma");
    refuseIf(members != null && hosts != null, "give either --members or --hosts, not both");
    refuseIf(members != null && !isLocal(), "give either --members or several --cards, not both");
    refuseIf(memoryHosts != null && isLocal(), "--memory-hosts needs --hosts");
    refuseIf(
        bind != null && (isLocal() || !IPAddress.isValid(bind)),
        "--bind takes an IP address, and needs --hosts");
    refuseIf(clients != null && !byzantine, "--clients needs --byzantine");
    refuseIf(
        clients != null && service.equals("ordering"),
        "--clients is not for the ordering service: each channel's configuration names its clients");
    boolean hasTls = tls || byzantine;
    refuseIf(days != null && !hasTls, "--days needs --tls");
    refuseIf(!aliases.isEmpty() && !hasTls, "--aliases needs --tls");
    refuseIf(
        data.isBlank() || data.matches("(?s).*\\p{C}.*"),
        "--data must be a path without control characters");
    refuseIf(
        (replicas != null || lyingMemories != null) && !byzantine,
        "--replicas and --lying-memories need --byzantine");
    refuseIf(
        replicas != null && memoryHosts != null,
        "give either --replicas or --memory-hosts, not both");
    List<String> ofReplicas = replicaHosts();
    List<String> ofCards = isOverRdma() ? cards(ofReplicas) : List.of();
    List<String> ofMemories = isOverRdma() ? ofCards : ofReplicas;
    if (memoryHosts != null) {
      ofMemories = hosts("--memory-hosts", memoryHosts);
      for (String host : ofMemories) {
        refuseIf(
            ofReplicas.contains(host) || ofCards.contains(host),
            "%s is in both %s and --memory-hosts; name other machines for the memories"
                .formatted(host, cards != null && ofCards.contains(host) ? "--cards" : "--hosts"));
      }
    }
    if (isOverRdma()) {
      ofCards.forEach(InitCommand::checkCard);
      ofMemories.forEach(InitCommand::checkCard);
    }
    int serving = count("--replicas", replicas, ofReplicas.size(), ofReplicas.size());
    NewLog log =
        byzantine
            ? new NewByzantineLog(
                Objects.requireNonNullElse(clients, 1), lyingMemories(serving, ofMemories.size()))
            : new NewCrashLog();
    int lying = log.lyingMemories();
    refuseIf(
        service.equals("ordering")
            && memoryHosts == null
            && serving - NewOrderers.fabricQuorum(serving) < lying,
        "Fabric's gateway needs answers from %d of %d orderers, so %d machines could not fail; leave out --replicas"
            .formatted(NewOrderers.fabricQuorum(serving), serving, lying));
    refuseIf(
        consortium && (!service.equals("ordering") || lying == 0),
        "--consortium needs --service ordering, --byzantine and at least 4 machines");
    count("--clients", clients, 1, CLIENTS_MAX);
    return new NewGroup(
        service,
        ofReplicas.subList(0, serving),
        isOverRdma() ? ofCards.subList(0, serving) : ofCards,
        ofMemories,
        firstPort(ofMemories),
        hasTls,
        log,
        data,
        bind,
        consortium,
        profile != null);
  }

  private int firstPort(List<String> ofMemories) {
    return isLocal() ? FreePorts.block(NewGroup.ports(ofMemories.size())) : 0;
  }

  /** Checks the sizes of a Byzantine group, and returns how many of its memories may lie. */
  private int lyingMemories(int serving, int memories) {
    refuseIf(serving < 3, "--byzantine needs at least 3 replicas to tolerate one that lies");
    refuseIf(
        serving > ByzantineLog.PROCESSES_MAX || memories > BYZANTINE_MEMORIES_MAX,
        "a Byzantine group has at most %d replicas and %d memories"
            .formatted(ByzantineLog.PROCESSES_MAX, BYZANTINE_MEMORIES_MAX));
    int most = (memories - 1) / 3;
    // More lying memories than lying replicas would enlarge the quorum, and allow no further
    // machine to lie.
    int standard = memoryHosts == null ? Math.min(most, (serving - 1) / 2) : 0;
    int lying = lyingMemories == null ? standard : lyingMemories;
    refuseIf(
        lying < 0 || lying > most,
        "--lying-memories must be in 0..%d with %d memories, not %d"
            .formatted(most, memories, lying));
    refuseIf(
        lying == 0 && succeeds != null,
        "--succeeds needs at least 4 machines, and a memory that may lie");
    refuseIf(
        lying == 0 && !isLocal() && memoryHosts == null,
        "a machine that lies controls its memory too, so --byzantine needs 4 machines and a memory"
            + " that may lie, or it needs --memory-hosts that you trust");
    return lying;
  }

  /** The old group's replicas, with a memory on each machine. */
  private NewGroup successor(Predecessor old) {
    for (OptionSpec option : spec.commandLine().getParseResult().matchedOptions()) {
      refuseIf(
          !SUCCESSOR_OPTIONS.contains(option.longestName()),
          option.longestName()
              + " cannot be combined with --succeeds, which keeps the group's settings");
    }
    refuseIf(members != null && hosts != null, "give either --members or --hosts, not both");
    List<String> own = old.hosts();
    int enough = Math.max(own.size(), 3 * ((own.size() - 1) / 2) + 1);
    List<String> all =
        hosts == null
            ? Collections.nCopies(count("--members", members, enough, MEMBERS_MAX), own.get(0))
            : hosts("--hosts", hosts);
    refuseIf(
        Collections.indexOfSubList(all, own) != 0,
        "the replicas stay where they are, so the machines (--hosts) must begin with "
            + String.join(",", own));
    if (old.group.isOverRdma()) {
      all.forEach(InitCommand::checkCard);
    }
    return new NewGroup(
        old.group.service().orElse("store"),
        own,
        old.group.isOverRdma() ? own : List.of(),
        all,
        firstPort(all),
        true,
        new NewByzantineLog(1, lyingMemories(own.size(), all.size())),
        data,
        null,
        false,
        false);
  }

  private boolean isOverRdma() {
    return transport.equals("rdma");
  }

  /** Whether all members are on this machine. */
  private boolean isLocal() {
    return hosts == null && (cards == null || !cards.contains(","));
  }

  private List<String> replicaHosts() {
    if (hosts != null) {
      return hosts("--hosts", hosts);
    }
    return cards == null || isLocal()
        ? Collections.nCopies(count("--members", members, 3, MEMBERS_MAX), NewGroup.LOOPBACK)
        : hosts("--cards", cards);
  }

  /** The card of each replica. */
  private List<String> cards(List<String> ofReplicas) {
    if (cards == null) {
      refuseIf(
          isLocal(),
          "--transport rdma needs --cards: the address of this machine's card, or one for each"
              + " machine; see 'remora devices'");
      return ofReplicas;
    }
    List<String> given = hosts("--cards", cards);
    if (isLocal()) {
      return Collections.nCopies(ofReplicas.size(), given.get(0));
    }
    refuseIf(
        given.size() != ofReplicas.size(),
        "--cards must name one card for each of the %d --hosts, not %d"
            .formatted(ofReplicas.size(), given.size()));
    return given;
  }

  private static void checkCard(String host) {
    refuseIf(host.contains(":"), "an RDMA card needs an IPv4 address, not " + host);
  }

  private static List<String> hosts(String option, String list) {
    List<String> hosts = new ArrayList<>();
    for (String given : list.split(",", -1)) {
      String host = given.strip().toLowerCase(Locale.ROOT).replaceFirst("^\\[(.*)]$", "$1");
      boolean isName =
          host.length() <= 253 && host.matches("(?![0-9.]+$)\\w[\\w-]*+(\\.\\w[\\w-]*+)*+");
      refuseIf(
          !isName && !IPAddress.isValid(host),
          option + " must list host names or IP addresses without ports, not '" + given + "'");
      refuseIf(host.matches("[0.:]+"), option + ": the other members cannot connect to " + host);
      refuseIf(hosts.contains(host), option + " names " + host + " twice");
      hosts.add(host);
    }
    refuseIf(hosts.size() > MEMBERS_MAX, option + " may name at most " + MEMBERS_MAX + " machines");
    return hosts;
  }

  private static int count(String option, @Nullable Integer given, int standard, int most) {
    int count = given == null ? standard : given;
    refuseIf(count < 1 || count > most, option + " must be in 1.." + most + ", not " + count);
    return count;
  }

  /** New keys beside old ones, or beside the data of another group, would make a broken group. */
  private void checkUnused(NewGroup group) {
    List<String> names = new ArrayList<>(NewGroup.NAMES);
    if (group.isOrdering()) {
      names.addAll(new NewOrderers(group).names());
    }
    names.addAll(group.log().names(group));
    if (isLocal()) {
      names.add(data + "/member-1");
    }
    for (String name : names) {
      refuseIf(
          Files.exists(directory.resolve(name), LinkOption.NOFOLLOW_LINKS),
          directory.resolve(name) + " exists already, so nothing was written; use a new directory");
    }
  }

  private void report(PrintWriter out, NewGroup group) {
    String file = directory.resolve(NewGroup.FILE).toString();
    int serving = group.hosts().size();
    out.printf(
        "Wrote %s: %s with %d %s. %s may %s.%n",
        file,
        group.isStore()
            ? "a key-value store"
            : group.isOrdering() ? "an ordering service" : "a coordination service",
        serving,
        serving == 1 ? "replica" : "replicas",
        group.tolerated() == 0 ? "No machine" : group.tolerated() + " of them",
        group.log().fault());
    out.println("It trusts " + group.trusts() + ".");
    if (isLocal()) {
      out.println("\nStart it on this machine, and use it from another terminal:");
      out.println("  " + CommandLineText.line(List.of("up", directory.toString())));
      out.println("  " + firstRequest(file, group.isStore()));
      group.log().reportTrial(out);
    } else {
      out.println("\nCopy these files from " + directory + " to each machine, with their paths.");
      out.println("Run the command there, in the directory that has " + NewGroup.FILE + ".");
      group.machines().forEach(machine -> machine.print(out));
      group.clientMachines().forEach(machine -> machine.print(out));
      out.println("\nGive each further client its own credential: remora issue --help");
      if (!group.tls()) {
        out.println(
            isOverRdma()
                ? "\nThe connections of clients are not encrypted. On a shared network, use --tls."
                : "\nThe connections are not encrypted. On a shared network, use --tls.");
      }
      if (group.isCoordination()) {
        out.println(
            "\nZooKeeper clients need no login and no TLS, unless you add options for that:");
        out.println("  remora coordination --help");
      }
    }
    if (isOverRdma()) {
      Set<String> all = new LinkedHashSet<>(group.cards());
      all.addAll(group.memoryHosts());
      out.printf(
          "%nThe members use RDMA at %s.%n"
              + "Cards do not encrypt, so admit only members to their network. Check each machine:%n  %s%n",
          String.join(", ", all), CommandLineText.line(List.of("devices")));
    }
    if (group.isOrdering()) {
      new NewOrderers(group).report(out, directory);
    }
    if (!isLocal()) {
      group.log().reportSecrets(out, directory);
    }
    if (group.tls()) {
      reportAuthority(out);
    }
  }

  private void reportAuthority(PrintWriter out) {
    out.printf(
        "%nCopy %s to no member: its key can certify anybody.%n"
            + "It renews the certificates, which expire in %d days:%n  %s%n",
        directory.resolve(NewGroup.AUTHORITY),
        lifetime(days).toDays(),
        CommandLineText.line(List.of("certificates", directory.toString())));
  }

  /** A command that uses a running group. */
  static String firstRequest(String file, boolean isStore) {
    return CommandLineText.line(List.of("client", "--group", file))
        + (isStore ? " put colour red" : " status");
  }

  private void json(
      JsonGenerator object, NewGroup group, List<String> written, List<NewGroup.Machine> machines)
      throws IOException {
    object.writeStringProperty("group", directory.resolve(NewGroup.FILE).toString());
    object.writeStringProperty("service", group.service());
    object.writeStringProperty("transport", group.isOverRdma() ? "rdma" : "tcp");
    object.writeNumberProperty("replicas", group.hosts().size());
    object.writeNumberProperty("memories", group.memoryHosts().size());
    object.writeNumberProperty("tolerates", group.tolerated());
    object.writeBooleanProperty("tls", group.tls());
    object.writeBooleanProperty("byzantine", group.isByzantine());
    object.writeNumberProperty("lyingMemories", group.lyingMemories());
    object.writeStringProperty("trusts", group.trusts());
    JsonArrays.strings(object, "files", written);
    if (group.isOrdering() && succeeds == null) {
      new NewOrderers(group).json(object);
    }
    write(object, "machines", machines);
    write(object, "clientMachines", succeeds == null ? group.clientMachines() : List.of());
  }

  private static void write(JsonGenerator object, String field, List<NewGroup.Machine> machines)
      throws IOException {
    JsonArrays.objects(
        object,
        field,
        machines,
        machine -> {
          object.writeStringProperty("name", machine.name());
          JsonArrays.strings(object, "files", machine.files());
          object.writeStringProperty("command", "remora " + machine.command());
        });
  }
}
