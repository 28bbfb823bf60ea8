package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.client.SessionNumbers;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.learner.Learner;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.crash.log.Backups;
import org.remora.crash.log.CapturedState;
import org.remora.crash.log.StateMachine;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.Origin;
import org.remora.log.internal.Arguments;
import org.remora.log.internal.BackupListener;
import org.remora.log.internal.Meters;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;

/**
 * A copy of a Byzantine log's state that trusts no single replica. A learner is a client of the log
 * that also runs the state machine. It has no vote, and applies an entry only when f + 1 replicas
 * report it as decided. So a service that is written against {@link Log} runs on it unchanged.
 *
 * <ul>
 *   <li>A command is answered when this learner has applied it. It has the {@link #origin} of the
 *       client. At most {@value ByzantineClient#REQUESTS_MAX} are unanswered.
 *   <li>{@link #read} and {@link #summary} order an empty question in the log. {@link
 *       StateMachine#query} gets it at every replica, and may throw.
 *   <li>A learner keeps nothing on disk, and never leads. It fetches the state when it starts, when
 *       it is far behind, and when a {@code CheckedMachine} differs from a stable checkpoint.
 *   <li>It stops with a {@link #failure} when the log ends, when its key is removed, and when
 *       another learner starts with its key.
 * </ul>
 *
 * <p>Thread-safe, as {@link Log} describes.
 */
public final class ByzantineLearner implements Log, Backups {
  private static final long DRAIN_NANOS = 1_000_000_000L;
  private static final String CLOSED = "it was closed";

  /** The check of {@link #summary} waits for so many timeouts, which covers a change of leader. */
  private static final int TIMEOUTS_OF_A_CHECK = 4;

  /** On a slow machine or link it waits longer, but at most for so many. */
  private static final int TIMEOUTS_OF_A_CHECK_MAX = 128;

  private final ByzantineLog log;
  private final int number;
  private final ProcessContext process;
  private final StateMachine machine;
  private final int commandBytes;
  private final Calls calls;
  private final Meters meters = new Meters();

  /** The callers of {@link #close}. While there are any, new requests are refused. */
  private final List<CompletableFuture<@Nullable Void>> closing = new ArrayList<>();

  /** Made by the first task on the event loop, where alone the process can sign. */
  private volatile @Nullable Learner learner;

  /**
   * Starts a learner that opens its sessions by itself, as a {@link ByzantineClient} does. If a
   * session ends, its unanswered commands fail with a {@link
   * org.remora.crash.log.SessionEndedException}. The other parameters are as for a learner with one
   * session.
   */
  public ByzantineLearner(
      ByzantineLog log,
      int number,
      ProcessContext process,
      SessionSeed seed,
      ByzantineClient.Connections connections,
      StateMachine machine) {
    this(
        log,
        number,
        process,
        0,
        Objects.requireNonNull(seed),
        connections,
        machine,
        ByzantineLogRules.KEPT);
  }

  /**
   * Starts a learner with one session, which the application numbers. Prefer a {@link SessionSeed}.
   *
   * @param log as at the replicas
   * @param number the number of a client that no other process uses
   * @param process supplies the event loop, the clock, and the signer of that client, as for a
   *     {@link ByzantineClient}. It needs no memories and no links
   * @param session a number that is higher than those of this client's earlier sessions, such as
   *     the time
   * @param connections are used on the event loop. They must take answers of 300 KiB, or 40 KiB
   *     more than an entry or a chunk if that is more. An answer can take a timeout
   * @param machine in its initial state
   * @throws IllegalArgumentException if the log cannot have such a client
   * @throws IllegalStateException if the process has no signer
   */
  public ByzantineLearner(
      ByzantineLog log,
      int number,
      ProcessContext process,
      long session,
      ByzantineClient.Connections connections,
      StateMachine machine) {
    this(log, number, process, session, connections, machine, ByzantineLogRules.KEPT);
  }

  ByzantineLearner(
      ByzantineLog log,
      int number,
      ProcessContext process,
      long session,
      ByzantineClient.Connections connections,
      StateMachine machine,
      ByzantineLogRules rules) {
    this(log, number, process, session, null, connections, machine, rules);
  }

  private ByzantineLearner(
      ByzantineLog log,
      int number,
      ProcessContext process,
      long session,
      @Nullable SessionSeed seed,
      ByzantineClient.Connections connections,
      StateMachine machine,
      ByzantineLogRules rules) {
    Objects.requireNonNull(connections);
    Proofs proofs = ByzantineClient.proofs(log, number, process.signer(), rules);
    this.log = log;
    this.number = number;
    this.process = process;
    this.machine = Objects.requireNonNull(machine);
    commandBytes = log.clientBytes() - proofs.keyBytes();
    calls = new Calls(process, this::processEnded, why -> Learner.stopped(text(why)));
    process.execute(() -> {
      SessionNumbers.Seed own = seed == null ? null : new SessionNumbers.Seed(seed.random());
      Learner made =
          new Learner(
              log.config(),
              proofs,
              rules,
              process,
              log.processes() + number,
              seed == null || own == null ? session : own.ticket(seed.millis()),
              log.predecessor().length() > 0,
              connections::ask,
              machine,
              this::changed);
      if (own != null) {
        made.openSessionsBy(own);
      }
      learner = made;
      made.begin();
    });
  }

  private Learner learner() {
    return Objects.requireNonNull(learner);
  }

  /** The number under which this learner signs: n + k for client k. */
  @Override
  public int process() {
    return log.processes() + number;
  }

  @Override
  public Origin origin() {
    return Origin.client(number);
  }

  @Override
  public int commandBytes() {
    return commandBytes;
  }

  @Override
  public <T> Optional<T> feature(Class<T> kind) {
    return kind == Meters.Feature.class
        ? Optional.of(kind.cast(new Meters.Feature(meters, this::lag)))
        : Log.super.feature(kind);
  }

  private CompletableFuture<Long> lag() {
    return calls.ask(entries -> entries.complete(learner().lag()));
  }

  @Override
  public boolean toleratesLies() {
    return true;
  }

  @Override
  public CompletableFuture<Value> append(Value command) {
    Arguments.checkCommand(command, commandBytes);
    return ask(meters.command(result -> learner().submissions.append(command, 0, result)));
  }

  @Override
  public CompletableFuture<Value> append(Value command, long waitNanosMax) {
    Arguments.checkCommand(command, commandBytes);
    Arguments.checkWait(waitNanosMax);
    return ask(
        meters.command(result -> learner().submissions.append(command, waitNanosMax, result)));
  }

  @Override
  public CompletableFuture<Value> read(Value question) {
    Objects.requireNonNull(question);
    return ask(
        meters.read(
            answer -> afterBarrier(answer, () -> learner().executor.query(question, answer))));
  }

  @Override
  public CompletableFuture<Value> readStale(Value question) {
    Objects.requireNonNull(question);
    return calls.ask(answer -> {
      if (!failsAsStopped(answer)) {
        learner().readStale(question, answer);
      }
    });
  }

  @Override
  public CompletableFuture<CapturedState> capture() {
    // Not at once, because an entry may be half applied.
    return ask(copy -> afterBarrier(copy, () -> process.execute(() -> capture(copy))));
  }

  private void capture(CompletableFuture<CapturedState> copy) {
    try {
      if (!failsAsStopped(copy)) {
        long index = learner().executor.lastApplied();
        machine.feature(BackupListener.class).ifPresent(BackupListener::prepareBackup);
        copy.complete(
            new CapturedState(index, meters.capture(machine::capture), log.region().name()));
      }
    } catch (Throwable thrown) { // goes to the caller: a copy changes nothing
      copy.completeExceptionally(thrown);
    }
  }

  private void afterBarrier(CompletableFuture<?> result, Runnable step) {
    CompletableFuture<Value> passed = new CompletableFuture<>();
    var _ =
        passed.whenComplete((nothing, thrown) -> {
          if (thrown == null) {
            step.run();
          } else {
            result.completeExceptionally(thrown);
          }
        });
    learner().submissions.barrier(passed);
  }

  /** Runs a request on the event loop, unless the learner is closing or has stopped. */
  private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> request) {
    return calls.ask(result -> {
      if (!closing.isEmpty()) {
        result.completeExceptionally(Learner.stopped(CLOSED));
      } else if (!failsAsStopped(result)) {
        request.accept(result);
      }
    });
  }

  private boolean failsAsStopped(CompletableFuture<?> result) {
    String why = learner().failure();
    if (why != null) {
      result.completeExceptionally(Learner.stopped(why));
    }
    return why != null;
  }

  /** The status. A learner knows no leader and no term, so both are 0. */
  @Override
  public CompletableFuture<LogStatus> summary() {
    return this.<LogStatus>ask(this::check).exceptionally(this::ended);
  }

  private void check(CompletableFuture<LogStatus> status) {
    CompletableFuture<Value> passed = new CompletableFuture<>();
    limit(status, passed, 1);
    var _ =
        passed.whenComplete((nothing, thrown) -> {
          if (!failsAsStopped(status)) {
            status.complete(learner().status(thrown == null));
          }
        });
    learner().submissions.barrier(passed);
  }

  /** Waits for one timeout after another, so that a pause of this JVM uses up only one of them. */
  private void limit(
      CompletableFuture<LogStatus> status, CompletableFuture<Value> passed, long timeout) {
    process
        .clock()
        .after(
            log.patienceNanos(),
            () -> {
              if (!status.isDone() && timeout < timeoutsOfACheck()) {
                limit(status, passed, timeout + 1);
              } else if (!status.isDone()) {
                learner().submissions.abandon(passed);
                status.complete(learner().status(false));
              }
            });
  }

  /**
   * A check may wait for the barrier under way, and then for its own. With a fixed time, a learner
   * whose requests all take longer would fail every check, although it works.
   */
  private long timeoutsOfACheck() {
    long needed = 3 * learner().submissions.barrierNanos() / log.patienceNanos();
    return Math.max(TIMEOUTS_OF_A_CHECK, Math.min(needed, TIMEOUTS_OF_A_CHECK_MAX));
  }

  private LogStatus ended(Throwable why) {
    Learner known = learner;
    long applied = known == null ? 0 : known.executor.lastApplied();
    return new LogStatus(
        process(), false, 0, 0, applied, LogStatus.Health.ENDED, failure().orElse(CLOSED));
  }

  /** The replicas that this learner has proven to be Byzantine, in ascending order. */
  public CompletableFuture<List<Integer>> liars() {
    return calls.ask(answer -> answer.complete(learner().liars()));
  }

  /** The reason why this learner has stopped; empty while it runs, and if it was closed. */
  public Optional<String> failure() {
    return Optional.ofNullable(learner).map(Learner::failure).filter(why -> !why.equals(CLOSED));
  }

  /**
   * The administrator's note about the successor, if this learner has stopped because the log has
   * ended. A learner that misses the end is refused by the successor's replicas, and has no note.
   */
  public Optional<Value> successorNote() {
    return Optional.ofNullable(learner).map(Learner::successorNote);
  }

  /** Does nothing, because a learner never leads. */
  @Override
  public void watchLeadership(LeadershipListener listener) {
    Objects.requireNonNull(listener);
  }

  @Override
  public CompletableFuture<@Nullable Void> close() {
    // The call fails only if the process has ended, and then the learner has stopped too.
    return calls.<@Nullable Void>ask(this::drain).exceptionally(ended -> null);
  }

  private void drain(CompletableFuture<@Nullable Void> done) {
    if (closing.isEmpty()) {
      process.clock().after(DRAIN_NANOS, () -> learner().stop(CLOSED));
    }
    closing.add(done);
    changed();
  }

  private void changed() {
    if (learner().failure() != null) {
      List<CompletableFuture<@Nullable Void>> done = List.copyOf(closing);
      closing.clear();
      done.forEach(each -> each.complete(null));
    } else if (!closing.isEmpty() && learner().submissions.isIdle()) {
      learner().stop(CLOSED);
    }
  }

  /** May be called on any thread, after the last callback of the process. */
  private void processEnded(Throwable why) {
    Learner known = learner;
    if (known != null) {
      known.abandon(text(why));
    }
  }

  private static String text(Throwable why) {
    return String.valueOf(why.getMessage());
  }
}
