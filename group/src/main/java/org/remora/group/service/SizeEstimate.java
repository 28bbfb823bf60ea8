package org.remora.group.service;

import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The size of a state on the heap, and when to measure it again. Replicated, so all replicas
 * measure after the same entries. Those with other constants would differ.
 *
 * <p>A measurement encodes the whole state. It is due when the commands since the last one may have
 * taken the state half of the way to an eighth past its limit, or have cost many times as much as
 * it will.
 */
final class SizeEstimate {
  /** The fixed cost of a command, as a number of bytes. */
  private static final int WORK_PER_COMMAND = 128;

  private static final int WORK_PER_BYTE = 32;
  private static final int WORK_MIN = 4096;

  /** The result of the last measurement. */
  long bytes;

  /** The cost of the commands since then. */
  long work;

  /** The bytes by which a unit of work made the state grow before; at least 1. */
  private long growth = 1;

  /** The entry after which the state is measured next; 0 if none is chosen yet. */
  long dueAfter;

  void count(int commandBytes) {
    work += WORK_PER_COMMAND + commandBytes;
  }

  boolean isDue(long limit, StoredRules rules) {
    if (work >= Math.max(WORK_MIN, WORK_PER_BYTE * bytes)) {
      return true;
    } else if (!rules.undoes()) {
      return work / 2 > (Math.max(0, limit - bytes) / 2 + limit / 16) / growth;
    }
    // Half of the way to an eighth past the limit, so commands may grow the state twice as fast as
    // those before. A state that is further past it must not be measured after each command.
    return work > Math.max((limit - bytes) / 2 + limit / 16, limit / 64) / growth;
  }

  void measured(long now, StoredRules rules) {
    if (work > 0) {
      growth = Math.max(1, rules.undoes() ? Math.ceilDiv(now - bytes, work) : (now - bytes) / work);
    }
    bytes = now;
    work = 0;
    dueAfter = 0;
  }

  void put(ValueWriter out) {
    out.putLong(bytes).putLong(work).putLong(growth).putLong(dueAfter);
  }

  void take(ValueReader in) {
    bytes = in.takeLong();
    work = in.takeLong();
    growth = in.takeLong();
    dueAfter = in.takeLong();
  }
}
