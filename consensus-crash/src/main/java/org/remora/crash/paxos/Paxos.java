package org.remora.crash.paxos;

import java.util.Optional;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Paxos over messages [Lamport 1998]: n ≥ 2·f_P + 1 processes tolerate f_P crashes, and no memories
 * are needed. A stable leader decides after 4 network delays. Process 1 skips phase 1 in its very
 * first ballot, so that ballot takes only 2 delays. Below, "current" is the value that process p
 * proposes.
 *
 * <pre>
 * process p runs a ballot:
 *   phase 1 (process 1 skips it in its very first ballot):
 *     ask all acceptors to prepare;  wait for a majority of promises;  on a rejection, give up
 *     current ← the value of the highest accepted proposal in a promise, if there is one
 *   phase 2:
 *     ask all acceptors to accept current;  on a rejection, give up
 *     when a majority has accepted, decide current
 * </pre>
 */
public final class Paxos extends SingleDecree {
  /** Needs no memories. */
  public static final AlgorithmType TYPE =
      new AlgorithmType(Bounds.of(2, 0, 2), (instance, processes) -> Optional.empty(), Paxos::new);

  private final Acceptors acceptors;

  Paxos(ProcessContext process, Omega omega, Instance instance, PaxosRules rules) {
    super(process, omega, instance, rules);
    acceptors = new Acceptors(process, instance, rules, 0);
  }

  @Override
  void started() {
    acceptors.start();
  }

  @Override
  void closed() {
    acceptors.dropProposer();
  }

  @Override
  Attempt newAttempt(long proposal) {
    return new Ballot(proposal);
  }

  private final class Ballot extends Attempt implements Acceptors.Proposer {
    private final int quorum = rules.quorum(process.processes());

    /** Processes, not messages: a process that answers twice counts once. */
    private ProcessSet promised = ProcessSet.none();

    private ProcessSet accepted = ProcessSet.none();
    private Slot highest = Slot.NONE;
    private Value current = Value.BOTTOM;

    Ballot(long proposal) {
      super(proposal);
    }

    @Override
    void begin(boolean omitsPhase1) {
      if (omitsPhase1) {
        phase2(input());
      } else {
        acceptors.prepare(this);
      }
    }

    @Override
    public void promised(int from, Slot slot) {
      if (isOver() || !current.isBottom()) {
        return;
      }
      promised = promised.union(ProcessSet.of(from));
      if (slot.acceptedProposal() > highest.acceptedProposal()) {
        highest = slot;
      }
      if (promised.size() == quorum) {
        Value chosen = rules.choose(highest, input());
        if (chosen.isBottom()) {
          end();
        } else {
          phase2(chosen);
        }
      }
    }

    private void phase2(Value chosen) {
      current = chosen;
      highest = Slot.NONE;
      acceptors.accept(this, chosen);
    }

    @Override
    public void accepted(int from) {
      if (isOver()) {
        return;
      }
      accepted = accepted.union(ProcessSet.of(from));
      if (accepted.size() == quorum) {
        decide(current);
      }
    }

    @Override
    void forget() {
      promised = ProcessSet.none();
      accepted = ProcessSet.none();
      highest = Slot.NONE;
      current = Value.BOTTOM;
    }

    @Override
    public void rejected(long minProposal) {
      seen(minProposal);
      giveUp();
    }
  }
}
