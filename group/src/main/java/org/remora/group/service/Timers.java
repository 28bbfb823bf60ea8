package org.remora.group.service;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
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
  record Timer(String key, long due, Origin origin, Value command) {
    void put(ValueWriter out) {
      out.putLong(due)
          .putValue(Value.of(origin.kind().name()))
          .putInt(origin.number())
          .putValue(command);
    }

    static Timer take(String key, ValueReader in) {
      return new Timer(
          key,
          in.takeLong(),
          new Origin(Origin.Kind.valueOf(in.takeValue().asText()), in.takeInt()),
          Control.takeCopy(in));
    }
  }

  private static final int TIMER_BYTES = 192;

  private long bytes;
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
    bytes += bytesOf(timer) - bytesOf(former);
    return former;
  }

  /** Makes all timers due earlier. */
  void advance(long millis) {
    for (Timer timer : List.copyOf(inOrder)) {
      set(timer.key, new Timer(timer.key, timer.due - millis, timer.origin, timer.command));
    }
  }

  int count() {
    return byKey.size();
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

  /** An estimate of the heap that the timers take. Replicas with another one would differ. */
  long bytes() {
    return bytes;
  }

  private static long bytesOf(@Nullable Timer timer) {
    return timer == null ? 0 : TIMER_BYTES + 2L * timer.key.length() + timer.command.length();
  }

  Value encode() {
    ValueWriter out = new ValueWriter();
    inOrder.forEach(timer -> timer.put(putKey(out, timer.key)));
    return out.toValue();
  }

  /** UTF-8 would change a key with half a surrogate pair. */
  static ValueWriter putKey(ValueWriter out, String key) {
    ByteBuffer chars = ByteBuffer.allocate(2 * key.length());
    chars.asCharBuffer().put(key);
    return out.putValue(Value.of(chars.array()));
  }

  static String takeKey(ValueReader in) {
    return ByteBuffer.wrap(in.takeValue().toBytes()).asCharBuffer().toString();
  }

  static Timers decode(Value bytes) {
    Timers timers = new Timers();
    for (ValueReader in = new ValueReader(bytes); !in.isAtEnd(); ) {
      String key = takeKey(in);
      timers.set(key, Timer.take(key, in));
    }
    return timers;
  }
}
