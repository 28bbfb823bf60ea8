package org.remora.verbs;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Costs;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Machine;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.platform.Platform;
import org.remora.memory.remote.LinkOwner;
import org.remora.memory.remote.NamedAddress;
import org.remora.memory.remote.ProcessEnd;
import org.remora.memory.remote.RemoteMemories;
import org.remora.verbs.channel.ChannelLinks;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.channel.Transport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One process of a group that communicates over RDMA. The group's other processes and the hosts of
 * its memories run in other JVMs, on this machine or others. Reads and writes are one-sided RDMA
 * operations. Messages to other processes go over one connection per pair of processes ({@link
 * ChannelLinks}). The process connects to all members and reconnects whenever a connection breaks.
 * An unreachable member is no error: the algorithms tolerate it.
 *
 * <p>A process that is started again with the same number replaces its earlier run, even if the
 * earlier run was only paused. From then on, memory hosts and other processes refuse the earlier
 * run. If that run resumes, it stops with a {@link #failure}.
 *
 * <p>Algorithms get their processes and memories from the interface {@link Machine}. This class
 * implements that interface, and offers only this one process. {@link #define} asks a memory's host
 * to create a region, which is an array of registers. The host must be configured to accept
 * definitions from this process ({@link MemoryHost.Settings#definers}). If an operation on the
 * region is submitted after that call, it runs after the region is created. All processes of a
 * group may define the same region.
 *
 * <p>The methods may be called from any thread.
 */
public final class VerbsNode extends ForwardingProcess implements Node {
  private static final Logger LOG = LoggerFactory.getLogger(VerbsNode.class);
  private static final long CLOSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private final VerbsProcess own;
  private final ChannelLinks links;

  /** The present addresses. */
  private volatile Group members;

  private VerbsNode(VerbsProcess own, ChannelLinks links, Group members) {
    super(own);
    this.members = members;
    this.own = own;
    this.links = links;
  }

  private static VerbsNode open(Settings settings) throws IOException {
    Group group = settings.group;
    InetSocketAddress listening = group.processes().get(settings.self - 1);
    InetAddress card = settings.card == null ? listening.getAddress() : settings.card;
    if (card == null) {
      throw new IOException("cannot resolve the address " + listening);
    }
    RandomGenerator random =
        settings.seed == null
            ? Platform.current().coin()
            : new SplittableRandom(settings.seed).split();
    // The links need the process's event loop, so they are opened after it.
    AtomicReference<ChannelLinks> opened = new AtomicReference<>();
    VerbsProcess process =
        new VerbsProcess(
            settings.self,
            group.processes().size(),
            settings.hostsAfter,
            settings.earlierRuns,
            settings.epoch,
            card,
            group.memories(),
            settings.used,
            channel -> Objects.requireNonNull(opened.get()).links(channel),
            settings.authentication(),
            random,
            settings.signer,
            settings.tuning);
    process.remotes().settleBy(settings.isGuessed, settings.identity, settings.raised);
    Transport transport = settings.transport;
    ChannelLinks links;
    try {
      links =
          ChannelLinks.open(
              transport == null ? Transport.rdma(card) : transport,
              settings.self,
              group.processes().size(),
              listening,
              settings.authentication(),
              LinkOwner.of(process.loop(), process.costs),
              settings.links);
    } catch (IOException | RuntimeException e) {
      process.abandon();
      throw e;
    }
    opened.set(links);
    if (settings.linksOnDemand) {
      links.connectOnDemand();
    }
    VerbsNode node = new VerbsNode(process, links, group);
    links.onPeerAddress(node::learn);
    process.poll(links);
    if (settings.identity != null && settings.identity.isOfLinks()) {
      links.checkLog(settings.identity::value, (number, log) -> {});
    } else if (settings.identity != null) {
      process.logCheck().use(settings.identity);
      links.checkLog(process.logCheck()::log, process.logCheck()::metProcess);
    }
    return node;
  }

  private void learn(int peer, InetAddress source) {
    Group now = members;
    NamedAddress.memoriesBeside(
            peer, now.processes(), now.memories(), InetSocketAddress::getHostString)
        .filter(own::uses)
        .forEach(memory -> own.host(memory).learn(source));
  }

  @Override
  public void relocate(
      int machine, @Nullable InetSocketAddress process, @Nullable InetSocketAddress memory) {
    if (memory != null) {
      own.relocate(machine, memory);
      members = new Group(members.processes(), with(members.memories(), machine, memory));
    }
    if (process != null) {
      members = new Group(with(members.processes(), machine, process), members.memories());
      own.growTo(machine);
      links.relocate(machine, process);
    }
  }

  private static List<InetSocketAddress> with(
      List<InetSocketAddress> all, int number, InetSocketAddress address) {
    return IntStream.rangeClosed(1, Math.max(number, all.size()))
        .mapToObj(each -> each == number ? address : all.get(each - 1))
        .toList();
  }

  @Override
  public void disconnect(int machine) {
    disconnect(machine, true, true);
  }

  @Override
  public void disconnect(int number, boolean process, boolean memory) {
    own.loop().check();
    if (memory) {
      own.remotes().disconnect(number);
    }
    if (process) {
      links.relocate(number, null);
    }
  }

  /**
   * The addresses of a group's members. That of the own process must be resolved. Another member's
   * may be {@linkplain InetSocketAddress#createUnresolved unresolved}: its name is then looked up
   * in the background, again for each connection.
   *
   * @param processes the addresses where processes 1, 2, … receive messages
   * @param memories the addresses of the hosts of memories 1, 2, …, each a {@link MemoryHost}
   */
  public record Group(List<InetSocketAddress> processes, List<InetSocketAddress> memories) {
    /**
     * Copies the lists.
     *
     * @throws IllegalArgumentException if there is no process
     */
    public Group {
      processes = List.copyOf(processes);
      memories = List.copyOf(memories);
      if (processes.isEmpty()) {
        throw new IllegalArgumentException("a group needs at least one process");
      }
    }
  }

  /** The settings of process {@code self} of a group, to be completed and started. */
  public static Settings of(int self, Group group) {
    return new Settings(self, group);
  }

  /** The settings of a process. Not thread-safe. */
  public static final class Settings {
    private final int self;
    private final Group group;
    private @Nullable PeerAuthentication authentication;
    private @Nullable InetAddress card;
    private @Nullable Transport transport;
    private @Nullable Long seed;
    private @Nullable Signer signer;
    private @Nullable LogIdentity identity;
    private EarlierRuns earlierRuns = EarlierRuns.UNKNOWN;
    private boolean linksOnDemand;
    private long epoch;
    private boolean isGuessed;
    private LongConsumer raised = higher -> {};
    private int hostsAfter;
    private ProcessSet used;
    private Tuning tuning = Tuning.DEFAULT;
    private ChannelLinks.Settings links = ChannelLinks.Settings.DEFAULT;

    private Settings(int self, Group group) {
      this.self = Objects.checkIndex(self - 1, group.processes().size()) + 1;
      this.group = group;
      hostsAfter = group.processes().size();
      used = ProcessSet.all(group.memories().size());
    }

    /**
     * The number of processes that the memory hosts were started with, so that the host of memory m
     * authenticates as member {@code processes + m}. By default it is the size of the group. A
     * group that grows ({@link MemoryHost.Settings#growsTo}) keeps its number.
     *
     * <p>With a key for each member, start the hosts with the most processes that the group may
     * ever have. A process beyond that number would need the key of a host.
     *
     * @throws IllegalArgumentException if it is not positive
     */
    public Settings hostsAfter(int processes) {
      if (processes < 1) {
        throw new IllegalArgumentException(
            "hostsAfter(n) gives the memory hosts the member numbers after n, so n must be"
                + " positive, not "
                + processes
                + "; pass the number of processes that the hosts were started with");
      }
      hostsAfter = processes;
      return this;
    }

    /**
     * An address of the card that reaches the memories; by default the one where the process
     * receives messages.
     */
    public Settings card(InetAddress address) {
      card = Objects.requireNonNull(address);
      return this;
    }

    /** The transport of the messages; by default RDMA over the same card. */
    public Settings transport(Transport messages) {
      transport = Objects.requireNonNull(messages);
      return this;
    }

    /**
     * The buffers and time limits for messages. The {@linkplain ChannelLinks.Settings#DEFAULT
     * default} takes 248 KiB for each other process, and suffices for 500 processes.
     */
    public Settings links(ChannelLinks.Settings limits) {
      links = Objects.requireNonNull(limits);
      return this;
    }

    /**
     * Sets how this process and the other members authenticate each other. The members are the
     * processes, then the memory hosts. There is no default: {@link PeerAuthentication#none}
     * accepts every claimed identity and is only for a private network.
     */
    public Settings authentication(PeerAuthentication how) {
      authentication = Objects.requireNonNull(how);
      return this;
    }

    private PeerAuthentication authentication() {
      PeerAuthentication known = authentication;
      if (known == null) {
        throw new IllegalStateException(
            "no authentication is configured for the group's members:"
                + " call Settings.authentication");
      }
      return known;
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
     * The log that the connections name; by default they name none. Memories and processes of
     * another log then refuse this process, before it can replace a run there.
     */
    @SuppressWarnings("exports") // only the group calls it
    public Settings identity(LogIdentity ofProcess) {
      identity = Objects.requireNonNull(ofProcess);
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

    /** The settings for this machine and network; {@link Tuning#DEFAULT} by default. */
    public Settings tuning(Tuning chosen) {
      tuning = Objects.requireNonNull(chosen);
      return this;
    }

    /** The seed of the coin; a random one by default. */
    public Settings seed(long seed) {
      this.seed = seed;
      return this;
    }

    /** The signer; by default there is none. */
    public Settings signer(Signer signer) {
      this.signer = Objects.requireNonNull(signer);
      return this;
    }

    /**
     * Starts a process with these settings. It connects in the background.
     *
     * @throws IllegalStateException if the {@link #authentication} is not set
     * @throws IOException if there is no card at the address, verbs cannot be used at all, or the
     *     process cannot listen at its address in the group
     */
    public VerbsNode start() throws IOException {
      VerbsNode node = open(this);
      // If the process ends by itself, its links do too: their address may be wanted by a newer
      // run.
      node.onEnd(why -> node.links.close());
      node.own.start(run ->
          node.links.start(node.members.processes(), run, () -> node.execute(node.own::replaced)));
      return node;
    }
  }

  /**
   * Runs the work of this process on the calling thread: posts operations, takes their completions
   * from the card, and runs callbacks. No other thread is woken for them. Tasks that the thread
   * submits wait for its next call, or for the process's own thread, which resumes half a
   * millisecond after the last call.
   *
   * @param nanosMax the longest wait for work; 0 only checks, without a system call once the
   *     process's own thread has stopped polling
   * @throws IllegalStateException if called in a callback of this process
   */
  @Override
  public boolean poll(long nanosMax) {
    return own.loop().help(nanosMax);
  }

  /**
   * Defines a region at a memory as soon as its host is reached. If the host has the same region
   * already, nothing changes. Operations on the region that this process submits later run after
   * the definition; those on other regions do not wait for it. A refusal is only logged; {@link
   * #defineAt} reports it.
   */
  @Override
  public void define(int memory, Region region) {
    var _ = defineAt(memory, region);
  }

  /**
   * Like {@link #define}, but reports the result.
   *
   * @return completes when the host has the region; fails if the host refuses, because it has a
   *     different region of that id, this process may not define regions, or a limit is reached
   */
  @Override
  public CompletableFuture<Void> defineAt(int memory, Region region) {
    var _ = HostMessages.encode(region); // throws here if a message cannot hold the region's policy
    CompletableFuture<Void> defined = new LoopFuture<>(this);
    own.define(memory, region, defined);
    return defined;
  }

  /** The costs of this process so far. */
  public Costs costsSoFar() {
    return own.costs.sum();
  }

  /**
   * The work requests that this process has posted so far.
   *
   * @throws IllegalStateException unless called on its event loop
   */
  public WorkRequests workRequests() {
    own.loop().check();
    return own.transport.workRequests();
  }

  @Override
  public Map<String, Long> cardErrors() {
    return own.transport.cardErrors();
  }

  /**
   * The reason why this process has stopped as if crashed. It is the exception that a callback
   * threw, because a program that throws is broken, or an {@link IllegalStateException} that says
   * that a newer run of this process has replaced it. Empty if neither happened.
   */
  @Override
  public Optional<Throwable> failure() {
    return own.failure();
  }

  /** Crashes this process now: it takes no step after its current callback. */
  public void crash() {
    own.loop().stop();
  }

  /**
   * Stops this process after its current callback, waits a bounded time for its threads to end, and
   * releases the card's resources. A second call has no effect.
   */
  @Override
  public void close() {
    own.loop().stop();
    ProcessEnd.await(self(), own.loop(), CLOSE_NANOS_MAX, LOG::warn);
    links.close();
  }
}
