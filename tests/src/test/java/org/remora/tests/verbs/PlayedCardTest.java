package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;
import org.remora.verbs.CrowdedHost;
import org.remora.verbs.LyingCardHost;
import org.remora.verbs.StoredConformance;
import org.remora.verbs.StoredMemoryTest;

/**
 * Tests the RDMA backend on emulated cards that behave differently from Soft-RoCE. It runs the
 * conformance suites, and injects faults that need the emulation.
 */
@Integration
class PlayedCardTest {
  private static final String E810 = "inline=101 keys=1 reads=1 resets=0";

  @TempDir private static Path directory;
  private static PlayedCard card;

  @BeforeAll
  static void compile() throws Exception {
    assumeThat(PlayedCard.isPossible()).isTrue();
    card = PlayedCard.in(directory);
  }

  private static PlayedCard.Ran tests(String provider, Class<?>... classes) throws Exception {
    List<String> program =
        new ArrayList<>(
            List.of(
                "org.junit.platform.console.ConsoleLauncher",
                "execute",
                "--disable-banner",
                "--disable-ansi-colors",
                "--include-engine",
                "junit-jupiter",
                "--fail-if-no-tests",
                "--details",
                "summary",
                "--config",
                "junit.jupiter.execution.timeout.default=60 s",
                "--config",
                "junit.jupiter.execution.timeout.thread.mode.default=SEPARATE_THREAD"));
    for (Class<?> each : classes) {
      program.add("--select-class");
      program.add(each.getName());
    }
    return card.run(provider, program);
  }

  @Test
  @Slow
  void machinesAreReplacedAndAdded() throws Exception {
    PlayedCard.Ran ran = tests("", MachinesOverRdmaTest.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  void theMemoriesConform() throws Exception {
    theMemoriesConformOn("inline=0 depth=4 keys=1 reads=1");
  }

  @ParameterizedTest
  @ValueSource(strings = {E810, "atomics=0"})
  @Slow
  void theMemoriesConformOn(String provider) throws Exception {
    PlayedCard.Ran ran = tests(provider, VerbsConformanceTest.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  @Slow
  void writesAreCheapAndEveryErrorIsSurvivedOrReported() throws Exception {
    PlayedCard.Ran ran = tests("keys=1 reads=1 resets=0", CardCosts.class, CardFaults.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  void aLyingHostDoesNoHarm() throws Exception {
    PlayedCard.Ran ran = tests("keys=1", LyingCardHost.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  @Slow
  void bytesMovedFollowBytesAppended() throws Exception {
    PlayedCard.Ran ran = tests("keys=1", GroupCosts.class);
    assertThat(ran.code()).as(ran.said()).isZero();
    ran.said().lines().filter(line -> line.contains(" log: ")).forEach(System.out::println);
  }

  @Test
  @Slow
  void callsTakeTheirRoundTrips() throws Exception {
    PlayedCard.Ran ran = tests("keys=1", RoundTrips.class);
    assertThat(ran.code()).as(ran.said()).isZero();
    ran.said().lines().filter(line -> line.endsWith("round trips")).forEach(System.out::println);
  }

  @Test
  @Timeout(900)
  @Slow
  void separateProcessesSurviveDrawnFaults() throws Exception {
    PlayedCard.Ran ran = tests(E810 + " lingers=1", CardCampaign.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  void aRestartOfAHostUndoesNoResult() throws Exception {
    PlayedCard.Ran ran = tests("keys=1 reads=1 lingers=1", StoredMemoryTest.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  @Slow
  void memoriesWithDisksConform() throws Exception {
    PlayedCard.Ran ran = tests(E810, StoredConformance.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  void bothLogsRun() throws Exception {
    PlayedCard.Ran ran =
        tests(
            "keys=1 reads=1",
            LogOverRdmaTest.class,
            ByzantineLogOverRdmaTest.class,
            ByzantineCommands.class,
            GrowingCommands.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  @Slow
  void aSparseClusterRuns() throws Exception {
    PlayedCard.Ran ran = tests(E810 + " loopback=1", SparseOverRdmaTest.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  @Slow
  void theCardHoldsOnlyThePlansConnections() throws Exception {
    PlayedCard.Ran ran = tests(E810 + " loopback=1", SparseCosts.class, CrowdedHost.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  void onlyWhatNeedsAtomicsRefusesToRunWithoutThem() throws Exception {
    PlayedCard.Ran ran = tests("atomics=0", WithoutAtomics.class);
    assertThat(ran.code()).as(ran.said()).isZero();
  }

  @Test
  void theTrialOfACardConnectsQueuePairs() throws Exception {
    List<String> trial = List.of("org.remora.verbs.TrialProgram", Pair.address());
    PlayedCard.Ran good = card.run(E810, trial);
    assertThat(good.code()).as(good.said()).isZero();
    PlayedCard.Ran bad = card.run("connects=0", trial);
    assertThat(bad.said()).contains("a write failed in a trial with a memory on this card");
    assertThat(bad.code()).isEqualTo(1);
  }

  /** So whatever started the command can start it again. */
  @Test
  void theCommandOfAMemoryEndsWithItsCard() throws Exception {
    PlayedCard.Ran ran = card.run("", List.of(FailingMemory.class.getName()));
    assertThat(ran.said())
        .contains("memory 1 has stopped: the RDMA card has failed: the card reports a fatal error");
    assertThat(ran.code()).isEqualTo(1);
  }

  /** The probe finds nothing at cards that keep the rules, and each rule that others break. */
  @ParameterizedTest
  @CsvSource({
    "inline=101 keys=1 reads=1, ''",
    "atomics=0, ''",
    "relaxed=1, an acknowledged write is visible to other processes",
    "torn=1, reads and writes of an 8-byte word are atomic",
    "races=1, compare-and-swap loses no update"
  })
  @Slow
  void theProbeFindsWhatIsWrong(String provider, String broken) throws Exception {
    PlayedCard.Ran ran = card.run(provider, List.of(ProbeProgram.class.getName()));
    assertThat(ran.said()).contains("checked 5");
    if (broken.isEmpty()) {
      assertThat(ran.said()).doesNotContain("BROKEN");
    } else {
      assertThat(ran.said()).contains("BROKEN " + broken);
    }
  }
}
