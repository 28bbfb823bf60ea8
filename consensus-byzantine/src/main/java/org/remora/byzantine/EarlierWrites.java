package org.remora.byzantine;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.remora.byzantine.broadcast.BroadcastRegisters;
import org.remora.byzantine.cheapquorum.CheapQuorumRegisters;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.MajorityReader;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

/**
 * Checks whether this process has already taken part in an instance of Byzantine agreement, in an
 * earlier run before a restart. The check reads the process's own regions at a majority of the
 * memories. Before a memory executes the first operation of a new run, it fences off the earlier
 * runs: it refuses their operations for good. So the earlier run can no longer write to a memory
 * that has answered this read.
 *
 * <p>A run can decide only after writing to a majority, and any two majorities share a memory. So
 * if the check finds no write, the earlier run has not decided, and never will.
 */
final class EarlierWrites {
  private final List<MajorityReader> readers = new ArrayList<>();
  private int answered;
  private boolean found;

  /** Starts the search, on the event loop. The completion learns whether a write was found. */
  EarlierWrites(
      ByzantineAlgorithm algorithm,
      ProcessContext process,
      ByzantineInstance instance,
      Consumer<Region> refused,
      Consumer<Boolean> completion) {
    int self = process.self();
    List<Region> own = new ArrayList<>();
    if (algorithm.isFast()) {
      own.add(CheapQuorumRegisters.region(instance, self));
      if (self == CheapQuorumRegisters.LEADER) {
        own.add(CheapQuorumRegisters.leaderRegion(instance));
      }
    }
    if (algorithm.decidesAlways()) {
      own.add(BroadcastRegisters.region(instance, self));
    }
    // Messages are delivered in order, so the first message of each sender is enough.
    int registersMax = BroadcastRegisters.PER_BROADCAST * instance.processes();
    for (Region region : own) {
      MajorityReader reader =
          new MajorityReader(process, region, instance.timing(), ByzantineRules.KEPT, refused);
      readers.add(reader);
      reader.read(
          0,
          Math.min(region.registers(), registersMax),
          registers -> {
            found |= registers.stream().anyMatch(values -> !values.isEmpty());
            if (++answered == own.size()) {
              completion.accept(found);
            }
          });
    }
  }

  /** Ends the search without calling its completion. */
  void cancel() {
    readers.forEach(MajorityReader::cancel);
  }
}
