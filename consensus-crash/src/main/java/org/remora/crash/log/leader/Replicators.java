package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.state.LogRegion;
import org.remora.memory.Memory;

/**
 * The {@link MemoryReplicator} of each memory. A replicator outlives a term, because the next term
 * must wait for the operations that it still has in flight.
 */
final class Replicators {
  private final LogContext core;
  private final Memories memories;
  private final LogRegion region;
  private @Nullable MemoryReplicator[] replicators;

  /** Replicators to incarnations that are no members now, but may be alive. */
  private final List<MemoryReplicator> former = new ArrayList<>();

  Replicators(LogContext core, Memories memories, LogRegion region) {
    this.core = core;
    this.memories = memories;
    this.region = region;
    replicators = new MemoryReplicator[core.process().memories() + 1];
  }

  /**
   * For each memory, from 1, the incarnation that answers; 0 if the memory is not in use. For the
   * first entry, only memories that were taken over count.
   */
  List<Long> answering() {
    Configuration configuration = core.configuration();
    List<Long> answering = new ArrayList<>();
    int known = core.process().memories();
    // A longer list would cost an entry and a term, so it grows only for a member.
    int listed =
        Membership.isNamed(configuration)
            ? configuration.memories().stream().filter(m -> m <= known).max().orElse(0)
            : known;
    for (int m = 1; m <= Math.max(listed, configuration.incarnations().size()); m++) {
      MemoryReplicator takenOver = m > known ? null : replicators[m];
      if (m > known || !configuration.memories().contains(m)) {
        answering.add(0L);
      } else if (Membership.isNamed(configuration)) {
        answering.add(Memories.newest(memories.connection(m)).incarnation());
      } else {
        answering.add(takenOver == null ? 0 : takenOver.incarnation());
      }
    }
    return answering;
  }

  /** The replicator to a memory; null if there was none yet. */
  @Nullable MemoryReplicator orNull(int memory) {
    return replicators[memory];
  }

  /**
   * The replicator to a memory: the present one, or a new one if the member or the region has
   * changed.
   */
  MemoryReplicator to(int memory) {
    Memory connection = memories.connection(memory);
    MemoryReplicator known = replicators[memory];
    if (known == null
        || !core.rules().awaitsStragglers()
        || known.incarnation() != connection.incarnation()
        || (known.isLost() && connection.successor() == null) // its contents are back
        || !known.region().equals(core.layout().region)) {
      known = replicatorTo(connection, known);
      replicators[memory] = known;
    }
    return known;
  }

  /**
   * A replicator to another incarnation: a new one, because nothing of this process is in flight
   * there. An incarnation that was a member before gets its old replicator back.
   */
  private MemoryReplicator replicatorTo(Memory connection, @Nullable MemoryReplicator before) {
    if (before != null && core.rules().awaitsStragglers()) {
      former.add(before);
    }
    // A region that the log has left is never written again.
    former.removeIf(s -> s.isLost() || !s.region().equals(core.layout().region));
    for (MemoryReplicator replicator : former) {
      if (replicator.number() == connection.number()
          && replicator.incarnation() == connection.incarnation()) {
        former.remove(replicator);
        return replicator;
      }
    }
    return new MemoryReplicator(core, region, connection);
  }

  /** Makes room for the machines that were added. */
  void grow() {
    replicators = Arrays.copyOf(replicators, core.process().memories() + 1);
  }
}
