package org.remora.crash.paxos;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;

/**
 * Protected Memory Paxos [ABGMZ19, section 5.1]: n ≥ f_P + 1 processes, m ≥ 2·f_M + 1 memories, and
 * a decision after 2 network delays in the common case. Up to f_P processes and f_M memories may
 * crash.
 *
 * <p>Each memory holds a {@link Slot} per process: (minProposal, accepted proposal, value). Below,
 * a dash means no accepted proposal, ⊥ means no value, a nak is a memory's refusal, and "current"
 * is the value that process p proposes.
 *
 * <pre>
 * process p makes an attempt with the number "proposal":
 *   phase 1 (process 1 skips it in its very first attempt):
 *     at every memory in parallel:
 *       change the permission, so that p is the sole writer
 *       write slot[p] = (proposal, –, ⊥);  on a nak, give up
 *       read slot[q] for every process q
 *     wait until a majority of the memories has finished all three steps
 *     if a slot has minProposal > proposal, give up
 *     current ← the value of the highest accepted proposal read, if there is one
 *   phase 2:
 *     at every memory in parallel: write slot[p] = (proposal, proposal, current)
 *     on a nak, give up
 *     when a majority of the memories has acknowledged the write, decide current
 * </pre>
 *
 * <p>The leader needs no read after the write of phase 2: if a rival had taken the permission, that
 * write would get a nak. Proof: let a majority acknowledge p's write of v at proposal b, and let q
 * begin phase 1 with b' > b. The two majorities share a memory. There, p wrote before q acquired
 * the permission, or else p's write would have been rejected. Because q reads after it acquired the
 * permission, it finds (b, b, v) in p's slot, or a value accepted under a number between b and b',
 * which by induction is v too.
 *
 * <p>A slow memory may still be in phase 1 when the majority has finished it. That memory gets the
 * write of phase 2 only after it has finished phase 1. If its slots show a higher proposal number,
 * p gives up the attempt.
 */
public final class ProtectedMemoryPaxos extends SingleDecree {
  /** One process at a time may write. */
  public static final AlgorithmType TYPE =
      new AlgorithmType(
          Bounds.of(1, 2, 2),
          (instance, processes) -> Optional.of(ProtectedSlots.region(instance, processes)),
          ProtectedMemoryPaxos::new);

  private final ProtectedSlots slots;

  ProtectedMemoryPaxos(ProcessContext process, Omega omega, Instance instance, PaxosRules rules) {
    super(process, omega, instance, rules);
    slots = new ProtectedSlots(process, instance, rules);
  }

  @Override
  Attempt newAttempt(long proposal) {
    return new MemoryAttempt(proposal);
  }

  private final class MemoryAttempt extends Attempt {
    private final int quorum = rules.quorum(process.memories());

    /** The lanes where phase 1 has ended, by memory. */
    private final SortedMap<Integer, Lane> prepared = new TreeMap<>();

    private Slot highest = Slot.NONE;
    private Value current = Value.BOTTOM;
    private int acks;

    MemoryAttempt(long proposal) {
      super(proposal);
    }

    @Override
    void begin(boolean omitsPhase1) {
      if (omitsPhase1) {
        current = input();
        lanes().forEach(each -> each.begin(this::accept));
      } else {
        lanes().forEach(each -> each.begin(this::prepare));
      }
    }

    private void prepare(Lane lane) {
      Runnable write = () -> announce(lane, () -> read(lane, () -> prepared(lane)));
      if (rules.takesPermissionBeforeReading()) {
        slots.takePermission(lane, unlessOver(write));
      } else {
        read(
            lane,
            () ->
                slots.takePermission(lane, unlessOver(() -> announce(lane, () -> prepared(lane)))));
      }
    }

    private void announce(Lane lane, Runnable then) {
      Runnable write =
          () -> slots.write(lane, Slot.promised(proposal), unlessOver(then), this::giveUp);
      slots.recall(lane, unlessUsed(write), this::giveUp);
    }

    private void read(Lane lane, Runnable then) {
      slots.read(
          lane,
          read -> {
            if (isOver() || read.stream().anyMatch(slot -> isOutrunBy(slot.minProposal()))) {
              return;
            }
            Slot found = Slot.highest(read);
            if (current.isBottom() && found.acceptedProposal() > highest.acceptedProposal()) {
              highest = found;
            }
            then.run();
          },
          this::giveUp);
    }

    private void prepared(Lane lane) {
      if (!current.isBottom()) {
        if (rules.acceptsOnlyWherePrepared()) {
          accept(lane);
        }
        return;
      }
      prepared.put(lane.number(), lane);
      if (prepared.size() < quorum) {
        return;
      }
      current = rules.choose(highest, input());
      if (current.isBottom()) {
        end();
      } else if (rules.acceptsOnlyWherePrepared()) {
        prepared.values().forEach(this::accept);
      } else {
        lanes()
            .forEach(each -> each.begin(l -> slots.takePermission(l, unlessOver(() -> accept(l)))));
      }
      // The rest of the attempt needs neither.
      prepared.clear();
      highest = Slot.NONE;
    }

    private void accept(Lane lane) {
      slots.write(
          lane,
          Slot.accepted(proposal, current),
          unlessOver(() -> {
            if (++acks == quorum) {
              decide(current);
            }
          }),
          this::giveUp);
    }

    @Override
    void forget() {
      prepared.clear();
      highest = Slot.NONE;
      current = Value.BOTTOM;
      acks = 0;
    }
  }
}
