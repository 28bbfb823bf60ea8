package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** The lead moves on request and at an orderly stop, faster than a timeout would move it. */
class LeadTransferTest {
  private static Duration timeOfWrites(Site site, Member at) throws Exception {
    Duration longest = Duration.ZERO;
    for (int i = 0; i < 100; i++) {
      Duration before = site.cluster.elapsed();
      Site.add(at, 1);
      longest = Collections.max(List.of(longest, site.cluster.elapsed().minus(before)));
    }
    return longest;
  }

  private static List<Member> start(Site site) throws Exception {
    GroupBuilder group = site.group(3);
    List<Member> members =
        List.of(site.start(group, 1), site.start(group, 2), site.start(group, 3));
    site.awaitWhole(members);
    return members;
  }

  @Search
  @ParameterizedTest
  @MethodSource("org.remora.group.Site#seeds")
  void eachReplicaTakesTheLeadAndKeepsIt(long seed) throws Exception {
    Site site = new Site(seed);
    List<Member> members = start(site);
    for (int next : new int[] {3, 2, 1, 3}) {
      Member member = members.get(next - 1);
      var taken = Site.replica(member).takeLead();
      assertThat(timeOfWrites(site, members.get(0))).isLessThan(Duration.ofMillis(100));
      Site.get(taken);
      site.cluster.runFor(Duration.ofSeconds(3));
      assertThat(Site.get(Site.replica(member).takeLead())).as("it still leads").isFalse();
    }
    members.get(2).close();
    assertThat(timeOfWrites(site, members.get(1))).isLessThan(Duration.ofMillis(100));
    assertThat(Site.count(members.get(0))).isEqualTo(500);
  }

  @Test
  void aReplicaThatIsCutOffDisturbsNobody() throws Exception {
    Site site = new Site(Seeds.SEED);
    List<Member> members = start(site);
    site.cluster.machine(3).isolate(true);
    assertThatThrownBy(() -> Site.replica(members.get(2)).takeLead().get())
        .hasMessageContaining(
            "replica 3 cannot take the lead: it reaches no majority of the memories");
    long term = Site.status(members.get(0)).proposal();
    site.cluster.machine(3).isolate(false);
    site.awaitWhole(members);
    site.cluster.runFor(Duration.ofSeconds(1));
    assertThat(Site.status(members.get(0)).proposal()).isEqualTo(term);
  }
}
