package org.remora.crash.paxos;

import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;
import org.remora.memory.registers.OwnSlot;

/**
 * Keeps this process's Paxos state at every memory, so that the values it has accepted survive its
 * restarts. That state is a {@link Slot}: the promised proposal number and the accepted value. A
 * slot is stored in two registers, which are written alternately.
 *
 * <p>The time from one start of the process to its end is called a <em>run</em>. An earlier run may
 * have decided a value without telling any other process. Then only this process's own slots hold
 * the value, at a majority of the memories. So if the process might have restarted, it reads its
 * own registers at a memory before it writes there ({@link #recall}). A memory that has served one
 * operation of a new run rejects all operations of earlier runs. So the contents read are final.
 * The rules for the current run are:
 *
 * <ul>
 *   <li>The next write does not go to the register with the newest content: if the write were
 *       interrupted halfway, that content would be lost.
 *   <li>When the current run writes a promise to a memory, it must preserve the value that earlier
 *       runs accepted there. So it writes that value again, together with the promise.
 *   <li>In contrast, a promise may erase a value that the current run wrote under a proposal number
 *       that it has since abandoned. Unlike in ordinary Paxos, this is safe: only the current run
 *       could have counted the acknowledgements of that write and decided the value, and it knows
 *       that it did not.
 *   <li>The proposal numbers of earlier runs are not used again, see {@link PaxosRules#isUsed}.
 * </ul>
 */
final class LastingSlot {
  private final Region region;
  private final PaxosRules rules;
  private final OwnSlot own;
  private final int first;

  /** By memory: the slot that earlier runs accepted last there; null until it was read. */
  private final @Nullable Slot[] inherited;

  LastingSlot(ProcessContext process, Region region, PaxosRules rules) {
    this.region = region;
    this.rules = rules;
    own = new OwnSlot(process, region);
    first = OwnSlot.REGISTERS * (process.self() - 1);
    inherited = new Slot[process.memories() + 1];
    if (rules.isFirstRun(process.earlierRuns()) || !rules.recallsEarlierRuns()) {
      Arrays.fill(inherited, Slot.NONE);
    }
  }

  /** Whether the slot that earlier runs left at the memory of {@code lane} is known. */
  boolean isRecalled(Lane lane) {
    return inherited[lane.number()] != null;
  }

  /**
   * Reads the slot that earlier runs left at the memory of {@code lane}. This is required there
   * before {@link #write}. If the slot is known already, calls back at once.
   *
   * @param recalled gets the highest proposal number found; 0 if there is none, or if it was
   *     reported before
   * @param refused called if the region cannot be read
   */
  void recall(Lane lane, LongConsumer recalled, Runnable refused) {
    if (isRecalled(lane)) {
      recalled.accept(0);
      return;
    }
    int memory = lane.number();
    lane.readRange(
        region,
        first,
        OwnSlot.REGISTERS,
        (outcome, registers) -> {
          if (outcome != Outcome.ACK) {
            refused.run();
            return;
          }
          Slot even = Slot.decode(registers.get(0));
          Slot odd = Slot.decode(registers.get(1));
          Slot newest = odd.isNewerThan(even) ? odd : even;
          if (!newest.equals(Slot.NONE)) {
            own.resume(memory, newest.equals(odd) ? 1 : 0);
          }
          inherited[memory] = Slot.highest(List.of(even, odd));
          recalled.accept(newest.minProposal());
        });
  }

  /** Writes the slot at the memory of {@code lane}, as {@link OwnSlot#write}. */
  void write(Lane lane, Slot slot, Memory.Completion completion) {
    own.write(lane, lasting(lane.number(), slot), completion);
  }

  private Value lasting(int memory, Slot slot) {
    Slot earlier = inherited[memory];
    boolean forgets = slot.acceptedProposal() == 0 && earlier != null && rules.repeatsAccepted();
    return (forgets
            ? new Slot(slot.minProposal(), earlier.acceptedProposal(), earlier.value())
            : slot)
        .encode();
  }
}
