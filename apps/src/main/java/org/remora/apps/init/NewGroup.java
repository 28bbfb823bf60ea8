package org.remora.apps.init;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.io.IOException;
import java.io.PrintWriter;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.group.LearnerFile;
import org.remora.apps.group.OrdererFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.keys.PublicKey;
import org.remora.group.config.Credentials;
import org.remora.group.config.Trust;
import org.remora.memory.release.Release;
import org.remora.socket.ClientIdentity.Role;
import org.remora.socket.Endpoint;

/**
 * A group that is about to be created: its files, and the machines that need each.
 *
 * @param service the value of {@code service} in the group file
 * @param hosts of the replicas
 * @param cards of the replicas; empty unless the group runs over RDMA
 * @param memoryHosts of the memories; over RDMA, their cards
 * @param firstPort of a block with each {@link Port} of each member; 0 for the same ports on every
 *     host
 * @param signingClients the number of clients of a Byzantine group; 0 for crash faults
 * @param lyingMemories how many memories may lie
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
    int signingClients,
    int lyingMemories,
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
  private static final String LEARNER = "app";
  private static final String LEARNER_FILE = LearnerFile.FOLDER + "/" + LEARNER + ".yaml";
  static final String KEY = "group.key";
  static final String KEYS = "keys";
  static final String MEMBERS = "members";
  static final String MEMORIES = "memories";

  /** With this, each machine asks the others for their status, and for the end of a log. */
  static final Holder MEMBERS_CLIENT = Holder.of(Credentials.OF_MEMBERS, Role.MONITOR);

  private static final Holder MONITOR = Holder.of("monitor", Role.MONITOR);
  private static final Holder APPLICATION = Holder.of("app", Role.WRITER);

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
    void print(PrintWriter out) {
      out.println("\n" + (name.equals(SHARED_MACHINE) ? "the administrator's machine" : name));
      out.println("  copy: " + String.join(" ", files));
      out.println("  run:  remora " + command);
    }
  }

  boolean isByzantine() {
    return signingClients > 0;
  }

  boolean isOverRdma() {
    return !cards.isEmpty();
  }

  /**
   * Whether the members share a key. Cards have no TLS, so there certificates do not replace it.
   */
  private boolean hasKey() {
    return !tls || (isOverRdma() && !isByzantine());
  }

  /** Whether the memories have signing keys, with which they prove their identity on the cards. */
  boolean hasMemoryKeys() {
    return isOverRdma() && isByzantine();
  }

  boolean isStore() {
    return service.equals("store");
  }

  boolean isOrdering() {
    return service.equals("ordering");
  }

  /** Whether the group gets the {@link #LEARNER}, which is its last founding client. */
  boolean hasLearner() {
    return isByzantine() && service.equals("coordination");
  }

  /** The size of a block of ports for so many members. The last port is that of the learner. */
  static int ports(int members) {
    return Port.values().length * members + 1;
  }

  /** The number of machines that may fail, or lie. */
  int tolerated() {
    int memories = lyingMemories > 0 ? lyingMemories : (memoryHosts.size() - 1) / 2;
    return Math.min(memories, (hosts.size() - 1) / 2);
  }

  String trusts() {
    int spare = (memoryHosts.size() - lyingMemories - 1) / 2;
    int faults = Math.min((hosts.size() - 1) / 2, fitsFaults() ? spare : hosts.size());
    return new Trust(
            isByzantine(), addresses(Port.REPLICA), addresses(Port.MEMORY), faults, lyingMemories)
        .line();
  }

  /** Whether the replicas are on the machines of the first memories. */
  private boolean isTogether() {
    return Collections.indexOfSubList(memoryHosts, hostsOf(Port.REPLICA)) == 0;
  }

  boolean fitsFaults() {
    return lyingMemories > 0 && isTogether();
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
    if (tls) {
      List<Holder> holders =
          Holder.all(
              addresses(Port.REPLICA),
              addresses(Port.MEMORY),
              n -> List.of(hosts.get(n - 1)),
              aliases);
      holders.add(MEMBERS_CLIENT);
      holders.addAll(clients());
      IntStream.rangeClosed(2, isOrdering() ? 0 : signingClients)
          .forEach(n -> holders.add(signingClient(n)));
      writeCertificates(files, lifetime, aliases, holders);
    }
    if (hasKey()) {
      byte[] key = new byte[32];
      new SecureRandom().nextBytes(key);
      files.writeSecret(KEY, HexFormat.of().formatHex(key) + "\n");
      for (Holder client : tls ? List.<Holder>of() : clients()) {
        client.writeToken(files, key);
      }
    }
    if (isByzantine()) {
      List<String> signers = new ArrayList<>(numbered("process", hosts.size()));
      signers.addAll(numbered("client", signingClients + (hasLearner() ? 1 : 0)));
      files.write(MEMBERS, new Membership(writeKeys(files, signers)));
      writeMemoryKeys(files);
      if (hasLearner()) {
        int last = firstPort + ports(memoryHosts.size()) - 1;
        String port = firstPort > 0 ? "" + last : LearnerFile.CLIENTS_DEFAULT;
        files.write(LEARNER_FILE, LearnerFile.text(signingClients + 1, port));
      }
    }
    if (isOrdering()) {
      new NewOrderers(this).write(files);
    }
    files.write(FILE, yaml());
  }

  /** The credentials for Prometheus and for an application, with the least roles. */
  List<Holder> clients() {
    return hasLearner() || (isStore() && !isByzantine())
        ? List.of(MONITOR, APPLICATION)
        : List.of(MONITOR);
  }

  private static Holder signingClient(int number) {
    return Holder.of("client-" + number, Role.WRITER);
  }

  /** The machines of those of {@link #clients} that {@link #machines} lacks. */
  List<Machine> clientMachines() {
    List<Machine> machines = new ArrayList<>();
    String client = "client --group " + FILE;
    if (isStore() && !isByzantine()) {
      machines.add(
          new Machine("an application", APPLICATION.needs(tls), client + " put colour red"));
    }
    List<String> files = MONITOR.needs(tls);
    files.addAll(isByzantine() ? List.of(MEMBERS) : List.of());
    machines.add(new Machine("Prometheus", files, client + " status"));
    return machines;
  }

  void writeMemoryKeys(NewFiles files) throws IOException {
    if (hasMemoryKeys()) {
      files.write(
          MEMORIES, new Membership(writeKeys(files, numbered("memory", memoryHosts.size()))));
    }
  }

  /** Writes a private key for each signer, and returns their public keys. */
  static List<PublicKey> writeKeys(NewFiles files, List<String> signers) throws IOException {
    List<PublicKey> keys = new ArrayList<>();
    for (String name : signers) {
      PrivateKey key = PrivateKey.generate();
      files.write(KEYS + "/" + name + ".pem", key);
      keys.add(key.publicKey());
    }
    return keys;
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

  static List<String> numbered(String kind, int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> kind + "-" + number).toList();
  }

  private String yaml() {
    StringBuilder text = new StringBuilder("# Every machine of the group has this same file.\n");
    text.append("# Paths are relative to it. docs/reference/settings.md explains all settings.\n");
    if (!isByzantine()) { // a Byzantine group is identified by its keys
      int id = new SecureRandom().nextInt(1, Integer.MAX_VALUE);
      text.append("id: \"%08x\" # never change it, and give it to no other group\n".formatted(id));
    }
    text.append("service: ").append(service).append('\n');
    // Without ./ the name "none" would mean that nothing is kept.
    text.append("directory: ").append(scalar(data.equals("none") ? "./none" : data)).append('\n');
    if (bind != null) {
      text.append("bind: ").append(scalar(bind)).append('\n');
    }
    if (!isOrdering()) {
      text.append("state-limit: auto # follows the smallest heap; or a size such as 200MiB\n");
    }
    if (!isByzantine()) {
      text.append("kept-by: majority # writes wait while most replicas are down or behind\n");
    }
    if (isStore()) {
      text.append("open-admin: true # 'remora client' also reaches replicas in your own program\n");
    }
    if (service.equals("coordination")) {
      text.append("hide-sessions: true # false lets anybody run dump, cons, wchc and wchp\n");
    }
    if (isOverRdma()) {
      text.append("transport: rdma # each 'listen' is on an RDMA card; clients use TCP\n");
      text.append(
          isFast
              ? "rdma:\n  profile: fast # spins, and a crash of most members loses data\n"
              : "rdma:\n  answer-from: disk # or ram: faster, but a crash of most members loses data\n");
    }
    if (hasKey()) {
      text.append("key-file: " + KEY + "\n");
    }
    if (tls) {
      text.append("tls:\n  stores: " + CERTIFICATES + "\n");
    }
    if (isByzantine()) {
      text.append("byzantine:\n  members: " + MEMBERS + "\n  keys: " + KEYS + "\n");
      if (hasMemoryKeys()) {
        text.append("  memories: " + MEMORIES + "\n");
      }
      text.append("  run: first # needs a new name whenever the group starts again without data\n");
      text.append("  administrator: 1\n");
      text.append("  signed-notes: true\n");
      text.append(
          "  features: " + String.join(" ", Release.CURRENT.features()) + " # never change it\n");
      if (fitsFaults()) {
        text.append("  fit-faults: true\n");
      }
      if (service.equals("coordination")) {
        text.append("  limit-servers: true\n");
      }
      if (lyingMemories > 0) {
        text.append("  lying-memories: " + lyingMemories + " # only a successor can change it\n");
      }
    }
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
      if (isOverRdma() && (isStore() || hasLearner())) {
        text.append("    learners: ").append(address(Port.LEARNERS, member)).append('\n');
      }
    }
    return text.toString();
  }

  /** A string of JSON is a string of YAML, too. */
  private static String scalar(String text) {
    return text.matches("[\\w/][\\w/.-]*")
        ? text
        : '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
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
      if (isByzantine()) {
        files.add(KEYS + "/process-" + n + ".pem");
      }
      if (together && hasMemoryKeys()) {
        files.add(KEYS + "/memory-" + n + ".pem");
      }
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
      if (hasMemoryKeys()) {
        files.add(KEYS + "/memory-" + n + ".pem");
      }
      machines.add(
          new Machine(memoryHosts.get(n - 1), files, "memory --group " + FILE + " --number " + n));
    }
    for (int n = 1; !isOrdering() && n <= signingClients; n++) {
      List<String> files = n == 1 ? needs("client") : needs(signingClient(n));
      files.add(KEYS + "/client-" + n + ".pem");
      String action = hasLearner() ? " status" : " --client " + n + " get colour";
      if (hasLearner() && n == 1) {
        files.add(LEARNER_FILE);
        action = " allow " + LEARNER + " 'digest:*'";
      }
      machines.add(new Machine("client " + n, files, "client --group " + FILE + action));
    }
    if (hasLearner()) {
      List<String> files = needs(APPLICATION);
      files.addAll(List.of(KEYS + "/client-" + (signingClients + 1) + ".pem", LEARNER_FILE));
      String command = service + " --group " + FILE + " --learner " + LEARNER;
      machines.add(new Machine("the application's machine", files, command));
    }
    if (!isByzantine() || isOrdering()) {
      machines.add(
          new Machine(SHARED_MACHINE, needs("client"), "client --group " + FILE + " status"));
    }
    return machines;
  }

  /** Clients with TLS do not get the shared key, with which they could act as members. */
  private List<String> memberNeeds(Holder caller, String... names) {
    List<String> files = needs(names);
    if (tls) {
      files.addAll(caller.files(true));
    }
    if (tls && isOverRdma()) {
      files.add(hasKey() ? KEY : MEMORIES);
    }
    return files;
  }

  private List<String> needs(Holder signingClient) {
    List<String> files = signingClient.needs(true);
    files.add(MEMBERS);
    return files;
  }

  private List<String> needs(String... names) {
    List<String> files = new ArrayList<>(List.of(FILE, tls ? CERTIFICATES + "/ca.crt" : KEY));
    for (int i = 0; tls && i < names.length; i++) {
      Holder holder = new Holder(names[i], List.of());
      files.addAll(List.of(holder.certificateFile(), holder.keyFile()));
    }
    if (isByzantine()) {
      files.add(MEMBERS);
    }
    return files;
  }
}
