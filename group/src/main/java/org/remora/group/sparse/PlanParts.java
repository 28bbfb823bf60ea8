package org.remora.group.sparse;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * Puts together the encoded plans that arrive in parts. Thread-safe.
 *
 * <p>A part has its bytes. If these are not the whole plan, the plan's id, its length and the
 * part's offset follow.
 */
final class PlanParts {
  /** A part fits into one message, call or answer. */
  static final int BYTES_MAX = 900_000;

  /** The oldest is dropped for a further one, because its sender may have given up. */
  private static final int UNFINISHED_MAX = 2;

  /** By id, the parts so far. */
  private final Map<Long, List<Value>> unfinished = new LinkedHashMap<>();

  record Part(Value bytes, long plan, int length, int offset) {
    static Part of(SparseCluster plan, int offset) {
      Value all = plan.encode();
      return new Part(
          all.slice(offset, Math.min(BYTES_MAX, all.length() - offset)),
          plan.planId(),
          all.length(),
          offset);
    }

    static Part take(ValueReader in) {
      Value bytes = in.takeValue();
      return in.isAtEnd()
          ? new Part(bytes, 0, bytes.length(), 0)
          : new Part(bytes, in.takeLong(), in.takeInt(), in.takeInt());
    }

    ValueWriter put(ValueWriter out) {
      out.putValue(bytes);
      return bytes.length() == length ? out : out.putLong(plan).putInt(length).putInt(offset);
    }

    int end() {
      return offset + bytes.length();
    }
  }

  /** The offset of the first missing part of a plan. */
  synchronized int missing(long plan) {
    return unfinished.getOrDefault(plan, List.of()).stream().mapToInt(Value::length).sum();
  }

  /** Keeps a part if it is the first missing one. Returns the plan if that is complete now. */
  synchronized Optional<Value> add(Part part) {
    if (part.offset != missing(part.plan) || part.end() > SparseCluster.PLAN_BYTES_MAX) {
      return Optional.empty();
    }
    List<Value> parts = unfinished.computeIfAbsent(part.plan, any -> new ArrayList<>());
    parts.add(part.bytes);
    if (part.end() < part.length) {
      if (unfinished.size() > UNFINISHED_MAX) {
        unfinished.remove(unfinished.keySet().iterator().next());
      }
      return Optional.empty();
    }
    unfinished.remove(part.plan);
    return Optional.of(Parts.join(parts));
  }
}
