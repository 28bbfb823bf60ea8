package org.remora.checking.crash;

import org.remora.crash.Instance;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * A Byzantine process that reports a different decision to each of the other processes, and does
 * nothing else. The algorithms for crash faults trust every reported decision, so one liar among
 * three processes breaks agreement.
 */
public enum Liar {
  /** Against algorithms with a leader: Paxos, Disk Paxos, Protected Memory Paxos, Aligned Paxos. */
  TO_THE_LED(1),
  /** Against Hybrid Ben-Or. */
  TO_HYBRID_BEN_OR(2);

  /** The kind of a message that carries the decision. */
  private final int decided;

  Liar(int decided) {
    this.decided = decided;
  }

  /**
   * Sends a false decision to each other process of an instance. Call it on the event loop of
   * {@code process}, or before that runs.
   */
  public void start(ProcessContext process, Instance instance) {
    for (int to = 1; to <= process.processes(); to++) {
      if (to != process.self()) {
        Value lie = Value.of("lie" + to);
        Value message = new ValueWriter().putByte(decided).putValue(lie).toValue();
        process.links(2 * instance.number(), Value::toString).send(to, message);
      }
    }
  }
}
