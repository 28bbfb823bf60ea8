package org.remora.group.config;

import java.net.InetSocketAddress;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.memory.ProcessSet;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketProcess;

/**
 * The shared configuration of a replicated log, from a YAML file: the addresses of all members,
 * their credentials, and the settings of the log.
 */
public final class GroupFile implements Group {
  /** The service that a file without {@code service} stands for. */
  public static final String DEFAULT_SERVICE = "store";

  private static final int SUCCESSIONS_MAX = 256;

  private final Path file;
  private final YamlMap top;
  private final Transport transport;
  private final Credentials credentials;

  /** The directory of the stores that the file does not name; null for none. */
  private final @Nullable Path directory;

  private final List<YamlMap> memoryEntries;
  private final List<Endpoint> memories = new ArrayList<>();
  private final List<Endpoint> replicas = new ArrayList<>();
  final List<YamlMap> replicaEntries = new ArrayList<>();
  private final ReplicaPorts ports;
  private final @Nullable String service;
  private final int id;
  private final Configuration members;
  private final LogSection log;
  private final LimitSetting stateLimit;
  private final boolean opensAdmin;
  private final boolean holdsUpgrades;
  private final RdmaSection rdma;
  private final Stores stores;
  private final Bindings bindings;
  private Successions.@Nullable Step step;
  private MachineList machineList;
  private Set<TestOption> testOptions = Set.of();

  /** Read once, because checking the public keys is slow. */
  private volatile @Nullable ByzantineGroup byzantine;

  private GroupFile(
      YamlMap top, @Nullable Transport option, Credentials credentials, @Nullable Path directory) {
    this.top = top;
    this.credentials = credentials;
    this.directory = directory;
    file = top.file();
    transport = option != null ? option : transportIn(top);
    service = top.has("service") ? top.value("service", GroupFile::service) : null;
    id = top.valueOr("id", 0, Ownership::parseId);
    machineList = new MachineList(id, 0, null, List.of());
    ProcessSet firstMemories = ProcessSet.none();
    memoryEntries = top.list("memories", FileSection.MEMORIES);
    for (YamlMap memory : memoryEntries) {
      memories.add(memory.endpoint("listen"));
      if (!memory.is("spare")) {
        firstMemories = firstMemories.union(ProcessSet.of(memories.size()));
      }
    }
    ProcessSet firstReplicas = ProcessSet.none();
    int begun = 0;
    ports = new ReplicaPorts(service);
    for (YamlMap replica : top.list("replicas", FileSection.REPLICAS)) {
      replicas.add(replica.endpoint("listen"));
      replicaEntries.add(replica);
      ports.add(replica);
      if (!replica.is("added")) {
        if (begun < replicas.size() - 1) {
          throw replicaEntries
              .get(begun)
              .mistake(
                  "added", "in the list 'replicas', the entries marked 'added' must come last");
        }
        begun++;
        if (!replica.is("spare")) {
          firstReplicas = firstReplicas.union(ProcessSet.of(replicas.size()));
        }
      }
    }
    checkTransport();
    bindings = new Bindings(top, memoryEntries, replicaEntries, isOverRdma());
    if (firstMemories.isEmpty() || firstReplicas.isEmpty()) {
      throw top.mistake("the group needs at least one memory and one replica that are not spares");
    }
    members = new Configuration(0, firstReplicas, firstMemories);
    log = LogSection.of(top, transport, memories.size(), begun < replicas.size() ? begun : 0);
    rdma = RdmaSection.of(top);
    stateLimit = top.valueOr("state-limit", LimitSetting.AUTO, LimitSetting::parse);
    opensAdmin = top.has("open-admin") ? top.is("open-admin") : ports.hasAllAdmins();
    holdsUpgrades = top.is("hold-upgrades");
    stores =
        new Stores(
            top, isOverRdma() && rdma.answersFromRam(), directory, memoryEntries, replicaEntries);
  }

  private static Transport transportIn(YamlMap top) {
    return top.valueOr("transport", Transport.SOCKETS, Transport::parse);
  }

  /** Rejects the settings that only a group over RDMA needs, in other groups. */
  private void checkSocketsBesideCards() {
    // A file for RDMA stays valid when an option selects TCP.
    boolean hasCards = isOverRdma() || transportIn(top) == Transport.RDMA;
    if (credentials.usesTls() && credentials.hasKey() && (!hasCards || toleratesLies())) {
      throw top.mistake(
          "tls", "replaces the shared key; only the crash log with transport rdma has both");
    }
    for (int replica = 1; replica <= replicas.size(); replica++) {
      if (learners(replica).isPresent() && !hasCards) {
        throw replicaEntries
            .get(replica - 1)
            .mistake("learners", "only for a group with transport rdma");
      }
    }
  }

  /** Rejects addresses and settings that the transport does not support. */
  private void checkTransport() {
    for (List<YamlMap> members : List.of(memoryEntries, replicaEntries)) {
      for (YamlMap member : members) {
        member.value("listen", text -> transport.checked(Endpoint.parse(text)));
      }
    }
    checkSocketsBesideCards();
    if (transport != Transport.RDMA) {
      return;
    }
    requireModule("transport", "org.remora.verbs.VerbsNode", "verbs-backend");
    if (!credentials.hasKey() && !top.has("byzantine")) {
      throw top.mistake(
          "tls", "protects only the clients with transport rdma; add 'key-file' for the members");
    }
    for (YamlMap memory : memoryEntries) {
      for (String key : MemorySettings.SOCKETS_ONLY) {
        if (memory.has(key)) {
          throw memory.mistake(key, "not supported with transport rdma");
        }
      }
    }
  }

  /** The only implementation of a group. */
  public static GroupFile of(Group group) {
    return (GroupFile) group;
  }

  /**
   * Reads a file.
   *
   * @throws GroupException that names the line of the mistake
   */
  public static GroupFile read(Path file) {
    return read(file, null);
  }

  /**
   * As above, with the transport that an option names.
   *
   * @param option takes precedence over the file; null if it was not given
   */
  public static GroupFile read(Path file, @Nullable Transport option) {
    YamlMap top = YamlMap.readGroup(file);
    GroupFile written =
        new GroupFile(top, option, new Credentials(top, null, false), Stores.directoryIn(top));
    return Successions.follow(MachineListFiles.follow(written, MachineListFiles.beside(written)));
  }

  /**
   * Reads the text of a group that was built in code.
   *
   * @param key takes the place of {@code key-file}; null for none
   * @param isTrial whether a Byzantine group may use that key
   * @param files the file system of its paths
   */
  public static GroupFile parse(
      String text, byte @Nullable [] key, boolean isTrial, FileSystem files) {
    YamlMap top = YamlMap.parse(text, files);
    return new GroupFile(top, null, new Credentials(top, key, isTrial), Stores.directoryIn(top));
  }

  /** This group, with another directory for the stores that the file does not name. */
  public GroupFile withDirectory(Path other) {
    return copy(top, other.toAbsolutePath(), step);
  }

  private GroupFile copy(YamlMap text, @Nullable Path data, Successions.@Nullable Step from) {
    GroupFile copy = new GroupFile(text, transport, credentials, data);
    copy.step = from;
    copy.machineList = machineList;
    copy.testOptions = testOptions;
    return copy;
  }

  /** What a simulated run changes about a member. */
  public enum TestOption {
    /** It takes frequent snapshots, and starts quickly. */
    FREQUENT_SNAPSHOTS
  }

  /** This group with other test options. */
  public GroupFile with(Set<TestOption> options) {
    GroupFile copy = copy(top, directory, step);
    copy.testOptions = Set.copyOf(options);
    return copy;
  }

  /** Whether a test has chosen this option. */
  public boolean has(TestOption option) {
    return testOptions.contains(option);
  }

  /** The machines that differ from the file. */
  public MachineList machineList() {
    return machineList;
  }

  @Override
  public ProcessSet removed() {
    return step == null ? machineList.removed() : Successions.removed(step, false);
  }

  @Override
  public ProcessSet removedMemories() {
    return step == null ? machineList.removedMemories() : Successions.removed(step, true);
  }

  /**
   * This group under a machine list, if that is newer than its own.
   *
   * @throws IllegalArgumentException if the machine list does not fit this group
   */
  public GroupFile with(MachineList next) {
    if (next.group() != machineList.group() || toleratesLies()) {
      throw new IllegalArgumentException("the list of machines belongs to another group");
    } else if (next.version() <= machineList.version()) {
      return this;
    }
    var _ = next.seats(this); // checks that it fits
    GroupFile changed = copy(next.applyTo(top, memoryEntries, replicaEntries), directory, step);
    changed.machineList = next;
    return changed;
  }

  @Override
  public Group withMachines(String text) {
    try {
      return toleratesLies() ? Successions.with(this, text) : with(MachineList.parse(text));
    } catch (IllegalArgumentException e) {
      throw new GroupException(String.valueOf(e.getMessage()));
    }
  }

  boolean hasFile() {
    return top.isFile();
  }

  /** Whether an added machine would keep nothing, because each memory names its own store. */
  public boolean lacksDirectory() {
    return directory == null && memoryEntries.stream().anyMatch(memory -> memory.has("store"));
  }

  GroupFile after(Successions.Step next) {
    YamlMap text =
        top.with("memories", next.memories(memoryEntries))
            .with("replicas", next.replicas(replicaEntries));
    return copy(text, directory, next);
  }

  /** The replacement of a replica that has made this group; null if there was none. */
  Successions.@Nullable Step step() {
    return step;
  }

  @Nullable Path directory() {
    return directory;
  }

  /** This group, with the address that the system has chosen for a memory with port 0. */
  public GroupFile withMemoryAt(int memory, Endpoint actual) {
    GroupFile other = copy(top, directory, step);
    other.memories.set(memory - 1, actual);
    return other;
  }

  /**
   * This group, with the directory {@code data} if the file says nothing of stores. The command
   * does not use this default: for it, such a file has always meant no stores.
   */
  public GroupFile durableByDefault() {
    return stores.saysNothingOfStores() ? withDirectory(beside("data")) : this;
  }

  private static String service(String name) {
    if (!name.matches("[a-z][a-z0-9-]*")) {
      throw new IllegalArgumentException(
          "must be lower-case letters, digits and hyphens, not " + name);
    }
    return name;
  }

  /** Refuses a setting whose optional dependency the application has not added. */
  private void requireModule(String key, String type, String artifact) {
    try {
      Class<?> found = Class.forName(type, false, GroupFile.class.getClassLoader());
      if (GroupFile.class.getModule().canRead(found.getModule())) {
        return;
      }
    } catch (ClassNotFoundException absent) {
      // Reported below.
    }
    throw top.mistake(
        key,
        "this setting needs the dependency org.remora:remora-%s; on the module path, also require %s"
            .formatted(artifact, type.replaceAll("^(org\\.remora\\.\\w+).*", "$1")));
  }

  /** The random id that {@code remora init} gave the group; 0 for none. */
  int id() {
    return id;
  }

  /** The name of the group in metrics. It stays the same when a replica is replaced. */
  public String label() {
    if (step != null) {
      return step.before().label();
    }
    return id != 0 || toleratesLies() ? Ownership.nameOf(this) : replicas.get(0).toString();
  }

  /** The address at which a memory that runs alone serves its metrics, if it has one. */
  public Optional<InetSocketAddress> memoryMetrics(int memory) {
    return new MemorySettings(List.of(memory(memory))).metrics();
  }

  RdmaSection rdma() {
    return rdma;
  }

  @Override
  public boolean isOverRdma() {
    return transport == Transport.RDMA;
  }

  @Override
  public Optional<Endpoint> learners(int replica) {
    YamlMap entry = replicaEntries.get(replica - 1);
    return entry.has("learners") ? Optional.of(entry.endpoint("learners")) : Optional.empty();
  }

  /** The addresses that a learner or a typed client calls. Each replica must have one. */
  List<Endpoint> learners() {
    List<Endpoint> all = new ArrayList<>();
    for (YamlMap entry : replicaEntries) {
      if (isOverRdma() && !entry.has("learners")) {
        throw entry.mistake(
            "learners and clients cannot use RDMA: add 'learners: tcp:HOST:PORT' to each replica,"
                + " and restart it");
      }
      all.add(entry.endpoint(entry.has("learners") ? "learners" : "listen"));
    }
    return all;
  }

  /** The addresses of all replicas and memories. */
  public SocketProcess.Group group() {
    return new SocketProcess.Group(replicas, memories);
  }

  /** The number of replicas that the log began with, including spares. */
  int firstReplicas() {
    return settings().processes() > 0 ? settings().processes() : replicas.size();
  }

  @Override
  public List<Endpoint> replicas() {
    return List.copyOf(replicas);
  }

  @Override
  public List<Endpoint> memories() {
    return List.copyOf(memories);
  }

  @Override
  public List<InetSocketAddress> clients() {
    return ports.clients();
  }

  @Override
  public List<InetSocketAddress> admins() {
    return ports.admins();
  }

  @Override
  public Optional<InetSocketAddress> clients(int replica) {
    return ports.clients(checkedReplica(replica));
  }

  @Override
  public Optional<InetSocketAddress> admin(int replica) {
    return ports.admin(checkedReplica(replica));
  }

  @Override
  public Optional<InetSocketAddress> boundClients(int replica) {
    return ports.boundClients(checkedReplica(replica), bindings);
  }

  @Override
  public Optional<InetSocketAddress> boundAdmin(int replica) {
    return ports.boundAdmin(checkedReplica(replica), bindings);
  }

  private int checkedReplica(int replica) {
    return number("the number of the replica", replica, replicas.size());
  }

  /** The socket to bind for the address {@code listen} or {@code learners} of a replica. */
  Endpoint boundReplica(int replica, String key) {
    YamlMap entry = replicaEntries.get(replica - 1);
    return bindings.of(entry, key, entry.endpoint(key));
  }

  Endpoint boundMemory(int memory, Endpoint announced) {
    return bindings.of(memoryEntries.get(memory - 1), "listen", announced);
  }

  @Override
  public Optional<String> service() {
    return Optional.ofNullable(service);
  }

  @Override
  public Path file() {
    return file;
  }

  @Override
  public boolean toleratesLies() {
    return top.has("byzantine");
  }

  @Override
  public int lyingMemories() {
    return toleratesLies() ? ByzantineGroup.of(this).log().lyingMemories() : 0;
  }

  @Override
  public Optional<byte[]> key() {
    return credentials.key();
  }

  @Override
  public Optional<SSLContext> tls(String name, String peer) {
    return credentials.tls(name, peer, revoked());
  }

  /** The hashes of the TLS keys that replacements have revoked, also before a hand-over. */
  public Set<String> revoked() {
    // Otherwise a machine needs no file of members for its certificates.
    boolean succeeds =
        step != null
            || (toleratesLies() && top.map("byzantine", FileSection.BYZANTINE).has("succeeds"));
    return succeeds ? ByzantineGroup.of(this).revoked() : Set.of();
  }

  /** The key or the certificates. */
  public Credentials credentials() {
    return credentials;
  }

  /** Whether a replica has the same host as the memory with its number. */
  public boolean hasMemoryBeside(int replica) {
    return replica <= memories.size()
        && String.valueOf(replicas.get(replica - 1).host())
            .equalsIgnoreCase(String.valueOf(memories.get(replica - 1).host()));
  }

  @Override
  public Configuration members() {
    return members;
  }

  @Override
  public LogSettings settings() {
    return log.settings();
  }

  @Override
  public boolean opensAdmin() {
    return opensAdmin;
  }

  /** The setting {@code hold-upgrades}. */
  public boolean holdsUpgrades() {
    return holdsUpgrades;
  }

  /** The setting {@code state-limit}. */
  public LimitSetting stateLimit() {
    return stateLimit;
  }

  /** Whether the file asks for a limit in so many words. */
  public boolean demandsLimit() {
    return top.has("state-limit") && stateLimit.isOn();
  }

  /** The settings of the failure detector. */
  public HeartbeatOmega.Settings heartbeats() {
    return log.heartbeats();
  }

  /** The same, with this period unless the file sets one. */
  public HeartbeatOmega.Settings heartbeats(long periodNanos) {
    return log.setsPeriod() ? heartbeats() : heartbeats().withPeriod(periodNanos);
  }

  /** The places where the members keep their data. */
  Stores stores() {
    return stores;
  }

  @Override
  public @Nullable Path storeOf(int replica) {
    return stores.storeOf(replica);
  }

  @Override
  public @Nullable Path journalOf(int memory) {
    return stores.journalOf(memory, Successions.suffix(this));
  }

  /** What a stop of all members would lose, unless the file asks for that; empty if nothing. */
  public Optional<String> lossAtRestart(int replica) {
    return stores.lossAtRestart(replica);
  }

  /** Whether replicas force their stores to the disk. */
  public boolean forcesStores() {
    return stores.forcesStores();
  }

  /** A file in the directory of the group file. */
  Path beside(String name) {
    return file.resolveSibling(name);
  }

  /** The keys and the log of a group whose replicas may lie; null if they may only crash. */
  public @Nullable ByzantineGroup byzantine() {
    if (byzantine == null) {
      byzantine = byzantine(0);
    }
    return byzantine;
  }

  private @Nullable ByzantineGroup byzantine(int successors) {
    if (!top.has("byzantine")) {
      return null;
    }
    if (!credentials.usesTls() && !credentials.isTrial) {
      throw top.mistake(
          "byzantine",
          "a Byzantine group needs the setting 'tls', because a shared key-file would let any"
              + " member impersonate another");
    }
    if (members.replicas().size() < replicas.size()
        || members.memories().size() < memories.size()
        || settings().processes() > 0) {
      throw top.mistake(
          "byzantine", "a Byzantine group cannot have spares, because its members cannot change");
    }
    requireModule("byzantine", "org.remora.byzantine.log.ByzantineLog", "consensus-byzantine");
    YamlMap part = top.map("byzantine", FileSection.BYZANTINE);
    ByzantineGroup predecessor = step == null ? null : step.before().byzantine();
    if (step == null && part.has("succeeds")) {
      if (successors == SUCCESSIONS_MAX) {
        throw part.mistake(
            "succeeds",
            "the group files refer to each other in a cycle, or the chain of predecessor group"
                + " files is longer than "
                + SUCCESSIONS_MAX);
      }
      GroupFile before = read(part.path("succeeds"));
      predecessor = before.byzantine(successors + 1);
      // The successor may keep the authority.
      before.credentials().revocations().entries().forEach(credentials().revocations()::add);
      if (predecessor == null) {
        throw part.mistake(
            "succeeds",
            "this setting must name the file of the Byzantine group that this group replaces, but"
                + " the named file has no section 'byzantine'");
      }
    }
    return new ByzantineGroup(
        part, top.founding(), replicas.size(), memories.size(), predecessor, step);
  }

  /** The files that the section {@code byzantine} names for every member. */
  public List<Path> byzantineFiles() {
    YamlMap part = top.map("byzantine", FileSection.BYZANTINE);
    List<Path> files = new ArrayList<>();
    Stream.of("members", "memories", "succeeds")
        .filter(part::has)
        .map(part::path)
        .forEach(files::add);
    if (part.has("succeeds")) {
      GroupFile before = read(part.path("succeeds"));
      files.addAll(before.byzantineFiles());
      before.credentials().revocationFile().filter(Files::exists).ifPresent(files::add);
    }
    Successions.notes(this).keySet().forEach(note -> files.add(beside(note)));
    return files;
  }

  /** Whether the file has the section {@code log}, which only the crash log reads. */
  public boolean hasLogSection() {
    return top.has("log");
  }

  /** The settings of a memory, from 1. */
  public SettingSource memory(int number) {
    return memoryEntries.get(number - 1);
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
