package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** Tests the limit on the number of unauthenticated connections. */
class PendingHandshakesTest {
  @Test
  void aFloodPushesOutItself() {
    PendingHandshakes<Integer> pending = new PendingHandshakes<>(4);
    assertThat(pending.admit(100, "honest")).isNull();
    List<Integer> left = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      Integer leaving = pending.admit(i, "flood");
      if (leaving != null) {
        left.add(leaving);
      }
    }
    assertThat(left).hasSize(47).doesNotContain(100).isSorted();
    assertThat(pending.remove(100)).isTrue();
    assertThat(pending.remove(100)).isFalse();
  }

  @Test
  void ofOneOriginTheOldestGoes() {
    PendingHandshakes<String> pending = new PendingHandshakes<>(2);
    pending.admit("first", "here");
    pending.admit("second", "here");
    assertThat(pending.admit("third", "here")).isEqualTo("first");
    assertThat(pending.all()).containsExactly("second", "third");
  }

  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void thereAreNeverTooMany(
      @ForAll List<@IntRange(max = 5) Integer> origins,
      @ForAll @IntRange(min = 1, max = 6) int max) {
    PendingHandshakes<Integer> pending = new PendingHandshakes<>(max);
    for (int i = 0; i < origins.size(); i++) {
      Integer leaving = pending.admit(i, origins.get(i));
      assertThat(pending.size()).isLessThanOrEqualTo(max);
      assertThat(leaving != null).isEqualTo(i >= max);
      assertThat(pending.all()).contains(i).doesNotContain(leaving == null ? -1 : leaving);
    }
  }
}
