package org.remora.socket;

import static org.remora.socket.SettingChecks.positive;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.Costs;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Machine;
import org.remora.memory.Memory;
import org.remora.memory.Node;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.CostCounter;
import org.remora.memory.remote.CountingSigner;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.LinkChannels;
import org.remora.memory.remote.LinkRefusals;
import org.remora.memory.remote.LocalCoin;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.ProcessEnd;
import org.remora.memory.remote.RemoteMemories;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One process of a group, connected to the memories and the other processes by sockets. The process
 * connects to all of these members, and reconnects whenever a connection breaks. Some members may
 * be unreachable; algorithms are made to tolerate that.
 *
 * <p>This class also implements {@link Machine}, the interface through which an algorithm defines
 * its regions in the memories and obtains the processes on which it runs. Here the {@code Machine}
 * offers only one process: this one. When the process defines a region, the definition is sent to
 * the memory's host. If the host allows this process to define regions, the region exists there
 * before any later operation on it is executed. All processes of a group may define the same
 * regions.
 *
 * <p>The process's event loop waits in the selector of its sockets and reads them itself, so no
 * other thread stands between network and algorithm. Methods may be called from any thread.
 */
public final class SocketProcess implements Node {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);
  private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private final Platform platform = Platform.current();
  private final Settings settings;
  private final int self;
  private final LogThrottle throttle = new LogThrottle();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final EventLoop loop;
  private final Network network;
  private final CostCounter costs = new CostCounter();
  private final Endpoint listening;
  final SocketTransport transport;
  private final RemoteMemories memories;
  final LogCheck logCheck;

  /**
   * The sender to each process; null for this process itself, and before a link on demand is used.
   */
  final List<@Nullable LinkSender> senders = new ArrayList<>();

  final List<LinkReceiver.@Nullable Peer> peers = new ArrayList<>();
  private final LinkChannels channels;
  private final LinkRefusals refusals;
  private final Coin coin;
  private final @Nullable Signer signer;
  private final AtomicLong malformed = new AtomicLong();

  /** Null unless this process serves guests. */
  volatile @Nullable Guests guests;

  private SocketProcess(Settings settings, @Nullable ServerSocketChannel listener)
      throws IOException {
    this.settings = settings;
    self = settings.self;
    Group group = settings.group;
    transport = new SocketTransport(this, group, settings.used);
    logCheck = new LogCheck(this, transport, settings.identity);
    network = new Network(self, settings.looks, transport::awaitsQuickAnswer);
    loop = new EventLoop("remora-process-" + self, this::failed, network);
    Endpoint own = settings.bind;
    listening = listener == null ? own : own.of(listener);
    if (listener != null) {
      network.listen(listener, this);
    }
    coin =
        LocalCoin.of(
            settings.seed == null ? platform.coin() : new SplittableRandom(settings.seed), loop);
    Signer given = settings.signer;
    signer = given == null ? null : new CountingSigner(given, costs, loop);
    memories =
        new RemoteMemories(
            transport,
            group.memories().size(),
            settings.used,
            settings.memoryBytesMax,
            Authentication.newRun(settings.epoch));
    memories.settleBy(settings.isGuessed, settings.identity, settings.raised);
    channels = new LinkSender.Channels(this);
    refusals = new LinkRefusals(group.processes().size());
    for (int process = 1; process <= group.processes().size(); process++) {
      peers.add(null);
      senders.add(
          process == self || linksOnDemand()
              ? null
              : new LinkSender(this, process, group.processes().get(process - 1)));
    }
  }

  /** The endpoints of the members of a group. */
  public record Group(List<Endpoint> processes, List<Endpoint> memories) {
    /**
     * Checks the sizes.
     *
     * @throws IllegalArgumentException if there is no process, or there are more processes or
     *     memories than {@link Identity#NUMBER_MAX}
     */
    public Group {
      processes = List.copyOf(processes);
      memories = List.copyOf(memories);
      if (processes.isEmpty()
          || processes.size() > Identity.NUMBER_MAX
          || memories.size() > Identity.NUMBER_MAX) {
        throw new IllegalArgumentException(
            "a group needs at least one process, and may have at most "
                + Identity.NUMBER_MAX
                + " processes and "
                + Identity.NUMBER_MAX
                + " memories");
      }
    }
  }

  /** Creates the settings of process {@code self} of a group. */
  public static Settings of(int self, Group group, Security security) {
    return new Settings(self, group, security);
  }

  @Override
  public int self() {
    return self;
  }

  @Override
  public EarlierRuns earlierRuns() {
    return settings.earlierRuns;
  }

  @Override
  public int processes() {
    return transport.group.processes().size();
  }

  @Override
  public void relocate(
      int machine, @Nullable InetSocketAddress process, @Nullable InetSocketAddress memory) {
    transport.relocate(machine, process, memory);
  }

  @Override
  public void disconnect(int machine) {
    disconnect(machine, true, true);
  }

  @Override
  public void disconnect(int number, boolean process, boolean memory) {
    transport.disconnect(number, process, memory);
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
    return channels.channel(channel);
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
      throw new IllegalStateException("this process was started without a signer");
    }
    return known;
  }

  @Override
  public boolean isEventLoop() {
    return loop.isOwner();
  }

  @Override
  public void execute(Runnable task) {
    if (settings.callerRuns && !platform.isSimulated()) {
      loop.execute(task);
    } else {
      loop.put(task);
    }
  }

  /**
   * Runs the work of this process on the calling thread: sends, receives, and runs callbacks.
   * Without work it waits for some, {@code nanosMax} nanoseconds at most; 0 only checks. This is
   * for a thread that has nothing else to do until its answers come. No other thread stands between
   * it and the network, and everything that it submits between two calls is sent together, in the
   * next call.
   *
   * <p>Only one thread at a time can do so. For another thread, and in the first call in a row,
   * this may return at once. When the calls end, the process's own thread resumes within a
   * millisecond. Callbacks that run here run under the locks that the caller holds.
   *
   * @return whether there was anything to run
   * @throws IllegalStateException if it is called by a callback of this process
   */
  @Override
  public boolean poll(long nanosMax) {
    return !simulateUntil(() -> false, Math.max(1, nanosMax)) && loop.help(nanosMax);
  }

  @Override
  public boolean simulateUntil(BooleanSupplier condition, long nanosMax) {
    if (platform.isSimulated()) {
      platform.await(condition, nanosMax);
    }
    return platform.isSimulated();
  }

  /**
   * Calls {@code listener} when this process has ended: with {@link #failure} if there is one,
   * otherwise with an {@link IllegalStateException}.
   */
  @Override
  public void onEnd(Consumer<Throwable> listener) {
    ProcessEnd.listen(self, loop, listener, LOG::error);
  }

  /**
   * Defines a region at a memory, as soon as its host can be reached. Without effect if an
   * identical one is defined there. Operations that this process submits later are executed later.
   * A refusal is logged, and {@link #defineAt} reports it. If a memory refused a region, operations
   * of this process on that region end there as {@link org.remora.memory.Outcome#NAK}.
   */
  @Override
  public void define(int memory, Region region) {
    var _ = defineAt(memory, region);
  }

  /**
   * Defines a region like {@link #define}, and reports the result.
   *
   * @return completes when the host has defined the region. Completes exceptionally with an {@link
   *     IllegalArgumentException} if the host refuses: a different region has that id, this process
   *     may not define regions, or there are too many. Completes exceptionally with what {@link
   *     #onEnd} reports if this process ends first
   */
  @Override
  public CompletableFuture<Void> defineAt(int memory, Region region) {
    var unusedClient = memories.first(memory); // throws if there is none
    var _ = Wire.encode(region); // throws here, at the caller, if the policy cannot be encoded
    CompletableFuture<Void> defined = new LoopFuture<>(this);
    onEnd(defined::completeExceptionally);
    execute(() -> memories.define(memory, region, defined));
    return defined;
  }

  /**
   * Answers the calls of {@linkplain SocketGuest guests} from now on. They share 256 connections,
   * 16 MiB for waiting calls and answers, and half of the event loop's time. Call this once.
   *
   * @param requestBytesMax a longer request ends its connection
   * @param answers is called on the event loop, with any bytes, and must limit the calls that wait
   *     in it. A failed future gives no answer
   */
  public void serveGuests(int requestBytesMax, Function<Value, CompletableFuture<Value>> answers) {
    Objects.requireNonNull(answers);
    SocketGuest.serve(this, requestBytesMax, SocketGuest.forAdministrators(answers), false);
  }

  /** The endpoint at which this process listens. */
  public Endpoint endpoint() {
    return listening;
  }

  /** The costs of this process so far. */
  public Costs costsSoFar() {
    return costs.sum();
  }

  /** How many connections were closed for input that no correct process sends. */
  public long malformedConnections() {
    return malformed.get();
  }

  /**
   * The reason why this process has stopped as if crashed. It is the exception that a callback
   * threw, because a program that throws is broken, or an {@link IllegalStateException} that says
   * that a newer run of this process has replaced it. Empty if neither happened.
   */
  @Override
  public Optional<Throwable> failure() {
    return loop.failure();
  }

  /** Crashes this process now: it takes no step after its current callback. */
  public void crash() {
    loop.stop();
  }

  /**
   * Stops this process after its current callback, waits a bounded time for its thread to end, and
   * closes its sockets. Without effect the second time.
   */
  @Override
  public void close() {
    loop.stop();
    ProcessEnd.await(self, loop, CLOSE_NANOS_MAX, LOG::warn);
    network.closeSockets();
    if (closed.getAndSet(true)) {
      return; // a newer run may listen there by now
    }
    try {
      listening.removeFile();
    } catch (IOException e) {
      LOG.warn("process {}: cannot remove the socket file of {}", self, listening, e);
    }
  }

  // Used by the rest of this package.

  EventLoop loop() {
    return loop;
  }

  Network network() {
    return network;
  }

  Security security() {
    return settings.security;
  }

  CostCounter costs() {
    return costs;
  }

  long session() {
    return run().session();
  }

  /** This run of the process. Its epoch may grow until the process begins to send. */
  Run run() {
    return memories.run();
  }

  LogThrottle throttle() {
    return throttle;
  }

  RemoteMemories remotes() {
    return memories;
  }

  boolean linksOnDemand() {
    return settings.linksOnDemand;
  }

  boolean hasLinks() {
    return settings.hasLinks;
  }

  /** Called when this process may send. */
  void startLinks() {
    for (LinkSender sender : senders) {
      if (sender != null && hasLinks()) {
        sender.start();
      }
    }
  }

  /** The processes that say that they know a newer run of this one. */
  LinkRefusals refusals() {
    return refusals;
  }

  /** Ends this process, because a newer run of it was admitted. */
  void replaced() {
    if (loop.isStopped()) {
      return;
    }
    String why = "process " + self + " was replaced by a newer run";
    LOG.error("{}: another instance was started with the same number, so this instance stops", why);
    loop.fail(new IllegalStateException(why));
    // Frees the address and the connections. That needs another thread, because it waits for this
    // one.
    platform.start("remora-process-" + self + "-end", Worker.once(this::close));
  }

  /** Logs that another member does not have the key that this process expects. */
  void warnOfMismatch(String member) {
    if (throttle.isDue("key of " + member)) {
      LOG.warn("process {}: {} has {}", self, member, Handshake.mismatch(settings.security));
    }
  }

  int messageBytesMax() {
    return settings.messageBytesMax;
  }

  long linkBytesMax() {
    return settings.linkBytesMax;
  }

  LinkSender sender(int to) {
    if (senders.get(to - 1) == null && to != self) {
      // Links on demand begin here, so that a process has no work for most of a large group.
      LinkSender made = new LinkSender(this, to, transport.group.processes().get(to - 1));
      senders.set(to - 1, made);
      if (memories.hasBegun() && hasLinks()) {
        made.start();
      }
    }
    return Objects.requireNonNull(senders.get(to - 1));
  }

  LinkReceiver.Peer peer(int number) {
    LinkReceiver.Peer known = peers.get(number - 1);
    if (known == null) {
      known = new LinkReceiver.Peer(number);
      peers.set(number - 1, known);
    }
    return known;
  }

  LinkChannels channels() {
    return channels;
  }

  void countMalformed() {
    malformed.incrementAndGet();
  }

  /** Whether every memory and process is connected. Called on the event loop. */
  boolean isConnected() {
    return memories.areReachable()
        && senders.stream().allMatch(sender -> sender == null || sender.isConnected());
  }

  private void begin() {
    network.add(transport);
    memories.start(signer != null);
    network.tick(loop);
  }

  private void failed(Throwable bug) {
    LOG.error("process {} stops as if crashed: its program threw an exception", self, bug);
  }

  /** The settings of a process. Not thread-safe. */
  public static final class Settings {
    private static final int LOOKS = 30;

    private final int self;
    private final Group group;
    private final Security security;
    private @Nullable Long seed;
    private @Nullable Signer signer;
    private @Nullable LogIdentity identity;
    private boolean callerRuns;
    private boolean linksOnDemand;
    private ProcessSet used;
    private Endpoint bind;
    private EarlierRuns earlierRuns = EarlierRuns.UNKNOWN;
    private long epoch;
    private boolean isGuessed;
    private LongConsumer raised = higher -> {};
    private int messageBytesMax = 16 << 20;
    private long linkBytesMax = 64L << 20;
    private long memoryBytesMax = 64L << 20;
    private int looks = LOOKS;

    /** False for a {@link SocketGuest.Port}, which exchanges no messages with other processes. */
    boolean hasLinks = true;

    private Settings(int self, Group group, Security security) {
      this.self = Objects.checkIndex(self - 1, group.processes().size()) + 1;
      this.group = group;
      this.security = Objects.requireNonNull(security);
      used = ProcessSet.all(group.memories().size());
      bind = group.processes().get(self - 1);
    }

    /** The endpoint to listen at, for example behind NAT; by default the one in the group. */
    public Settings bind(Endpoint local) {
      bind = Objects.requireNonNull(local);
      return this;
    }

    /**
     * Whether this process has run before under its number; unknown by default. {@link
     * org.remora.memory.disk.StartFile} provides the value. Set it for Paxos and Aligned Paxos:
     * without it, they can miss a restart while other members are silent.
     */
    public Settings earlierRuns(EarlierRuns runs) {
      earlierRuns = Objects.requireNonNull(runs);
      return this;
    }

    /** The first epoch of this {@link org.remora.memory.Run}; by default the wall clock. */
    public Settings epoch(long first) {
      epoch = first;
      return this;
    }

    /**
     * As the other method, for a process that records its epochs.
     *
     * @param isGuessed whether the record may be lost. The process then waits for the memories
     *     beyond {@link org.remora.memory.Run#SETTLING_NANOS}, because a late one that knows a
     *     higher epoch would stop it
     * @param raised gets each higher epoch that the run takes, on the event loop, before its use
     */
    public Settings epoch(long first, boolean isGuessed, LongConsumer raised) {
      this.isGuessed = isGuessed;
      this.raised = Objects.requireNonNull(raised);
      return epoch(first);
    }

    /**
     * The numbers of the memories that this process connects to; all by default. For the others,
     * {@code memory} and {@code define} throw {@link IndexOutOfBoundsException}. Every run of a
     * process must name the same ones, because they fence its earlier runs.
     *
     * @throws IllegalArgumentException if the group lacks one of them
     */
    public Settings onlyMemories(ProcessSet numbers) {
      used = RemoteMemories.checked(numbers, group.memories().size());
      return this;
    }

    /**
     * The log of the process, shared with its replica; by default connections name none. Members of
     * other logs then refuse the process before it can replace a run, and it refuses them.
     */
    @SuppressWarnings("exports") // only the group calls it
    public Settings identity(LogIdentity shared) {
      identity = Objects.requireNonNull(shared);
      return this;
    }

    /**
     * Connects to another process only from a message to it until 10 s after the last one. Messages
     * to a process that is unreachable for that time are lost, so the algorithm must repeat them.
     */
    public Settings linksOnDemand() {
      linksOnDemand = true;
      return this;
    }

    /** The seed of the coin; random by default. */
    public Settings seed(long seed) {
      this.seed = seed;
      return this;
    }

    /** The signer; none by default. */
    public Settings signer(Signer signer) {
      this.signer = Objects.requireNonNull(signer);
      return this;
    }

    /**
     * Lets an application thread that calls {@link ProcessContext#execute} run the task itself if
     * the event loop is idle, under the conditions of {@link LocalMachine.Settings#callerRuns}.
     * Incoming data is still read by the process's own thread.
     */
    public Settings callerRuns() {
      callerRuns = true;
      return this;
    }

    /** The longest message in bytes, 16 MiB by default. It must be the same in the whole group. */
    public Settings messageBytesMax(int bytes) {
      messageBytesMax = positive("messageBytesMax", bytes);
      return this;
    }

    /**
     * How many bytes of messages to one process are kept until that process has received them, and
     * how many bytes of one sender's messages wait until a receiver is set. Both are 64 MiB by
     * default. Further messages are dropped.
     */
    public Settings linkBytesMax(long bytes) {
      linkBytesMax = positive("linkBytesMax", bytes);
      return this;
    }

    /**
     * How many bytes of operations on one memory may wait for its connection, 64 MiB by default.
     * Further operations are not sent, and end as {@link org.remora.memory.Outcome#UNKNOWN} when
     * the memory is reached.
     */
    public Settings memoryBytesMax(long bytes) {
      memoryBytesMax = positive("memoryBytesMax", bytes);
      return this;
    }

    /**
     * How often the event loop polls its sockets before it blocks in the selector, {@value #LOOKS}
     * by default. One poll takes about a microsecond, and other threads may run between two polls.
     * More polls are faster where cores are idle. While the process waits for no memory's answer,
     * or only for forced writes, it polls only as long as that finds work. On a busy machine it
     * seldom polls.
     */
    public Settings looks(int times) {
      if (times < 0) {
        throw new IllegalArgumentException(
            "the number of socket polls given to Settings.looks() must not be negative, but is "
                + times);
      }
      looks = times;
      return this;
    }

    /**
     * Starts a process with these settings. It connects by itself.
     *
     * @throws IOException if it cannot listen at its endpoint of the group
     */
    public SocketProcess start() throws IOException {
      return start(bind.listen());
    }

    /** Starts a process with a listener that is open already; with none for a guest. */
    SocketProcess start(@Nullable ServerSocketChannel listener) throws IOException {
      SocketProcess process;
      try {
        process = new SocketProcess(this, listener);
      } catch (IOException | RuntimeException e) {
        if (listener != null) {
          listener.close();
        }
        throw e;
      }
      process.loop.put(process::begin);
      process.loop.start();
      return process;
    }
  }
}
