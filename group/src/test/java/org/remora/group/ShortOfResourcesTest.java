package org.remora.group;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Seeds;

/** Whole members that run short of disk space or of threads, in simulated time. */
final class ShortOfResourcesTest {
  private static TestGroup<Member> start(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Sum::new).seed(Seeds.SEED);
    TestGroup<Member> group = (byzantine ? builder.byzantine() : builder).start();
    Site.add(group.any(), 3);
    return group;
  }

  private static LogStatus summary(Member member) throws Exception {
    return Site.get(member.log().summary());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void healthWarnsBeforeTheDiskIsFull(boolean byzantine) throws Exception {
    try (var group = start(byzantine)) {
      SimDisk disk = group.simulation().machine(2).disk();
      disk.capacity(disk.usedBytes() + (6 << 20));
      group.simulation().runFor(ofSeconds(2));

      assertThat(summary(group.member(2)).health()).isEqualTo(Health.DEGRADED);
      assertThat(summary(group.member(2)).detail()).contains("nearly full", "11 MiB");
      assertThat(group.member(2).storeMetrics().orElseThrow().neededBytes())
          .isBetween(8L << 20, 9L << 20);
      assertThat(Site.add(group.member(2), 1)).isEqualTo(4);
      disk.capacity(disk.usedBytes() + (11 << 20));
      group.simulation().runFor(ofSeconds(2));
      assertThat(summary(group.member(2)).health()).isEqualTo(Health.UP);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGroupOutlastsALimitOnThreads(boolean byzantine) throws Exception {
    try (var group = start(byzantine)) {
      for (int n = 1; n <= 3; n++) {
        group.simulation().machine(n).refuseThreads(ofSeconds(4));
      }
      assertThat(Site.add(group.any(), 20)).isEqualTo(23);
      var before = group.simulation().elapsed();
      group.stop(3); // Closing needs a thread.
      assertThat(group.simulation().elapsed().minus(before)).isGreaterThan(ofSeconds(1));

      // The memories then cannot serve the connections of the new run.
      group.simulation().machine(1).refuseThreads(ofSeconds(4));
      group.simulation().machine(2).refuseThreads(ofSeconds(4));
      group.restart(3).awaitReady(ofSeconds(30));
      assertThat(Site.add(group.member(3), 1)).isEqualTo(24);
    }
  }
}
