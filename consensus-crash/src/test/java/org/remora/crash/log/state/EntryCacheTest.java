package org.remora.crash.log.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/** The entries that a sender keeps during the transfer of a large snapshot. */
class EntryCacheTest {
  private static final int MIB = 1 << 20;

  private final Value bytes = Value.of(new byte[2 * MIB]);
  private final EntryCache cache = new EntryCache(4 * MIB, Archive.Staging::inMemory);

  private void addUpTo(int last) {
    while (cache.next() <= last) {
      cache.add(bytes.slice(0, MIB + (int) cache.next()));
    }
  }

  @Test
  void entriesBeyondTheHeapsShareStayReadableAndBounded() {
    cache.keepMore(300L * MIB);
    addUpTo(250);
    assertThat(cache.bytes()).isLessThanOrEqualTo(20 * MIB);
    assertThat(cache.first()).isEqualTo(1);

    addUpTo(1000);
    assertThat(cache.first()).isBetween(680L, 700L);
    for (long index = cache.first(); index < 1000; index++) {
      assertThat(cache.from(index, 3 * MIB))
          .extracting(batch -> (long) batch.length() - MIB)
          .containsExactly(index, index + 1);
    }

    cache.keepMore(0);
    assertThat(cache.first()).isEqualTo(998);
  }
}
