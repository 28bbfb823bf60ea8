package org.remora.byzantine;

import org.remora.byzantine.broadcast.TrustedLinks;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.paxos.LocalEvent;
import org.remora.byzantine.paxos.PaxosProtocol;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Robust Backup [ABGMZ19, section 4.1]: Paxos whose messages travel over {@link TrustedLinks}. It
 * solves weak Byzantine agreement (see {@link ByzantineConsensus}) with n ≥ 2·f + 1 processes. The
 * receivers on these links reject every message that Paxos would not have sent. So a Byzantine
 * process can do no more harm than a crashed one, and Paxos tolerates crashes of a minority.
 */
final class RobustBackup extends Participant {
  /** Has no fast path. */
  static final AlgorithmType TYPE =
      new AlgorithmType(Bounds.of(2, 2, 32), false, true, false, RobustBackup::new);

  private boolean proposed;
  private boolean wanted;

  RobustBackup(
      ProcessContext process, Omega omega, ByzantineInstance instance, ByzantineRules rules) {
    super(ByzantineAlgorithm.ROBUST_BACKUP, process, omega, instance, rules);
  }

  @Override
  void start() {
    link(replayed ->
        new PaxosProtocol(
            replayed,
            context.instance(),
            context.rules(),
            value -> backupDecided(replayed.self(), value)));
  }

  @Override
  void want(Value value, int priority) {
    if (!value.isBottom() && !proposed) {
      proposed = true;
      wanted = true;
      local(new LocalEvent.Input(value, 0, Value.EMPTY));
    } else if (!wanted) {
      wanted = true;
      local(new LocalEvent.Want());
    }
  }
}
