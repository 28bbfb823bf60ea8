package org.remora.campaign;

import java.time.Instant;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/** A ready service in one run: its state machine, and its clients' commands. */
public interface Workload {
  /** A state machine in its initial state. */
  StateMachine machine();

  /** The next command of a member, whose machine shows this time. It may be lost or overtaken. */
  Value command(int member, Instant wallClock, Random random);
}
