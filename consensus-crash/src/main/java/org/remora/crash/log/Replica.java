package org.remora.crash.log;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Membership;
import org.remora.memory.Calls;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * One process's replica of a log. Its methods may be called from any thread. Futures complete on
 * the process's event loop, so callbacks on them must be short. Never block on these futures from
 * the event loop: that deadlocks.
 *
 * <p>As long as this replica runs, every command submitted to it takes effect exactly once, even if
 * the leader changes. The replica resends a command until that command is applied, and the log
 * recognizes duplicates. If the replica stops for good before it answers, the command takes effect
 * at most once. A future that completes normally holds the result of applying the command at its
 * position in the log.
 */
public final class Replica {
  private final ProcessContext process;
  private final LogCore core;
  private final Calls calls;

  Replica(ProcessContext process, LogCore core) {
    this.process = process;
    this.core = core;
    calls =
        new Calls(
            process, core::processEnded, why -> new ClosedReplicaException(LogCore.endOf(why)));
  }

  private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> task) {
    return calls.ask(task);
  }

  /** The number of the process. */
  public int process() {
    return process.self();
  }

  /**
   * Appends a command.
   *
   * @return the state machine's result; completes exceptionally with {@link OverloadedException}
   *     (it was not sent), {@link CommandFailedException} (it was applied, and the state machine
   *     threw), {@link SessionEndedException} or {@link ClosedReplicaException} (it may or may not
   *     have taken effect)
   * @throws IllegalArgumentException if it is ⊥ or too large
   */
  public CompletableFuture<Value> append(Value command) {
    check(command);
    return ask(result -> core.requests.appends().append(Command.Kind.APPLY, command, result));
  }

  /** As {@link #append}, and waits for the result. Not to be called on the event loop. */
  public Value appendAndWait(Value command) {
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
  public CompletableFuture<Value> append(Value command, long waitNanosMax) {
    check(command);
    if (waitNanosMax < 1) {
      throw new IllegalArgumentException("waitNanosMax must be positive, not " + waitNanosMax);
    }
    return ask(result -> core.requests.appends().appendInTime(command, waitNanosMax, result));
  }

  /**
   * As {@link #append(Value, long)}, and waits for the result. Not to be called on the event loop.
   */
  public Value appendAndWait(Value command, long waitNanosMax) {
    return append(command, waitNanosMax).join();
  }

  /**
   * Changes the membership, one replica or memory at a time. A replica that is added must be
   * running. One that is removed may be closed afterwards, and must not restart under its number
   * unless it is added again. A new member can be added only at a replica that knows its address. A
   * process that has no place in the log yet gets one first, as by {@link #resize}.
   *
   * @return whether anything changed; completes as {@link #append} does
   */
  public CompletableFuture<Boolean> change(Configuration.Change change) {
    return change(new Membership.Request(change, Membership.Request.ANY));
  }

  /**
   * As {@link #change(Configuration.Change)}, but without effect if any change of the members has
   * come after {@code expected}. So a change that reaches the log late cannot undo a later one.
   * Replicas of release 0.1 cannot read this command: upgrade all of them first.
   *
   * @param expected a result of {@link #members}
   */
  public CompletableFuture<Boolean> change(Configuration.Change change, Configuration expected) {
    return change(new Membership.Request(change, expected.index()));
  }

  private CompletableFuture<Boolean> change(Membership.Request request) {
    Configuration.Change change = Objects.requireNonNull(request.change());
    if (Membership.addsUnknown(change, process.processes(), process.memories())) {
      return CompletableFuture.completedFuture(false);
    }
    Value command = request.encode();
    check(command);
    int place = change.kind() == Configuration.Change.Kind.ADD_REPLICA ? change.number() : 1;
    return this.<Value>ask(
            result ->
                core.resizing.makeRoomFor(
                    place,
                    result,
                    () -> core.requests.appends().append(Command.Kind.CONFIGURE, command, result)))
        .thenApply(value -> value.word() == 1);
  }

  /** Sets the function that defines regions, where the process cannot do it. */
  void definesBy(Function<Region, CompletableFuture<Void>> definer) {
    core.state.region().definesBy(definer);
  }

  /** The most bytes that a command can have now; more after a {@link #resize} to larger entries. */
  public int commandBytes() {
    return core.settings().commandBytes();
  }

  /**
   * Gives the running log another ring, another window, larger entries or places for more
   * processes. Later entries are stored in a new region of the memories. The old region stays
   * there, and uses its space, until a memory is replaced.
   *
   * <p>Replicas are still started with the settings that the log began with, and learn the change
   * from the log. On a machine whose processes cannot define regions, {@link
   * ReplicatedLog#regionAfter} has to be defined first.
   *
   * @param change computes the new settings from the present ones. Only the ring, the window, the
   *     size of the entries and the number of processes count. Called on the event loop
   * @return whether anything changed; completes as {@link #append} does, or exceptionally with an
   *     {@link IllegalArgumentException} if the log or the memories refuse the change
   */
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
  public CompletableFuture<Value> read(Value question) {
    Objects.requireNonNull(question);
    return ask(answer -> core.requests.reads().read(question, answer));
  }

  /** As {@link #read}, and waits for the answer. Not to be called on the event loop. */
  public Value readAndWait(Value question) {
    return read(question).join();
  }

  /**
   * Queries the state machine of this replica as it is, which may lag behind the leader's by any
   * time. Costs nothing but the query.
   */
  public CompletableFuture<Value> readStale(Value question) {
    Objects.requireNonNull(question);
    return ask(answer -> core.requests.reads().readStale(question, answer));
  }

  /**
   * A copy of the whole state, for a backup. Like the answer to a {@link #read}, it reflects
   * everything that was answered to any caller, at any replica, before this call. The copy comes
   * from {@link StateMachine#capture}; if that throws, the future completes with the exception. A
   * state beyond 2 GiB is possible if the state machine returns it in parts.
   */
  public CompletableFuture<CapturedState> capture() {
    return ask(core.requests.reads()::capture);
  }

  /** Opens a session for a client of this replica. */
  public CompletableFuture<Session> openSession() {
    return this.<Long>ask(core.requests.appends()::open).thenApply(Session::new);
  }

  /**
   * Appends a command on behalf of a client that may have sent it to other replicas, too, and sends
   * it again until one of them answers.
   *
   * @param session the id of a session opened at any replica
   * @param sequence the number of the command in the session, from 1
   * @param answeredBelow the client has the results of all commands with a lower number
   * @return as {@link #append}
   */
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
        result ->
            core.requests.appends().append(session, sequence, answeredBelow, command, result));
  }

  /**
   * Finds out what the members still have of the log, and whether it waits for {@link #acceptLoss}.
   * Changes nothing. It waits for silent members for ten times {@link
   * LogSettings.Timing#silenceNanos} at most.
   */
  public CompletableFuture<LossReport> loss() {
    return ask(core.lossSurvey::ask);
  }

  /**
   * Lets the log go on although answered commands may be missing. After a majority of the memories
   * has lost its contents, the log waits until all replicas agree on the newest state. A replica
   * that has lost its state as well may have answered commands that no other one knows. This call
   * accepts their loss, and the log goes on from the newest state there is. It also lets an empty
   * log begin if no memory knows the one that replicas were added to. To be called at every
   * replica; without effect while the log can go on by itself.
   *
   * @param entry only commands after this entry may be missing: {@link LossReport#newest}. If the
   *     state that was found is lost as well, before the log goes on, it waits for another call. An
   *     empty log begins only if this is 0
   */
  public void acceptLoss(long entry) {
    if (entry < 0) {
      throw new IllegalArgumentException("the index of an entry must be at least 0, not " + entry);
    }
    process.execute(() -> core.recovery.acceptLoss(entry));
  }

  /**
   * The status of this replica. A leader asks all members first, so that the status is true for
   * them now. It waits for silent members for {@link LogSettings.Timing#silenceNanos} at most.
   */
  public CompletableFuture<ReplicaStatus> status() {
    return ask(status -> core.statusProbe.ask(status::complete));
  }

  /**
   * The status together with the state machine's answer to a query, as by {@link #readStale}. Both
   * are of one moment, so that replicas can be compared.
   *
   * @param both combines the two; called on the event loop, so it must be short
   */
  public <T> CompletableFuture<T> status(Value question, BiFunction<ReplicaStatus, Value, T> both) {
    Objects.requireNonNull(question);
    CompletableFuture<Value> answer = new CompletableFuture<>();
    return this.<ReplicaStatus>ask(
            status ->
                core.statusProbe.ask(
                    known -> {
                      core.requests.reads().readStale(question, answer);
                      status.complete(known);
                    }))
        .thenCompose(status -> answer.thenApply(value -> both.apply(status, value)));
  }

  /** The process that leads, as far as this replica knows; 0 for none. */
  public CompletableFuture<Integer> leader() {
    return this.<ReplicaStatus>ask(status -> status.complete(core.status()))
        .thenApply(ReplicaStatus::leader);
  }

  /** The members, as of the last entry that this replica has applied. */
  public CompletableFuture<Configuration> members() {
    return ask(members -> members.complete(core.configuration()));
  }

  /**
   * Stops this replica in good order: rejects new requests, waits for the answers to pending ones,
   * notifies the others, and, if it leads and Ω supports that, hands the leadership over.
   *
   * @param waitNanosMax how long to wait for answers, in nanoseconds of the process's clock
   * @return completes when the replica has stopped
   */
  public CompletableFuture<@Nullable Void> close(long waitNanosMax) {
    return ask(done -> core.handOver(waitNanosMax, done));
  }

  /** As {@link #close(long)}, with a second to wait. */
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
    if (status.health() != ReplicaStatus.Health.ENDED) {
      process.clock().after(periodNanos, () -> observe(periodNanos, observer));
    }
  }

  /** Reports that a memory has accepted this replica's settings. */
  void acceptedAt(int memory) {
    process.execute(() -> core.admission().accepted(memory));
  }

  /** Reports that a memory has refused this replica's settings. */
  void refusedAt(int memory, String why) {
    process.execute(() -> core.admission().refused(memory, why));
  }

  private void check(Value command) {
    int most = commandBytes();
    if (command.isBottom() || command.length() > most) {
      throw new IllegalArgumentException(
          command.isBottom()
              ? "a command must not be Value.BOTTOM (no value)"
              : "a command may have at most " + most + " bytes, but has " + command.length());
    }
  }

  /**
   * A client session, in which every command is applied once. Commands that are under way together
   * are applied in any order. To apply one after another, wait for the result of the first.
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
      return ask(result -> core.requests.appends().append(id, command, result));
    }
  }
}
