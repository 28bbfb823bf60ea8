package org.remora.crash.log.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.memory.Value;

class UncomparedEntriesTest {
  private final EntryCache cache = new EntryCache(0);
  private final UncomparedEntries entries = new UncomparedEntries(cache);

  /** Adds entries of different sizes, and returns the first one that is kept. */
  private long addUpTo(long last, int ring) {
    while (cache.next() <= last) {
      Value batch = Value.of(new byte[100 * (int) (cache.next() % 7)]);
      entries.add(cache.next(), batch, ring);
      cache.add(batch);
    }
    return cache.first();
  }

  @Test
  void oneRingIsKeptAcrossResizesAndSnapshots() {
    assertThat(addUpTo(10, 4)).isEqualTo(7);
    assertThat(addUpTo(12, 8)).isEqualTo(7);
    assertThat(addUpTo(20, 8)).isEqualTo(13);
    assertThat(addUpTo(21, 3)).isEqualTo(19);
    entries.compared(20);
    assertThat(cache.first()).isEqualTo(21);
    cache.restart(50);
    assertThat(addUpTo(54, 3)).isEqualTo(52);
    entries.compared(60);
    assertThat(cache.bytes()).isZero();
  }
}
