package org.remora.crash.paxos;

import java.util.BitSet;
import java.util.List;
import org.remora.crash.Instance;
import org.remora.memory.ProcessContext;
import org.remora.memory.registers.Lane;

/**
 * Writes this process's slot at the memories of Aligned Paxos, so that a later run finds this one.
 * {@link RestartCheck} asks for that if too few processes know the run. A closed part still votes,
 * so this object outlives the proposer.
 *
 * <p>Safety. To a rival, a mark is an attempt that took the permission, promised the lowest number
 * and ended. A mark replaces no slot that matters: it is written only where earlier runs left
 * nothing, and where no write of this run was acknowledged. No mark is begun during an attempt of
 * this process, because taking the permission back would hide a rival from that attempt. A new
 * attempt ends the marking, because both use the same lanes, and its phase 1 writes the slots too.
 */
final class RunMarks {
  /** No proposal has a lower number, so no attempt gives up for this promise. */
  private static final Slot MARK = Slot.promised(1);

  private final ProcessContext process;
  private final Instance.Timing timing;
  private final ProtectedSlots slots;
  private final List<Lane> lanes;
  private final RestartCheck check;

  /** The memories at which a mark was begun, and was neither refused nor ended by an attempt. */
  private final BitSet begun = new BitSet();

  private boolean isAttempting;
  private boolean isScheduled;

  RunMarks(
      ProcessContext process,
      Instance.Timing timing,
      ProtectedSlots slots,
      List<Lane> lanes,
      RestartCheck check) {
    this.process = process;
    this.timing = timing;
    this.slots = slots;
    this.lanes = lanes;
    this.check = check;
  }

  void attemptBegins() {
    isAttempting = true;
    begun.clear();
  }

  void attemptEnded() {
    isAttempting = false;
    writeSoon();
  }

  /**
   * Writes the missing marks after a random pause. A mark interrupts the proposer, which often
   * decides meanwhile without this process's vote.
   */
  void writeSoon() {
    if (!isScheduled && check.needsMarks()) {
      isScheduled = true;
      long pause = timing.retryNanosMax() + process.coin().below(timing.askNanosMax());
      process.clock().after(pause, this::writeMissing);
    }
  }

  private void writeMissing() {
    isScheduled = false;
    if (isAttempting || !check.needsMarks()) {
      return;
    }
    for (Lane lane : lanes) {
      if (!begun.get(lane.number()) && !check.isMarked(lane.number())) {
        begun.set(lane.number());
        lane.begin(this::write);
      }
    }
  }

  private void write(Lane lane) {
    int memory = lane.number();
    Runnable refused =
        () -> {
          begun.clear(memory);
          writeSoon();
        };
    slots.recall(
        lane,
        used -> {
          check.read(memory, used > 0); // A slot of an earlier run ends the check.
          if (check.needsMarks()) {
            slots.takePermission(
                lane, () -> slots.write(lane, MARK, () -> check.marked(memory), refused));
          }
        },
        refused);
  }
}
