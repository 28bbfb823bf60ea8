package org.remora.verbs;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.CostCounter;
import org.remora.memory.remote.CountingSigner;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.LocalCoin;
import org.remora.memory.remote.NamedAddress;
import org.remora.memory.remote.ProcessEnd;
import org.remora.memory.remote.RemoteMemories;
import org.remora.verbs.access.OperationBuffers;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.channel.ChannelLinks;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.CardFailedException;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.ProtectionDomain;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process that accesses remote memories through an RDMA card. It connects to all of them, and
 * reconnects whenever a connection breaks.
 *
 * <p>Each start of a process begins a new {@link Run}. The hosts that serve the memories must tell
 * the newest run from older ones, so each run chooses an epoch number, at first from the wall
 * clock. The run presents its epoch to each host when it connects. If the host has already admitted
 * a run of this process with a higher epoch, the host refuses the connection and reports that
 * epoch. A random number breaks ties between equal epochs.
 *
 * <p>A new run may be refused, for example because the clock was set back. If the run is still
 * starting up, it then chooses an epoch above the reported one and connects again. The epoch is
 * final once a majority of the hosts have admitted the run, or after a time limit. Only then does
 * the process send operations and messages. If a host later admits a newer run of the same process,
 * this run stops.
 */
final class VerbsProcess implements ProcessContext {
  private static final Logger LOG = LoggerFactory.getLogger(VerbsProcess.class);

  /**
   * Generates initial packet sequence numbers. Nobody else may predict them, so they do not come
   * from the process's seed.
   */
  private static final SecureRandom SEQUENCES = new SecureRandom();

  /** How many bytes of operations on one memory may wait for its connection. */
  private static final long WAITING_BYTES_MAX = 64L << 20;

  /** The completion queue has room for a group that grows to so many machines. */
  private static final int GROWN_MAX = 16;

  final CostCounter costs = new CostCounter();
  private final int self;
  private volatile int processes;
  private final int hostsAfter;
  private final EarlierRuns earlierRuns;
  private final InetAddress address;

  /** Returns the process's channel of a number, always the same object. */
  private final IntFunction<Links> channels;

  private final PeerAuthentication authentication;
  private final Coin coin;
  private final Tuning tuning;
  private final @Nullable Signer signer;
  private final Connections connections = Connections.open();
  private final boolean atomics;
  private final ProtectionDomain domain;
  private final CompletionQueue queue;
  private final OperationBuffers buffers;

  final VerbsTransport transport;
  private final RemoteMemories memories;

  /** The memories that this process connects to. */
  private final ProcessSet used;

  private final List<@Nullable NamedAddress> hosts;

  private final CardWaiter waiter;
  private final EventLoop loop;

  /** Used on the event loop. */
  private Consumer<Run> whenBegun = settled -> {};

  /**
   * Creates a process that connects from {@link #start} on.
   *
   * @param hostsAfter the host of memory m is member {@code hostsAfter + m}
   * @param address an address of the card
   * @param authentication authenticates the memories' hosts and this process to each other
   * @throws IOException if there is no card at the address, or verbs cannot be used at all
   */
  VerbsProcess(
      int self,
      int processes,
      int hostsAfter,
      EarlierRuns earlierRuns,
      long epoch,
      InetAddress address,
      List<InetSocketAddress> hosts,
      ProcessSet used,
      IntFunction<Links> channels,
      PeerAuthentication authentication,
      RandomGenerator random,
      @Nullable Signer signer,
      Tuning tuning)
      throws IOException {
    this.self = self;
    this.processes = processes;
    this.hostsAfter = hostsAfter;
    this.earlierRuns = earlierRuns;
    this.address = address;
    this.channels = channels;
    this.authentication = authentication;
    // Only the names of the used memories are looked up.
    this.hosts = new CopyOnWriteArrayList<>(new NamedAddress[hosts.size()]);
    used.stream()
        .forEach(memory -> this.hosts.set(memory - 1, NamedAddress.of(hosts.get(memory - 1))));
    this.used = used;
    Card card = connections.cardAt(address);
    this.tuning = tuning.on(card);
    connections.use(this.tuning.path());
    atomics = card.hasAtomics();
    domain = ProtectionDomain.of(card);
    queue =
        CompletionQueue.of(card, 64 + Math.max(used.size(), GROWN_MAX) * (256 + 2 * Mailbox.SLOTS));
    buffers = new OperationBuffers(domain);
    waiter =
        new CardWaiter(
            "remora-process-" + self,
            new Serving(),
            connections,
            address,
            queue,
            tuning.spinNanos());
    loop = waiter.loop;
    coin = LocalCoin.of(random, loop);
    this.signer = signer == null ? null : new CountingSigner(signer, costs, loop);
    transport = new VerbsTransport(this, hosts.size());
    memories =
        new RemoteMemories(
            transport, hosts.size(), used, WAITING_BYTES_MAX, Authentication.newRun(epoch));
  }

  /** Lets the loop poll these links, if they run over RDMA; before {@link #start}. */
  void poll(ChannelLinks links) {
    links.polledByLoop(tuning.path()).ifPresent(waiter::add);
  }

  /** Gives a memory another address, or adds it. */
  void relocate(int machine, InetSocketAddress memory) {
    loop.check();
    if (machine != hosts.size() + 1) {
      hosts.set(machine - 1, NamedAddress.of(memory));
    } else if (machine > GROWN_MAX) {
      throw new IllegalArgumentException("a running group grows to at most " + GROWN_MAX);
    } else {
      hosts.add(NamedAddress.of(memory));
      transport.addMemory();
    }
    memories.relocate(machine);
  }

  void growTo(int process) {
    processes = Math.max(processes, process);
  }

  boolean uses(int memory) {
    return hosts.get(memory - 1) != null;
  }

  // Called by VerbsTransport and its connections.

  NamedAddress host(int memory) {
    return Objects.requireNonNull(hosts.get(memory - 1));
  }

  OperationBuffers buffers() {
    return buffers;
  }

  /** Starts to connect to a memory's host. */
  WayConnection connect(int memory, int owner, int generation) throws IOException {
    return new WayConnection(
        connections,
        address,
        host(memory).get(),
        Handshake.Hello.of(self, memory, run()),
        hostsAfter + memory,
        authentication,
        owner,
        generation,
        tuning);
  }

  void advance(WayConnection connection, ConnectionEvent event) throws IOException {
    connection.advance(event, domain, queue, logCheck().isOn() ? logCheck().log() : null);
  }

  LogCheck logCheck() {
    return transport.logCheck;
  }

  void renewData(WayConnection connection) throws IOException {
    connection.renewData(domain, queue);
  }

  /** Whether the card of this process supports compare-and-swap. */
  boolean hasAtomics() {
    return atomics;
  }

  int randomSequence() {
    return SEQUENCES.nextInt(1 << 24);
  }

  private void giveBack() {
    try {
      transport.abandon();
      buffers.close();
      queue.close();
      domain.close();
      connections.close();
    } catch (IOException e) {
      LOG.warn("process {}: cannot release all resources", self, e);
    }
  }

  /** Releases the resources of a process that was never started. */
  void abandon() {
    waiter.close();
  }

  void start() {
    start(settled -> {});
  }

  /**
   * Starts to connect.
   *
   * @param whenBegun called on the event loop with this run, once that is settled
   */
  void start(Consumer<Run> whenBegun) {
    loop.start();
    loop.put(() -> {
      this.whenBegun = whenBegun;
      memories.start(signer != null);
    });
  }

  Run run() {
    return memories.run();
  }

  RemoteMemories remotes() {
    return memories;
  }

  /** Called when this run is settled, and the process may send. */
  void begun(Run settled) {
    whenBegun.accept(settled);
  }

  /** Ends this process, because a newer run of it was admitted. */
  void replaced() {
    if (loop.isStopped()) {
      return;
    }
    String why = "process " + self + " was replaced by a newer run";
    LOG.error(
        "{}: another instance was started with the same process number, so this instance stops",
        why);
    loop.fail(new IllegalStateException(why));
  }

  EventLoop loop() {
    return loop;
  }

  /**
   * Waits until every memory was reached once.
   *
   * @throws IOException if one was not reached before the deadline; the message gives the reason
   */
  void awaitMemories(long deadlineNanos) throws IOException {
    for (int memory : used.stream().toArray()) {
      try {
        transport
            .whenReached(memory)
            .get(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        throw new IOException(
            "process "
                + self
                + " cannot reach memory "
                + memory
                + ": "
                + transport.trouble(memory));
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while connecting");
      }
    }
  }

  /** Defines a region at the host of a memory. */
  void define(int memory, Region region, CompletableFuture<Void> defined) {
    var _ = memories.first(memory); // throws if there is none
    onEnd(defined::completeExceptionally);
    execute(() -> memories.define(memory, region, defined));
  }

  @Override
  public void onEnd(Consumer<Throwable> listener) {
    ProcessEnd.listen(self, loop, listener, LOG::error);
  }

  Optional<Throwable> failure() {
    return loop.failure();
  }

  @Override
  public int self() {
    return self;
  }

  @Override
  public EarlierRuns earlierRuns() {
    return earlierRuns;
  }

  @Override
  public int processes() {
    return processes;
  }

  @Override
  public int memories() {
    return memories.count();
  }

  @Override
  public Memory memory(int number) {
    return memories.first(number);
  }

  @Override
  public Memory memory(int number, long incarnation) {
    loop.check();
    return memories.memory(number, incarnation);
  }

  @Override
  public void distrustMemories(int lying) {
    execute(() -> memories.distrust(lying));
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    return channels.apply(channel);
  }

  @Override
  public Clock clock() {
    return loop;
  }

  @Override
  public Coin coin() {
    return coin;
  }

  @Override
  public Signer signer() {
    Signer known = signer;
    if (known == null) {
      throw new IllegalStateException(
          "this process was started without a signer: set one with VerbsNode.Settings.signer"
              + " or VerbsMachine.Settings.signers");
    }
    return known;
  }

  @Override
  public boolean isEventLoop() {
    return loop.isOwner();
  }

  @Override
  public void pollUntil(BooleanSupplier condition, long nanosMax) {
    if (tuning.callersPoll()) {
      loop.helpUntil(condition, Math.min(nanosMax, tuning.spinNanos()));
    }
  }

  @Override
  public void execute(Runnable task) {
    loop.put(Objects.requireNonNull(task));
  }

  private final class Serving implements CardWaiter.Service {
    @Override
    public void failed(Throwable bug) {
      if (bug instanceof CardFailedException) {
        LOG.error("process {} stops as if crashed: {}", self, bug.getMessage());
      } else {
        LOG.error("process {} stops as if crashed: an unexpected exception was thrown", self, bug);
      }
    }

    @Override
    public void event(ConnectionEvent event) {
      VerbsConnection connection = transport.ofEvent(event);
      if (connection != null) {
        connection.event(event);
      }
    }

    @Override
    public void completed(long work, int status, int bytes, int immediate) {
      VerbsConnection connection = transport.ofWork(work);
      if (connection == null) {
        return; // it has ended
      }
      if (WorkId.kind(work) == WorkId.DATA) {
        connection.dataCompleted(work, status);
      } else if (WorkId.kind(work) == WorkId.STORED) {
        connection.answerCompleted(work, status, immediate);
      } else {
        connection.controlCompleted(work, status, bytes);
      }
    }

    @Override
    public void flush() {
      transport.flush();
    }

    @Override
    public void ended() {
      giveBack();
    }
  }
}
