package org.remora.tests.members;

import java.time.Instant;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.ordering.chain.OrderingWorkload;

/** A service in a {@link MemberRun}: its state machine, and its clients' commands. One per run. */
public interface Workload {
  /** Any service, by one random number. Ordering is rare, because it checks signatures. */
  static Workload draw(Random random, int size, boolean byzantine) {
    return switch (random.nextInt(16)) {
      case 0 -> new OrderingWorkload(size, byzantine);
      case 1, 2, 3 -> new TypedWorkload();
      case 4, 5, 6, 7, 8 -> new CoordinationWorkload(size, byzantine);
      default -> new StoreWorkload();
    };
  }

  /** A state machine in its initial state. */
  StateMachine machine();

  /** The next command of a member, whose machine shows this time. It may be lost or overtaken. */
  Value command(int member, Instant wallClock, Random random);
}
