package org.remora.group.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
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
  private static final Set<String> KEYS =
      Set.of(
          "id",
          "service",
          "directory",
          "key-file",
          "tls",
          "transport",
          "memories",
          "replicas",
          "log",
          "byzantine");

  private static final Set<String> REPLICA_KEYS =
      Set.of("listen", "clients", "admin", "store", "spare", "added");

  /** Entries are also sent in messages, which have at most 1 MiB over RDMA. */
  private static final int RDMA_ENTRY_BYTES_MAX = 1_000_000;

  private static final List<String> SERVICES = List.of("store", "coordination");

  /** The room of a command in the smallest entry: enough for the longest key of the store. */
  private static final int COMMAND_BYTES_MIN = 1_090;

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
  private final List<YamlMap> replicaEntries = new ArrayList<>();
  private final Map<Integer, InetSocketAddress> clients = new HashMap<>();
  private final Map<Integer, InetSocketAddress> admins = new HashMap<>();
  private final @Nullable String service;
  private final int id;
  private final Configuration members;
  private final LogSettings settings;
  private final HeartbeatOmega.Settings detector;
  private Successions.@Nullable Step step;

  private GroupFile(
      YamlMap top, @Nullable Transport option, Credentials credentials, @Nullable Path directory) {
    this.top = top;
    this.credentials = credentials;
    this.directory = directory;
    file = top.file();
    transport =
        option != null
            ? option
            : top.has("transport") ? top.value("transport", Transport::parse) : Transport.SOCKETS;
    service = top.has("service") ? top.value("service", GroupFile::service) : null;
    id = top.has("id") ? top.value("id", Ownership::parseId) : 0;
    Set<String> ofMemory = new TreeSet<>(MemorySettings.KEYS);
    ofMemory.addAll(List.of("listen", "spare"));
    List<Integer> firstMemories = new ArrayList<>();
    memoryEntries = top.list("memories", ofMemory);
    for (YamlMap memory : memoryEntries) {
      memories.add(memory.endpoint("listen"));
      if (!is("spare", memory)) {
        firstMemories.add(memories.size());
      }
    }
    List<Integer> firstReplicas = new ArrayList<>();
    int begun = 0;
    for (YamlMap replica : top.list("replicas", REPLICA_KEYS)) {
      replicas.add(replica.endpoint("listen"));
      replicaEntries.add(replica);
      if (replica.has("clients")) {
        clients.put(replicas.size(), replica.value("clients", GroupFile::door));
      }
      if (replica.has("admin")) {
        admins.put(replicas.size(), replica.value("admin", GroupFile::door));
      }
      if (!is("added", replica)) {
        if (begun < replicas.size() - 1) {
          throw replicaEntries
              .get(begun)
              .mistake(
                  "added", "in the list 'replicas', the entries marked 'added' must come last");
        }
        begun++;
        if (!is("spare", replica)) {
          firstReplicas.add(replicas.size());
        }
      }
    }
    checkTransport();
    if (firstMemories.isEmpty() || firstReplicas.isEmpty()) {
      throw top.mistake("the group needs at least one memory and one replica that are not spares");
    }
    members = new Configuration(0, set(firstReplicas), set(firstMemories));
    LogSettings standard =
        LogSettings.of(1)
            .withTiming(LogSettings.Timing.NETWORK)
            .withProcesses(begun < replicas.size() ? begun : 0);
    HeartbeatOmega.Settings heartbeats = HeartbeatOmega.Settings.NETWORK;
    if (top.has("log")) {
      YamlMap log =
          top.map(
              "log",
              Set.of("ring", "window", "entry-bytes", "heartbeat-micros", "snapshot-bytes-max"));
      settings =
          entries(log, ring(log, standard))
              .withSnapshotBytesMax(
                  log.longNumber("snapshot-bytes-max", standard.snapshotBytesMax()));
      if (transport == Transport.RDMA && settings.entryBytes() > RDMA_ENTRY_BYTES_MAX) {
        throw log.mistake("entry-bytes", "must be at most " + RDMA_ENTRY_BYTES_MAX + " over RDMA");
      }
      long micros = log.number("heartbeat-micros", (int) (heartbeats.periodNanos() / 1000));
      detector = heartbeats.withPeriod(1000 * micros);
    } else {
      settings = standard;
      detector = heartbeats;
    }
  }

  /** Rejects addresses and settings that the transport does not support. */
  private void checkTransport() {
    for (List<YamlMap> members : List.of(memoryEntries, replicaEntries)) {
      for (YamlMap member : members) {
        member.value(
            "listen",
            text -> {
              transport.check(Endpoint.parse(text));
              return text;
            });
      }
    }
    if (transport != Transport.RDMA) {
      return;
    }
    requireModule("transport", "org.remora.verbs.VerbsNode", "verbs-backend");
    if (credentials.usesTls() && !top.has("byzantine")) {
      throw top.mistake("tls", "not supported with transport rdma; use 'key-file' instead");
    }
    for (YamlMap memory : memoryEntries) {
      for (String key : MemorySettings.SOCKETS_ONLY) {
        if (memory.has(key)) {
          throw memory.mistake(key, "not supported with transport rdma");
        }
      }
    }
  }

  private static LogSettings ring(YamlMap log, LogSettings standard) {
    try {
      return standard.withRing(
          log.number("ring", standard.ring()), log.number("window", standard.window()));
    } catch (IllegalArgumentException e) {
      throw log.mistake(log.has("window") ? "window" : "ring", String.valueOf(e.getMessage()));
    }
  }

  /**
   * Sets the size of entries, which must have room for the commands of the store and of the log
   * itself.
   */
  private LogSettings entries(YamlMap log, LogSettings ringed) {
    int bytes = log.number("entry-bytes", ringed.entryBytes());
    int naming = Integer.BYTES + Long.BYTES * memories.size();
    int least = ringed.entryBytes() - ringed.commandBytes() + Math.max(COMMAND_BYTES_MIN, naming);
    try {
      if (bytes >= least) {
        return ringed.withEntryBytes(bytes);
      }
    } catch (IllegalArgumentException e) {
      throw log.mistake("entry-bytes", String.valueOf(e.getMessage()));
    }
    throw log.mistake(
        "entry-bytes", "must be at least " + least + " bytes for this group, not " + bytes);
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
    YamlMap top = YamlMap.read(file, KEYS);
    return Successions.follow(
        new GroupFile(top, option, new Credentials(top, null, false), directory(top)));
  }

  /**
   * Reads the text of a group that was built in code.
   *
   * @param key takes the place of {@code key-file}; null for none
   * @param isTrial whether a Byzantine group may use that key
   */
  public static GroupFile parse(String text, byte @Nullable [] key, boolean isTrial) {
    YamlMap top = YamlMap.parse(text, KEYS);
    return new GroupFile(top, null, new Credentials(top, key, isTrial), directory(top));
  }

  private static @Nullable Path directory(YamlMap top) {
    return !top.has("directory") || isNone(top, "directory") ? null : top.path("directory");
  }

  private static boolean isNone(YamlMap map, String key) {
    return map.value(
        key,
        text -> {
          if (text.isBlank()) {
            throw new IllegalArgumentException("must be a path, or none");
          }
          return text.equals("none");
        });
  }

  /** This group, with another directory for the stores that the file does not name. */
  public GroupFile withDirectory(Path other) {
    return copy(top, other.toAbsolutePath(), step);
  }

  private GroupFile copy(YamlMap text, @Nullable Path stores, Successions.@Nullable Step from) {
    GroupFile copy = new GroupFile(text, transport, credentials, stores);
    copy.step = from;
    return copy;
  }

  GroupFile after(Successions.Step next, Successions.Edit edit) {
    YamlMap text =
        edit.apply(edit.apply(top, "memories", memoryEntries), "replicas", replicaEntries);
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
    return saysNothingOfStores() ? withDirectory(beside("data")) : this;
  }

  boolean saysNothingOfStores() {
    return directory == null
        && !top.has("directory")
        && Stream.concat(memoryEntries.stream(), replicaEntries.stream())
            .noneMatch(member -> member.has("store"));
  }

  private static String service(String name) {
    if (!SERVICES.contains(name)) {
      throw new IllegalArgumentException(
          "must be " + String.join(" or ", SERVICES) + ", not " + name);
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

  private static boolean is(String key, YamlMap member) {
    return member.has(key)
        && member.value(
            key,
            text ->
                switch (text) {
                  case "true" -> true;
                  case "false" -> false;
                  default ->
                      throw new IllegalArgumentException("must be true or false, not " + text);
                });
  }

  /** Parses an address for clients: a port of this machine, or {@code tcp:HOST:PORT}. */
  public static InetSocketAddress door(String text) {
    if (text.matches("[0-9]{1,9}")) {
      // Without a host, only clients on this machine can connect.
      return new InetSocketAddress(
          InetAddress.getLoopbackAddress(),
          Endpoint.tcp("localhost", Integer.parseInt(text)).port());
    }
    Endpoint endpoint = Endpoint.parse(text);
    String host = endpoint.host();
    if (host == null) {
      throw new IllegalArgumentException(
          "the address for clients must be PORT or tcp:HOST:PORT, not " + text);
    }
    return new InetSocketAddress(host, endpoint.port());
  }

  private static ProcessSet set(List<Integer> numbers) {
    return ProcessSet.of(numbers.stream().mapToInt(Integer::intValue).toArray());
  }

  /** The random id that {@code remora init} gave the group; 0 for none. */
  int id() {
    return id;
  }

  /** The directory of the stores, if the file does not name it; else null. */
  @Nullable Path defaultDirectory() {
    return top.isFile() && !top.has("directory") && beside("data").equals(directory)
        ? directory
        : null;
  }

  /** The transport between the members. */
  Transport transport() {
    return transport;
  }

  /** The addresses of all replicas and memories. */
  public SocketProcess.Group group() {
    return new SocketProcess.Group(replicas, memories);
  }

  /** The number of replicas that the log began with, including spares. */
  int firstReplicas() {
    return settings.processes() > 0 ? settings.processes() : replicas.size();
  }

  @Override
  public List<Endpoint> replicas() {
    return List.copyOf(replicas);
  }

  @Override
  public List<Endpoint> memories() {
    return List.copyOf(memories);
  }

  /** The addresses of the replicas for clients. Each replica must have one. */
  public List<InetSocketAddress> clients() {
    List<InetSocketAddress> all = new ArrayList<>();
    for (int replica = 1; replica <= replicas.size(); replica++) {
      YamlMap entry = replicaEntries.get(replica - 1);
      all.add(clients(replica).orElseThrow(() -> entry.mistake("clients is missing")));
    }
    return all;
  }

  /** The admin ports of the replicas. Each replica must have one. */
  public List<InetSocketAddress> admins() {
    String missing =
        service == null || service.equals("store")
            ? "clients is missing; a service other than the store needs 'admin: PORT' instead"
            : "admin is missing: add 'admin: PORT' to each replica, and restart it";
    List<InetSocketAddress> all = new ArrayList<>();
    for (int replica = 1; replica <= replicas.size(); replica++) {
      YamlMap entry = replicaEntries.get(replica - 1);
      all.add(admin(replica).orElseThrow(() -> entry.mistake(missing)));
    }
    return all;
  }

  @Override
  public Optional<InetSocketAddress> clients(int replica) {
    number("the number of the replica", replica, replicas.size());
    return Optional.ofNullable(clients.get(replica));
  }

  @Override
  public Optional<InetSocketAddress> admin(int replica) {
    Optional<InetSocketAddress> ofStore =
        clients(replica).filter(address -> service == null || service.equals("store"));
    return Optional.ofNullable(admins.get(replica)).or(() -> ofStore);
  }

  @Override
  public Optional<String> service() {
    return Optional.ofNullable(service);
  }

  /** Refuses a group that names another service, whose log this one could not read. */
  public void requireService(String name) {
    if (service != null && !service.equals(name)) {
      String command = service.equals("store") ? "replica" : service;
      throw top.mistake("service", "this group is started with 'remora " + command + "'");
    }
  }

  @Override
  public boolean toleratesLies() {
    return top.has("byzantine");
  }

  @Override
  public Optional<byte[]> key() {
    return credentials.key();
  }

  @Override
  public Optional<SSLContext> tls(String name, String peer) {
    return credentials.tls(name, peer);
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

  /** The initial members: all that are not spares. */
  public Configuration members() {
    return members;
  }

  @Override
  public LogSettings settings() {
    return settings;
  }

  /** The settings of the failure detector. */
  public HeartbeatOmega.Settings heartbeats() {
    return detector;
  }

  /**
   * The directory in which a replica of the crash log keeps its state; null for none. It is the
   * first of: the replica's {@code store}, the one that {@link #impliesStore} describes, and {@code
   * member-N/replica} in the group's directory.
   */
  public @Nullable Path storeOf(int replica) {
    YamlMap entry = replicaEntries.get(replica - 1);
    if (namesStore(replica)) {
      return isNone(entry, "store") ? null : entry.path("store");
    } else if (impliesStore(replica)) {
      return impliedStore(replica);
    }
    return directory == null ? null : directory.resolve("member-" + replica).resolve("replica");
  }

  /**
   * Whether a replica keeps its state in {@code replica-N.store} next to the file, because a memory
   * has a {@code store}. A {@code directory} that is added later leaves no such state behind.
   */
  boolean impliesStore(int replica) {
    return !namesStore(replica)
        && memoryEntries.stream().anyMatch(memory -> memory.has("store"))
        && (directory == null || Files.exists(impliedStore(replica)));
  }

  private Path impliedStore(int replica) {
    return beside("replica-" + replica + ".store");
  }

  /** The file in which a memory keeps its contents; null for none. */
  public @Nullable Path journalOf(int memory) {
    YamlMap entry = memoryEntries.get(memory - 1);
    if (entry.has("store")) {
      return entry.path("store");
    }
    return directory == null || transport == Transport.RDMA
        ? null
        : directory.resolve("member-" + memory).resolve("memory" + Successions.suffix(this));
  }

  /**
   * Refuses to start a member without the data that it has kept in its directory, after an edit of
   * the file. It would begin empty, and together with others it would begin a new log.
   *
   * @param part {@code memory} or {@code replica}
   * @param store where that part is to keep its data now; null for nowhere
   */
  void requireNoDataLeft(int member, String part, @Nullable Path store) {
    if (directory == null && top.has("directory")) {
      return;
    }
    Path base = directory == null ? beside("data") : directory;
    Path kept = base.resolve("member-" + member).resolve(part);
    if (Files.exists(kept) && (store == null || !Files.exists(store))) {
      throw top.mistake(
          "%s %d would start without its data in %s: %s"
              .formatted(
                  part,
                  member,
                  kept,
                  directory == null
                      ? "set 'directory: data' to use it, or 'directory: none'"
                      : store == null
                          ? "remove 'store: none', or delete the data"
                          : "move it to " + store));
    }
  }

  /** What a stop of all members would lose, unless the file asks for that; empty if nothing. */
  public Optional<String> lossAtRestart(int replica) {
    long journals =
        IntStream.rangeClosed(1, memories.size()).filter(m -> journalOf(m) != null).count();
    String advice = ". To keep everything, set 'directory' in " + file;
    if (toleratesLies() && transport == Transport.RDMA) {
      return Optional.of(
          "memories over RDMA keep nothing on disk, and the Byzantine log cannot continue after a"
              + " majority of them has stopped at once. Make backups");
    } else if (saysNothingOfStores()) {
      return Optional.of(
          "nothing is kept on disk, so a stop of all members loses all data" + advice);
    } else if (storeOf(replica) == null && journals > 0) {
      return Optional.of(
          "memories have stores, but this replica has none. Memories keep only the last entries, so"
              + " a stop of all replicas that have the state loses all data"
              + advice
              + ", and remove 'store: none'");
    } else if (storeOf(replica) != null
        && journals < memories.size()
        && transport != Transport.RDMA) {
      return Optional.of(
          "this replica has a store, but not all memories have. A crash of all members can lose the"
              + " last commands"
              + advice);
    }
    return Optional.empty();
  }

  /** A file in the directory of the group file. */
  Path beside(String name) {
    return file.resolveSibling(name);
  }

  /** Whether the file sets the store of a replica, which may be {@code none}. */
  boolean namesStore(int replica) {
    return replicaEntries.get(replica - 1).has("store");
  }

  /**
   * Whether replicas force their stores to the disk. They do with {@code fsync: interval} too: such
   * a memory discards its journal after a failure of its machine, so only their stores remain.
   */
  public boolean forcesStores() {
    // Memories with a store force each change, unless the file says otherwise.
    return memoryEntries.stream()
        .anyMatch(
            memory ->
                (memory.has("store") || directory != null)
                    && (!memory.has("fsync") || !memory.value("fsync", t -> t).equals("none")));
  }

  /** The keys and the log of a group whose replicas may lie; null if they may only crash. */
  public @Nullable ByzantineGroup byzantine() {
    return byzantine(0);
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
        || settings.processes() > 0) {
      throw top.mistake(
          "byzantine", "a Byzantine group cannot have spares, because its members cannot change");
    }
    requireModule("byzantine", "org.remora.byzantine.log.ByzantineLog", "consensus-byzantine");
    YamlMap part = top.map("byzantine", ByzantineGroup.KEYS);
    ByzantineGroup predecessor = step == null ? null : step.before().byzantine(successors);
    if (step == null && part.has("succeeds")) {
      if (successors == SUCCESSIONS_MAX) {
        throw part.mistake(
            "succeeds",
            "the group files refer to each other in a cycle, or the chain of predecessor group"
                + " files is longer than "
                + SUCCESSIONS_MAX);
      }
      predecessor = read(part.path("succeeds")).byzantine(successors + 1);
      if (predecessor == null) {
        throw part.mistake(
            "succeeds",
            "this setting must name the file of the Byzantine group that this group replaces, but"
                + " the named file has no section 'byzantine'");
      }
    }
    return new ByzantineGroup(part, replicas.size(), predecessor, step);
  }

  /** Whether the file has the section {@code log}, which only the crash log reads. */
  public boolean hasLogSection() {
    return top.has("log");
  }

  /** Rejects a group whose replicas may lie, for services that tolerate only crashes. */
  public void requireCrashFaults() {
    if (top.has("byzantine")) {
      throw top.mistake(
          "byzantine",
          "this section is supported only for the key-value store; the coordination service does"
              + " not tolerate Byzantine faults");
    }
  }

  /** The settings of a memory, from 1. */
  public SettingSource memory(int number) {
    return memoryEntries.get(number - 1);
  }

  /**
   * Checks the number of a member.
   *
   * @throws GroupException if the file has none of that number
   */
  public int number(String option, int number, int most) {
    if (number < 1 || number > most) {
      throw new GroupException(
          option + " is " + number + ", but " + file + " allows only 1.." + most);
    }
    return number;
  }

  @Override
  public String toString() {
    return file.toString();
  }
}
