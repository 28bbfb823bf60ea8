package org.remora.byzantine;

import org.remora.memory.Value;

/**
 * The value with which a process continues after it has given up on Cheap Quorum, the fast path.
 * The value is the process's input to Preferential Paxos, the backup algorithm. It comes with a
 * priority, and with evidence for that priority.
 *
 * @param value the value
 * @param priority from highest to lowest: {@link #UNANIMOUS} if all processes have signed the
 *     value, {@link #SIGNED} if the leader has signed it, and {@link #BARE} otherwise
 * @param evidence the signatures that prove the priority; empty for {@link #BARE}
 */
public record Abort(Value value, int priority, Value evidence) {
  /** T: all processes have signed the value; the evidence is the proof of unanimity. */
  public static final int UNANIMOUS = 2;

  /** M: the leader has signed the value; the evidence is its signature. */
  public static final int SIGNED = 1;

  /** B: any other value; the evidence is empty. */
  public static final int BARE = 0;
}
