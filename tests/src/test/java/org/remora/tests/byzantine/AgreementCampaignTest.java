package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.Report;
import org.remora.checking.AgreeBehaviour;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.checking.adversary.Behaviour;
import org.remora.testing.Plan;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The properties with all their tries, and for each algorithm with {@code
 * remora.campaign.schedules} further seeds, by default 100,000. A failure prints its plan.
 */
@Search
@Slow
class AgreementCampaignTest extends AgreementProperties {
  private static final long SCHEDULES = Long.getLong("remora.campaign.schedules", 100_000);

  @ParameterizedTest
  @EnumSource(ByzantineAlgorithm.class)
  void holds(ByzantineAlgorithm algorithm) {
    Hunt hunt = Hunt.of(algorithm.commandName());
    for (long seed = Seeds.SEED; seed < Seeds.SEED + SCHEDULES; seed++) {
      Plan plan = hunt.plan(seed);
      assertThat(hunt.run(plan).violation()).as(plan.toString()).isEmpty();
    }
  }

  /** Worlds in which the fast path is never half taken would make composition vacuous. */
  @Nightly
  @Test
  void everyCaseOfTheCompositionIsReached() {
    Set<String> cases =
        Set.of(
            "nobody decided fast, then the backup",
            "all decided fast",
            "the leader alone decided fast, then the backup",
            "one follower decided fast, then the backup",
            "some decided fast, then the backup");
    Hunt hunt = Hunt.of(ByzantineAlgorithm.FAST_AND_ROBUST.commandName());
    NavigableMap<Integer, AgreeBehaviour> panic = new TreeMap<>();
    panic.put(5, new AgreeBehaviour.Knowing(Behaviour.PANIC_LATE));
    Set<String> reached = new TreeSet<>();
    for (long seed = 1; seed <= 3_000 && !reached.containsAll(cases); seed++) {
      reached.add(reached(hunt, seed));
      // Somebody panics in the middle of a fast path that is under way at all.
      reached.add(reached(hunt.with(Given.of(5, panic)), seed));
    }
    assertThat(reached).containsAll(cases);
  }

  private static String reached(Hunt hunt, long seed) {
    Execution execution = check(hunt, seed);
    List<Integer> fast = new ArrayList<>();
    boolean backup = false;
    for (Map.Entry<Integer, Report> report : execution.reports().entrySet()) {
      if (!report.getValue().fastDecision().isBottom()) {
        fast.add(report.getKey());
      }
      backup |= !report.getValue().backupDecision().isBottom();
    }
    // The leader decides by its write, long before it does as a follower.
    List<Integer> followers = fast.stream().filter(p -> p != 1).toList();
    String who =
        fast.isEmpty()
            ? "nobody"
            : fast.size() == execution.reports().size()
                ? "all"
                : followers.isEmpty()
                    ? "the leader alone"
                    : followers.size() == 1 ? "one follower" : "some";
    return who + " decided fast" + (backup ? ", then the backup" : "");
  }
}
