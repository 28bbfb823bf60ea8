package org.remora.log.internal;

import java.util.Optional;
import org.remora.memory.Value;

/** The feature of a log that a successor can end. For any thread. */
public interface LogEnd {
  /** The note that describes the successor; empty until this replica has applied the end. */
  Optional<Value> note();

  /**
   * Whether this replica has stopped because the memories refuse its log. They do so after they
   * have followed a successor, and also if this replica has wrong settings.
   */
  boolean mayBeMissed();
}
