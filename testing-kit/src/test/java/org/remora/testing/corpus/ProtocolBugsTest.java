package org.remora.testing.corpus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** The kit finds the bugs of whole protocols at the default budget, and accuses no twin. */
@Slow
class ProtocolBugsTest {
  /** The bugs that docs/testing/passing.md lists with fewer starting seeds. */
  private static final List<String> BEYOND_THE_BUDGET =
      List.of("reads-another-majority", "commit-across-gap", "relabelled-certificate");

  static Stream<PlantedBug> bugs() {
    return Stream.concat(ProtocolBugs.all().stream(), ReportedBugs.all().stream())
        .filter(bug -> !BEYOND_THE_BUDGET.contains(bug.name()));
  }

  @Search
  @ParameterizedTest
  @MethodSource("bugs")
  void aBugIsFoundFromNineOfTenStartingSeeds(PlantedBug bug) {
    List<Counterexample> found =
        IntStream.range(0, 10)
            .mapToObj(start -> bug.planted().find(1 + start * CorpusTable.SEEDS_APART, 500))
            .flatMap(Optional::stream)
            .toList();

    assertThat(found)
        .hasSizeGreaterThanOrEqualTo(9)
        .allMatch(each ->
            each.nondeterminism() == null && bug.twin().counterexample(each.plan()).isEmpty());
  }

  @Search
  @Test
  void noTwinIsAccused() {
    Stream.of(
            Rounds.trial(Rounds.Flaw.NONE),
            FastPath.trial(FastPath.Flaw.NONE),
            Chain.trial(Chain.Flaw.NONE),
            CountedViews.trial(CountedViews.Flaw.NONE),
            TailBroadcast.trial(TailBroadcast.Flaw.NONE))
        .forEach(Trials.of(Seeds.SEED, 500)::check);
  }

  @Search
  @Test
  void theExplorerFindsTheBugThatNeedsNoLiar() {
    Trial trial = FastPath.trial(FastPath.Flaw.READS_ANOTHER_MAJORITY);
    var found = trial.explorer(Plan.of(2, 3, 1)).expiriesMax(1).workers(1).run().violation();
    assertThat(found.orElseThrow().property()).isEqualTo("aborts keep the commit");
  }

  @Search
  @Test
  void theReportNamesTheOneEditThatMattered() {
    Trial trial = Rounds.trial(Rounds.Flaw.PROPOSAL_IGNORES_CERTIFICATE).shrinkRunsMax(300);
    Counterexample found = trial.hunt(1, 500).orElseThrow();

    assertThat(found.edits()).singleElement().asString().contains("sent \"propose r", "value: ");
    assertThat(found.report()).contains(found.edits());
    assertThat(trial.counterexample(trial.parse(found.plan().toString())).orElseThrow().edits())
        .isEqualTo(found.edits());
  }
}
