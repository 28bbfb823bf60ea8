package org.remora.apps.group;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.memory.ProcessSet;
import org.remora.socket.Endpoint;
import org.remora.socket.Security;
import org.remora.socket.SocketProcess;
import org.remora.store.StoreSecurity;
import org.remora.store.StoreServer;
import org.remora.verbs.channel.PeerAuthentication;

/**
 * The shared configuration of a replicated log, from a YAML file: the addresses of all members,
 * their credentials, and the settings of the log.
 */
public final class GroupFile {
  private static final Set<String> REPLICA_KEYS =
      Set.of("listen", "clients", "store", "spare", "added");

  /** Entries are also sent in messages, which have at most 1 MiB over RDMA. */
  private static final int RDMA_ENTRY_BYTES_MAX = 1_000_000;

  private static final int SUCCESSIONS_MAX = 256;

  private final Path file;
  private final YamlMap top;
  private final Transport transport;
  private final @Nullable YamlMap tls;
  private final List<YamlMap> memoryEntries;
  private final List<Endpoint> memories = new ArrayList<>();
  private final List<Endpoint> replicas = new ArrayList<>();
  private final List<YamlMap> replicaEntries = new ArrayList<>();
  private final List<InetSocketAddress> clients = new ArrayList<>();
  private final Configuration members;
  private final LogSettings settings;
  private final HeartbeatOmega.Settings detector;

  private GroupFile(Path file, @Nullable Transport option) {
    this.file = file;
    top =
        YamlMap.read(
            file,
            Set.of("key-file", "tls", "transport", "memories", "replicas", "log", "byzantine"));
    transport =
        option != null
            ? option
            : top.has("transport") ? top.value("transport", Transport::parse) : Transport.SOCKETS;
    if (top.has("key-file") == top.has("tls")) {
      throw top.mistake("either key-file or tls is needed");
    }
    tls = top.has("tls") ? top.map("tls", Set.of("stores", "password-file")) : null;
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
      clients.add(replica.value("clients", GroupFile::door));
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
    if (tls != null && !top.has("byzantine")) {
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
    int least = StoreServer.entryBytesMin(ringed, memories.size());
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
   * @throws BadInputException that names the line of the mistake
   */
  public static GroupFile read(Path file) {
    return read(file, null);
  }

  /**
   * As above, with the transport that an option names.
   *
   * @param option takes precedence over the file; null if it was not given
   */
  static GroupFile read(Path file, @Nullable Transport option) {
    return new GroupFile(file, option);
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

  /** The addresses of the replicas for clients. */
  public List<InetSocketAddress> clients() {
    return List.copyOf(clients);
  }

  /** The initial members: all that are not spares. */
  Configuration members() {
    return members;
  }

  /** The settings of the replicated log. */
  public LogSettings log() {
    return settings;
  }

  HeartbeatOmega.Settings heartbeats() {
    return detector;
  }

  /**
   * The directory in which a replica, from 1, keeps its state; null for none. If the file does not
   * name one, but memories have a store, it is {@code replica-N.store} next to the file.
   */
  public @Nullable Path storeOf(int replica) {
    YamlMap entry = replicaEntries.get(replica - 1);
    if (namesStore(replica)) {
      return entry.value("store", text -> text).equals("none") ? null : entry.path("store");
    }
    return memoryEntries.stream().anyMatch(memory -> memory.has("store"))
        ? file.resolveSibling("replica-" + replica + ".store")
        : null;
  }

  /** A file in the directory of the group file. */
  Path beside(String name) {
    return file.resolveSibling(name);
  }

  /** Whether the file sets the store of a replica, which may be {@code none}. */
  boolean namesStore(int replica) {
    return replicaEntries.get(replica - 1).has("store");
  }

  /** Whether acknowledged changes must survive the failure of a machine, not only of a process. */
  boolean forcesStores() {
    // Memories with a store force each change, unless the file says otherwise.
    return memoryEntries.stream()
        .anyMatch(
            memory ->
                memory.has("store")
                    && (!memory.has("fsync") || memory.value("fsync", t -> t).equals("each")));
  }

  /** The keys and the log of a group whose replicas may lie; null if they may only crash. */
  @Nullable ByzantineGroup byzantine() {
    return byzantine(0);
  }

  private @Nullable ByzantineGroup byzantine(int successors) {
    if (!top.has("byzantine")) {
      return null;
    }
    if (tls == null) {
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
    YamlMap part = top.map("byzantine", ByzantineGroup.KEYS);
    ByzantineGroup predecessor = null;
    if (part.has("succeeds")) {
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
    return new ByzantineGroup(part, replicas.size(), predecessor);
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
   * The credentials of a memory.
   *
   * @throws BadInputException if they cannot be read, or are invalid
   */
  Security ofMemory(int number) {
    return security("memory-" + number);
  }

  /** The credentials of a replica. */
  Security ofReplica(int number) {
    return security("process-" + number);
  }

  /**
   * The credentials of a member over RDMA.
   *
   * @param member the number of a replica, or {@link #firstReplicas} plus that of a memory. An
   *     added replica may have the same as a memory: such a group has one secret for all members
   *     anyway
   */
  PeerAuthentication ofMember(int member) {
    ByzantineGroup signing = byzantine();
    return signing != null
        ? signing.ofMember(member)
        : Secrets.member(top.path("key-file"), member);
  }

  private Security security(String member) {
    YamlMap certificates = tls;
    return certificates == null
        ? Secrets.keys(top.path("key-file"))
        : Secrets.tls(store(certificates, member), certificates.path("password-file"));
  }

  /** The credentials of a replica for its clients. */
  StoreSecurity doorOf(int replica) {
    return clientSecurity("process-" + replica);
  }

  /** The credentials of a client for the replicas. */
  StoreSecurity ofClient() {
    return clientSecurity("client");
  }

  private StoreSecurity clientSecurity(String member) {
    YamlMap certificates = tls;
    return certificates == null
        ? Secrets.clientKeys(top.path("key-file"))
        : Secrets.clientTls(store(certificates, member), certificates.path("password-file"));
  }

  private static Path store(YamlMap certificates, String member) {
    return certificates.path("stores").resolve(member + ".p12");
  }

  /**
   * Checks the number of a member.
   *
   * @throws BadInputException if the file has none of that number
   */
  public int number(String option, int number, int most) {
    if (number < 1 || number > most) {
      throw new BadInputException(
          option + " is " + number + ", but " + file + " allows only 1.." + most);
    }
    return number;
  }
}
