package org.remora.log.internal;

import java.util.Optional;
import org.remora.memory.Value;

/** The feature of a log that a successor can end. For any thread. */
@FunctionalInterface
public interface LogEnd {
  /** The note that describes the successor; empty until this replica has applied the end. */
  Optional<Value> note();
}
