package org.remora.group;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.Replica;
import org.remora.group.DecisionTable.Answered;
import org.remora.group.DecisionTable.Forget;
import org.remora.group.DecisionTable.Propose;
import org.remora.group.DecisionTable.Read;
import org.remora.group.decisions.CallQueue;
import org.remora.group.decisions.ExitBarrier;
import org.remora.log.Origin;
import org.remora.log.internal.MemberName;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.LoopFuture;
import org.slf4j.LoggerFactory;

/**
 * Any number of single decisions, each under a name, at one member of a {@link Group}. They run on
 * the group's log in either fault model, and are as durable as that log. Thread-safe.
 *
 * <ul>
 *   <li><b>Agreement.</b> The first proposal of a name in the log is its decision. Every proposal
 *       and read of that name returns it, until it is forgotten.
 *   <li><b>Validity.</b> The decision is a value that a replica or client has proposed under that
 *       name. Among liars that may be a liar, with any value: {@link Decision#proposer} names it.
 *   <li><b>A forgotten name</b> is as one that was never used. A read finds nothing, and the next
 *       proposal makes a new decision with a higher {@link Decision#id}. So forget a decision only
 *       when no process will propose to it any more.
 * </ul>
 *
 * <p>Any number of calls may be unanswered; they wait on this member's heap. Calls with the same
 * name take effect in their order. Futures have no timeout, complete on the event loop, and fail as
 * those of {@link Replicated} do. Cancelling one does not withdraw its call. A name with its value
 * must fit into one command of the log; otherwise the future fails with an {@link
 * IllegalArgumentException}.
 */
public final class Decisions implements AutoCloseable {
  /**
   * The service behind the decisions, for a {@link TestGroup}, a {@link MemberStarter} with
   * options, a learner or a client. {@link DecisionTable} has its requests.
   */
  public static final Service<DecisionTable> SERVICE =
      Service.of(DecisionTable::new, DecisionTable.REQUESTS.toArray(Class<?>[]::new));

  /** The log is full only if the application also submits commands at the same member. */
  private static final Duration ROOM_WAIT = Duration.ofDays(1);

  /**
   * The bytes of entries in the crash log's ring. Forgotten decisions stay there until they are
   * overwritten. A ring with the usual bounds would take 16 to 128 MiB of each heap.
   */
  private static final long RING_BYTES = 4 << 20;

  private static final long SUCCESSOR_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration WAIT_MAX = Duration.ofDays(365);

  private final Replicated<DecisionTable> member;
  private final CallQueue calls;

  Decisions(Replicated<DecisionTable> member) {
    this.member = member;
    calls = new CallQueue(member.node());
  }

  /** The decisions at a running member or learner of {@link #SERVICE}. Closing them closes it. */
  public static Decisions of(Replicated<DecisionTable> member) {
    if (member.log() instanceof Replica replica) {
      member.node().execute(() -> replica.limitRingBytes(RING_BYTES));
    }
    return member.decisions();
  }

  /** The member, for its health, its backups and {@link Member#awaitReady}. */
  public Replicated<DecisionTable> member() {
    return member;
  }

  /**
   * Proposes a value. On the Byzantine log the future fails if a new decision would exceed this
   * sender's {@linkplain DecisionTable#limitSenders limit}.
   *
   * @return the decision, which may be another process's value
   * @throws IllegalArgumentException if the value is ⊥
   */
  public CompletableFuture<Decision> propose(String name, Value value) {
    Propose command = new Propose(name, value, isLearner() ? 0 : member.number());
    return calls.add(name, () -> member.submit(command, ROOM_WAIT));
  }

  /** Proposes a text, as UTF-8. */
  public CompletableFuture<Decision> propose(String name, String text) {
    return propose(name, Value.of(text));
  }

  /** Reads a decision linearizably, without proposing; empty if the name has none now. */
  public CompletableFuture<Optional<Decision>> read(String name) {
    Read query = new Read(name);
    return calls.add(name, () -> member.read(query));
  }

  /**
   * Asks to forget the decision that this member has got from {@link #propose}, in this run or an
   * earlier one; see {@link #forget(Decision)}. If the name has a decision to which this member has
   * not proposed, the future fails and nothing changes, because that may be a later decision.
   *
   * @return whether the decision is gone; true also if the name has none
   * @throws IllegalStateException at a learner
   */
  public CompletableFuture<Boolean> forget(String name) {
    checkMayForget();
    Answered query = new Answered(Objects.requireNonNull(name, "name"), member.number());
    // The command names the id, so it is harmless if it takes effect late, even after a restart.
    return calls.add(
        name,
        () ->
            member
                .read(query)
                .thenCompose(id ->
                    id == 0
                        ? CompletableFuture.completedFuture(true)
                        : member.submit(new Forget(name, id), ROOM_WAIT)));
  }

  /**
   * Asks to forget exactly this decision, and never a later one of its name. On the crash log one
   * member's request is enough. On the Byzantine log f + 1 replicas must ask, so that liars alone
   * forget nothing. A program in which every member asks works on both.
   *
   * @return whether the decision is gone; false while more replicas must ask
   * @throws IllegalStateException at a learner
   */
  public CompletableFuture<Boolean> forget(Decision decision) {
    checkMayForget();
    Forget command = new Forget(decision.name(), decision.id());
    return calls.add(decision.name(), () -> member.submit(command, ROOM_WAIT));
  }

  private void checkMayForget() {
    if (isLearner()) {
      throw new IllegalStateException(
          "a learner cannot forget a decision: forget it at the replicas");
    }
  }

  private boolean isLearner() {
    return member.log().origin().kind() == Origin.Kind.CLIENT;
  }

  /**
   * Serves the other members until all have called this method, and then closes. Use it in a
   * program that ends after its decisions: the members are the group, so a slower one gets no
   * decision once the others have left. Wait for this member's own futures first. A learner closes
   * at once.
   *
   * @param timeout the longest wait for members that are slow, dead or lying. It begins again after
   *     a change of a Byzantine group's machines
   * @return whether all members were done; otherwise a warning names the others
   * @throws ClosedReplicaException if this member has stopped, or if a change of machines has not
   *     ended a minute after the timeout
   * @throws IllegalStateException on the event loop
   */
  public boolean closeTogether(Duration timeout) throws InterruptedException {
    LoopFuture.checkMayWait(member.node());
    long nanos = Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(timeout), WAIT_MAX.toNanos()));
    try {
      ProcessSet missing = isLearner() ? ProcessSet.none() : awaitOthers(nanos);
      if (!missing.isEmpty()) {
        LoggerFactory.getLogger(Member.class)
            .warn(
                "{} leaves although the members {} are not done. They get decisions only"
                    + " while enough members run",
                MemberName.of(member.log()),
                missing.stream().boxed().toList());
      }
      return missing.isEmpty();
    } catch (ExecutionException e) {
      throw new ClosedReplicaException(member.failure().orElse(String.valueOf(e.getCause())));
    } finally {
      close();
    }
  }

  /** The wait begins again after a change of machines, because a new member needs this one. */
  private ProcessSet awaitOthers(long nanos) throws InterruptedException, ExecutionException {
    var missing = member.lifetime.query(parts -> ExitBarrier.say(new Member(parts), nanos));
    while (true) {
      MemberParts before = member.parts();
      try {
        return missing.get(nanos + SUCCESSOR_NANOS, TimeUnit.NANOSECONDS);
      } catch (TimeoutException late) {
        if (before.equals(member.parts())) {
          throw new ClosedReplicaException("its log has ended, and the successor has not begun");
        }
      }
    }
  }

  /** Stops the member at once, as {@link Member#close} does. Unanswered calls fail. */
  @Override
  public void close() {
    member.close();
  }
}
