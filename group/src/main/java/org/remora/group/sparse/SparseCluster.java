package org.remora.group.sparse;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridCoin;
import org.remora.crash.HybridInstance;
import org.remora.crash.HybridSequence;
import org.remora.crash.Instance;
import org.remora.crash.Neighbourhoods;
import org.remora.group.GroupException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.Authentication;
import org.remora.socket.Endpoint;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;

/**
 * Describes a sparse cluster: its graph, the addresses of its nodes, and its secret key. Each node
 * consists of a process and a memory. A process connects to the memories of its node and of its
 * neighbours only. It exchanges messages with a few processes at a time, which may be any.
 * Immutable.
 *
 * <p>The credentials of the nodes depend on the key and on the first graph. So a cluster gets
 * another plan only by {@link #next} and a decision.
 */
public final class SparseCluster {
  /**
   * The most nodes; over RDMA 65,535. A cluster whose first plan has at most 1,000 can grow only to
   * that size.
   */
  public static final int NODES_MAX = 100_000;

  /** Clusters up to this size have smaller regions, which admit no more processes. */
  static final int SMALL_NODES_MAX = 1_000;

  /** A card's completion names its process in 16 bits. */
  private static final int RDMA_NODES_MAX = 65_535;

  /** The largest size of a proposal, in bytes. */
  public static final int VALUE_BYTES_MAX = 1_024;

  /** The highest number of an instance. Memories keep the regions of every instance. */
  public static final int INSTANCES_MAX = 500;

  /** A process waits 5 to 200 ms for the votes of slow memories. */
  private static final Instance.Timing TIMING = new Instance.Timing(1, 1, 5_000_000, 200_000_000);

  /** See {@link HybridSequence.Plan#timeoutNanos}. */
  private static final long TIMEOUT_NANOS = 200_000_000;

  /** The epochs of later machines would not fit into a {@link Run}. */
  private static final int GENERATION_MAX = 10_000;

  private static final int NEAR_WITNESSES = 8;

  /** The format of a small cluster's plans has each node's neighbours as bits. */
  private static final int PLAN_OF_BITS = 1;

  private static final int PLAN_OF_LISTS = 2;
  static final int PLAN_BYTES_MAX = 64 << 20;

  static final String NO_INSTANCES =
      "numbered instances end with the first change of plan: propose to the sequence of decisions instead";

  private final Neighbourhoods graph;
  private final List<Endpoint> processes;
  private final List<Endpoint> memories;

  private final Origin origin;
  private final History history;

  /** The names of the nodes in the plan's file; empty where they are unknown. */
  private final List<String> names;

  private final Value encoded;
  private final long planId;

  /**
   * The part that no plan changes.
   *
   * @param secret depends on the key and on the first graph
   * @param founders the size of the first plan
   * @param files those from which it was read; null for none
   * @param first the cluster under its first plan; null in that one
   */
  private record Origin(
      Value secret,
      int founders,
      boolean rdma,
      @Nullable Deployment files,
      InheritedDecisions inherited,
      @Nullable SparseCluster first) {}

  /**
   * The place of a plan among all.
   *
   * @param generation the number of changes so far
   * @param before the id of the previous plan
   * @param since by node, the generation that has brought its machine
   */
  private record History(int generation, long before, List<Integer> since) {}

  private SparseCluster(
      Neighbourhoods graph,
      List<Endpoint> processes,
      List<Endpoint> memories,
      Origin origin,
      History history,
      List<String> names) {
    this.graph = graph;
    this.processes = List.copyOf(processes);
    this.memories = List.copyOf(memories);
    this.origin = origin;
    this.history = history;
    this.names = List.copyOf(names);
    if (nodes() > capacity()) {
      throw new GroupException(
          tooMany(nodes(), capacity())
              + (isSmall()
                  ? " in a cluster that began with no more"
                  : origin.rdma ? " over RDMA" : ""));
    }
    checkAddresses();
    encoded = history.generation == 0 ? Value.EMPTY : write();
    planId =
        history.generation == 0 ? firstPlanId() : ByteBuffer.wrap(mac(encoded.toBytes())).getLong();
  }

  static SparseCluster first(
      Neighbourhoods graph,
      List<Endpoint> processes,
      List<Endpoint> memories,
      byte[] key,
      boolean rdma) {
    int nodes = graph.processes();
    checkSize(nodes);
    if (key.length < PreSharedKeys.KEY_BYTES_MIN) {
      throw new GroupException(
          "the key has "
              + key.length
              + " bytes, but needs at least "
              + PreSharedKeys.KEY_BYTES_MIN);
    }
    byte[][] rows = new byte[1 + nodes][];
    rows[0] = "remora sparse cluster 1".getBytes(UTF_8);
    for (int node = 1; node <= graph.processes(); node++) {
      ByteBuffer row = ByteBuffer.allocate(Integer.BYTES * (1 + graph.size(node)));
      row.putInt(graph.size(node));
      members(graph, node).forEach(row::putInt);
      rows[node] = row.array();
    }
    Value secret = Value.of(Authentication.hmac(key, rows));
    return new SparseCluster(
        graph,
        processes,
        memories,
        new Origin(secret, nodes, rdma, null, InheritedDecisions.NONE, null),
        new History(0, 0, Collections.nCopies(nodes, 0)),
        Collections.nCopies(nodes, ""));
  }

  /**
   * A cluster over TCP or Unix-domain sockets.
   *
   * @param processes where the processes of nodes 1, 2, … listen
   * @param memories where their memories listen
   * @param key a secret of all nodes, at least 16 random bytes
   * @throws GroupException if the key is too short, there are more than {@value #NODES_MAX} nodes,
   *     or an address is missing, lacks its port or is used twice
   */
  public static SparseCluster overSockets(
      Neighbourhoods graph, List<Endpoint> processes, List<Endpoint> memories, byte[] key) {
    return first(graph, processes, memories, key, false);
  }

  /**
   * A cluster whose memories use RDMA, like {@link #overSockets}. The addresses have the form of
   * TCP, and are those of cards. The cards must support compare-and-swap. Messages go over TCP.
   */
  public static SparseCluster overRdma(
      Neighbourhoods graph, List<Endpoint> processes, List<Endpoint> memories, byte[] key) {
    return first(graph, processes, memories, key, true);
  }

  static void checkSize(int nodes) {
    if (nodes > NODES_MAX) {
      throw new GroupException(tooMany(nodes, NODES_MAX));
    }
  }

  private static String tooMany(int nodes, int most) {
    return String.format(
        Locale.ROOT, "%,d nodes are too many to run: at most %,d are possible", nodes, most);
  }

  private boolean isSmall() {
    return origin.founders <= SMALL_NODES_MAX;
  }

  /** The most nodes of any plan of this cluster. */
  int capacity() {
    return isSmall() ? SMALL_NODES_MAX : origin.rdma ? RDMA_NODES_MAX : NODES_MAX;
  }

  /** A node and its neighbours. Their {@link ProcessSet} would take a bit for each node. */
  private static IntStream members(Neighbourhoods graph, int node) {
    return IntStream.range(0, graph.size(node)).map(i -> graph.member(node, i));
  }

  private void checkAddresses() {
    if (processes.size() != nodes() || memories.size() != nodes()) {
      throw new GroupException(
          "the graph has "
              + nodes()
              + " nodes, but there are addresses of "
              + processes.size()
              + " processes and "
              + memories.size()
              + " memories");
    }
    Set<Endpoint> seen = new HashSet<>();
    for (Endpoint address : Stream.concat(processes.stream(), memories.stream()).toList()) {
      if (address.path() == null ? address.port() == 0 : origin.rdma) {
        throw new GroupException("the address " + address + " needs a host and a port above 0");
      }
      if (!seen.add(address)) {
        throw new GroupException("the address " + address + " is used twice");
      }
    }
  }

  /** The number of nodes. */
  public int nodes() {
    return graph.processes();
  }

  /** Which nodes share memory. */
  public Neighbourhoods graph() {
    return graph;
  }

  /** The addresses of the processes of nodes 1, 2, …. */
  public List<Endpoint> processes() {
    return processes;
  }

  /** The addresses of the memories of nodes 1, 2, …. */
  public List<Endpoint> memories() {
    return memories;
  }

  /**
   * Whether its nodes vote in {@linkplain SparseNode#join numbered instances}: only under a first
   * plan of at most 1,000 nodes.
   */
  public boolean hasInstances() {
    return generation() == 0 && isSmall();
  }

  /** Whether the addresses are those of RDMA cards. */
  public boolean isOverRdma() {
    return origin.rdma;
  }

  /**
   * The settings of a node, to be completed and started.
   *
   * @param directory where the nodes keep their state, node N in the subdirectory {@code node-N}
   * @throws GroupException if the cluster has no such node
   */
  public SparseNode.Settings node(int number, Path directory) {
    if (number < 1 || number > nodes()) {
      throw new GroupException("there is no node " + number + ": the cluster has 1 to " + nodes());
    }
    return new SparseNode.Settings(this, number, directory);
  }

  /**
   * A client that may ask any node. It keeps at most 16 connections.
   *
   * @param timeout of each call
   * @throws IOException if the system has no file descriptor left
   */
  public SparseClient client(Duration timeout) throws IOException {
    return client(ProcessSet.all(nodes()), timeout);
  }

  /** As {@link #client(Duration)}, for some nodes. */
  public SparseClient client(ProcessSet asked, Duration timeout) throws IOException {
    if (asked.isEmpty() || !asked.without(ProcessSet.all(nodes())).isEmpty()) {
      throw new GroupException("the cluster has the nodes 1 to " + nodes() + ", not " + asked);
    }
    return new SparseClient(this, asked, timeout);
  }

  // Changes of plan.

  /** How many changes of plan have led to this cluster. */
  public int generation() {
    return history.generation;
  }

  /**
   * This cluster under another plan, for {@link SparseNode#change}. Each node keeps its number and
   * its directory. Nodes are added or removed at the end. A node that gets other addresses stops,
   * and is to be started there.
   *
   * @param replaced the nodes that get a new machine, without a directory
   * @throws GroupException as {@link #overSockets}
   */
  public SparseCluster next(
      Neighbourhoods other,
      List<Endpoint> ofProcesses,
      List<Endpoint> ofMemories,
      ProcessSet replaced) {
    int generation = history.generation + 1;
    if (generation > GENERATION_MAX) {
      throw new GroupException("a cluster can change its plan " + GENERATION_MAX + " times");
    } else if (!replaced.without(ProcessSet.all(other.processes())).isEmpty()) {
      throw new GroupException(
          "the next plan has the nodes 1 to " + other.processes() + ", not " + replaced);
    }
    List<Integer> since = new ArrayList<>();
    List<String> known = new ArrayList<>();
    for (int node = 1; node <= other.processes(); node++) {
      since.add(node > nodes() || replaced.contains(node) ? generation : since(node));
      known.add(node > nodes() ? "" : names.get(node - 1));
    }
    return new SparseCluster(
        other,
        ofProcesses,
        ofMemories,
        laterOrigin(),
        new History(generation, planId, since),
        known);
  }

  /** This cluster with the names of its plan's file, and the files from which it was read. */
  SparseCluster from(List<String> labels, Deployment files, InheritedDecisions inherited) {
    Origin read =
        new Origin(origin.secret, founders(), origin.rdma, files, inherited, origin.first);
    return new SparseCluster(graph, processes, memories, read, history, labels);
  }

  List<String> names() {
    return names;
  }

  Optional<Deployment> files() {
    return Optional.ofNullable(origin.files);
  }

  InheritedDecisions inherited() {
    return origin.inherited;
  }

  /** This cluster under its first plan. */
  SparseCluster underFirstPlan() {
    return origin.first == null ? this : origin.first;
  }

  private Origin laterOrigin() {
    return new Origin(
        origin.secret, founders(), origin.rdma, origin.files, origin.inherited, underFirstPlan());
  }

  int founders() {
    return origin.founders;
  }

  /** The generation of the plan that has brought a node's machine. */
  int since(int node) {
    return history.since.get(node - 1);
  }

  /** The nodes that remember a node's first start: its neighbours, and the 16 nearest numbers. */
  ProcessSet witnesses(int node) {
    int[] near =
        IntStream.rangeClosed(-NEAR_WITNESSES, NEAR_WITNESSES)
            .map(step -> 1 + Math.floorMod(node - 1 + step, nodes()))
            .toArray();
    return graph.set(node).union(ProcessSet.of(near)).without(ProcessSet.of(node));
  }

  long planId() {
    return planId;
  }

  long firstPlanId() {
    return ByteBuffer.wrap(derived("first plan")).getLong();
  }

  boolean follows(SparseCluster before) {
    return history.generation > 0 && history.before == before.planId;
  }

  SparseCluster newer(SparseCluster other) {
    return other.generation() > generation() ? other : this;
  }

  /** The nodes that are new, replaced or moved since an earlier plan, and are to be started. */
  public ProcessSet arrivals(SparseCluster before) {
    return ProcessSet.all(nodes()).without(keptFrom(before));
  }

  /** The nodes that have the same machine at the same addresses in an earlier plan. */
  ProcessSet keptFrom(SparseCluster before) {
    return ProcessSet.of(
        IntStream.rangeClosed(1, Math.min(nodes(), before.nodes()))
            .filter(node -> since(node) == before.since(node))
            .filter(node -> processes.get(node - 1).equals(before.processes.get(node - 1)))
            .filter(node -> memories.get(node - 1).equals(before.memories.get(node - 1)))
            .toArray());
  }

  /**
   * The bytes of a later plan, for {@link #decode}; empty for the first one. They have no secret.
   */
  Value encode() {
    return encoded;
  }

  private Value write() {
    ValueWriter out = new ValueWriter().putInt(planFormat()).putLong(firstPlanId());
    out.putInt(history.generation).putLong(history.before).putInt(nodes());
    for (int node = 1; node <= nodes(); node++) {

      out.putInt(since(node)).putValue(Value.of(names.get(node - 1)));
      out.putValue(Value.of(processes.get(node - 1).toString()));
      out.putValue(Value.of(memories.get(node - 1).toString()));
      out.putValue(neighboursOf(node));
    }
    Value plan = out.putLong(checksum(out.toValue())).toValue();
    if (plan.length() > PLAN_BYTES_MAX) {
      throw new GroupException(
          "the names and addresses of the plan exceed " + PLAN_BYTES_MAX + " bytes");
    }
    return plan;
  }

  private int planFormat() {
    return isSmall() ? PLAN_OF_BITS : PLAN_OF_LISTS;
  }

  private Value neighboursOf(int node) {
    IntStream others = members(graph, node).filter(other -> other != node);
    if (isSmall()) {
      return Value.of(others.collect(BitSet::new, BitSet::set, BitSet::or).toByteArray());
    }
    ValueWriter out = new ValueWriter();
    others.forEach(out::putInt);
    return out.toValue();
  }

  private int[] neighboursIn(Value bytes) {
    return (isSmall()
            ? BitSet.valueOf(bytes.toBytes()).stream()
            : IntStream.generate(new ValueReader(bytes)::takeInt)
                .limit(bytes.length() / Integer.BYTES))
        .toArray();
  }

  /** The CRC32C in plans and in the files of a node. */
  static long checksum(Value bytes) {
    CRC32C sum = new CRC32C();
    bytes.addTo(sum);
    return sum.getValue();
  }

  /**
   * This cluster under the plan that {@link #encode} has written.
   *
   * @throws GroupException if that is damaged, or of another cluster or release
   */
  SparseCluster decode(Value plan) {
    int end = plan.length() - Long.BYTES;
    if (end < Integer.BYTES + Long.BYTES
        || new ValueReader(plan.slice(end, Long.BYTES)).takeLong()
            != checksum(plan.slice(0, end))) {
      throw new GroupException("the plan is damaged");
    }
    ValueReader in = new ValueReader(plan);
    if (in.takeInt() > PLAN_OF_LISTS) {
      throw new GroupException("the plan has the format of a later release");
    } else if (in.takeLong() != firstPlanId()) {
      throw new GroupException("the plan belongs to a cluster with another first graph or key");
    }
    History read = new History(in.takeInt(), in.takeLong(), new ArrayList<>());
    int[][] neighbours = new int[in.takeInt()][];
    List<String> labels = new ArrayList<>();
    List<Endpoint> ofProcesses = new ArrayList<>();
    List<Endpoint> ofMemories = new ArrayList<>();
    for (int i = 0; i < neighbours.length; i++) {
      read.since.add(in.takeInt());
      labels.add(in.takeValue().asText());
      ofProcesses.add(Endpoint.parse(in.takeValue().asText()));
      ofMemories.add(Endpoint.parse(in.takeValue().asText()));
      neighbours[i] = neighboursIn(in.takeValue());
    }
    return new SparseCluster(
        Neighbourhoods.of(neighbours), ofProcesses, ofMemories, laterOrigin(), read, labels);
  }

  // The settings of a node's parts.

  /** The plan, as the algorithm sees it. Outsiders cannot predict its coin. */
  HybridSequence.Plan sequence() {
    long coin = ByteBuffer.wrap(derived("coin of the sequence")).getLong();
    return new HybridSequence.Plan(planId, graph, capacity(), this::since, coin, TIMEOUT_NANOS);
  }

  /**
   * The processes that may define the regions of numbered instances at a memory. Safety: a later
   * machine must not serve those, or it would vote in the place of the earlier one.
   */
  ProcessSet definers(int node) {
    return hasInstances() ? graph.set(node) : ProcessSet.none();
  }

  /** The epoch of a new run of a process. No run of a replaced machine can outbid it. */
  long epoch(int node) {
    return Run.firstEpochOf(since(node)) + System.currentTimeMillis();
  }

  /**
   * The sockets at which the processes answer clients. A card leaves the memory's TCP port free.
   */
  List<Endpoint> commands() {
    return origin.rdma ? memories : processes;
  }

  /** The credentials for sockets. */
  Security security() {
    return PreSharedKeys.ofGroup(derived("connections"));
  }

  /** The parameters of an instance. Outsiders cannot predict its coin. */
  HybridInstance instance(int number) {
    if (number < 1 || number > INSTANCES_MAX) {
      throw new IllegalArgumentException(
          "the number of an instance must be 1 to " + INSTANCES_MAX + ", not " + number);
    } else if (!isSmall()) {
      throw new GroupException(
          "a cluster of more than 1,000 nodes has no numbered instances, because each costs n² messages: propose to the sequence of decisions instead");
    }
    return HybridInstance.of(new Instance(number, VALUE_BYTES_MAX, TIMING), graph)
        .withResending()
        .with(HybridCoin.shared(ByteBuffer.wrap(derived("coin " + number)).getLong()));
  }

  /** 32 bytes that only the nodes of this cluster can compute. */
  byte[] derived(String purpose) {
    return mac(purpose.getBytes(UTF_8));
  }

  private byte[] mac(byte[] message) {
    return Authentication.hmac(origin.secret.toBytes(), message);
  }
}
