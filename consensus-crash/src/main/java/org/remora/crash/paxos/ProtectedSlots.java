package org.remora.crash.paxos;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.remora.crash.Instance;
import org.remora.crash.internal.Instances;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;
import org.remora.memory.registers.OwnSlot;

/**
 * Uses one memory as a Paxos acceptor, as Protected Memory Paxos does [ABGMZ19, algorithm 6]. The
 * memory's region holds a {@link Slot} per process, with the proposal number that the process has
 * promised and the value that it has accepted. All processes may read the region, but only one may
 * write to it. Any process may make itself that writer.
 *
 * <p>On a memory whose writes are not atomic, revoking the permission can interrupt a write. That
 * must not destroy the slot's previous promise. Otherwise a proposer with a lower proposal number
 * would miss the promise and continue. So a slot has two registers, and writes alternate between
 * them ({@link OwnSlot}). An interrupted write then leaves the previous promise intact in the other
 * register.
 *
 * <p>The register that was not written last may still hold a value that was accepted under an
 * earlier proposal number. A proposer reads both registers of every slot, and adopts the value with
 * the highest accepted proposal number of all that it reads. It is safe to include the older
 * register, because its value was really accepted under the number stored with it.
 */
final class ProtectedSlots {
  private final int self;
  private final int processes;
  private final Region region;
  private final LastingSlot own;

  ProtectedSlots(ProcessContext process, Instance instance, PaxosRules rules) {
    self = process.self();
    processes = process.processes();
    region = region(instance, processes);
    own = new LastingSlot(process, region, rules);
  }

  /** The region that every memory holds; process 1 is its first writer. */
  static Region region(Instance instance, int processes) {
    return Region.of(
            Instances.region(instance),
            "slots",
            OwnSlot.REGISTERS * processes,
            Slot.bytes(instance.valueBytes()),
            Permission.soleWriter(1, processes),
            new LegalChange.SoleWriterForOneself(processes))
        .withNotation(register -> Slot.decode(register).toString());
  }

  /** Makes this process the sole writer. */
  void takePermission(Lane lane, Runnable taken) {
    // The policy grants it to everyone, so there is no nak to handle.
    lane.changePermission(region, Permission.soleWriter(self, processes), outcome -> taken.run());
  }

  /** Reports whether this process's slot was ever written. Uses none of the attempts' lanes. */
  void readOwn(Memory memory, Consumer<Boolean> written) {
    new Lane(memory)
        .begin(lane ->
            lane.readRange(
                region,
                OwnSlot.REGISTERS * (self - 1),
                OwnSlot.REGISTERS,
                (outcome, registers) -> {
                  if (outcome == Outcome.ACK) {
                    written.accept(!registers.stream().allMatch(Value::isBottom));
                  }
                }));
  }

  /** As {@link LastingSlot#recall}. */
  void recall(Lane lane, LongConsumer recalled, Runnable refused) {
    own.recall(lane, recalled, refused);
  }

  /** Writes this process's slot; a nak means that a rival has taken the permission. */
  void write(Lane lane, Slot slot, Runnable written, Runnable refused) {
    own.write(lane, slot, outcome -> (outcome == Outcome.ACK ? written : refused).run());
  }

  /** Reads the slots of all processes, in one operation. */
  void read(Lane lane, Consumer<List<Slot>> read, Runnable refused) {
    lane.readRange(
        region,
        0,
        OwnSlot.REGISTERS * processes,
        (outcome, slots) -> {
          if (outcome == Outcome.ACK) {
            read.accept(slots.stream().map(Slot::decode).toList());
          } else {
            // Every process may read, so a refusal means that the region does not exist there.
            // Slots that were not read must never count as empty.
            refused.run();
          }
        });
  }
}
