package org.remora.crash.paxos;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;

/**
 * Aligned Paxos [ABGMZ19, section 5.2]: both the n processes and the m memories vote, and are
 * called agents. A decision needs a majority of the n + m agents, in any mix. As long as a majority
 * of the agents is alive, it does not matter which agents crash: they may include all memories, or
 * most processes. A decision takes 2 network delays in the common case.
 *
 * <p>Each memory holds a {@link Slot} per process: (minProposal, accepted proposal, value). Below,
 * a dash means no accepted proposal, ⊥ means no value, a nak is a memory's refusal, and "current"
 * is the value that process p proposes.
 *
 * <pre>
 * process p makes an attempt with the number "proposal":
 *   phase 1 (process 1 skips it in its very first attempt):
 *     ask every process to prepare, and at every memory in parallel:
 *       make p the sole writer;  write slot[p] = (proposal, –, ⊥);  read every slot
 *     wait for a majority of all agents
 *     on a rejection, a nak or a slot with a higher minProposal, give up
 *     current ← the value of the highest accepted proposal found, if there is one
 *   phase 2:
 *     ask every process to accept current, and at every memory that finished phase 1:
 *       write slot[p] = (proposal, proposal, current)
 *     on a rejection or a nak, give up
 *     when a majority of all agents has accepted, decide current
 * </pre>
 *
 * <p>Two majorities share an agent. If that agent is a process, the usual Paxos argument applies:
 * after a prepare, the process rejects all lower proposal numbers. If the agent is a memory, a
 * rival proposer must take the write permission there before it reads. So either p's write of phase
 * 2 came first and the rival reads it, or that write gets a nak. {@link ProtectedMemoryPaxos} has
 * the full proof. Proposal numbers are unique across both kinds of agents.
 */
public final class AlignedPaxos extends SingleDecree {
  /** Processes and memories vote alike. */
  public static final AlgorithmType TYPE =
      new AlgorithmType(
          new Bounds(2, 2, true, 2),
          (instance, processes) -> Optional.of(ProtectedSlots.region(instance, processes)),
          AlignedPaxos::new);

  private final Acceptors acceptors;
  private final ProtectedSlots slots;

  /** Null without a check for a restart. */
  private @Nullable RunMarks marks;

  AlignedPaxos(ProcessContext process, Omega omega, Instance instance, PaxosRules rules) {
    super(process, omega, instance, rules);
    acceptors = new Acceptors(process, instance, rules, process.memories());
    slots = new ProtectedSlots(process, instance, rules);
  }

  @Override
  void started() {
    acceptors.start();
    RestartCheck check = acceptors.restartCheck();
    if (check != null) {
      marks = new RunMarks(process, instance.timing(), slots, lanes(), check);
      if (isAttempting()) { // The task of propose() may have run first.
        marks.attemptBegins();
      }
      check.onMarksNeeded(marks::writeSoon);
      marks.writeSoon();
      for (int m = 1; m <= process.memories(); m++) {
        int memory = m;
        slots.readOwn(process.memory(memory), written -> acceptors.ownSlotRead(memory, written));
      }
    }
  }

  @Override
  void closed() {
    acceptors.dropProposer();
  }

  @Override
  Attempt newAttempt(long proposal) {
    return new AgentsAttempt(proposal);
  }

  private final class AgentsAttempt extends Attempt implements Acceptors.Proposer {
    private final int quorum = rules.quorum(process.processes() + process.memories());

    private ProcessSet promised = ProcessSet.none();

    /** The lanes where phase 1 has ended, by memory. */
    private final SortedMap<Integer, Lane> prepared = new TreeMap<>();

    private Slot highest = Slot.NONE;

    /** ⊥ until phase 2 has begun. */
    private Value current = Value.BOTTOM;

    private ProcessSet accepted = ProcessSet.none();
    private int acks;

    AgentsAttempt(long proposal) {
      super(proposal);
    }

    @Override
    void begin(boolean omitsPhase1) {
      if (marks != null) {
        marks.attemptBegins();
      }
      if (omitsPhase1) {
        current = input();
        lanes().forEach(each -> each.begin(this::accept));
        acceptors.accept(this, current);
      } else {
        lanes().forEach(each -> each.begin(this::prepare));
        acceptors.prepare(this);
      }
    }

    private void prepare(Lane lane) {
      if (rules.takesPermissionBeforeReading()) {
        takePermission(lane, () -> announce(lane, () -> read(lane, () -> prepared(lane))));
      } else {
        read(lane, () -> takePermission(lane, () -> announce(lane, () -> prepared(lane))));
      }
    }

    private void takePermission(Lane lane, Runnable then) {
      slots.takePermission(lane, unlessOver(then));
    }

    private void announce(Lane lane, Runnable then) {
      Runnable written =
          () -> {
            acceptors.ownSlotWritten(lane.number());
            unlessOver(then).run();
          };
      Runnable write = () -> slots.write(lane, Slot.promised(proposal), written, this::giveUp);
      // The check for a restart must not take this run's write for one of an earlier run.
      LongConsumer recalled = unlessUsed(write);
      slots.recall(
          lane,
          used -> {
            acceptors.ownSlotRead(lane.number(), used > 0);
            recalled.accept(used);
          },
          this::giveUp);
    }

    private void read(Lane lane, Runnable then) {
      slots.read(
          lane,
          read -> {
            if (!isOver() && read.stream().noneMatch(slot -> isOutrunBy(slot.minProposal()))) {
              found(Slot.highest(read));
              then.run();
            }
          },
          this::giveUp);
    }

    private void prepared(Lane lane) {
      if (current.isBottom()) {
        prepared.put(lane.number(), lane);
        choose();
      } else if (rules.acceptsOnlyWherePrepared()) {
        accept(lane);
      }
    }

    @Override
    public void promised(int from, Slot slot) {
      if (!isOver() && current.isBottom()) {
        promised = promised.union(ProcessSet.of(from));
        found(slot);
        choose();
      }
    }

    private void found(Slot slot) {
      if (current.isBottom() && slot.acceptedProposal() > highest.acceptedProposal()) {
        highest = slot;
      }
    }

    private void choose() {
      if (promised.size() + prepared.size() < quorum) {
        return;
      }
      current = rules.choose(highest, input());
      if (current.isBottom()) {
        end();
        return;
      }
      if (rules.acceptsOnlyWherePrepared()) {
        prepared.values().forEach(this::accept);
      } else {
        lanes().forEach(each -> each.begin(lane -> takePermission(lane, () -> accept(lane))));
      }
      // The rest of the attempt needs none of these.
      prepared.clear();
      promised = ProcessSet.none();
      highest = Slot.NONE;
      acceptors.accept(this, current);
    }

    private void accept(Lane lane) {
      slots.write(
          lane,
          Slot.accepted(proposal, current),
          unlessOver(() -> {
            acks++;
            decideOnQuorum();
          }),
          this::giveUp);
    }

    @Override
    public void accepted(int from) {
      if (!isOver()) {
        accepted = accepted.union(ProcessSet.of(from));
        decideOnQuorum();
      }
    }

    @Override
    void forget() {
      if (marks != null) {
        marks.attemptEnded();
      }
      prepared.clear();
      promised = ProcessSet.none();
      highest = Slot.NONE;
      current = Value.BOTTOM;
      accepted = ProcessSet.none();
      acks = 0;
    }

    private void decideOnQuorum() {
      if (accepted.size() + acks >= quorum) {
        decide(current);
      }
    }

    @Override
    public void rejected(long minProposal) {
      seen(minProposal);
      giveUp();
    }
  }
}
