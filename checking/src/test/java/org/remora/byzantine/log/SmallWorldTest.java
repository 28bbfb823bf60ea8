package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.SmallWorld.Result;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores the model in {@link SmallWorld}, with two epochs and one entry in each: every execution
 * with one memory, and every execution up to a depth with three. With a safety rule turned off,
 * some execution must fail. The liar is a process, or 0 for none; process 1 leads the first epoch,
 * process 2 the second. Where a memory lies, it is one of the given memories.
 */
class SmallWorldTest {
  private static final int ANY_DEPTH = Integer.MAX_VALUE;

  private static Result explore(int liar, int memories, int depth, ByzantineLogRules rules) {
    return new SmallWorld(SmallSetting.trusted(liar, memories), 2, 1, rules).explore(depth);
  }

  @ParameterizedTest(name = "liar {0}")
  @CsvSource({"0, 5500, 2", "1, 12000, 3", "2, 1400, 2", "3, 1200, 2"})
  void noExecutionDecidesTwoHistories(int liar, long statesAbove, int decided) {
    Result result = explore(liar, 1, ANY_DEPTH, ByzantineLogRules.KEPT);
    assertThat(result).isEqualTo(new Result(false, true, result.states(), decided));
    assertThat(result.states()).isGreaterThan(statesAbove);
  }

  @Search
  @ParameterizedTest(name = "liar {0}, {1} steps")
  @CsvSource({"0, 11, 27000, 1", "1, 14, 77000, 2", "2, 17, 150000, 2", "3, 18, 110000, 2"})
  void noShortExecutionWithThreeMemoriesDecidesTwoHistories(
      int liar, int depth, long statesAbove, int decided) {
    Result result = explore(liar, 3, depth, ByzantineLogRules.KEPT);
    assertThat(result).isEqualTo(new Result(false, false, result.states(), decided));
    assertThat(result.states()).isGreaterThan(statesAbove);
  }

  @Nightly
  @Search
  @ParameterizedTest(name = "liar {0}, {1} steps")
  @CsvSource({"0, 14, 310000, 1", "1, 24, 1100000, 3", "2, 22, 1100000, 2", "3, 26, 1100000, 2"})
  void noLongerExecutionWithThreeMemoriesDecidesTwoHistories(
      int liar, int depth, long statesAbove, int decided) {
    noShortExecutionWithThreeMemoriesDecidesTwoHistories(liar, depth, statesAbove, decided);
  }

  @ParameterizedTest(name = "{0}: liar {1}")
  @CsvSource({
    "CERTIFY_WITHOUT_ONE, 1",
    "BEGIN_WITH_FEWER_INPUTS, 1",
    "FORGET_THE_TAIL, 0",
    "DECIDE_WITHOUT_MARK, 0",
    "WRITE_IN_ANY_EPOCH, 0"
  })
  void aBrokenRuleIsFound(BrokenRule rule, int liar) {
    assertThat(explore(liar, 1, ANY_DEPTH, rule.rules()).violated()).isTrue();
  }

  /** These rules matter only with several memories. The depths are the least that find them. */
  @Search
  @ParameterizedTest(name = "{0}: {1} steps")
  @CsvSource({"READ_AT_A_MINORITY, 14", "READ_IN_ANY_EPOCH, 15", "COUNT_MARKS_WITH_ENTRIES, 18"})
  @Slow
  void aBrokenRuleIsFoundWithThreeMemories(BrokenRule rule, int depth) {
    assertThat(explore(2, 3, depth, rule.rules()).violated()).isTrue();
  }

  private static Result explore(SmallSetting setting, int depth, ByzantineLogRules rules) {
    return new SmallWorld(setting, 2, 1, rules).explore(depth);
  }

  private static Result assertSafe(int liar, int memories, int restarted, int depth, long states) {
    Result result =
        explore(
            new SmallSetting(liar, memories, 1, restarted, true), depth, ByzantineLogRules.KEPT);
    assertThat(result.violated()).isFalse();
    assertThat(result.states()).isGreaterThan(states);
    assertThat(result.decided()).isPositive();
    return result;
  }

  /** One memory lies. No execution has a fork or a stale read. */
  @Search
  @ParameterizedTest(name = "liar {0}, {1} memories, restart of {2}")
  @CsvSource({
    "0, 2, 0, 35000",
    "1, 2, 2, 190000",
    "2, 2, 1, 22000",
    "2, 2, 3, 49000",
    "3, 2, 1, 21000",
    "2, 3, 0, 74000"
  })
  void everyExecutionWithALyingMemoryIsSafe(
      int liar, int memories, int restarted, long statesAbove) {
    assertThat(assertSafe(liar, memories, restarted, ANY_DEPTH, statesAbove).exhausted()).isTrue();
  }

  /** The same in larger worlds. */
  @Nightly
  @Search
  @ParameterizedTest(name = "liar {0}, {1} memories, restart of {2}")
  @CsvSource({"1, 2, 3, 200000", "3, 2, 2, 30000", "1, 4, 0, 3000000"})
  void everyExecutionOfLargerWorldsIsSafe(int liar, int memories, int restarted, long statesAbove) {
    everyExecutionWithALyingMemoryIsSafe(liar, memories, restarted, statesAbove);
  }

  /** One of four memories lies. No short execution has a fork or a stale read. */
  @Search
  @ParameterizedTest(name = "liar {0}, restart of {1}, {2} steps")
  @CsvSource({"1, 2, 13, 140000", "2, 0, 16, 110000"})
  @Slow
  void shortExecutionsWithFourMemoriesAreSafe(
      int liar, int restarted, int depth, long statesAbove) {
    assertSafe(liar, 4, restarted, depth, statesAbove);
  }

  /** The same for longer executions. */
  @Nightly
  @Search
  @ParameterizedTest(name = "liar {0}, restart of {1}, {2} steps")
  @CsvSource({"1, 2, 19, 1100000", "2, 1, 17, 440000", "2, 0, 20, 380000", "3, 0, 26, 1000000"})
  void longerExecutionsWithFourMemoriesAreSafe(
      int liar, int restarted, int depth, long statesAbove) {
    assertSafe(liar, 4, restarted, depth, statesAbove);
  }

  /** One memory lies, and a broken rule causes a fork. */
  @Search
  @ParameterizedTest(name = "{0}: {2} memories")
  @CsvSource({
    "COUNT_MAJORITIES, 2, 3, 0, 16",
    "COUNT_MAJORITIES, 2, 5, 0, 16",
    "IGNORE_THE_HIGHEST_EPOCH, 1, 4, 2, 13",
    "BELIEVE_OWN_MARK, 1, 4, 2, 13"
  })
  void aForkIsFound(BrokenRule rule, int liar, int memories, int restarted, int depth) {
    SmallSetting setting = new SmallSetting(liar, memories, 1, restarted, false);
    assertThat(explore(setting, depth, rule.rules()).violated()).isTrue();
  }

  /** One of four memories lies, and a broken rule causes a stale read. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({"OVERLOOK_THE_RING, 2, 14", "LOOK_PAST_OWN_SIGNATURES, 1, 14"})
  void aStaleReadIsFound(BrokenRule rule, int liar, int depth) {
    assertThat(explore(new SmallSetting(liar, 4, 1, 0, true), depth, rule.rules()).violated())
        .isTrue();
  }
}
