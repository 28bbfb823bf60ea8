package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.DayOfWeek;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.log.Origin;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.release.Release;

/** The base features are on before the first command, even if a replica is down. */
final class BaseFeaturesTest {
  static final class Nothing {}

  /** Its result is sorted by its bytes until {@code service-rules} is on. */
  record Week() implements Command<Nothing, Set<DayOfWeek>> {
    @Override
    public Set<DayOfWeek> applyTo(Nothing state) {
      return Collections.unmodifiableSet(EnumSet.allOf(DayOfWeek.class));
    }
  }

  record Index() implements Command.WithOrigin<Nothing, Long> {
    @Override
    public Long applyTo(Nothing state, Origin origin, long index) {
      return index;
    }
  }

  private static final Service<Nothing> SERVICE = Service.of(Nothing::new, Week.class, Index.class);

  private static Map<String, Long> features(Member member) {
    return member.log().feature(ReleaseExchange.class).orElseThrow().features().since();
  }

  @Test
  void aByzantineReplicaThatNeverStartsKeepsNoneOff() throws Exception {
    var builder = TestGroup.of(3, SERVICE).seed(1).byzantine();
    try (var group = builder.set("byzantine.features", "limits").build()) {
      var first = group.restart(1).submit(new Week());
      group.restart(2);
      assertThat(first.get()).containsExactly(DayOfWeek.values());
      assertThat(features(group.member(1))).containsOnlyKeys(Release.BASE);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void theCrashLogHoldsEvenBytesBack(int sender) throws Exception {
    try (var group = TestGroup.of(3, SERVICE).seed(sender).build()) {
      var first = group.restart(sender).log().append(SERVICE.encode(new Index()));
      group.restart(sender % 3 + 1);
      group.restart((sender + 1) % 3 + 1);
      long index = SERVICE.result(new Index(), first.get());
      assertThat(features(group.member(sender)))
          .containsOnlyKeys(Release.BASE)
          .allSatisfy((_, since) -> assertThat(since).isLessThan(index));
    }
  }
}
