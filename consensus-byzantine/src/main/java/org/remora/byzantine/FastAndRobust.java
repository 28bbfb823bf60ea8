package org.remora.byzantine;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.cheapquorum.CheapQuorum;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.paxos.LocalEvent;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Fast &amp; Robust [ABGMZ19, section 4.2]: Byzantine agreement that decides in 2 message delays in
 * the common case. It uses signatures and shared memories with write permissions, and therefore
 * needs only n ≥ 2·f + 1 processes.
 *
 * <p>It first runs {@link CheapQuorum}, a fast path in which one process is the leader and the
 * others are followers. A process may give up on the fast path ("panic"), for example after a
 * timeout. Cheap Quorum then aborts at that process and returns a value. The process proposes that
 * value in Preferential Paxos, a backup algorithm that prefers values of high priority. There, a
 * value has the highest priority if it comes with the signatures of all processes (a proof of
 * unanimity). It has the second highest if it comes with the leader's signature only.
 *
 * <pre>
 * propose(v):  run Cheap Quorum on v
 *              if it decides: decide; keep taking part, and keep polling for others' panics
 *              if it aborts with (value, priority, evidence): run Preferential Paxos on that
 * </pre>
 *
 * <p><b>Agreement.</b> Suppose a correct process decided v in Cheap Quorum. Then {@link
 * CheapQuorum} guarantees:
 *
 * <ul>
 *   <li>If that process is a follower, every correct process that aborts has a proof of unanimity
 *       for v. No other value has such a proof.
 *   <li>If that process is the leader, every correct process that aborts has v, signed by the
 *       leader and perhaps by others. No other value has the leader's signature.
 * </ul>
 *
 * <p>Either way an input with another value has a lower priority than the input of every correct
 * process. Each process waits for n − f inputs, and at least one of them is from a correct process.
 * The process adopts the input of highest priority, so Preferential Paxos can only decide v.
 *
 * <p>A process that has decided still joins Preferential Paxos after a panic, with its value and
 * evidence. Otherwise the others could wait for n − f inputs forever.
 *
 * <p>This class can also run Cheap Quorum alone, without Preferential Paxos.
 */
final class FastAndRobust extends Participant implements CheapQuorum.Listener {
  /** The fast path alone: it decides or aborts, whatever the other processes do. */
  static final AlgorithmType CHEAP_QUORUM =
      new AlgorithmType(
          Bounds.of(1, 2, 2),
          true,
          false,
          false,
          (process, omega, instance, rules) ->
              new FastAndRobust(process, omega, instance, false, rules));

  /** The fast path with its backup. */
  static final AlgorithmType TYPE =
      new AlgorithmType(
          Bounds.of(2, 2, 2),
          true,
          true,
          false,
          (process, omega, instance, rules) ->
              new FastAndRobust(process, omega, instance, true, rules));

  private final CheapQuorum cheapQuorum;
  private final boolean hasBackup;
  private Value fastDecision = Value.BOTTOM;
  private @Nullable PanicReason panic;
  private @Nullable Abort abort;

  private boolean inBackup;

  private boolean joined;

  FastAndRobust(
      ProcessContext process,
      Omega omega,
      ByzantineInstance instance,
      boolean hasBackup,
      ByzantineRules rules) {
    super(
        hasBackup ? ByzantineAlgorithm.FAST_AND_ROBUST : ByzantineAlgorithm.CHEAP_QUORUM,
        process,
        omega,
        instance,
        rules);
    this.hasBackup = hasBackup;
    cheapQuorum = new CheapQuorum(context, this);
  }

  @Override
  void start() {
    cheapQuorum.start();
  }

  @Override
  void stop() {
    cheapQuorum.stop();
  }

  @Override
  void want(Value value, int priority) {
    cheapQuorum.want(value);
    if (inBackup) {
      join();
    }
  }

  @Override
  public void decided(Value value) {
    fastDecision = value;
    decide(Report.Path.FAST, value);
  }

  @Override
  public void panicked(PanicReason reason) {
    panic = reason;
  }

  @Override
  public void aborted(@Nullable Abort with) {
    abort = context.rules().claim(with);
    context
        .process()
        .mark(
            (hasBackup ? "enters the backup" : "aborts")
                + (with == null ? "" : " with " + with.value()));
    if (hasBackup) {
      link(PreferentialPaxos.maker(this, CheapQuorum.priorities(context)));
      inBackup = true;
      join();
    } else {
      fail(new AbortedException(panic == null ? PanicReason.OTHERS_PANIC : panic, with));
    }
  }

  /**
   * Passes the input to Preferential Paxos once there is one. A proposal that comes after the abort
   * is still valid.
   */
  private void join() {
    if (abort == null && !cheapQuorum.input().isBottom()) {
      abort = CheapQuorum.bare(cheapQuorum.input());
    }
    if (abort != null && !joined) {
      joined = true;
      local(new LocalEvent.Input(abort.value(), abort.priority(), abort.evidence()));
    }
  }

  @Override
  Report reported(Report soFar) {
    return new Report(
        soFar.path(),
        panic,
        abort,
        fastDecision,
        soFar.backupDecision(),
        soFar.findings(),
        soFar.exhausted());
  }
}
