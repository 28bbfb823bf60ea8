package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.format.Addresses;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.crash.log.internal.DetailedStatus;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.log.LeadTransfer;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.internal.AddressBook;
import org.remora.log.internal.Arguments;
import org.remora.log.internal.Meters;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.internal.LoopFuture;

/**
 * One process's replica of a log. Its methods may be called from any thread. Futures complete on
 * the process's event loop, so callbacks on them must be short. On the event loop, waiting for them
 * throws an {@link IllegalStateException}, because it would deadlock.
 *
 * <p>As long as this replica runs, every command submitted to it takes effect exactly once, even if
 * the leader changes. The replica resends a command until that command is applied, and the log
 * recognizes duplicates. If the replica stops for good before it answers, the command takes effect
 * at most once. A future that completes normally holds the result of applying the command at its
 * position in the log.
 */
@SuppressWarnings("exports") // only Remora's own modules name some of these interfaces
public final class Replica
    implements Log,
        Reconfigurable,
        ClientSessions,
        Backups,
        LossRecovery,
        DetailedStatus,
        LeadTransfer,
        AddressBook {
  private static final long INQUIRY_NANOS = 1_000_000_000L;

  private final ProcessContext process;
  final LogCore core;
  private volatile @Nullable Runnable identification;
  private final Calls calls;
  private final Meters meters;

  Replica(ProcessContext process, LogCore core) {
    this.process = process;
    this.core = core;
    meters = core.state.machine().applier.meters;
    calls =
        new Calls(
            process, core::processEnded, why -> new ClosedReplicaException(LogCore.endOf(why)));
  }

  private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> task) {
    return calls.ask(task);
  }

  @Override
  public int process() {
    return process.self();
  }

  @Override
  public <T> Optional<T> feature(Class<T> kind) {
    if (kind == ReleaseExchange.class) {
      return Optional.of(kind.cast(core.releases));
    }
    return kind == Meters.Feature.class
        ? Optional.of(kind.cast(new Meters.Feature(meters, this::lag)))
        : Log.super.feature(kind);
  }

  private CompletableFuture<Long> lag() {
    return this.<ReplicaStatus>ask(status -> status.complete(core.status()))
        .thenApply(status -> status.decided() - status.applied());
  }

  @Override
  public boolean toleratesLies() {
    return false;
  }

  @Override
  public CompletableFuture<Value> append(Value command) {
    check(command);
    return ask(
        meters.command(
            result -> core.requests.appends().append(Command.Kind.NEXT, command, result)));
  }

  /**
   * As {@link #append}, and waits for the result.
   *
   * @throws IllegalStateException on the event loop; the command is not sent then
   */
  public Value appendAndWait(Value command) {
    LoopFuture.checkMayWait(process);
    return append(command).join();
  }

  /**
   * As {@link #append(Value)}, but if too many commands of this replica are unanswered, the command
   * waits for room, up to a time, in place of being refused at once. At most {@link
   * LogSettings#queueCommands} commands can wait; they are sent in order.
   *
   * @param waitNanosMax the longest wait for room, in nanoseconds of the process's clock; after it
   *     the future completes with {@link OverloadedException}, and the command was not sent. The
   *     time from sending to the answer has no bound
   * @throws IllegalArgumentException if the command is ⊥ or too large, or the time is not positive
   */
  @Override
  public CompletableFuture<Value> append(Value command, long waitNanosMax) {
    check(command);
    Arguments.checkWait(waitNanosMax);
    return ask(
        meters.command(
            result -> core.requests.appends().appendInTime(command, waitNanosMax, result)));
  }

  /**
   * As {@link #append(Value, long)}, and waits for the result.
   *
   * @throws IllegalStateException on the event loop; the command is not sent then
   */
  public Value appendAndWait(Value command, long waitNanosMax) {
    LoopFuture.checkMayWait(process);
    return append(command, waitNanosMax).join();
  }

  @Override
  public CompletableFuture<Boolean> change(Configuration.Change change) {
    return change(new Membership.Request(change, Membership.Request.ANY));
  }

  @Override
  public CompletableFuture<Boolean> change(Configuration.Change change, Configuration expected) {
    return change(new Membership.Request(change, expected.index()));
  }

  /**
   * As {@link #change(Configuration.Change, Configuration)}, but also without effect if the
   * addresses change between its check and its entry.
   */
  public CompletableFuture<Boolean> changeAlone(
      Configuration.Change change, Configuration expected) {
    return this.<Long>ask(version -> version.complete(core.state.addressVersion()))
        .thenCompose(version -> change(new Membership.Request(change, expected.index(), version)));
  }

  private CompletableFuture<Boolean> change(Membership.Request request) {
    Configuration.Change change = Objects.requireNonNull(request.change());
    if (Membership.addsUnknown(change, process.processes(), process.memories())) {
      return CompletableFuture.completedFuture(false);
    }
    Arguments.checkCommand(request.encode(), commandBytes());
    return this.<Value>ask(result -> core.guard.check(request, result, this::appendChange))
        .thenApply(value -> value.word() == 1);
  }

  private void appendChange(Membership.Request request, CompletableFuture<Value> result) {
    Change change = request.change();
    core.resizing.makeRoomFor(
        change.kind() == Change.Kind.ADD_REPLICA ? change.number() : 1,
        result,
        () -> core.requests.appends().append(Command.Kind.CONFIGURE, request.encode(), result));
  }

  @Override
  public CompletableFuture<Long> catchUp() {
    return ask(core.requests.reads()::confirm);
  }

  @Override
  public CompletableFuture<Boolean> publish(long version, Value addresses, int leaving) {
    return publish(
        new Addresses(version, addresses), new Change(Change.Kind.REMOVE_MEMORY, leaving));
  }

  /** As {@link #publish}, but without effect if the members change between its check and entry. */
  public CompletableFuture<Boolean> publishAlone(long version, Value addresses, int leaving) {
    return publishAlone(version, addresses, new Change(Change.Kind.REMOVE_MEMORY, leaving));
  }

  /**
   * As above. The log must be able to go on while the member that {@code leaving} removes is away.
   */
  public CompletableFuture<Boolean> publishAlone(long version, Value addresses, Change leaving) {
    return this.<Long>ask(index -> index.complete(core.configuration().index()))
        .thenCompose(index -> publish(new Addresses(version, addresses, index), leaving));
  }

  private CompletableFuture<Boolean> publish(Addresses addresses, Change leaving) {
    Value command = addresses.encode();
    Arguments.checkCommand(command, commandBytes());
    return this.<Value>ask(result ->
            core.guard.checkAbsence(
                leaving,
                result,
                () -> core.requests.appends().append(Command.Kind.ADDRESSES, command, result)))
        .thenApply(value -> value.word() == 1);
  }

  /** Sets the function that applies addresses. No founding waits for the removed memories. */
  void relocatesBy(AddressBook.Follower addresses, Function<Value, String> relocation) {
    core.relocation = relocation;
    addresses.stopsBy(why -> core.refuse(why, "Its stores are kept"));
    process.execute(() -> addresses.removed().stream().forEach(core.founding::answered));
    process.execute(() -> inquireLater(addresses));
  }

  /** Takes note of added replicas or memories. */
  void hasGrown() {
    core.state.identity().growTo(process.processes(), process.memories());
  }

  private void inquireLater(AddressBook.Follower addresses) {
    core.after(
        INQUIRY_NANOS,
        () -> {
          ReplicaStatus status = core.status();
          boolean takesPart =
              status.leader() != 0
                  && !status.cutOff()
                  && !status.transferring()
                  && status.configuration().replicas().contains(status.process());
          if (!takesPart) {
            addresses.inquire();
          }
          inquireLater(addresses);
        });
  }

  /** Counts an added machine, and returns the present region, which its memory needs. */
  Region growTo(int machine) {

    core.admission().growTo(machine);
    return core.layout().region;
  }

  /** Sets the function that defines regions, where the process cannot do it. */
  void definesBy(Function<Region, CompletableFuture<Void>> definer) {
    core.state.region().definesBy(definer);
  }

  /** The most bytes that a command can have now; more after a {@link #resize} to larger entries. */
  @Override
  public int commandBytes() {
    return core.settings().commandBytes();
  }

  @Override
  public CompletableFuture<Boolean> resize(UnaryOperator<LogSettings> change) {
    Objects.requireNonNull(change);
    return this.<Value>ask(result -> core.resizing.ask(change, result))
        .thenApply(value -> value.word() == 1);
  }

  /**
   * Queries the state machine linearizably: the answer reflects everything that was answered to any
   * caller, at any replica, before this call. It costs the leader one write to each memory, shared
   * by all reads that wait for it. If the state machine throws, the future completes with that
   * exception.
   */
  @Override
  public CompletableFuture<Value> read(Value question) {
    Objects.requireNonNull(question);
    return ask(meters.read(answer -> core.requests.reads().read(question, answer)));
  }

  /**
   * As {@link #read}, and waits for the answer.
   *
   * @throws IllegalStateException on the event loop
   */
  public Value readAndWait(Value question) {
    LoopFuture.checkMayWait(process);
    return read(question).join();
  }

  /**
   * Queries the state machine of this replica as it is, which may lag behind the leader's by any
   * time. Costs nothing but the query. Fails with an {@link IllegalStateException} while this
   * replica differs from another one, and no majority agrees with it.
   */
  @Override
  public CompletableFuture<Value> readStale(Value question) {
    Objects.requireNonNull(question);
    return ask(answer -> core.requests.reads().readStale(question, answer));
  }

  @Override
  public CompletableFuture<CapturedState> capture() {
    return ask(core.requests.reads()::capture);
  }

  @Override
  public CompletableFuture<CapturedState> captureStale() {
    return ask(core.requests.reads()::captureStale);
  }

  @Override
  public CompletableFuture<Session> openSession() {
    return this.<Long>ask(core.requests.appends()::open).thenApply(Session::new);
  }

  @Override
  public CompletableFuture<Value> append(
      long session, long sequence, long answeredBelow, Value command) {
    check(command);
    if (session < 1 || sequence < 1 || answeredBelow < 1 || answeredBelow > sequence) {
      throw new IllegalArgumentException(
          "expected session >= 1 and 1 <= answeredBelow <= sequence, but session is "
              + session
              + ", answeredBelow (the client's lowest unanswered sequence number) is "
              + answeredBelow
              + " and sequence is "
              + sequence);
    }
    return ask(
        meters.command(result ->
            core.requests.appends().append(session, sequence, answeredBelow, command, result)));
  }

  @Override
  public CompletableFuture<Long> openOrderedSession() {
    return this.<Long>ask(core.requests.appends()::open)
        .thenCompose(id -> ask(key -> key.complete(core.requests.appends().keyOf(id))));
  }

  @Override
  public CompletableFuture<List<CompletableFuture<Value>>> appendInOrder(
      long key, long first, List<Value> commands) {
    if (first < 1 || first > Long.MAX_VALUE / 2) {
      throw new IllegalArgumentException("no command of a session has the number " + first);
    }
    List<Value> taken = commands.stream().limit(core.settings().sessionCommands()).toList();
    taken.forEach(this::check);
    return ask(all -> {
      List<CompletableFuture<Value>> results = new ArrayList<>();
      taken.forEach(any -> meters.command(results::add).accept(new LoopFuture<>(process)));
      if (core.requests.appends().appendInOrder(key, first, taken, results)) {
        all.complete(results);
      } else {
        all.completeExceptionally(new SessionEndedException());
      }
    });
  }

  @Override
  public CompletableFuture<LossReport> loss() {
    return ask(core.lossSurvey::ask);
  }

  @Override
  public void acceptLoss(long entry) {
    if (entry < 0) {
      throw new IllegalArgumentException("the index of an entry must be at least 0, not " + entry);
    }
    process.execute(() -> core.acceptLoss(entry));
  }

  @Override
  public CompletableFuture<ReplicaStatus> status() {
    return ask(status -> core.statusProbe.ask(status::complete));
  }

  @Override
  public CompletableFuture<Long> stored() {
    return ask(stored -> stored.complete(core.state.keeper().kept()));
  }

  @Override
  public <T> CompletableFuture<T> status(Value question, BiFunction<ReplicaStatus, Value, T> both) {
    Objects.requireNonNull(question);
    CompletableFuture<Value> answer = new CompletableFuture<>();
    return this.<ReplicaStatus>ask(status ->
            core.statusProbe.ask(known -> {
              core.requests.reads().readStale(question, answer);
              status.complete(known);
            }))
        .thenCompose(status -> answer.thenApply(value -> both.apply(status, value)));
  }

  @Override
  public CompletableFuture<LogStatus> summary() {
    return this.<LogStatus>ask(core.health::ask)
        .exceptionally(ended ->
            new LogStatus(
                process(),
                false,
                0,
                core.leadership.leaderProposal(),
                core.decided(),
                LogStatus.Health.ENDED,
                String.valueOf(ended.getMessage())));
  }

  @Override
  public void watchLeadership(LeadershipListener listener) {
    Objects.requireNonNull(listener);
    process.execute(() -> core.leadership.watch(listener));
  }

  @Override
  public CompletableFuture<Boolean> takeLead() {
    return ask(core.leadRequests::ask);
  }

  /** The process that leads, as far as this replica knows; 0 for none. */
  public CompletableFuture<Integer> leader() {
    return this.<ReplicaStatus>ask(status -> status.complete(core.status()))
        .thenApply(ReplicaStatus::leader);
  }

  /**
   * Keeps the entries in the ring at about this many bytes while this replica leads, to save heap
   * here and in the memories. The leader then follows large entries with empty ones. The bound is
   * at least a thirty-second of a full ring; by default there is none. With forced writes and a
   * small state, the ring takes an eighth in any case, or at least 8 KiB for each position.
   *
   * @throws IllegalArgumentException if the number is not positive
   */
  public void limitRingBytes(long bytes) {
    if (bytes < 1) {
      throw new IllegalArgumentException("the ring's bytes must be positive, not " + bytes);
    }
    core.padding().limit(bytes);
  }

  @Override
  public CompletableFuture<Configuration> members() {
    return ask(members -> members.complete(core.configuration()));
  }

  /**
   * Stops this replica in good order: rejects new requests, waits for the answers to pending ones,
   * notifies the others, and, if it leads and Ω supports that, hands the leadership over.
   *
   * @param waitNanosMax how long to wait for answers, in nanoseconds of the process's clock
   * @return completes when the replica has stopped, also if it had stopped before; never fails
   */
  public CompletableFuture<@Nullable Void> close(long waitNanosMax) {
    // The call fails only if the process has ended, and then the replica has stopped too.
    return this.<@Nullable Void>ask(done -> core.handOver(waitNanosMax, done))
        .exceptionally(ended -> null);
  }

  /** As {@link #close(long)}, with a second to wait. */
  @Override
  public CompletableFuture<@Nullable Void> close() {
    return close(1_000_000_000L);
  }

  /**
   * Checks this replica's internal invariants, for tests in a simulator. Call it between two events
   * of the replica's process, on the thread that runs them. It changes nothing, and is cheap enough
   * to be called after every event.
   *
   * @return the first invariant that does not hold; empty if all hold
   */
  public Optional<String> violatedInvariant() {
    return Optional.ofNullable(Invariants.violatedBy(core));
  }

  /**
   * Passes the status to {@code observer} now and after every period, until the replica has
   * stopped; on the event loop.
   */
  void every(long periodNanos, Consumer<ReplicaStatus> observer) {
    if (periodNanos < 1) {
      throw new IllegalArgumentException(
          "the period between status reports must be positive, not " + periodNanos);
    }
    process.execute(() -> observe(periodNanos, observer));
  }

  private void observe(long periodNanos, Consumer<ReplicaStatus> observer) {
    ReplicaStatus status = core.status();
    observer.accept(status);
    if (status.ended().isEmpty()) {
      process.clock().after(periodNanos, () -> observe(periodNanos, observer));
    }
  }

  /** Reports that a memory has accepted this replica's settings. */
  void acceptedAt(int memory) {
    process.execute(() -> {
      identifyNow(); // The simulator reorders tasks, and the log must not be named before this.
      core.founding.answered(memory);
      core.admission().accepted(memory);
    });
  }

  /** As {@link ReplicaStarter#switchFeatures}; before the first {@link #acceptedAt}. */
  void switchFeatures() {
    process.execute(core.releases::start);
  }

  /** As {@link ReplicaStarter#identity}; before the first {@link #acceptedAt}. */
  void identify(LogIdentity identity, String founded) {
    identification =
        () -> {
          core.founding.happened(founded);
          core.share(identity);
        };
    process.execute(this::identifyNow);
  }

  private void identifyNow() {
    Runnable step = identification;
    identification = null;
    if (step != null) {
      step.run();
    }
  }

  /** Reports that a memory has refused this replica's settings. */
  void refusedAt(int memory, String why) {
    process.execute(() -> core.admission().refused(memory, why));
  }

  private void check(Value command) {
    Arguments.checkCommand(command, commandBytes());
    core.state.machine().applier.check(command);
  }

  /**
   * A client session, in which every command is applied once. One thread's commands keep their
   * order.
   */
  public final class Session {
    private final long id;

    private Session(long id) {
      this.id = id;
    }

    /** The id of the session, which is valid at every replica. */
    public long id() {
      return id;
    }

    /** As {@link Replica#append(Value)}, in this session. */
    public CompletableFuture<Value> append(Value command) {
      check(command);
      return ask(meters.command(result -> core.requests.appends().append(id, command, result)));
    }
  }
}
