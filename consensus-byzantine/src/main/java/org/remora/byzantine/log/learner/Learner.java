package org.remora.byzantine.log.learner;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.client.Exchanges;
import org.remora.byzantine.log.client.SessionNumbers;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Report;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestId;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.StateMachine;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.log.internal.Thrown;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * A process that applies the decided entries of a Byzantine log, and has no vote.
 *
 * <pre>
 * for each replica, again and again:
 *   ask for the hashes of the histories that it has decided; it answers when it has a new one
 * when f + 1 replicas report the same hash for the next index:          (Reports)
 *   take an entry that gives this hash, from a report or any replica    (EntryFetcher)
 *   apply it, and answer the own requests in it                         (Submissions)
 * when the replicas have discarded the next entry:
 *   fetch and install the state of a stable checkpoint                  (StateFetcher)
 * when the own state differs from a stable checkpoint:                  (StateCheck)
 *   apply nothing until that state is fetched, and continue from it
 * when some but too few replicas report the next index for a timeout:
 *   send an empty request to all, which makes the others catch up
 * </pre>
 */
public final class Learner {
  /** Carries requests and polls to a replica, and its answers back. */
  public interface Transport {
    /** Sends a request. {@code answer} is called later, or never. */
    void ask(int replica, Value request, Consumer<Value> answer);
  }

  /** The state after the applied entries. */
  public final RequestExecutor executor;

  /** The requests of the own application. */
  public final Submissions submissions;

  private final Config config;
  private final Clock clock;
  private final int self;
  private final SessionNumbers numbers;
  private long session;
  private final Proofs proofs;
  private final Sources sources;
  private final Reports reports;
  private final EntryFetcher entries;
  private final StateFetcher states;
  private final StateCheck check;
  private final Runnable observer;

  /** By replica, the end of its reports. */
  private final long[] reported;

  /** The replicas that are asked again as soon as there is room for their reports. */
  private final BitSet ready = new BitSet();

  /** The replicas that have discarded the next entry. */
  private final BitSet discarded = new BitSet();

  /** False in a successor until a state is installed: its first entry continues another log. */
  private boolean hasState;

  /** How often the learner has gone back to an earlier state, and the highest entry before that. */
  private int rollbacks;

  private long reached;

  /** The applied index at the last tick, and whether a replica had reported a later one by then. */
  private long ticked = -1;

  private boolean lagged;
  private Clock.@Nullable Timer timer;
  private volatile @Nullable String failure;
  private volatile @Nullable Value successorNote;

  /**
   * Makes the parts, on the event loop. They do nothing until {@link #begin}.
   *
   * @param self the learner's number as a sender: n + k for client k
   * @param isSuccessor whether the log begins with the final state of another one
   * @param observer runs after entries were applied, and when the learner stops
   */
  public Learner(
      Config config,
      Proofs proofs,
      ByzantineLogRules rules,
      ProcessContext process,
      int self,
      long session,
      boolean isSuccessor,
      Transport transport,
      StateMachine machine,
      Runnable observer) {
    this.config = config;
    this.proofs = proofs;
    this.self = self;
    this.session = session;
    this.observer = observer;
    clock = process.clock();
    hasState = !isSuccessor;
    Session carrier = new Session(transport);
    int needed = rules.equalAnswers(config.faults());
    int commandBytes = config.commandBytes() - proofs.keyBytes();
    Exchanges exchanges = new Exchanges(config, clock, carrier, rules, commandBytes);
    executor =
        new RequestExecutor(
            config, rules, process.signer(), proofs.signatures(), machine, new Results());
    executor.begin();
    submissions = new Submissions(config, clock, rules, exchanges, this::rejected);
    sources = new Sources(config, clock, carrier, needed, this::rejected, submissions::resend);
    reports = new Reports(config, rules, sources, proofs.identity());
    entries = new EntryFetcher(config, clock, rules, sources, reports, this::received);
    states = new StateFetcher(config, clock, rules, proofs, sources, reports, this::install);
    check = new StateCheck(config, clock, executor, states, this::askForProof);
    numbers = new SessionNumbers(config, clock, rules, carrier, this::rejected);
    reported = new long[config.processes() + 1];
  }

  /** Lets the learner number its sessions, before {@link #begin}. Tickets keep the given number. */
  public void openSessionsBy(SessionNumbers.Seed seed) {
    submissions.openSessionsBy(() ->
        numbers.open(
            self - config.processes(),
            seed,
            chosen -> {
              session = chosen.session();
              submissions.opened(chosen.base());
            }));
  }

  private final class Session implements Exchanges.Carrier {
    private final Transport transport;

    Session(Transport transport) {
      this.transport = transport;
    }

    @Override
    public Value sign(long number, Value command) {
      long answered = number == 0 ? 0 : submissions.answered();
      return proofs
          .sign(new Request(self, session, number, answered, command, Value.EMPTY))
          .encode();
    }

    @Override
    public void ask(int replica, Value request, Consumer<Value> answer) {
      transport.ask(replica, request, answer);
    }
  }

  private final class Results implements RequestExecutor.Listener {
    @Override
    public void applied(Request request, Value result, @Nullable Throwable thrown) {
      if (request.client() == self && request.run() == session) {
        submissions.applied(request.number(), result, thrown == null ? null : Thrown.text(thrown));
      }
    }

    @Override
    public void closed() {
      // The replicas report an ended session or key, and advance() finds the end of the log.
    }

    @Override
    public void failed(Throwable thrown) {
      stop("its state machine has failed: " + thrown);
    }
  }

  /** Starts to follow the log. */
  public void begin() {
    if (!hasState) {
      submissions.hold();
    }
    tick();
  }

  /** Runs once in each timeout. Any poll or answer may have been lost, so it asks all anew. */
  private void tick() {
    timer = clock.after(config.patienceNanos(), this::tick);
    if (ticked == reports.index()) {
      states.begin();
      if (lagged && submissions.isIdle()) {
        submissions.askAll();
        submissions.barrier(new CompletableFuture<>());
      }
      // An idle successor would never reach its first checkpoint.
      submissions.fill(states::isAhead);
    }
    ticked = reports.index();
    lagged = replicas().anyMatch(p -> reports.next(p) != null && !sources.hasLied(p));
    entries.fade();
    replicas().filter(p -> !sources.isBusy(p)).forEach(this::pollAgain);
  }

  private void pollAgain(int replica) {
    if (ready.get(replica) && !states.replaces()) {
      // There is no room for a report. This poll gets none, and shows that the replica answers.
      sources.ask(replica, Poll.Kind.DECISIONS, Long.MAX_VALUE, 0, (answer, from) -> {});
    } else {
      poll(replica);
    }
  }

  private IntStream replicas() {
    return config.replicas().stream();
  }

  private void pollAll() {
    for (int replica : replicas().toArray()) {
      reported[replica] = 0;
      poll(replica);
    }
  }

  private void poll(int replica) {

    // No replica has the entries after −1, so it answers with its stable checkpoint.
    long after = hasState && !states.replaces() ? Math.max(reported[replica], reports.index()) : -1;
    ready.clear(replica);
    int before = rollbacks;
    sources.ask(
        replica,
        Poll.Kind.DECISIONS,
        after,
        0,
        (answer, from) -> {
          if (before != rollbacks) {
            return; // This report would leave a gap after the earlier state.
          }
          int count = received(replica, after, answer);
          // A replica without news is asked again at the next tick, so a liar causes no busy loop.
          if (count > 0 && after + count > reported[replica]) {
            reported[replica] = after + count;
            ready.set(replica);
            pollReady();
          }
        });
  }

  private void askForProof(int replica) {
    sources.ask(
        replica,
        Poll.Kind.DECISIONS,
        -1,
        0,
        (answer, from) -> {
          received(replica, -1, answer);
          pollAgain(replica); // The replica keeps only one poll for decisions.
        });
  }

  private void pollReady() {
    for (int p = ready.nextSetBit(0); p > 0; p = ready.nextSetBit(p + 1)) {
      if (reported[p] + Report.HASHES_MAX <= reports.index() + Reports.WINDOW) {
        poll(p);
      }
    }
  }

  /** Takes a replica's report on the entries after an index, and returns their number. */
  private int received(int replica, long after, Value answer) {
    Report report = Report.decode(answer, config);
    if (report == null) {
      sources.accuse(replica, "a malformed report");
      return 0;
    }
    if (report.stable().length() > 0) {
      states.shown(replica, report.stable());
      check.compare();
      if (after >= 0) {
        discarded.set(replica);
      }
      // With fewer, the entries may still come. A liar could otherwise force needless transfers.
      if (discarded.cardinality() > config.faults() || !hasState) {
        states.begin();
      }
    }
    if (after < 0) {
      return 0;
    }
    reports.add(replica, after, report);
    advance();
    return report.hashes().size();
  }

  /** Applies the entries that are decided and have arrived. */
  private void advance() {
    for (Value entry = take(); entry != null; entry = take()) {
      discarded.clear();
      executor.apply(reports.index(), entry);
      if (failure == null) {
        check.applied(reports.index(), reports.history());
      }
    }
    Successor successor = executor.successor();
    if (successor != null) {
      ended(successor);
    }
    if (failure == null && !states.replaces()) {
      entries.fetch();
      pollReady();
      observer.run();
    }
  }

  private @Nullable Value take() {
    return failure == null && !states.replaces() ? reports.take() : null;
  }

  private void install(Snapshot snapshot) {
    try {
      executor.restore(snapshot);
    } catch (Throwable thrown) { // user code: the state is unknown after an exception
      stop("its state machine failed to restore a snapshot: " + thrown);
      return;
    }
    hasState = true;
    check.clear();
    if (snapshot.checkpoint.index() < reports.index()) {
      rollbacks++;
      reached = Math.max(reached, reports.index());
    }
    discarded.clear();
    reports.moveTo(snapshot.checkpoint.index(), snapshot.checkpoint.history());
    submissions.restored(number -> executor.answer(new RequestId(self, session, number)));
    advance();
    pollAll();
  }

  /** Queries the current state, unless it is wrong or older than one that has answered before. */
  public void readStale(Value question, CompletableFuture<Value> answer) {
    if (states.replaces() || reports.index() < reached) {
      answer.completeExceptionally(
          new IllegalStateException("the learner's state has differed, and is being replaced"));
    } else {
      executor.query(question, answer);
    }
  }

  /** At least one correct replica has given this answer. */
  private void rejected(Reply reply) {
    Successor successor =
        reply.kind() == Reply.Kind.SUCCEEDED ? Successor.decode(reply.content()) : null;
    if (successor != null) {
      ended(successor);
    } else if (reply.kind() == Reply.Kind.REFUSED) {
      stop("the replicas refuse it: " + reply.content().asText());
    } else {
      stop(
          "the replicas have ended its session, because its key has opened "
              + RequestExecutor.SESSIONS_MAX
              + " with higher numbers. Give each learner a key of its own");
    }
  }

  private void ended(Successor successor) {
    successorNote = successor.note();
    stop("the log has ended. Start a learner of its successor: " + successor.title());
  }

  /** Stops for good. Pending requests fail, and may or may not take effect. */
  public void stop(String why) {
    if (failure != null) {
      return;
    }
    sources.close();
    numbers.stop();
    if (timer != null) {
      timer.cancel();
    }
    entries.close();
    states.end();
    check.clear();
    submissions.stop();
    abandon(why);
  }

  /** As {@link #stop}, once the process has ended. It uses no timer, so any thread may call it. */
  public void abandon(String why) {
    if (failure == null) {
      failure = why;
      submissions.fail(stopped(why));
      observer.run();
    }
  }

  /** The exception with which the calls of a stopped learner fail. */
  public static RuntimeException stopped(String why) {
    return new ClosedReplicaException("the learner has stopped: " + why);
  }

  /** The reason why the learner has stopped; null while it runs. For any thread. */
  public @Nullable String failure() {
    return failure;
  }

  /** The note of the log's end; null unless the learner has stopped for that. For any thread. */
  public @Nullable Value successorNote() {
    return successorNote;
  }

  /** The replicas that this learner has proven to be Byzantine. */
  public List<Integer> liars() {
    return sources.liars();
  }

  /** The number of entries that are known to be decided, and not applied yet. */
  public long lag() {
    return Math.max(reports.reached(), states.newestIndex()) - reports.index();
  }

  /** The status, after a barrier has {@code passed} in time, or has not. */
  public LogStatus status(boolean passed) {
    List<Integer> silent = sources.silent();
    List<String> faults = new ArrayList<>();
    silent.forEach(p -> faults.add("replica " + p + " does not answer"));
    liars().forEach(p -> faults.add("replica " + p + " is proven Byzantine"));
    if (!executor.machine.trouble().isEmpty()) {
      faults.add(executor.machine.trouble());
    }
    if (!check.difference().isEmpty()) {
      faults.add(check.difference());
    }
    Health health;
    if (passed) {
      health = faults.isEmpty() ? Health.UP : Health.DEGRADED;
    } else if (config.replicas().size() - silent.size() <= config.faults()) {
      health = Health.CUT_OFF;
    } else if (!hasState || states.isAhead() || states.replaces() || reports.decided() != null) {
      health = Health.BEHIND;
      faults.add(0, "it fetches the state or the entries after " + reports.index());
    } else {
      health = Health.NO_LEADER;
      faults.add(
          0, "the replicas decide nothing in time, or the learner's machine or link is slow");
    }
    return new LogStatus(self, false, 0, 0, reports.index(), health, String.join("; ", faults));
  }
}
