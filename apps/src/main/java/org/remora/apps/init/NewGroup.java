package org.remora.apps.init;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.group.LearnerFile;
import org.remora.apps.group.OrdererFiles;
import org.remora.group.config.Credentials;
import org.remora.group.config.Trust;
import org.remora.socket.ClientIdentity.Role;
import org.remora.socket.Endpoint;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * A group that is about to be created: its files, and the machines that need each.
 *
 * @param service the value of {@code service} in the group file
 * @param hosts of the replicas
 * @param cards of the replicas; empty unless the group runs over RDMA
 * @param memoryHosts of the memories; over RDMA, their cards
 * @param firstPort of a block with each {@link Port} of each member; 0 for the same ports on every
 *     host
 * @param log the parts that depend on the faults that the group tolerates
 * @param data the value of {@code directory} in the group file
 * @param bind the value of {@code bind} in the group file; null for none
 * @param isConsortium whether each orderer has an organisation of its own
 * @param isFast whether it has the RDMA profile {@code fast}
 */
record NewGroup(
    String service,
    List<String> hosts,
    List<String> cards,
    List<String> memoryHosts,
    int firstPort,
    boolean tls,
    NewLog log,
    String data,
    @Nullable String bind,
    boolean isConsortium,
    boolean isFast) {
  static final String FILE = "group.yaml";
  static final String CERTIFICATES = "certificates";

  /** Keeps the value of {@code --aliases} for renewals and new members. */
  static final String ALIASES = CERTIFICATES + "/aliases";

  static final String AUTHORITY = "authority";
  static final String LOOPBACK = "127.0.0.1";
  static final String KEY = "group.key";
  static final String KEYS = "keys";
  static final String MEMBERS = "members";
  static final String MEMORIES = "memories";

  /** With this, each machine asks the others for their status, and for the end of a log. */
  static final Holder MEMBERS_CLIENT = Holder.of(Credentials.OF_MEMBERS, Role.MONITOR);

  // The credentials for Prometheus and for an application have the least roles.
  static final Holder MONITOR = Holder.of("monitor", Role.MONITOR);
  static final Holder APPLICATION = Holder.of("app", Role.WRITER);

  /** The name of the administrator's machine in a group without signing clients, for scripts. */
  private static final String SHARED_MACHINE = "clients";

  /** The names in the directory that a group may use. */
  static final List<String> NAMES =
      List.of(
          FILE,
          KEY,
          CERTIFICATES,
          AUTHORITY,
          KEYS,
          MEMBERS,
          LearnerFile.FOLDER,
          Credentials.CLIENTS);

  /** The ports of a member, with their numbers on a host of its own. */
  enum Port {
    MEMORY(7100),
    REPLICA(7200),
    CLIENTS(7300),
    ADMIN(7400),
    /** Only orderers have this port and the next. */
    PARTICIPATION(OrdererFiles.PARTICIPATION_PORT),
    OPERATIONS(OrdererFiles.OPERATIONS_PORT),
    /** Only replicas over RDMA have this port, for learners and typed clients. */
    LEARNERS(7500);

    final int standard;

    Port(int standard) {
      this.standard = standard;
    }
  }

  /**
   * A machine of a member or a client.
   *
   * @param command the arguments of {@code remora} there, in the directory with the files
   */
  record Machine(String name, List<String> files, String command) {
    static Machine ofClient(String name, List<String> files, String action) {
      return new Machine(name, files, "client --group " + FILE + " " + action);
    }

    void print(PrintWriter out) {
      out.println("\n" + (name.equals(SHARED_MACHINE) ? "the administrator's machine" : name));
      out.println("  copy: " + String.join(" ", files));
      out.println("  run:  remora " + command);
    }
  }

  boolean isByzantine() {
    return log instanceof NewByzantineLog;
  }

  int lyingMemories() {
    return log.lyingMemories();
  }

  boolean isOverRdma() {
    return !cards.isEmpty();
  }

  boolean isStore() {
    return service.equals("store");
  }

  boolean isOrdering() {
    return service.equals("ordering");
  }

  boolean isCoordination() {
    return service.equals("coordination");
  }

  /** The size of a block of ports for so many members. The last port is that of the learner. */
  static int ports(int members) {
    return Port.values().length * members + 1;
  }

  /** The number of machines that may fail, or lie. */
  int tolerated() {
    int memories = lyingMemories() > 0 ? lyingMemories() : (memoryHosts.size() - 1) / 2;
    return Math.min(memories, (hosts.size() - 1) / 2);
  }

  String trusts() {
    int spare = (memoryHosts.size() - lyingMemories() - 1) / 2;
    int faults = Math.min((hosts.size() - 1) / 2, fitsFaults() ? spare : hosts.size());
    return new Trust(
            isByzantine(), addresses(Port.REPLICA), addresses(Port.MEMORY), faults, lyingMemories())
        .line();
  }

  /** Whether the replicas are on the machines of the first memories. */
  private boolean isTogether() {
    return Collections.indexOfSubList(memoryHosts, hostsOf(Port.REPLICA)) == 0;
  }

  boolean fitsFaults() {
    return lyingMemories() > 0 && isTogether();
  }

  private List<String> hostsOf(Port port) {
    return switch (port) {
      case MEMORY -> memoryHosts;
      case REPLICA -> isOverRdma() ? cards : hosts;
      default -> hosts;
    };
  }

  Endpoint address(Port port, int member) {
    String host = hostsOf(port).get(member - 1);
    if (firstPort > 0) {
      int before = List.of(Port.values()).indexOf(port) * memoryHosts.size();
      return Endpoint.tcp(host, firstPort + before + member - 1);
    }
    // The clients of Fabric and of ZooKeeper expect their usual ports.
    int usual = isOrdering() ? 7050 : 2181;
    return Endpoint.tcp(host, port == Port.CLIENTS && !isStore() ? usual : port.standard);
  }

  /** Writes all files. The group file is the last, so that it never names a missing one. */
  void write(NewFiles files, Duration lifetime, List<String> aliases) throws IOException {
    log.writeCredentials(this, files, lifetime, aliases);
    if (isOrdering()) {
      new NewOrderers(this).write(files);
    }
    files.write(FILE, yaml());
  }

  /** The holders of certificates: all members, and then these clients. */
  List<Holder> holders(List<String> aliases, List<Holder> clients) {
    List<Holder> holders =
        Holder.all(
            addresses(Port.REPLICA),
            addresses(Port.MEMORY),
            n -> List.of(hosts.get(n - 1)),
            aliases);
    holders.add(MEMBERS_CLIENT);
    holders.addAll(clients);
    return holders;
  }

  /** The machines of the clients that {@link #machines} lacks. */
  List<Machine> clientMachines() {
    List<Machine> machines = new ArrayList<>(log.applications(this));
    machines.add(Machine.ofClient("Prometheus", needs(MONITOR), "status"));
    return machines;
  }

  static void writeCertificates(
      NewFiles files, Duration lifetime, List<String> aliases, List<Holder> holders)
      throws IOException {
    Instant now = Instant.now();
    Authority authority = Authority.create(now);
    files.writeSecret(AUTHORITY + "/ca.key", authority.keyText());
    files.write(AUTHORITY + "/ca.crt", Authority.text(authority.certificate()));
    files.write(CERTIFICATES + "/ca.crt", Authority.text(authority.certificate()));
    if (!aliases.isEmpty()) {
      files.write(ALIASES, String.join(",", aliases) + "\n");
    }
    for (Holder holder : holders) {
      holder.writeCertificate(files, authority, now, lifetime);
    }
  }

  List<Endpoint> addresses(Port port) {
    return IntStream.rangeClosed(1, hostsOf(port).size())
        .mapToObj(member -> address(port, member))
        .toList();
  }

  private String yaml() {
    StringBuilder text = new StringBuilder("# Every machine of the group has this same file.\n");
    text.append("# Paths are relative to it. docs/reference/settings.md explains all settings.\n");
    text.append(log.identityYaml());
    text.append("service: ").append(service).append('\n');
    // Without ./ the name "none" would mean that nothing is kept.
    text.append("directory: ").append(scalar(data.equals("none") ? "./none" : data)).append('\n');
    if (bind != null) {
      text.append("bind: ").append(scalar(bind)).append('\n');
    }
    if (!isOrdering()) {
      text.append("state-limit: auto # follows the smallest heap; or a size such as 200MiB\n");
    }
    text.append(log.durabilityYaml());
    if (isOverRdma()) {
      text.append("transport: rdma # each 'listen' is on an RDMA card; clients use TCP\n");
      text.append(
          isFast
              ? "rdma:\n  profile: fast # spins, and a crash of most members loses data\n"
              : "rdma:\n  answer-from: disk # or ram: faster, but a crash of most members loses data\n");
    }
    text.append(log.credentialsYaml(this));
    text.append("memories:\n");
    addresses(Port.MEMORY).forEach(at -> text.append("  - listen: ").append(at).append('\n'));
    text.append("replicas:\n");
    for (int member = 1; member <= hosts.size(); member++) {
      text.append("  - listen: ").append(address(Port.REPLICA, member)).append('\n');
      text.append("    clients: ").append(address(Port.CLIENTS, member)).append('\n');
      // On hosts the admin port is the same for every service, so one set of probes fits all.
      if (!isStore() || firstPort == 0) {
        text.append("    admin: ").append(address(Port.ADMIN, member)).append('\n');
      }
      if (isOverRdma() && (isStore() || (isCoordination() && isByzantine()))) {
        text.append("    learners: ").append(address(Port.LEARNERS, member)).append('\n');
      }
    }
    return text.toString();
  }

  /** A string of JSON is a string of YAML, too. */
  private static String scalar(String text) {
    return text.matches("[\\w/][\\w/.-]*")
        ? text
        : '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
  }

  /**
   * The machines of the members, then those of the clients. None gets a key that it need not have.
   */
  List<Machine> machines() {
    return machines(MEMBERS_CLIENT);
  }

  /** As above, where members call each other's ports for clients as this holder. */
  List<Machine> machines(Holder caller) {
    List<Machine> machines = new ArrayList<>();
    boolean together = isTogether();
    for (int n = 1; n <= hosts.size(); n++) {
      List<String> files =
          together
              ? memberNeeds(caller, "process-" + n, "memory-" + n)
              : memberNeeds(caller, "process-" + n);
      String command = (isStore() ? "replica" : service) + " --group " + FILE + " --number " + n;
      if (isOrdering()) {
        files.addAll(new NewOrderers(this).needs(n));
        command += " --join " + NewOrderers.BLOCK;
      }
      machines.add(
          new Machine(hosts.get(n - 1), files, together ? command + " --with-memory" : command));
    }
    for (int n = together ? hosts.size() + 1 : 1; n <= memoryHosts.size(); n++) {
      List<String> files = memberNeeds(caller, "memory-" + n);
      machines.add(
          new Machine(memoryHosts.get(n - 1), files, "memory --group " + FILE + " --number " + n));
    }
    machines.addAll(log.keyHolders(this));
    return machines;
  }

  /** The administrator's machine, in a group without signing clients. */
  Machine sharedMachine() {
    return Machine.ofClient(SHARED_MACHINE, needs("client"), "status");
  }

  private List<String> memberNeeds(Holder caller, String... names) {
    List<String> files = needs(names);
    if (tls) {
      files.addAll(caller.files(true));
    }
    files.addAll(log.memberKeys(this, names));
    return files;
  }

  List<String> needs(Holder client) {
    List<String> files = client.needs(tls);
    files.addAll(log.publicFiles());
    return files;
  }

  List<String> needs(String... names) {
    List<String> files = new ArrayList<>(List.of(FILE, tls ? CERTIFICATES + "/ca.crt" : KEY));
    for (int i = 0; tls && i < names.length; i++) {
      files.addAll(new Holder(names[i], List.of()).files(true));
    }
    files.addAll(log.publicFiles());
    return files;
  }
}
