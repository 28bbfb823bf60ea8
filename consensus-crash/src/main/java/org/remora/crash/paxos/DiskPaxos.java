package org.remora.crash.paxos;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.crash.internal.Instances;
import org.remora.memory.LegalChange;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;
import org.remora.memory.registers.OwnSlot;

/**
 * Disk Paxos [GL03]: n ≥ f_P + 1 processes, m ≥ 2·f_M + 1 memories with static permissions, and a
 * decision after 4 network delays in the common case. Up to f_P processes and f_M memories may
 * crash.
 *
 * <p>Each memory holds one block per process, with three fields: mbal is the highest ballot number
 * that the process has begun, inp is the process's value, and bal is the ballot in which the
 * process chose that value. Only the process itself writes its block.
 *
 * <pre>
 * process p runs a ballot:
 *   phase 1 (process 1 skips it in its very first ballot):
 *     at every memory: write p's block with the new mbal, then read every block
 *     wait for a majority of the memories;  if a block has a higher mbal, give up
 *     inp ← the inp of the block with the highest bal, if there is one;  bal ← mbal
 *   phase 2:
 *     at every memory: write p's block, then read every block
 *     wait for a majority of the memories;  if a block has a higher mbal, give up
 *     decide inp
 * </pre>
 *
 * <p>The majorities of any two ballots share a memory. There, each ballot writes its mbal before it
 * reads, so at least one ballot sees its rival: the lower ballot gives up, or the higher one adopts
 * the value found.
 *
 * <p>A related algorithm, Protected Memory Paxos, needs no read in phase 2. In that algorithm a
 * rival takes away the write permission, so the write itself fails.
 */
public final class DiskPaxos extends SingleDecree {
  /** Its permissions never change. */
  public static final AlgorithmType TYPE =
      new AlgorithmType(
          Bounds.of(1, 2, 4),
          (instance, processes) -> Optional.of(region(instance, processes)),
          DiskPaxos::new);

  private final Region region;

  /**
   * This process's block at every memory. The old block stays readable while the new one is
   * written: a rival that found neither would assume that the ballot never began.
   */
  private final LastingSlot ownSlot;

  /** The block that this process wrote last: bal and inp stay from ballot to ballot. */
  private Slot own = Slot.NONE;

  DiskPaxos(ProcessContext process, Omega omega, Instance instance, PaxosRules rules) {
    super(process, omega, instance, rules);
    region = region(instance, process.processes());
    ownSlot = new LastingSlot(process, region, rules);
  }

  /** The region that every memory holds: a slot for the block of each process, open to all. */
  static Region region(Instance instance, int processes) {
    return Region.of(
            Instances.region(instance),
            "blocks",
            OwnSlot.REGISTERS * processes,
            Slot.bytes(instance.valueBytes()),
            Permission.open(processes),
            LegalChange.NEVER)
        .withNotation(register -> Slot.decode(register).toString());
  }

  @Override
  Attempt newAttempt(long proposal) {
    return new Ballot(proposal);
  }

  private final class Ballot extends Attempt {
    private Slot highest = own;

    /** The current phase. Late answers to an earlier one can only end the ballot. */
    private @Nullable Phase phase;

    Ballot(long proposal) {
      super(proposal);
    }

    @Override
    void begin(boolean omitsPhase1) {
      if (omitsPhase1) {
        phase2(input());
      } else {
        own = new Slot(proposal, own.acceptedProposal(), own.value());
        begin(new Phase(true, this::endPhase1));
      }
    }

    private void begin(Phase next) {
      phase = next;
      next.begin();
    }

    private void endPhase1() {
      Value current = rules.choose(highest, input());
      highest = Slot.NONE;
      if (current.isBottom()) {
        end();
      } else {
        phase2(current);
      }
    }

    private void phase2(Value current) {
      own = Slot.accepted(proposal, current);
      begin(new Phase(rules.readsInPhase2(), () -> decide(current)));
    }

    @Override
    void forget() {
      highest = Slot.NONE;
      phase = null;
    }

    /** Writes this process's block to every memory and reads all blocks there, at a majority. */
    private final class Phase {
      private final Slot block = own;
      private final boolean reads;
      private final Runnable end;
      private int finished;

      Phase(boolean reads, Runnable end) {
        this.reads = reads;
        this.end = end;
      }

      void begin() {
        // At a memory that is still busy with phase 1, phase 2 begins when that operation has
        // ended.
        lanes().forEach(each -> each.begin(this::write));
      }

      private void write(Lane lane) {
        if (ownSlot.isRecalled(lane)) {
          writeBlock(lane);
        } else {
          ownSlot.recall(lane, unlessUsed(() -> writeBlock(lane)), () -> {});
        }
      }

      private void writeBlock(Lane lane) {
        ownSlot.write(
            lane,
            block,
            outcome -> {
              // Safety: a memory that lacks the region may get it before the read.
              if (!isOver() && outcome == Outcome.ACK) {
                if (reads) {
                  read(lane);
                } else {
                  finished(Slot.NONE);
                }
              }
            });
      }

      private void read(Lane lane) {
        lane.readRange(
            region,
            0,
            OwnSlot.REGISTERS * process.processes(),
            (outcome, registers) -> {
              if (isOver() || outcome != Outcome.ACK) {
                return;
              }
              List<Slot> blocks = registers.stream().map(Slot::decode).toList();
              if (blocks.stream().noneMatch(block -> isOutrunBy(block.minProposal()))) {
                finished(Slot.highest(blocks));
              }
            });
      }

      private void finished(Slot found) {
        if (phase != this) {
          return;
        }
        if (found.acceptedProposal() > highest.acceptedProposal()) {
          highest = found;
        }
        if (++finished == rules.quorum(process.memories())) {
          finished = 0;
          end.run();
        }
      }
    }
  }
}
