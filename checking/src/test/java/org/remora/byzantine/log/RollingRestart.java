package org.remora.byzantine.log;

import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.remora.byzantine.log.context.Memories;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Plan;

/**
 * An operator in a random execution. After the plan has emptied a memory, he empties another one
 * whenever any correct replica reports that all count again. In the end all must report that.
 */
final class RollingRestart {
  /** The setting that says how many memories he empties. */
  static final String OPTION = "rolling";

  /** The highest value of that setting. */
  static final int MEMORIES_MAX = 4;

  private final SplittableRandom random;
  private final boolean acts;
  private final List<Integer> correctMemories;
  private int left;
  private long emptiedAt;

  RollingRestart(Plan plan) {
    random = new SplittableRandom(plan.seed());
    correctMemories = correctMemories(plan);
    // A shrunk plan may have lost its emptied memory.
    acts =
        plan.settings().containsKey(OPTION)
            && plan.faults().stream().anyMatch(Fault.MemoryRebirth.class::isInstance);
    left = acts ? plan.number(OPTION) : 0;
  }

  static List<Integer> correctMemories(Plan plan) {
    Set<Integer> lying = LyingMemories.of(plan);
    return IntStream.rangeClosed(1, plan.memories())
        .filter(m -> !lying.contains(m))
        .boxed()
        .toList();
  }

  /** Acts if he may, and returns whether he is done. */
  boolean isDone(SimWorld world, List<ByzantineReplica> correct) {
    if (left == 0) {
      return !acts || correct.stream().allMatch(replica -> isReady(world, replica));
    }
    if (IntStream.rangeClosed(1, world.memories()).anyMatch(m -> world.incarnation(m) > 1)
        && correct.stream().anyMatch(replica -> isReady(world, replica))) {
      left--;
      emptiedAt = world.events();
      world.emptyMemory(correctMemories.get(random.nextInt(correctMemories.size())));
    }
    return false;
  }

  /** The number of events before he last emptied a memory; 0 if he has emptied none. */
  long emptiedAt() {
    return emptiedAt;
  }

  /** As in a replica's status: every memory answers, and none is emptied. */
  private boolean isReady(SimWorld world, ByzantineReplica replica) {
    Memories memories = replica.core.context.memories();
    for (int memory : correctMemories) {
      if (memories.get(memory).incarnation() != world.incarnation(memory)) {
        return false;
      }
    }
    return memories.emptied().stream().noneMatch(correctMemories::contains);
  }
}
