package org.remora.testing.corpus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.testing.Behaviours;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Plans;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The promises of docs/testing/passing.md: the kit finds every planted bug, and accuses no correct
 * twin.
 */
@Slow
class CorpusTest {
  private static final int STARTS = 20;

  /** Fewer runs than a slow core makes in a minute. */
  private static final long RUNS_OF_A_MINUTE = 60_000;

  static List<Bug> textbook() {
    return Bug.all().stream().filter(bug -> !bug.isPublished()).toList();
  }

  static List<Bug> published() {
    return Bug.all().stream().filter(Bug::isPublished).toList();
  }

  private static long found(Bug bug, int starts, long runs) {
    return IntStream.range(0, starts)
        .filter(start -> CorpusTable.search(Corpus.planted(bug), start, runs).found())
        .count();
  }

  @Search
  @ParameterizedTest
  @MethodSource("textbook")
  void aTextbookBugIsFoundWithinAHundredRuns(Bug bug) {
    assertThat(found(bug, STARTS, 100)).isGreaterThanOrEqualTo(STARTS - 1);
  }

  @Search
  @ParameterizedTest
  @MethodSource("published")
  void aPublishedFlawIsFound(Bug bug) {
    int starts = bug == Bug.ZYZZYVA_LONGEST ? 2 : STARTS;
    assertThat(found(bug, starts, RUNS_OF_A_MINUTE)).isEqualTo(starts);
  }

  @Nightly
  @Search
  @Test
  void theDeepestFlawIsFoundFromEveryStart() {
    assertThat(found(Bug.ZYZZYVA_LONGEST, STARTS, RUNS_OF_A_MINUTE)).isEqualTo(STARTS);
  }

  @Search
  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void noCorrectTwinIsAccused(Bug bug) {
    Trials.of(Seeds.SEED, bug.isPublished() ? 1_000 : 200).check(Corpus.twin(bug));
  }

  /** The scenarios of the paper as splits. The seed gives the two logs their lengths. */
  @ParameterizedTest
  @CsvSource({
    "ZYZZYVA_CERTIFICATE, agreement, 1.2.3/1.4 1/1.4 1000:3/1.2.4 /1.2.3.4 1.3.4/2",
    "ZYZZYVA_LONGEST, agreement, 1.2.3/1.4 1.3/1.4 3/1.2.4 3/1.2.4 1.3.4/2",
    "FAB_STUCK, a correct leader can propose, 1.2.3/1.4 3/1.2.4"
  })
  void thePublishedScenarioBreaksTheFlawedProtocolAlone(Bug bug, String broken, String sides) {
    String splits =
        Stream.of(sides.split(" ", -1))
            .map(each -> (each.contains(":") ? "late:" : "late:90000:") + each)
            .collect(Collectors.joining(","));
    Plan plan =
        Corpus.planted(bug)
            .parse(
                "n=4 m=1 seed=1 flights=one-delay order=in-time faults=- byzantine=p1:colluding-twins splits="
                    + splits);
    List<Plan> plans = LongStream.rangeClosed(1, 20).mapToObj(plan::withSeed).toList();

    assertThat(plans.stream().flatMap(each -> Corpus.planted(bug).counterexample(each).stream()))
        .isNotEmpty()
        .allMatch(found -> found.requirement().equals(broken));
    assertThat(plans).allMatch(each -> Corpus.twin(bug).counterexample(each).isEmpty());
  }

  @Search
  @Test
  void aCounterexampleShrinksAndReplays() {
    Trial trial = Corpus.planted(Bug.SIGNER_TWICE);
    Counterexample found = trial.shrinkRunsMax(1_000).hunt(1, 100).orElseThrow();

    assertThat(found.minimal()).isTrue();
    assertThat(found.plan().processes()).isEqualTo(4);
    assertThat(found.plan().byzantine()).containsExactly(Map.entry(1, Behaviours.REPEATS));
    Plan again = trial.parse(found.plan().toString());
    assertThat(trial.counterexample(again).orElseThrow().wrong()).isEqualTo(found.wrong());
    assertThat(Corpus.twin(Bug.SIGNER_TWICE).counterexample(again)).isEmpty();
    assertThat(found.diagram()).contains("Byzantine</text>");
  }

  @Search
  @Example
  void thePlansOfJqwikHaveTheColludingLiars() {
    Trial trial = Corpus.planted(Bug.SMALL_QUORUM);

    assertThat(
            Plans.in(trial.worlds())
                .sampleStream()
                .limit(300)
                .map(trial::counterexample)
                .flatMap(Optional::stream))
        .anyMatch(found -> !found.plan().splits().isEmpty());
  }
}
