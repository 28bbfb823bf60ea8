package org.remora.crash.paxos;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Consensus;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.internal.Instances;
import org.remora.crash.internal.Proposals;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;
import org.remora.memory.registers.Lane;
import org.remora.memory.registers.Quorum;

/**
 * The base class of the four Paxos variants. Each variant implements one attempt to decide, which
 * consists of Paxos's phases 1 and 2. This class repeats the attempts, and lets all processes learn
 * the decision. Ω is the leader detector ({@link Omega}).
 *
 * <pre>
 * when process p proposes a value, it repeats until there is a decision:
 *   wait until Ω names p as the leader
 *   make an attempt, with a proposal number higher than any seen
 *   if the attempt succeeds, decide and notify the other processes
 * </pre>
 *
 * <p>A process that is not the leader sends the leader a request for the decision, at once and then
 * at growing intervals. If the process has a proposal, the request carries it. A leader without a
 * proposal of its own adopts that value. So a decision is reached even if the leader's application
 * proposes nothing.
 *
 * <p>A process may also ask for the decision without proposing anything. The leader makes attempts
 * even if neither it nor the request has a proposal. Such an attempt either finds an accepted value
 * or ends without a decision. So if a process decides and crashes before it tells the others, they
 * still learn the decision: the next leader finds the accepted value.
 *
 * <p>A process that is closed makes no more attempts, but still answers ({@link ClosedPart}). If Ω
 * names one that has no decision, each of the others acts as the leader. Random pauses between
 * their attempts then let one of them succeed.
 *
 * <p>A process that may have restarted takes three precautions:
 *
 * <ul>
 *   <li>It always runs phase 1, even where a first attempt could otherwise skip it.
 *   <li>If it keeps its Paxos state in the memories, it reads that state before it overwrites it
 *       ({@link LastingSlot}).
 *   <li>It uses no proposal number from before the restart ({@link PaxosRules#isUsed}).
 * </ul>
 */
public abstract class SingleDecree implements Consensus {
  final ProcessContext process;
  final Instance instance;
  final PaxosRules rules;
  private final Omega omega;
  private final Links links;
  private final CompletableFuture<Value> decision = new CompletableFuture<>();

  /** Whether it is certain that no earlier run of this process took part. */
  private final boolean firstRun;

  /** The value to propose: the process's own, or the first from a question; ⊥ if there is none. */
  private Value input = Value.BOTTOM;

  private boolean wanted;
  private long attempts;

  /** The highest proposal number that this process has seen or used. */
  private long highestSeen;

  private @Nullable Attempt attempt;
  private Clock.@Nullable Timer pause;
  private Clock.@Nullable Timer nudge;
  private long nudgeNanos;
  private List<Lane> lanes = List.of();
  private final Runnable listener = this::leaderChanged;
  private boolean isClosed;

  /** The processes that were closed without a decision. */
  private ProcessSet closedOthers = ProcessSet.none();

  /** Null for an algorithm without memories. */
  @Forgettable private @Nullable Region region;

  /** How many memories may be missing while all processes run. */
  private int spareMemories;

  SingleDecree(ProcessContext process, Omega omega, Instance instance, PaxosRules rules) {
    this.process = process;
    this.omega = omega;
    this.instance = instance;
    this.rules = rules;
    firstRun = rules.isFirstRun(process.earlierRuns());
    if (!firstRun && rules.skipsFirstRound()) {
      highestSeen = process.processes();
    }
    for (int memory = 1; memory <= process.memories(); memory++) {
      // Create the clients now: each is bound to the incarnation of the memory that it reaches
      // first. At the first attempt, that could be one that has lost the values that others
      // decided.
      var _ = process.memory(memory);
    }
    links =
        process.links(
            Instances.learning(instance), message -> LearningMessage.decode(message) + "");
  }

  /** Starts this process's part in the instance. */
  public final void start(AlgorithmType type) {
    region = type.layout().region(instance, process.processes()).orElse(null);
    int agents = process.memories() + (type.bounds().processFactor() > 1 ? process.processes() : 0);
    spareMemories = agents - Quorum.majority(agents);
    process.onEnd(decision::completeExceptionally);
    process.execute(() -> {
      if (!isClosed) { // The task of close() may have run first.
        links.onReceive((from, message) -> received(from, LearningMessage.decode(message)));
        omega.onChange(listener);
      }
      started();
    });
  }

  /** Called once, on the event loop, when the process begins to take part. */
  void started() {}

  /** Called once, on the event loop, when this part makes no more attempts. */
  void closed() {}

  /** A fresh attempt under {@code proposal}. */
  abstract Attempt newAttempt(long proposal);

  @Override
  public final CompletableFuture<Value> propose(Value value) {
    Instances.check(instance, value);
    process.execute(() -> want(value));
    return decision.copy();
  }

  @Override
  public final CompletableFuture<Value> decision() {
    process.execute(() -> want(Value.BOTTOM));
    return decision.copy();
  }

  @Override
  public final void close() {
    process.execute(() -> close(Instances.closed(instance.number())));
  }

  private void close(RuntimeException why) {
    if (isClosed) {
      return;
    }
    isClosed = true;
    stopAttempts();
    // Later, because Ω may be calling its listeners: a change of the leader can close this part.
    process.execute(() -> omega.removeListener(listener));
    input = Value.BOTTOM;
    boolean hasDecided = decision.isDone() && !decision.isCompletedExceptionally();
    // The new receiver does not refer to this object, which can then be collected.
    links.onReceive(new ClosedPart(links, hasDecided ? decision.join() : Value.BOTTOM));
    closed();
    decision.completeExceptionally(why);
  }

  final boolean isAttempting() {
    return attempt != null;
  }

  /** The value to propose if none was found; ⊥ if there is none. */
  final Value input() {
    return input;
  }

  /**
   * The lanes to the memories that have not refused the region. The others count as crashed:
   * otherwise their naks could end every attempt.
   */
  final List<Lane> lanes() {
    if (lanes.isEmpty() || !rules.awaitsStragglers()) {
      List<Lane> fresh = new ArrayList<>();
      for (int memory = 1; memory <= process.memories(); memory++) {
        fresh.add(new Lane(process.memory(memory)));
      }
      lanes = fresh;
    }
    return lanes.stream().filter(lane -> refusal(lane.number()) == null).toList();
  }

  private @Nullable String refusal(int memory) {
    return region == null ? null : process.memory(memory).refusal(region);
  }

  /** Closes this part, and returns true, if the memories' refusals leave no quorum. */
  private boolean closeIfRefused() {
    int refusals = 0;
    for (int memory = 1; memory <= process.memories(); memory++) {
      String refusal = refusal(memory);
      if (refusal != null && ++refusals > spareMemories) {
        close(Instances.refused(instance.number(), refusal));
        return true;
      }
    }
    return false;
  }

  private void want(Value proposed) {
    if (isClosed) {
      return;
    }
    if (input.isBottom()) {
      input = proposed;
    }
    boolean first = !wanted;
    wanted = true;
    if (first) {
      nudgeNanos = instance.timing().askNanos();
      nudgeLater();
    }
    if (first || !proposed.isBottom()) {
      advance(false);
    }
  }

  private void leaderChanged() {
    nudgeNanos = instance.timing().askNanos();
    advance(false);
  }

  private void nudgeLater() {
    if (!decision.isDone()) {
      nudge =
          process
              .clock()
              .after(
                  nudgeNanos,
                  () -> {
                    nudgeNanos = Math.min(2 * nudgeNanos, instance.timing().askNanosMax());
                    advance(true);
                    nudgeLater();
                  });
    }
  }

  /**
   * Asks the leader for the decision, or starts an attempt if this process is the leader.
   *
   * @param nudged whether some time has passed. An attempt is then due even without a value to
   *     propose: another process may have had one accepted and crashed
   */
  private void advance(boolean nudged) {
    if (decision.isDone() || !wanted) {
      return;
    }
    int leader = leader();
    if (leader != process.self()) {
      if (leader != 0) {
        links.send(leader, new LearningMessage.Ask(input).encode());
      }
    } else if (!closeIfRefused()
        && attempt == null
        && pause == null
        && (nudged || !input.isBottom())) {
      attempts++;
      highestSeen = Proposals.after(highestSeen, process.self(), process.processes());
      Attempt next = newAttempt(highestSeen);
      attempt = next;
      next.begin(!input.isBottom() && rules.mayOmitPhase1(process.self(), attempts, firstRun));
    }
  }

  /** The leader for this instance. Safety does not depend on it. */
  private int leader() {
    int named = omega.leader();
    return named != 0 && closedOthers.contains(named) ? process.self() : named;
  }

  private void received(int from, LearningMessage message) {
    if (isClosed) {
      return; // An early message was already on its way to this receiver. Questions are repeated.
    }
    if (message instanceof LearningMessage.Decided decided) {
      learn(decided.value());
    } else if (message instanceof LearningMessage.Closed) {
      closedOthers = closedOthers.union(ProcessSet.of(from));
      advance(false);
    } else if (message instanceof LearningMessage.Ask ask) {
      if (decision.isDone()) {
        links.send(from, new LearningMessage.Decided(decision.join()).encode());
      } else {
        // Only the first question makes a process that does not lead ask its own leader at once;
        // later ones wait for its next nudge. Otherwise two processes that each believe the other
        // leads would send questions back and forth forever.
        boolean leads = leader() == process.self();
        if (input.isBottom()) {
          input = ask.input();
        }
        if (leads || !wanted) {
          want(input);
        }
      }
    }
  }

  private void learn(Value value) {
    stopAttempts();
    decision.complete(value);
  }

  private void stopAttempts() {
    if (attempt != null) {
      attempt.end();
    }
    if (pause != null) {
      pause.cancel();
      pause = null;
    }
    if (nudge != null) {
      nudge.cancel();
      nudge = null;
    }
  }

  /**
   * One attempt to decide under one proposal number. Answers that arrive after it is over are
   * ignored. Even an acknowledgement that completes the quorum must not decide then: a rival may
   * already have read the slot without the value.
   */
  abstract class Attempt {
    final long proposal;
    private boolean over;

    Attempt(long proposal) {
      this.proposal = proposal;
    }

    /** Begins with phase 1, or with phase 2 if phase 1 may be skipped. */
    abstract void begin(boolean omitsPhase1);

    final boolean isOver() {
      return over;
    }

    /** Decides, unless the attempt is over, and tells the others. */
    final void decide(Value value) {
      if (!over) {
        learn(value);
        links.broadcast(new LearningMessage.Decided(value).encode());
      }
    }

    /** Gives up in favour of a rival; tries again after a while, if Ω still names this process. */
    final void giveUp() {
      if (!over) {
        end();
        Instance.Timing timing = instance.timing();
        long wait =
            Proposals.backoffNanos(
                process.coin(), attempts - 1, timing.retryNanos(), timing.retryNanosMax());
        pause =
            process
                .clock()
                .after(
                    wait,
                    () -> {
                      pause = null;
                      advance(false);
                    });
      }
    }

    /** Ends the attempt without scheduling another one. */
    final void end() {
      over = true;
      attempt = null;
      forget();
    }

    /**
     * Releases the state that only a running attempt needs. Pending operations may keep the attempt
     * itself in memory for as long as a remote memory does not answer.
     */
    abstract void forget();

    /** The number of this attempt. */
    public final long proposal() {
      return proposal;
    }

    /** Records a number in use, so that the next attempt has a higher one. */
    final void seen(long number) {
      highestSeen = Math.max(highestSeen, number);
    }

    /** Wraps a step, so that it is skipped once this attempt has ended. */
    final Runnable unlessOver(Runnable step) {
      return () -> {
        if (!over) {
          step.run();
        }
      };
    }

    /**
     * Takes the highest number that an earlier run of this process has used at an agent. Then runs
     * {@code then}, or gives up if the earlier run may have used this attempt's number.
     */
    final LongConsumer unlessUsed(Runnable then) {
      return used -> {
        seen(used);
        if (!over) {
          if (rules.isUsed(used, proposal)) {
            giveUp();
          } else {
            then.run();
          }
        }
      };
    }

    /** Records a number from a slot or promise; gives up if it is higher than the attempt's. */
    final boolean isOutrunBy(long minProposal) {
      seen(minProposal);
      if (rules.isOutrun(minProposal, proposal)) {
        giveUp();
        return true;
      }
      return false;
    }
  }
}
