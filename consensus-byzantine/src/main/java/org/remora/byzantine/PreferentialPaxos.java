package org.remora.byzantine;

import org.remora.byzantine.broadcast.Protocol;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Context;
import org.remora.byzantine.common.PriorityRule;
import org.remora.byzantine.paxos.LocalEvent;
import org.remora.byzantine.paxos.PreferentialProtocol;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Runs Preferential Paxos [ABGMZ19, section 4.2] at one process. In this Byzantine agreement
 * algorithm, each process proposes a value with a priority. The decision is one of the f + 1
 * proposals of highest priority, where f is the number of Byzantine processes to tolerate. {@link
 * PreferentialProtocol} has the algorithm.
 */
final class PreferentialPaxos extends Participant {
  /** Believes the priorities that processes claim. */
  static final AlgorithmType TYPE =
      new AlgorithmType(Bounds.of(2, 2, 44), false, true, true, PreferentialPaxos::new);

  private boolean proposed;

  PreferentialPaxos(
      ProcessContext process, Omega omega, ByzantineInstance instance, ByzantineRules rules) {
    super(ByzantineAlgorithm.PREFERENTIAL_PAXOS, process, omega, instance, rules);
  }

  @Override
  void start() {
    link(maker(this, PriorityRule.CLAIMED));
  }

  /**
   * Makes the protocol that {@code participant} runs for itself, and replays for every other
   * process.
   */
  static Protocol.Maker maker(Participant participant, PriorityRule priorities) {
    Context context = participant.context;
    return replayed ->
        new PreferentialProtocol(
            replayed,
            context.instance(),
            priorities,
            context.rules(),
            adopted -> {
              if (replayed.self() == context.process().self()) {
                context.process().mark("adopts " + adopted);
              }
            },
            value -> participant.backupDecided(replayed.self(), value),
            liar -> context.findings().record(liar, Finding.Guilt.FALSE_PRIORITY, 0));
  }

  @Override
  void want(Value value, int priority) {
    if (!value.isBottom() && !proposed) {
      proposed = true;
      local(new LocalEvent.Input(value, priority, Value.EMPTY));
    }
  }
}
