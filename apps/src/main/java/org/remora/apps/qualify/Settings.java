package org.remora.apps.qualify;

import java.util.List;
import java.util.Map;
import org.remora.bench.ClosedLoop;
import org.remora.bench.Subject;

/** The options, which must be the same on all machines. */
record Settings(
    String version,
    double seconds,
    int waitSeconds,
    List<Integer> regionMib,
    boolean durable,
    boolean allowTornWords,
    Map<String, String> tuning) {
  /** The size of a command, and of a bare write. */
  static final int BYTES = 64;

  long nanos() {
    return (long) (seconds * 1e9);
  }

  ClosedLoop client(Subject subject, int outstanding) {
    return new ClosedLoop(subject, outstanding, BYTES, waitSeconds);
  }
}
