package org.remora.group.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;

/** What a subscriber's claims can do to the writers and to the heap. */
class SubscribersTest {
  private static final Value EVENT = Value.of(new byte[10_000]);
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Subscribers subscribers = new Subscribers();
  private long position;
  private long now;

  /** Emits 10 MB a second, unless the commands are held. Returns the bytes. */
  private long write(int seconds, boolean marks) {
    long first = position;
    for (int step = 0; step < 1000 * seconds; step++, now += STEP_NANOS) {
      if (marks) {
        subscribers.mark(7, 0, now);
      }
      if (!subscribers.check(now)) {
        subscribers.keep(++position, EVENT);
      }
    }
    return (position - first) * EVENT.length();
  }

  @Test
  void oneThatNeverAdvancesLeavesTheWritersAboutAMegabyteASecond() {
    assertThat(write(60, true)).isBetween(50_000_000L, 64_000_000L);
    assertThat(subscribers.events.size() * EVENT.length()).isBetween(30 << 20, 32 << 20);
  }

  @Test
  void oneThatIsSilentIsForgottenAfterTwoSeconds() {
    subscribers.mark(7, 0, now);
    assertThat(write(2, false)).isLessThan(3_000_000);
    assertThat(write(1, false)).isGreaterThan(9_900_000);
    assertThat(subscribers.events).isEmpty();
  }
}
