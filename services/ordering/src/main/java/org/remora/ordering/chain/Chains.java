package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Status;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.log.Log;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.PeerRules;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.LedgerStatus;
import org.remora.ordering.ledger.Ledgers;
import org.remora.ordering.msp.SigningIdentity;

/**
 * The channels of one orderer, on one replica of a log. Start the replica with {@link #machine},
 * and pass its log to {@link #start}. To stop, close this object, then the replica, and then the
 * ledgers.
 *
 * <p>Thread-safe. No method waits for the log or the disk. Futures complete on a thread that all
 * requests share, so their callbacks must be short. A request fails if the log answers nothing for
 * 10 seconds.
 */
public final class Chains implements AutoCloseable {
  static final Set<Rule> RULES = EnumSet.allOf(Rule.class);

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long UNANSWERED_BYTES_MAX = 16 << 20;

  /**
   * An orderer's place in its group, and its options.
   *
   * @param self the number of this orderer's replica, from 1
   * @param keys by number, the public key of each replica of the Byzantine log. The crash log
   *     changes its members while it runs, so the map is empty there
   * @param faults the number f of replicas that may lie; 0 on the crash log
   * @param toleratesLies whether the log is the Byzantine one
   * @param cutsEarly whether a block is cut as soon as the log has decided the envelopes at hand,
   *     without waiting for the batch timeout. Among liars, f + 1 orderers must ask for that
   * @param checksExpiry whether envelopes of expired certificates are refused. Among liars they
   *     always are
   */
  public record Settings(
      int self,
      SortedMap<Integer, ByteString> keys,
      int faults,
      boolean toleratesLies,
      boolean cutsEarly,
      boolean checksExpiry) {
    /**
     * Checks the numbers.
     *
     * @throws IllegalArgumentException if they describe no replica of a log
     */
    public Settings {
      keys = Collections.unmodifiableSortedMap(new TreeMap<>(keys));
      if (self < 1
          || faults < 0
          || (!keys.isEmpty() && (!keys.containsKey(self) || keys.size() <= 2 * faults))) {
        throw new IllegalArgumentException(
            "no log has a replica %d of %d with %d liars".formatted(self, keys.size(), faults));
      }
    }

    /** The settings of a group's replica. */
    public static Settings of(Group group, int self, boolean cutsEarly, boolean checksExpiry) {
      SortedMap<Integer, ByteString> keys = Trust.of(group).keysOf(group);
      int faults = Math.max(0, keys.size() - 1) / 2;
      return new Settings(self, keys, faults, group.toleratesLies(), cutsEarly, checksExpiry);
    }

    /** The settings of any replica of a group, for work outside an orderer. */
    public static Settings ofAny(Group group) {
      return of(group, replicasOf(group).stream().min().orElseThrow(), false, true);
    }

    /** The numbers of the replicas in a group file, without the removed ones. */
    public static ProcessSet replicasOf(Group group) {
      return ProcessSet.all(group.replicas().size()).without(group.removed());
    }

    /** Among liars, the replica that appends an envelope which all have got. */
    int replicaFor(Fingerprint envelope) {
      return List.copyOf(keys.keySet()).get(Math.floorMod(envelope.first(), keys.size()));
    }

    int quorum() {
      return faults + 1;
    }

    Trust trust() {
      return Trust.of(toleratesLies);
    }
  }

  /** Gets figures for metrics. */
  @FunctionalInterface
  public interface Listener {
    /**
     * A block of a joined channel was cut. This runs on the log's event loop, so it must be short
     * and must not throw. Blocks that a start replays are not reported.
     *
     * @param fillNanos the time from its first envelope to the cut
     */
    void cut(String channel, long fillNanos);
  }

  final Settings settings;
  final ChainClock clock;
  final Supplier<SigningIdentity> signer;
  final Budget budget = new Budget(UNANSWERED_BYTES_MAX);
  final Verdicts verdicts;
  final Machine machine;
  final Sender sender;

  private final Listener listener;
  private final Publisher publisher;
  private final Voter voter;

  private final Introducer introducer = new Introducer(this);

  private volatile boolean hasCaughtUp;
  private volatile @Nullable Log started;

  /** The replicas of the log; empty until {@link #introduce}. */
  private volatile Set<Integer> members = Set.of();

  /** By channel. Guarded by this. */
  private final Map<Channel, Staffing> staffings = new WeakHashMap<>();

  /**
   * No channels, until the log applies commands.
   *
   * @param signer gives the orderer's current identity, with which it signs configurations
   */
  public Chains(
      Settings settings, Ledgers ledgers, Supplier<SigningIdentity> signer, Listener listener) {
    this(settings, ledgers, signer, listener, TIMEOUT_NANOS, new ChainClock.Real());
  }

  Chains(
      Settings settings,
      Ledgers ledgers,
      Supplier<SigningIdentity> signer,
      Listener listener,
      long timeoutNanos,
      ChainClock clock) {
    this.settings = settings;
    this.signer = signer;
    this.listener = listener;
    this.clock = clock;
    Supplier<Stamp> stamps = () -> new Stamp(settings.self(), clock.millis(), settings.cutsEarly());
    sender = new Sender(clock, stamps, timeoutNanos);
    voter = new Voter(clock, stamps);
    publisher = new Publisher(settings, ledgers);
    // Two processors are left to the event loop and to the clients' connections.
    int helpers = Math.max(0, Runtime.getRuntime().availableProcessors() - 2);
    verdicts = new Verdicts(RULES, ForkJoinPool.commonPool(), helpers);
    machine = new Machine(settings, RULES, verdicts, new Effects());
  }

  /** The state machine for this orderer's replica. */
  public StateMachine machine() {
    return machine;
  }

  /**
   * Begins to append to the log that runs {@link #machine}. Call this once.
   *
   * @throws IllegalArgumentException if the log does not match the settings
   */
  public void start(Log log) {
    if (log.process() != settings.self() || log.toleratesLies() != settings.toleratesLies()) {
      throw new IllegalArgumentException("the log does not match " + settings);
    }
    started = log;
    clock.execute(() -> {
      sender.start(log);
      voter.start(log);
      catchUp(log);
    });
  }

  @SuppressWarnings("FutureReturnValueIgnored") // a failed read is repeated until close
  private void catchUp(Log log) {
    log.read(Value.EMPTY)
        .whenComplete((answer, failure) -> {
          if (failure != null) {
            clock.after(TimeUnit.SECONDS.toNanos(1), () -> catchUp(log));
            return;
          }
          hasCaughtUp = true;
          settings.trust().keepTime(clock, this::sendStamp);
        });
  }

  private void sendStamp() {
    if (!publisher.kept().isEmpty()) {
      voter.send();
    }
  }

  /**
   * Whether this replica has applied all that the log had decided at its start. Until then, it may
   * lack channels that it has joined.
   */
  public boolean hasCaughtUp() {
    return hasCaughtUp;
  }

  /** The channel of this name, if this orderer has joined it. */
  public Optional<Channel> channel(String name) {
    return Optional.ofNullable(publisher.joined().get(name));
  }

  /** The channels that this orderer has joined, by name. */
  public List<Channel> channels() {
    return List.copyOf(publisher.joined().values());
  }

  /**
   * The channel of this name whose blocks this orderer keeps, for other orderers that fetch them.
   * An orderer keeps the blocks of every channel of its group, unless it has left that channel.
   */
  public Optional<Channel> stored(String name) {
    return Optional.ofNullable(publisher.kept().get(name));
  }

  /**
   * Reports this orderer's identity to the group, unless the group has it. Call this before the
   * first join, and then regularly. Joins and updates are checked against the reported identities.
   *
   * @param replicas the numbers of the log's replicas
   * @param tls the encoded certificates by which a Raft-type channel may know this orderer
   */
  public void introduce(Set<Integer> replicas, List<ByteString> tls) {
    members = Set.copyOf(replicas);
    introducer.update(tls);
  }

  /**
   * The orderers without which a channel could not sign blocks or take an update, each with the
   * name of one such channel.
   */
  public SortedMap<Integer, String> needed() {
    SortedMap<Integer, String> needed = new TreeMap<>();
    for (Channel channel : new TreeMap<>(publisher.kept()).values()) {
      staffing(channel).needed().forEach(member -> needed.putIfAbsent(member, channel.name()));
    }
    return needed;
  }

  /** Why the group cannot sign the next block of a channel with a ledger; empty if it may. */
  public Optional<String> cannotSign(Channel channel) {
    return members.isEmpty() ? Optional.empty() : staffing(channel).lack();
  }

  private synchronized Staffing staffing(Channel channel) {
    ChannelConfig config = channel.config();
    Set<Integer> replicas = members;
    Set<Integer> absent = publisher.parties(channel.serial()).absent();
    List<Object> inputs = List.of(config, replicas, absent, machine.introductions());
    Staffing known = staffings.get(channel);
    if (known == null || !known.inputs().equals(inputs)) {
      ChannelSigners crew = machine.crew(config, replicas, absent);
      known = new Staffing(inputs, crew.needed(), crew.lackOfSigners());
      staffings.put(channel, known);
    }
    return known;
  }

  /** Whether this orderer has all blocks of the channels that it keeps. */
  public boolean hasAllBlocks() {
    return hasCaughtUp
        && publisher.kept().values().stream()
            .flatMap(channel -> channel.ledger().stream())
            .allMatch(ledger -> ledger.status().state() == LedgerStatus.State.ACTIVE);
  }

  /** Checks the result of an update against the group. Among liars, {@code apply} does so again. */
  void checkUpdate(Channel channel, ChannelConfig next) throws Refusal {
    Signers.requireCorrect(next, settings, RULES);
    Set<Integer> replicas = members;
    // A lone orderer signs the update to a new key with its old one, so it cannot have both.
    if (replicas.isEmpty()
        || (replicas.size() == 1 && next.bft() && next.consenters().size() == 1)) {
      return;
    }
    machine.crew(next, replicas, publisher.parties(channel.serial()).absent()).require();
  }

  /** A new stream of envelopes. It needs no closing. */
  public Broadcast broadcast() {
    return new Broadcast(this);
  }

  /** Completes when the unanswered envelopes of all streams have less than 16 MiB; never fails. */
  public CompletableFuture<@Nullable Void> room() {
    return budget.room();
  }

  /**
   * Joins this orderer to a channel. If the group has the block's channel, the orderer becomes one
   * more of its members. Otherwise the channel begins after this block: at once on the crash log,
   * and among liars when f + 1 orderers have joined with the same bytes.
   *
   * @param block block 0 or a later configuration block, encoded. It is checked on this thread
   * @return completes when the log has decided the join, or fails with a {@link Refusal} or a
   *     {@link ChannelExistsException}. After SERVICE_UNAVAILABLE it may still take effect
   */
  public CompletableFuture<Channel> join(ByteString block) {
    if (block.size() > machine.bodyBytesMax()) {
      return CompletableFuture.failedFuture(Refusal.bad(tooLarge("block", block)));
    }
    Block parsed;
    String name;
    try {
      parsed = Blocks.parse(block);
      name = ChannelConfig.ofBlock(parsed).channel();
    } catch (Refusal e) {
      return CompletableFuture.failedFuture(Refusal.bad(e.getMessage()));
    }
    boolean knowsAllChannels = hasCaughtUp;
    try {
      checkFirst(name, parsed);
    } catch (Refusal e) {
      Status status = knowsAllChannels ? Status.BAD_REQUEST : Status.SERVICE_UNAVAILABLE;
      return CompletableFuture.failedFuture(new Refusal(status, e.getMessage()));
    }
    return change(name, Commands.join(name, Blocks.hash(parsed.getHeader()), block))
        .thenCompose(applied ->
            channel(name)
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> CompletableFuture.failedFuture(notFound(name))));
  }

  /**
   * Checks a block that may begin a channel. An old block of a running channel is exempt, because
   * the group's members may have changed since.
   */
  private void checkFirst(String name, Block block) throws Refusal {
    if (stored(name).isEmpty() && !publisher.continuesChain(Blocks.hash(block.getHeader()))) {
      ChannelConfig config = Directory.configOfFirst(block, settings, RULES);
      // Among liars this suffices too: a channel begins only if a correct orderer has joined it.
      PeerRules.checkJoin(config);
      Set<Integer> replicas = members;
      if (!replicas.isEmpty()) {
        // The orderers of a new group start one by one, so unknown ones may be consenters.
        machine.crew(config, replicas, Set.of()).requirePossible();
      }
    }
  }

  /**
   * Removes this orderer from a channel, and deletes its blocks here. The other orderers go on. The
   * channel ends when the last one has left.
   *
   * @return completes when the log has decided that, or fails with a {@link Refusal}. After
   *     SERVICE_UNAVAILABLE it may still take effect
   */
  public CompletableFuture<@Nullable Void> leave(String name) {
    try {
      ChannelConfig.checkName(name);
    } catch (Refusal e) {
      return CompletableFuture.failedFuture(new Refusal(Status.NOT_FOUND, e.getMessage()));
    }
    long serial = channel(name).map(Channel::serial).orElse(0L);
    return change(name, Commands.leave(name)).thenCompose(left -> leaveForRemoved(name, serial));
  }

  /** Ends a channel that only removed machines have not left. They would keep its name for ever. */
  private CompletableFuture<@Nullable Void> leaveForRemoved(String name, long serial) {
    Set<Integer> remaining = publisher.parties(serial).joined();
    Set<Integer> replicas = members;
    Log log = started;
    if (log == null || replicas.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<Frame> leave = List.of(new Frame(Commands.leave(name), false));
    return CompletableFuture.allOf(
        settings.trust().leftBehind(remaining, replicas).stream()
            .map(removed -> new Stamp(removed, clock.millis(), false))
            .map(stamp -> log.append(Commands.frames(stamp, 0, 0, false, leave)))
            .map(sender::watch)
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<@Nullable Void> change(String name, ByteString item) {
    CompletableFuture<Code> answer = new CompletableFuture<>();
    sender.submit(new Submission.Single(item, answer));
    return answer.thenCompose(code ->
        code == Code.DONE
            ? CompletableFuture.completedFuture(null)
            : CompletableFuture.failedFuture(refusal(name, code)));
  }

  private static Exception refusal(String name, Code code) {
    String channel = "channel " + name;
    return switch (code) {
      case NO_CHANNEL -> notFound(name);
      case JOINED_ALREADY -> new ChannelExistsException(channel + " already exists", true);
      case JOINED_ANOTHER ->
          new ChannelExistsException(
              channel + " already exists, and was joined with another block", false);
      case NAME_TAKEN ->
          new ChannelExistsException(
              channel
                  + " already exists at other orderers of the group, with other blocks. Join"
                  + " with its newest configuration block, or remove it there first",
              false);
      case TOO_MANY_JOINS ->
          Refusal.bad(
              Directory.WAITING_JOINS_MAX
                  + " channels of this orderer wait for other orderers; remove some");
      default -> Refusal.bad("the group has refused the block");
    };
  }

  static String notJoined(String name) {
    return "channel " + name + " does not exist at this orderer";
  }

  private static Refusal notFound(String name) {
    return new Refusal(Status.NOT_FOUND, notJoined(name));
  }

  String tooLarge(String kind, ByteString bytes) {
    return "the %s has %d bytes, and the group takes at most %d"
        .formatted(kind, bytes.size(), machine.bodyBytesMax());
  }

  /** Answers the pending requests as unavailable, and refuses further ones. May be repeated. */
  @Override
  public void close() {
    publisher.close();
    clock.execute(sender::close);
    clock.close();
  }

  /**
   * The results of a {@link ChannelSigners} for these inputs, kept because it verifies signatures.
   */
  private record Staffing(List<Object> inputs, List<Integer> needed, Optional<String> lack) {}

  private final class Effects implements Machine.Observer {
    @Override
    public void began(Chain chain, Block first) {
      publisher.began(chain, first);
    }

    @Override
    public void cut(Chain chain, Block block) {
      publisher.append(chain, block);
      if (hasCaughtUp && chain.members.contains(settings.self())) {
        listener.cut(chain.name, voter.nanosSinceFirst(chain, block.getHeader().getNumber()));
      }
    }

    @Override
    public void changed(Directory directory, boolean restored) {
      publisher.changed(directory, restored);
    }

    @Override
    public void applied(Directory directory) {
      voter.watch(directory);
      sender.applied();
    }

    @Override
    public Runnable barrier() {
      return publisher.barrier();
    }

    @Override
    public void expectSkip() {
      publisher.expectSkip();
    }

    @Override
    public boolean lacksSkippedBlocks() {
      return publisher.lacksSkippedBlocks();
    }
  }
}
