package org.remora.group.service;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** The commands that wait for a time. Replicated. */
final class Timers {
  /** A timer; {@code due} is in milliseconds since 1970. */
  record Timer(String key, long due, Origin origin, Value command) {}

  private final Map<String, Timer> byKey = new HashMap<>();
  private final NavigableSet<Timer> inOrder =
      new TreeSet<>(Comparator.comparingLong(Timer::due).thenComparing(Timer::key));

  /** Sets or, with null, removes the timer of a key. Returns the former one. */
  @Nullable Timer set(String key, @Nullable Timer timer) {
    Timer former = timer == null ? byKey.remove(key) : byKey.put(key, timer);
    if (former != null) {
      inOrder.remove(former);
    }
    if (timer != null) {
      inOrder.add(timer);
    }
    return former;
  }

  Stream<Value> commands() {
    return inOrder.stream().map(Timer::command);
  }

  long firstDue() {
    return inOrder.isEmpty() ? Long.MAX_VALUE : inOrder.first().due;
  }

  Timer removeFirst() {
    return Objects.requireNonNull(set(inOrder.first().key, null));
  }

  Value encode() {
    ValueWriter out = new ValueWriter();
    for (Timer timer : inOrder) {
      // UTF-8 would change a key with half a surrogate pair.
      ByteBuffer key = ByteBuffer.allocate(2 * timer.key.length());
      key.asCharBuffer().put(timer.key);
      out.putValue(Value.of(key.array()))
          .putLong(timer.due)
          .putValue(Value.of(timer.origin.kind().name()))
          .putInt(timer.origin.number())
          .putValue(timer.command);
    }
    return out.toValue();
  }

  static Timers decode(Value bytes) {
    Timers timers = new Timers();
    for (ValueReader in = new ValueReader(bytes); !in.isAtEnd(); ) {
      String key = ByteBuffer.wrap(in.takeValue().toBytes()).asCharBuffer().toString();
      timers.set(
          key,
          new Timer(
              key,
              in.takeLong(),
              new Origin(Origin.Kind.valueOf(in.takeValue().asText()), in.takeInt()),
              Control.takeCopy(in)));
    }
    return timers;
  }
}
