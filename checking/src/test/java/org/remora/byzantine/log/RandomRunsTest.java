package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Tests the Byzantine log in random faulty runs. With a safety rule turned off, some run must fail.
 *
 * <p>The faults are those of {@code LogWorlds}, and these:
 *
 * <ul>
 *   <li>Up to f replicas lie, or restart up to three times without their state. They count among
 *       the f for the whole run.
 *   <li>In half of the runs the clients change ({@link ChangingClients}).
 *   <li>In half, the replicas have disks ({@link RandomDisks}), and {@link OutputMonitor} checks
 *       what they sign. This finds each mutation about disks but {@code REPLACE_BY_UNSTABLE};
 *       {@code DiskRulesTest} has a script for each.
 *   <li>In a quarter, an operator empties up to four more memories, each as soon as one correct
 *       replica allows it. All must count again in the end.
 *   <li>In a quarter, writes tear, and stay torn if their writer crashes.
 * </ul>
 *
 * <p>Random timeouts go on for 8,000 events, or until all work is done and every replica has had an
 * epoch since. Then the run must finish: no request may wait at any correct replica.
 */
class RandomRunsTest {
  private static final long EVENTS_OF_MUTANT = 4_000;

  private static void run(int processes, int runs) {
    assertThat(new Executions(processes, ByzantineLogRules.KEPT).run(Seeds.SEED, runs, System.out))
        .isEmpty();
  }

  @Search
  @ParameterizedTest(name = "{0} processes")
  @CsvSource({"3, 40", "5, 10", "7, 3"})
  void correctReplicasAgreeAndAnswerWhateverOthersDo(int processes, int runs) {
    run(processes, runs);
  }

  @ParameterizedTest
  @EnumSource(Liar.class)
  void noLiarBreaksOrStopsTheLog(Liar liar) {
    Trials.of(Seeds.SEED, 4).check(ReplicasProgram.trial(3, ByzantineLogRules.KEPT, List.of(liar)));
  }

  @Search
  @ParameterizedTest(name = "{0} processes")
  @CsvSource({"3, 20", "5, 5"})
  void limitsInBytesDoNotStopTheLog(int processes, int runs) {
    Trial trial = ReplicasProgram.trial(processes, ByzantineLogRules.KEPT, Executions.LIARS);
    Trials.of(Seeds.SEED, runs).check(trial.worlds(trial.worlds().setting("large", 1, 1)));
  }

  /**
   * {@code remora.test.seed} sets the first seed, {@code remora.runs} their number, and {@code
   * remora.campaign.replicas} selects sizes, as in {@code 3,5}.
   */
  @Search
  @ParameterizedTest(name = "{0} processes")
  @CsvSource({"3, 10000", "5, 3000", "7, 300"})
  @Slow
  void campaign(int processes, int runs) {
    assumeTrue(System.getProperty("remora.campaign.replicas", "3,5,7").contains("" + processes));
    run(
        processes,
        Integer.getInteger("remora.runs", Integer.getInteger("remora.campaign.schedules", runs)));
  }

  /** Two liars let one epoch in ten begin, and each of five emptied memories needs two of those. */
  @Search
  @Test
  @Slow
  void aRollingRestartEndsBesideTwoLiars() {
    Trial trial = ReplicasProgram.trial(5, ByzantineLogRules.KEPT, Executions.LIARS);
    String plan =
        "n=9 m=3 seed=1662 flights=heavy-tailed order=in-time"
            + " faults=slow:p2>p2+127563:130347-197356,reborn:m1@28815:,restart:p2@349029+0,"
            + "restart:p3@349029+0,restart:p5@349029+0 byzantine=p1:twins,p4:twins"
            + " checkpoint-delays=65 checkpoint-every=1 checkpoints-ahead=3 chunk-bytes=49"
            + " clients=1 disks=16 ring=2 rolling=4 slow-checkpoints=0 timeout-delays=60";
    assertThat(trial.counterexample(trial.parse(plan))).isEmpty();
  }

  /** About one in so many seeds finds each. */
  @Search
  @ParameterizedTest
  @CsvSource({"APPLY_FOR_STRANGERS, 150", "BELIEVE_ONE_ANSWER, 20"})
  @Slow
  void aBrokenRuleOfClientsIsFound(BrokenRule rule, long oneIn) {
    Executions broken = new Executions(3, rule.rules());
    assertThat(broken.findsViolation(Seeds.enoughFor(oneIn), 3 * EVENTS_OF_MUTANT)).isTrue();
  }

  /** About one in so many seeds finds each. */
  @Search
  @ParameterizedTest
  @CsvSource({
    "SIGN_BEFORE_KEPT, 3",
    "LEAD_BEFORE_KEPT, 3",
    "BEGIN_BEFORE_KEPT, 3",
    "CHECKPOINT_BEFORE_KEPT, 5",
    "DROP_SIGNED_TAIL, 5",
    "APPLY_ALL_KEPT, 5",
    "SIGN_AGAIN, 10"
  })
  @Slow
  void aBrokenRuleOfDisksIsFound(BrokenRule rule, long oneIn) {
    Executions broken = new Executions(3, rule.rules());
    assertThat(broken.failureWithDisks(Seeds.enoughFor(oneIn), 10 * EVENTS_OF_MUTANT)).isPresent();
  }

  /** {@code ClientTableTest} and {@code DiskRulesTest} have quick scripts for these rules. */
  @Nightly
  @Search
  @Test
  void rareBrokenRulesAreFound() {
    aBrokenRuleOfClientsIsFound(BrokenRule.REKEY_ENDS_SESSIONS, 800);
    aBrokenRuleOfDisksIsFound(BrokenRule.SIGN_BEFORE_INSTALLED, 800);
  }

  /** The other rules have tests of their own: these runs rarely or never depend on them. */
  @Search
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {
        "PREFER_THE_LONGEST",
        "WRITE_TOGETHER",
        "READ_THE_EMPTIED",
        "WRITE_TO_THE_EMPTIED",
        "ADMIT_UNANNOUNCED",
        "ADMIT_UNCOMMITTED",
        "SIGN_ANY_ROSTER",
        "BEGIN_ON_THE_EMPTIED",
        "COUNT_THE_RESTORED",
        "BELIEVE_AN_EMPTIED_EPOCH",
        "LOOK_AT_THE_MARKS_FIRST",
        "LOOK_PAST_OWN_SIGNATURES",
        "COUNT_MARKS_WITH_ENTRIES",
        "SIGN_AGAIN",
        "TAKE_ANY_CHUNK",
        "SIGN_BEFORE_KEPT",
        "LEAD_BEFORE_KEPT",
        "BEGIN_BEFORE_KEPT",
        "SIGN_BEFORE_INSTALLED",
        "CHECKPOINT_BEFORE_KEPT",
        "REPLACE_BY_UNSTABLE",
        "STOP_FOR_FEWER",
        "STOP_IN_SILENCE",
        "REPLAY_UNCHECKED",
        "DROP_UNSTABLE_STATES",
        "DECIDE_PAST_A_GAP",
        "DROP_SIGNED_TAIL",
        "APPLY_ALL_KEPT",
        "FORGET_BEFORE_STABLE",
        "SIGN_WITHOUT_LIMIT",
        "CARRY_EVERYTHING",
        "APPEND_BEFORE_MARKING_CHECKPOINTS",
        "FORWARD_TO_THE_LEADER_ONLY",
        "KEEP_ALL_REQUESTS",
        "KEEP_CERTIFICATES",
        "TRUST_THE_ACTIVES",
        "FORGET_THE_HELP",
        "BEAR_A_FULL_RING",
        "AWAIT_ALL_ANSWERS",
        "ASK_SLOW_ACTIVES",
        "WAIT_FOR_JUNK",
        "FORWARD_ONLY_WHEN_LATE",
        "IGNORE_THE_PACE",
        "RELAY_ONLY_OWN",
        "DROP_BARE_CERTIFICATES",
        "TRY_EVERY_SET",
        "BELIEVE_ONE_ANSWER",
        "REOPEN_SESSIONS",
        "NUMBER_FROM_ONE",
        "TAKE_THE_NEXT_NUMBER",
        "REPEAT_ENDED_COMMANDS",
        "FREE_REQUEST_NUMBERS",
        "PROVE_BY_THE_TABLE",
        "APPLY_FOR_STRANGERS",
        "READ_FOR_STRANGERS",
        "WAIT_FOR_THE_REMOVED",
        "CHANGE_FOR_ANY_CLIENT",
        "REUSE_NUMBERS",
        "REKEY_ENDS_SESSIONS",
        "FORGET_CLIENTS",
        "KEEP_ALL_RESULTS",
        "APPLY_AFTER_THE_END",
        "END_FOR_ANY_CLIENT",
        "READ_AFTER_THE_END",
        "BEGIN_ANYWHERE",
        "FORGET_SESSIONS",
        "READ_IN_ANY_EPOCH",
        "WRITE_IN_ANY_EPOCH",
        "CERTIFY_PREFIXES",
        "MARK_WITHOUT_READING",
        "MARK_IN_ONE_REGISTER",
        "ENTER_WITH_ONE_MEMORY",
        "READ_BEFORE_FETCHING",
        "WAIT_FOR_THE_STALLING",
        "SHOW_WISHES_ONCE",
        "IGNORE_REPEATED_WISHES",
        "FOLLOW_EVERY_INCARNATION",
        "TAKE_ANY_WISH",
        "FORGET_WISHES",
        "WISH_UNPROVEN",
        "BELIEVE_RING_ENTRIES",
        "BELIEVE_OWN_MARK",
        "IGNORE_THE_HIGHEST_EPOCH",
        "BELIEVE_ONE_MEMORY",
        "COUNT_MAJORITIES",
        "LEARN_FROM_ONE",
        "REPORT_CERTIFIED",
        "LEARN_ANY_ENTRY",
        "LEARN_ANY_STATE",
        "ANSWER_BEFORE_LEARNING",
        "KEEP_THE_SOURCE",
        "FEED_STRANGERS",
        "FEED_ANY_TICKET",
        "FEED_WITHOUT_LIMIT"
      })
  @Slow
  void aBrokenRuleIsFound(BrokenRule rule) {
    Trial trial =
        ReplicasProgram.trial(3, rule.rules(), List.of(Liar.TWINS))
            .require(ReplicasProgram.SAFETY)
            .eventsMax(EVENTS_OF_MUTANT);
    assertThat(trial.find(1, Seeds.enoughFor(50))).isPresent();
  }
}
