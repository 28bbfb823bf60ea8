package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Random lives of whole groups. A failure is shrunk, and prints the line that repeats it. */
class ProductCampaignTest {
  private static final String PARTS = "remora.campaign.parts";

  /** So many runs must reach everything that {@link Coverage} counts. */
  private static final int RUNS_FOR_COVERAGE = 4_000;

  /** Plays a run with the members' log. */
  @SuppressWarnings("try") // The log only has to be open.
  static Optional<Oracle.Violation> play(CampaignRun run) {
    try (MemberLog log = new MemberLog(line -> logged(run, line))) {
      return run.play();
    }
  }

  private static void logged(CampaignRun run, String line) {
    run.note("    " + line);
    // An undeclared exception and a client with a wrong program are faults of the application.
    boolean isQuiet =
        line.startsWith("INFO")
            || line.contains("the state machine threw")
            || (line.contains("the subscription to")
                && run.application instanceof ProgramsApplication programs
                && !programs.pair.isRight())
            || line.contains("for trials only")
            || (line.contains("ignores 'state-limit'")
                && run.plan.subject().name().equals("ordering"));
    run.require(
        isQuiet
            || !run.plan.steps().isEmpty()
            || run.plan.has(Feature.EARLY_LIAR)
            || run.plan.has(Feature.STATE_LIMIT),
        Oracle.QUIET,
        () -> line);
  }

  private static CampaignRun check(Plan plan, List<String> parts) {
    return new Shrinker(ProductCampaignTest::play)
        .check(
            plan,
            parts,
            needed ->
                "-Dtest=ProductCampaignTest#oneSeed -Dtest.heap=3g -D%s=%d -D%s=%s"
                    .formatted(Seeds.PROPERTY, plan.seed(), PARTS, needed));
  }

  @Test
  void oneSeed() {
    Plan plan = Subjects.plan(Seeds.SEED);
    String parts = System.getProperty(PARTS);
    assertThat(check(plan, parts == null ? plan.parts() : List.of(parts.split(",", -1))).latencies)
        .isNotEmpty();
  }

  @Search
  @Test
  @Timeout(value = 2, unit = TimeUnit.DAYS)
  void manySeeds() {
    int runs =
        Integer.getInteger(
            "remora.campaign.runs", Integer.getInteger("remora.campaign.schedules", 10_000) / 4);
    Coverage coverage = new Coverage(Subjects.ALL);

    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      Plan plan = Subjects.plan(seed);
      coverage.add(check(plan, plan.parts()));
    }
    System.out.println(runs + " runs: " + coverage);
    if (runs >= RUNS_FOR_COVERAGE) {
      // The rarest pairs have one seed in 100,000. So of the next seeds, most are skipped.
      LongStream.range(0, 1_000_000)
          .mapToObj(later -> Subjects.plan(Seeds.SEED + runs + later))
          .filter(coverage::mayGrowBy)
          .limit(runs)
          .forEach(plan -> coverage.add(check(plan, plan.parts())));
      assertThat(coverage.unreached()).isEmpty();
    }
  }

  /** With this seed, the leader takes memory 2 over only after two entries of its term. */
  @Search
  @Test
  @Slow
  void aFollowerWaitsForNoEntryThatItsMemoryHasSkipped() throws IOException {
    Plan plan =
        Subjects.fixed(
            121_000_010,
            Subjects.LEDGER,
            Layout.THREE,
            Feature.BRISK,
            Feature.SMALL_RING,
            Feature.CLIENTS);
    assertThat(play(new CampaignRun(plan, file -> file))).isEmpty();
  }

  /**
   * With the first seed, a force ends 16 s after the fault of its slow disk. With the second, the
   * leader renews its term in the idle group.
   */
  @Search
  @ParameterizedTest
  @ValueSource(longs = {185_000_257, 188_000_011})
  @Slow
  void theLastWritesOfAFaultDoNotCountAsIdle(long seed) throws IOException {
    assertThat(play(new CampaignRun(Subjects.plan(seed), file -> file))).isEmpty();
  }

  /** With this seed, 100 MiB pass while a replica's disk is full. */
  @Search
  @Test
  @Slow
  void entriesThatWaitForAFullDiskDoNotFillTheHeap() throws IOException {
    Plan plan = Subjects.plan(190_003_749);
    assertThat(plan.has(Feature.FLOOD)).isTrue();
    assertThat(play(new CampaignRun(plan, file -> file))).isEmpty();
  }

  /** With this seed, the three members switch before the fourth machine is admitted. */
  @Search
  @Test
  @Slow
  void aMachineThatMissesTheSwitchWhileItIsAddedJoinsWithTheNewProgram() throws IOException {
    Plan plan = Subjects.plan(270_105_114_304_000_941L).only(List.of("BRISK", "2", "5"));
    CampaignRun run = new CampaignRun(plan, file -> file);
    assertThat(play(run)).isEmpty();
    assertThat(String.join("\n", run.story))
        .containsSubsequence(
            "4 has stopped", "upgrade this member", "start 4 with version 2", "admit 4 is done");
  }

  private interface Attempt {
    boolean finds(Plan plan) throws IOException;
  }

  private static void assertFound(Predicate<Plan> mayFind, Attempt attempt) throws IOException {
    boolean isFound = false;
    for (long seed = Seeds.SEED; !isFound && seed < Seeds.SEED + 50_000; seed++) {
      Plan plan = Subjects.plan(seed);
      isFound = mayFind.test(plan) && attempt.finds(plan);
    }
    assertThat(isFound).isTrue();
  }

  @Search
  @ParameterizedTest
  @EnumSource(names = {"BYZANTINE_FOUR", "BYZANTINE_SEVEN"})
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  @Slow
  void liarsThatAdaptForThousandsOfTimeoutsSlowNoClient(Layout layout) throws IOException {
    Plan plan = Subjects.fixed(Seeds.SEED, Subjects.LEDGER, layout, Feature.CLIENTS);
    CampaignRun run = new CampaignRun(plan, file -> file);
    int stretches = Integer.getInteger("remora.campaign.stretches", 20);
    assertThat(run.play(() -> new AdaptingLiars(run, new Random(Seeds.SEED)).lie(stretches)))
        .isEmpty();
    run.story.stream().filter(line -> line.contains("median")).forEach(System.out::println);
  }

  /**
   * With the first two seeds a slow leader hides behind commands of some KiB. With the others, slow
   * signers let their memories end each epoch before the leader would name them.
   */
  @Search
  @ParameterizedTest
  @CsvSource({"BYZANTINE_FOUR, 2", "BYZANTINE_FOUR, 5", "BYZANTINE_SEVEN, 6", "BYZANTINE_SEVEN, 7"})
  @Slow
  void liarsThatKeepOneDelayAreReplaced(Layout layout, long seed) throws IOException {
    Plan plan =
        Subjects.fixed(
            seed, Subjects.LEDGER, layout, Feature.CLIENTS, Feature.STATE_LIMIT, Feature.BRISK);
    CampaignRun run = new CampaignRun(plan, file -> file);
    assertThat(run.play(() -> new AdaptingLiars(run, new Random(seed)).lie(1, false))).isEmpty();
  }

  /** Without this test, the runs could pass because no power cut ever meets an answered command. */
  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Slow
  void disksThatIgnoreForcedWritesAreFound(boolean byzantine) throws IOException {
    assertFound(
        plan ->
            plan.layout().byzantine == byzantine
                && plan.subject().equals(Subjects.LEDGER)
                && plan.has(Feature.POWER_CUT),
        plan -> {
          // Other steps take long, and other oracles would end most runs first.
          List<Plan.Step> cuts =
              plan.steps().stream().filter(step -> step.kind() == Feature.POWER_CUT).toList();
          CampaignRun run =
              new CampaignRun(
                  new Plan(plan.seed(), plan.subject(), plan.layout(), Set.of(Feature.BRISK), cuts),
                  file -> file);
          run.group.machines.forEach(machine -> machine.host.disk().ignoreForces(() -> true));
          return play(run).filter(found -> found.oracle() == Oracle.ONE_HISTORY).isPresent();
        });
  }

  /** Without this test, the runs could pass because the stores never lag behind a ring. */
  @Search
  @Test
  @Slow
  void entriesThatOnlyTheLeaderKeepsAreFound() throws IOException {
    assertFound(
        plan ->
            !plan.layout().byzantine
                && plan.subject().equals(Subjects.STORE)
                && plan.has(Feature.SMALL_RING)
                && plan.has(Feature.COUNTED_COPIES),
        plan ->
            play(new CampaignRun(
                    plan, file -> file.replace("kept-by: majority", "kept-by: leader")))
                .filter(found -> found.oracle() == Oracle.COPIES)
                .isPresent());
  }

  /** Without this test, the runs could pass because the estimate of a heap misses the ring. */
  @Search
  @Test
  @Slow
  void aRingThatIgnoresTheHeapIsFound() throws IOException {
    List<Plan.Step> flood = List.of(new Plan.Step(Feature.FLOOD, Seeds.SEED));
    CampaignRun run =
        new CampaignRun(
            new Plan(Seeds.SEED, Subjects.LEDGER, Layout.THREE, Set.of(Feature.BRISK), flood),
            file -> Layout.THREE.log().withRing(file, 8_192, 8));
    run.group.heapBytes = 1L << 40;
    assertThat(play(run).map(Oracle.Violation::oracle)).contains(Oracle.HEAP);
  }

  @ParameterizedTest
  @EnumSource(names = {"THREE", "BYZANTINE_TRIAL"})
  void aSeedGivesTheSameTraceTwice(Layout layout) throws IOException {
    List<String> first = trace(Seeds.SEED, layout);
    assertIterableEquals(first, trace(Seeds.SEED, layout));
    assertThat(first.equals(trace(Seeds.SEED + 1, layout))).isFalse();
  }

  private static List<String> trace(long seed, Layout layout) throws IOException {
    List<Plan.Step> steps =
        Stream.of(Feature.POWER_CUT_AT_DISK, Feature.STOP, Feature.LOST_DISK)
            .map(kind -> new Plan.Step(kind, seed))
            .toList();
    Plan plan =
        new Plan(
            seed, Subjects.STORE, layout, Set.of(Feature.BRISK, Feature.FREQUENT_SNAPSHOTS), steps);
    List<String> lines = new ArrayList<>();
    CampaignRun run = new CampaignRun(plan, file -> file);
    run.group.cluster.trace(lines::add);
    assertThat(play(run)).isEmpty();
    return lines;
  }
}
