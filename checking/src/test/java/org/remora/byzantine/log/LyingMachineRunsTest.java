package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The random runs of the Byzantine log, with memories that lie and never stop.
 *
 * <p>Of 3f + 1 machines, f lie with replica and memory. With six memories correct ones also fail,
 * or the machine of one liar has been removed. {@code LyingMemoryTest} has a script for each rule.
 */
class LyingMachineRunsTest {
  /** One of four machines lies, or two of seven. Some may hold only a memory. */
  private static Executions onMachines(int replicas) {
    return executions(replicas).withLyingMachines(replicas <= 4 ? 1 : 2);
  }

  private static Executions executions(int replicas) {
    return new Executions(replicas, ByzantineLogRules.KEPT);
  }

  @Search
  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"3, 20", "4, 10", "5, 4", "7, 2"})
  void theOthersAgreeAndAnswerWhileWholeMachinesLie(int replicas, int runs) {
    assertThat(onMachines(replicas).run(Seeds.SEED, runs, System.out)).isEmpty();
  }

  /** The removed machine keeps its keys, and lies beside as many others as the rest tolerates. */
  @Search
  @ParameterizedTest(name = "{0} machines")
  @CsvSource({"5, 8", "6, 2", "8, 1"})
  @Slow
  void aRemovedMachineIsNoFurtherLiar(int machines, int runs) {
    assertThat(
            executions(machines)
                .withRemovedMachine()
                .run(Seeds.SEED, Integer.getInteger("remora.runs", runs), System.out))
        .isEmpty();
  }

  @Search
  @Test
  void countingARemovedMachineIsFound() {
    Executions mutated = new Executions(5, Mutants.COUNTS_REMOVED).withRemovedMachine();
    assertThat(mutated.findsViolation(300, 20_000)).isTrue();
  }

  /** With six memories, correct ones also crash and restart empty. */
  @Search
  @ParameterizedTest(name = "{0} memories")
  @ValueSource(ints = {4, 5, 6})
  @Slow
  void anyMemoryMayLieBesideAnyReplica(int memories) {
    assertThat(
            executions(3)
                .withLyingMemories(memories)
                .run(Seeds.SEED, Integer.getInteger("remora.runs", 30), System.out))
        .isEmpty();
  }

  /** The actives disagree on the liar's incarnation, while three correct memories are emptied. */
  @Search
  @Test
  void aLiarsSeatHoldsUpNoOther() {
    assertThat(executions(3).withLyingMemories(6).run(102_370, 1, System.out)).isEmpty();
  }

  /**
   * A killed replica is behind the stable checkpoint, and one correct memory has left the epoch.
   */
  @Search
  @ParameterizedTest
  @ValueSource(longs = {2254, 17_880, 24_989})
  void aWishWaitsForNoStateThatWaitsForTheWish(long seed) {
    assertThat(onMachines(3).run(seed, 1, System.out)).isEmpty();
  }

  /** Takes the properties of {@link RandomRunsTest#campaign}. */
  @Search
  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"3, 40000", "4, 10000", "5, 9000", "7, 1000"})
  @Slow
  void campaign(int replicas, int runs) {
    assumeTrue(System.getProperty("remora.campaign.replicas", "3,4,5,7").contains("" + replicas));
    int count =
        Integer.getInteger("remora.runs", Integer.getInteger("remora.campaign.schedules", runs));
    assertThat(onMachines(replicas).run(Seeds.SEED, count, System.out)).isEmpty();
  }
}
