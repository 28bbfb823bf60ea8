package org.remora.group.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;

class CapturesTest {
  private long minutes;
  private final Captures captures = new Captures(() -> TimeUnit.MINUTES.toNanos(minutes));
  private final List<String> closed = new ArrayList<>();

  private Iterator<Value> endless(String name) {
    return captures.of(
        new Captures.Source() {
          @Override
          public Value next() {
            return Value.of(name);
          }

          @Override
          public void close() {
            closed.add(name);
          }
        });
  }

  @Test
  void anIdleCaptureIsClosedUnlessItWaitsForAnOlderOne() throws Exception {
    Iterator<Value> abandoned = endless("abandoned");
    Iterator<Value> slow = endless("slow");
    Iterator<Value> waiting = endless("waiting");

    for (minutes = 0; minutes < 60; minutes += 5) {
      captures.sweep();
      assertThat(slow.next()).isEqualTo(Value.of("slow"));
    }

    assertThat(closed).containsExactly("abandoned");
    assertThatThrownBy(abandoned::hasNext).hasMessageContaining("not read for 10 minutes");
    ((AutoCloseable) slow).close();
    captures.sweep();
    captures.sweep();
    assertThat(waiting.next()).isEqualTo(Value.of("waiting"));
  }
}
