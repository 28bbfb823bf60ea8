package org.remora.group.service;

import java.util.Map;
import java.util.TreeMap;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Chooses what a full state does with a command. To <em>try</em> one is to run it, measure the
 * state, and undo it if the state has grown. That costs an encoding of the state, so a large state
 * judges most commands by the earlier trials of their class. A command that deletes is mostly
 * shorter than one of its class that adds. Replicated.
 */
final class FullState {
  enum Way {
    RUN,
    TRY,
    REFUSE
  }

  /** A state up to this size tries every command. */
  private static final long SMALL_BYTES = 1 << 20;

  /** What the trials have shown about one class of commands. */
  private static final class Verdict {
    /** Commands up to this length run without a trial. */
    int runsUpTo;

    /** Commands from this length on are refused, apart from ever rarer trials. */
    int growsFrom = Integer.MAX_VALUE;

    long refusals;
  }

  private final Map<String, Verdict> verdicts = new TreeMap<>();

  Way admit(String name, int length, long stateBytes) {
    Verdict verdict = verdicts.computeIfAbsent(name, _ -> new Verdict());
    if (stateBytes <= SMALL_BYTES) {
      return Way.TRY;
    } else if (length <= verdict.runsUpTo) {
      return Way.RUN;
    }
    return length < verdict.growsFrom || Long.bitCount(++verdict.refusals) == 1
        ? Way.TRY
        : Way.REFUSE;
  }

  void tried(String name, int length, long growth) {
    Verdict verdict = verdicts.computeIfAbsent(name, _ -> new Verdict());
    if (growth > 0) {
      verdict.growsFrom = Math.min(verdict.growsFrom, length);
    } else if (growth < 0 || length < verdict.growsFrom) {
      verdict.runsUpTo = length;
    }
  }

  /** The state was measured after commands that have run without a trial. */
  void measured(boolean isFull, boolean hasGrown) {
    if (!isFull) {
      verdicts.clear();
    } else if (hasGrown) {
      // Any of these classes may be the cause. Each runs again after a trial that frees room.
      for (Verdict verdict : verdicts.values()) {
        verdict.growsFrom = verdict.runsUpTo > 0 ? 0 : verdict.growsFrom;
        verdict.runsUpTo = 0;
      }
    }
  }

  void put(ValueWriter out) {
    out.putInt(verdicts.size());
    verdicts.forEach((name, verdict) ->
        out.putValue(Value.of(name))
            .putInt(verdict.runsUpTo)
            .putInt(verdict.growsFrom)
            .putLong(verdict.refusals));
  }

  void take(ValueReader in) {
    for (int left = in.takeInt(); left > 0; left--) {
      Verdict verdict = new Verdict();
      verdicts.put(in.takeValue().asText(), verdict);
      verdict.runsUpTo = in.takeInt();
      verdict.growsFrom = in.takeInt();
      verdict.refusals = in.takeLong();
    }
  }
}
