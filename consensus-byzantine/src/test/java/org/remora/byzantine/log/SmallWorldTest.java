package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.SmallWorld.Result;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;

/**
 * Explores the model in {@link SmallWorld}, with two epochs and one entry in each: every execution
 * with one memory, and every execution up to a depth with three. With a safety rule turned off,
 * some execution must fail. The liar is a process, or 0 for none; process 1 leads the first epoch,
 * process 2 the second.
 */
class SmallWorldTest {
  private static final int ANY_DEPTH = Integer.MAX_VALUE;

  private static Result explore(int liar, int memories, int depth, ByzantineLogRules rules) {
    return new SmallWorld(liar, memories, 2, 1, rules).explore(depth);
  }

  @ParameterizedTest(name = "liar {0}")
  @CsvSource({"0, 7462, 2", "1, 17141, 3", "2, 1966, 2", "3, 1701, 2"})
  void noExecutionDecidesTwoHistories(int liar, long states, int decided) {
    assertThat(explore(liar, 1, ANY_DEPTH, ByzantineLogRules.KEPT))
        .isEqualTo(new Result(false, true, states, decided));
  }

  @ParameterizedTest(name = "liar {0}, {1} steps")
  @CsvSource({"0, 11, 36742, 1", "1, 14, 102677, 2", "2, 17, 211897, 2", "3, 18, 154971, 2"})
  void noShortExecutionWithThreeMemoriesDecidesTwoHistories(
      int liar, int depth, long states, int decided) {
    assertThat(explore(liar, 3, depth, ByzantineLogRules.KEPT))
        .isEqualTo(new Result(false, false, states, decided));
  }

  @Nightly
  @Search
  @ParameterizedTest(name = "liar {0}, {1} steps")
  @CsvSource({"0, 14, 422884, 1", "1, 24, 1535341, 3", "2, 22, 1594861, 2", "3, 26, 1515645, 2"})
  void noLongerExecutionWithThreeMemoriesDecidesTwoHistories(
      int liar, int depth, long states, int decided) {
    noShortExecutionWithThreeMemoriesDecidesTwoHistories(liar, depth, states, decided);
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
  void aBrokenRuleIsFoundWithThreeMemories(BrokenRule rule, int depth) {
    assertThat(explore(2, 3, depth, rule.rules()).violated()).isTrue();
  }
}
