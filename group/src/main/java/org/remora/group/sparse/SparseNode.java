package org.remora.group.sparse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Consensus;
import org.remora.crash.HybridInstance;
import org.remora.group.GroupException;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Host;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node of a {@link SparseCluster}: its process, its memory, or both. Thread-safe.
 *
 * <p>The cluster decides one value in each numbered instance. An instance decides if and only if
 * more than half of the nodes have a live memory, and a process that has {@linkplain #join joined}:
 * their own, or that of a neighbour. One of the processes must propose.
 *
 * <p>A restarted process only learns the decisions of the instances that it had joined, and votes
 * in all others. A memory behind sockets keeps its contents. A memory that has lost them, as one
 * behind an RDMA card does when it stops, refuses to start again. All this relies on the node's
 * directory. <b>A node that has lost its directory must stay stopped</b>, because it could vote a
 * second time.
 */
public final class SparseNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SparseNode.class);

  private final SparseCluster cluster;
  private final int number;
  private final NodeDirectory directory;
  private final @Nullable Node process;
  private final @Nullable Host memory;
  private final Map<Integer, Consensus> instances = new HashMap<>();

  /** The calls of {@link #reach} without an answer, and why the process has ended. */
  private final Set<CompletableFuture<Reach>> asked = ConcurrentHashMap.newKeySet();

  private volatile @Nullable Throwable ended;

  private SparseNode(
      Settings settings, NodeDirectory directory, @Nullable Node process, @Nullable Host memory) {
    cluster = settings.cluster;
    number = settings.number;
    this.directory = directory;
    this.process = process;
    this.memory = memory;
    if (process != null) {
      process.onEnd(
          why -> {
            ended = why;
            asked.forEach(reach -> reach.completeExceptionally(why));
          });
    }
  }

  /**
   * The connections that a process has at one moment.
   *
   * @param memories to how many memories of its neighbourhood it is connected, its own included
   * @param processes to how many processes it is connected, itself included
   */
  public record Reach(int memories, int processes) {}

  /** The number of this node, from 1. */
  public int number() {
    return number;
  }

  /** The host of the node's memory; empty if it was started without. */
  public Optional<Host> memory() {
    return Optional.ofNullable(memory);
  }

  /**
   * Takes part in an instance, with or without a proposal. Every call for one instance returns the
   * same object. Its futures complete on the process's event loop, so do not block there. They fail
   * when the process stops.
   *
   * @param instance 1 to {@value SparseCluster#INSTANCES_MAX}
   * @throws IOException if the node's directory cannot be read or written
   * @throws IllegalStateException if the node was started without its process
   */
  public synchronized Consensus join(int instance) throws IOException {
    Consensus part = instances.get(instance);
    if (part == null) {
      part = joinNew(instance);
      instances.put(instance, part);
    }
    return part;
  }

  private Consensus joinNew(int instance) throws IOException {
    Node running = process();
    HybridInstance parameters = cluster.instance(instance);
    Optional<Value> kept = directory.decision(instance);
    // On the disk before the first vote, so that the next run knows of this one.
    EarlierRuns earlier = directory.join(instance);
    ProcessContext run =
        new ForwardingProcess(running) {
          @Override
          public EarlierRuns earlierRuns() {
            return earlier;
          }
        };
    if (kept.isPresent()) {
      return parameters.rejoin(run, kept.get());
    }
    // Each neighbour defines the regions: a memory must serve them even if its process never runs.
    cluster.graph().set(number).stream()
        .forEach(node -> parameters.regions(node).forEach(region -> running.define(node, region)));
    Consensus part = parameters.join(run);
    return new Kept(part, part.decision().thenApply(decided -> keep(instance, decided)));
  }

  private Value keep(int instance, Value decided) {
    try {
      directory.keep(instance, decided);
    } catch (IOException e) {
      // The decision holds all the same.
      LOG.warn(
          "node {} cannot store the decision of instance {}, and must learn it from the others"
              + " after a restart: {}",
          number,
          instance,
          e.toString());
    }
    return decided;
  }

  /** Reports a decision only after it is on the disk. */
  private record Kept(Consensus part, CompletableFuture<Value> stored) implements Consensus {
    @Override
    public CompletableFuture<Value> propose(Value value) {
      var unused = part.propose(value);
      return decision();
    }

    @Override
    public CompletableFuture<Value> decision() {
      return stored.copy();
    }

    @Override
    public void close() {
      part.close();
    }
  }

  /**
   * The connections of the process now. The future fails if the process has stopped.
   *
   * @throws IllegalStateException if the node was started without its process
   */
  @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
  public CompletableFuture<Reach> reach() {
    Node running = process();
    CompletableFuture<Reach> reach = new CompletableFuture<>();
    asked.add(reach);
    var unused = reach.whenComplete((answer, failure) -> asked.remove(reach));
    Throwable why = ended;
    if (why != null) {
      reach.completeExceptionally(why);
    }
    running.execute(
        () -> {
          Links links = running.links(0, Value::toString);
          long memories =
              cluster.graph().set(number).stream()
                  .filter(node -> running.memory(node).isReachable())
                  .count();
          long processes =
              IntStream.rangeClosed(1, cluster.nodes())
                  .filter(node -> node == number || links.unreachableNanos(node) == 0)
                  .count();
          reach.complete(new Reach((int) memories, (int) processes));
        });
    return reach;
  }

  private Node process() {
    if (process == null) {
      throw new IllegalStateException("node " + number + " was started without its process");
    }
    return process;
  }

  /** The reason why the process or the memory has stopped by itself; empty if neither has. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(process)
        .flatMap(Node::failure)
        .or(() -> memory().flatMap(Host::failure));
  }

  /** Stops the process. The memory lives on, so the neighbours still vote on its behalf. */
  public void stopProcess() {
    if (process != null) {
      process.close();
    }
  }

  /** Stops the process and the memory, as the loss of the machine would. */
  @Override
  public void close() {
    stopProcess();
    memory().ifPresent(Host::close);
  }

  /** The settings of a node. Not thread-safe. */
  public static final class Settings {
    private final SparseCluster cluster;
    private final int number;
    private final Path directory;
    private boolean withProcess = true;
    private boolean withMemory = true;

    Settings(SparseCluster cluster, int number, Path directory) {
      this.cluster = cluster;
      this.number = number;
      this.directory = Objects.requireNonNull(directory);
    }

    /** Starts only the memory. In a JVM of its own, it outlives a crash of the process's JVM. */
    public Settings onlyMemory() {
      withMemory = true;
      withProcess = false;
      return this;
    }

    /** Starts only the process. */
    public Settings onlyProcess() {
      withMemory = false;
      withProcess = true;
      return this;
    }

    /**
     * Starts the node. It connects to the others in the background, in any order of their starts.
     *
     * @throws IOException if it cannot listen at its addresses, or cannot use its directory
     * @throws GroupException if the directory is that of another node or cluster, or if the memory
     *     has lost its contents
     */
    public SparseNode start() throws IOException {
      NodeDirectory files = NodeDirectory.open(directory, cluster, number);
      if (withMemory) {
        refuseLostMemory(files);
      }
      Backend backend = cluster.isOverRdma() ? new RdmaBackend() : new SocketBackend();
      // The process first: if it fails to start, a memory that can start only once is not spent.
      Node process = withProcess ? backend.process(cluster, number) : null;
      try {
        return new SparseNode(
            this, files, process, withMemory ? backend.memory(cluster, number, files) : null);
      } catch (IOException | RuntimeException e) {
        if (process != null) {
          process.close();
        }
        throw e;
      }
    }

    /** The host would refuse too, but only after it has made a new journal. */
    private void refuseLostMemory(NodeDirectory files) throws IOException {
      Path record = files.incarnation();
      if (Files.exists(record)
          && Files.size(record) > 0
          && (cluster.isOverRdma() || !Files.exists(files.journal()))) {
        throw new GroupException(
            "the memory of node "
                + number
                + " has run before, and "
                + (cluster.isOverRdma() ? "RDMA keeps no contents" : "its journal is missing")
                + ". It must stay stopped, or it could vote twice; start only the process of"
                + " this node (--only process)");
      }
    }
  }
}
