package org.remora.crash.log;

import java.util.Iterator;
import java.util.Objects;
import org.remora.memory.Value;

/**
 * The whole state of a state machine at one moment, for a backup, as {@link Replica#capture}
 * returns it.
 *
 * @param index the index of the last log entry that the state includes
 * @param parts the parts from {@link StateMachine#capture}; any thread may iterate over them, once
 * @param log the identity of the log; empty if it has none
 */
public record CapturedState(long index, Iterator<Value> parts, String log) {
  /** Checks that nothing is missing. */
  public CapturedState {
    Objects.requireNonNull(parts);
    Objects.requireNonNull(log);
  }

  /** A state that names no log. */
  public CapturedState(long index, Iterator<Value> parts) {
    this(index, parts, "");
  }
}
