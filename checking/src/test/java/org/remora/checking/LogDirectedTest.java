package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.checking.crash.LogMutation;
import org.remora.checking.program.LogEvents;
import org.remora.memory.ProcessSet;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;

/**
 * Tests the log with scripted executions that random schedules hardly ever produce. Each one fails
 * if one particular safety rule is broken, and passes otherwise. Times are in nanoseconds; an
 * operation on a memory takes 2,000. A link or memory that is slower by 3,000,000 or more is as
 * good as broken.
 */
class LogDirectedTest {
  private static final LogHunt LOG = LogHunt.of();

  /** A plan in which nothing happens in time but what it says. */
  private static Plan plan(String words) {
    return LOG.parse(words + " seed=1 flights=one-delay order=in-time byzantine=-");
  }

  /** The same, with small entries, without random requests, and with long waits. */
  private static Plan quiet(String words) {
    return plan(words + " clients=0 entry=64 hold=5000 resend=100000000 silence=100000000");
  }

  private static String violation(Plan plan, LogMutation mutation) {
    return LOG.breaking(mutation).violation(plan);
  }

  private static LogProgram run(Plan plan) {
    assertThat(LOG.violation(plan)).isEmpty();
    return LogProgram.judged(LOG.trial(plan).run(plan));
  }

  private static ProcessSet replicas(LogProgram program, int process) {
    return Objects.requireNonNull(program.members(process)).replicas();
  }

  /**
   * Memory 3 is slow until the leader no longer keeps the entries that it lacks: it gets a gap.
   * Then entries are decided with memory 1, which crashes, and memory 3. The next leader must find
   * them after the gap.
   */
  private static final Plan GAP =
      quiet(
          """
          n=3 m=3 ring=2 window=1 lead=2:910000>2
          faults=p3@0,slow:p1>p2+100000000:0-100000000,slow:m3+700000:0-60000,\
          slow:m2+3000000:801000-900000,p1@900000,m1@900000
          calls=p1:append@0,p1:append@40000,p1:append@80000,p1:append@120000,p1:append@160000,\
          p1:append@200000,p1:append@240000,p1:append@280000,p1:append@320000,p1:append@360000,\
          p1:append@400000,p1:append@440000,p1:append@802000,p1:append@810000,p2:append@1000000
          """);

  @Test
  void entriesAfterAGapAreFound() {
    assertThat(LOG.violation(GAP)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"HIDE_GAPS", "STOP_IN_GAPS"})
  void entriesAfterAGapAreLost(LogMutation mutation) {
    assertThat(violation(GAP, mutation)).contains("disagreement");
  }

  /** Entry 2 is decided with memories 1 and 3, while entry 1 has not arrived at memory 3. */
  private static Plan overtaking(int window) {
    return quiet(
        """
        n=2 m=3 ring=4 lead=2:210000>2
        faults=slow:p1>p2+100000000:0-100000000,slow:m3+3000000:99000-101000,\
        slow:m2+3000000:102100-200000,p1@200000,m1@200000
        calls=p1:append@0,p1:append@100000,p1:append@102200,p2:append@1000000
        """
            + "window="
            + window);
  }

  @Test
  void theWindowIsAsWideAsANewLeaderReads() {
    assertThat(LOG.violation(overtaking(1))).isEmpty();
    assertThat(violation(overtaking(1), LogMutation.WIDE_WINDOW)).contains("disagreement");
  }

  @Test
  void anEntryThatOvertookAnotherIsFound() {
    assertThat(LOG.violation(overtaking(2))).isEmpty();
    assertThat(violation(overtaking(2), LogMutation.STOP_AT_FIRST_HOLE)).contains("disagreement");
  }

  /**
   * Process 1 decides with memories 1 and 2, and crashes with memory 1. Process 2 adopts the entry
   * and writes it again. Process 3 takes the memories over during that, which tears the write.
   */
  private static Plan cutOff(long takeover) {
    Plan plan =
        quiet(
            """
            n=3 m=3 ring=4 window=1 torn=framed lead=2:110000>2,1000000>3
            faults=slow:p1>p2+100000000:0-100000000,slow:p1>p3+100000000:0-100000000,\
            slow:m3+300000:60000-100000,p1@100000,m1@100000
            """
                + String.format(
                    "lead=3:%d>3 calls=p1:append@0,p1:append@70000,p3:append@%d",
                    takeover, takeover + 1_000));
    return plan.withSeed(4); // which decides how much of a torn write arrives
  }

  @Test
  void anEntryThatIsWrittenAgainIsThereMeanwhile() {
    for (long takeover = 116_000; takeover < 136_000; takeover += 1_000) {
      assertThat(LOG.violation(cutOff(takeover))).as("at %d", takeover).isEmpty();
    }
  }

  @Test
  void anEntryThatIsOverwrittenInPlaceCanBeLost() {
    boolean found = false;
    for (long takeover = 112_000; takeover < 140_000 && !found; takeover += 500) {
      found = violation(cutOff(takeover), LogMutation.OVERWRITE_IN_PLACE).contains("disagreement");
    }
    assertThat(found).isTrue();
  }

  /**
   * Process 1 leads again while a write of its earlier term is in flight, which arrives at 400,000.
   * The new term must not decide before: the old write could overwrite an acknowledged entry.
   */
  @Test
  void aNewTermWaitsForTheWritesOfTheEarlierOne() {
    Plan plan =
        quiet(
            """
            n=2 m=1 ring=4 window=2 lead=1:105000>2,200000>1 lead=2:105000>2,200000>1
            faults=slow:m1+300000:99000-101000
            calls=p1:append@0,p1:append@100000,p2:append@110000,p1:append@210000
            """);
    assertThat(LOG.trial(plan).run(plan).world().now()).isGreaterThan(400_000);
    Trial broken = LOG.breaking(LogMutation.FORGET_STRAGGLERS).trial(plan);
    assertThat(broken.run(plan).world().now()).isLessThan(400_000);
  }

  /**
   * Process 1 writes one command as entry 3, and loses the leadership while the write is in flight.
   * In its next term entry 3 has two commands. The old write arrives after that entry is decided,
   * and before process 2 reads it.
   */
  @Test
  void aTermWaitsForTheWritesOfTheOneBefore() {
    Plan plan =
        plan(
            """
            n=2 m=1 ring=4 window=1 clients=0 hold=5000 resend=100000000 silence=100000000
            lead=1:102000>2,103000>1 lead=2:210000>2
            faults=slow:p1>p2+100000000:90000-100000000,slow:m1+20000:99000-101000,p1@200000
            calls=p1:append@0,p1:append@100000,p1:append@102500,p2:append@1000000
            """);
    assertThat(LOG.violation(plan)).isEmpty();
    assertThat(violation(plan, LogMutation.FORGET_STRAGGLERS)).contains("disagreement");
  }

  /** Process 2 has taken over and decided. Process 1 has not noticed, and is asked. */
  @Test
  void aReadSeesWhatAnotherLeaderHasAnswered() {
    Plan plan =
        quiet(
            """
            n=2 m=3 ring=4 window=2 lead=2:100000>2 faults=slow:p2>p1+100000000:0-100000000
            calls=p1:append@0,p2:append@110000,p1:read@140000
            """);
    assertThat(LOG.violation(plan)).isEmpty();
    assertThat(violation(plan, LogMutation.READ_WITHOUT_PROBE))
        .startsWith("not linearizable")
        .contains("process 1 reads 1");
  }

  /**
   * Process 2 has taken over memories 1 and 2, and decided. Process 1 has not noticed, and is
   * asked. Only memory 3 acknowledges its probe. But that memory gets a gap meanwhile, for which
   * the leader writes the slot there once more. The second acknowledgement must not count as a
   * second memory.
   */
  @Test
  void aMemoryConfirmsAReadOnceThoughItGetsAGap() {
    Plan plan =
        quiet(
            """
            n=2 m=3 ring=2 window=1 lead=2:310000>2
            faults=slow:m3+700000:50000-51000,slow:p2>p1+100000000:300000-100000000,\
            slow:m3+100000000:300000-600000,slow:m1+3000000:700000-900000,\
            slow:m2+3000000:700000-900000
            calls=p1:append@50500,p1:append@70500,p1:append@90500,p1:append@110500,\
            p1:append@130500,p1:append@150500,p1:append@170500,p1:append@190500,\
            p1:append@210500,p1:append@230500,p1:append@250500,p1:append@270500,\
            p2:append@310000,p1:read@740000
            """);
    assertThat(LOG.violation(plan)).isEmpty();
  }

  /** Memory 4 joins, memory 1 leaves. Then memories 3 and 4 must know all decided entries. */
  @Test
  void afterAChangeTheNewMemoriesDecide() {
    Plan plan =
        quiet(
            """
            n=2 m=4 members=1.2.3 ring=8 window=2 lead=2:410000>2
            faults=slow:p1>p2+100000000:300000-400000,slow:m3+3000000:300000-400000,\
            p1@400000,m2@400000
            changes=p1:add-memory-4@20000,p1:remove-memory-1@120000
            calls=p1:append@0,p1:append@302000,p2:append@420000
            """);
    assertThat(Objects.requireNonNull(run(plan).members(2)).memories())
        .isEqualTo(ProcessSet.of(2, 3, 4));
    assertThat(violation(plan, LogMutation.KEEP_OLD_MEMBERS)).contains("disagreement");
  }

  /** Memory 4 is down when it is added. The log must still survive the crash of memory 1. */
  @Search
  @Test
  void aMemoryThatIsDownDoesNotCount() {
    Plan plan =
        plan(
            """
            n=1 m=4 members=1.2.3 clients=0 faults=m4@0,m1@300000,back:m2@1:1
            changes=p1:add-memory-4@20000 calls=p1:append@0,p1:append@310000
            """);
    assertThat(run(plan).events().finished).isTrue();
    assertThat(violation(plan, LogMutation.JOIN_UNFILLED)).startsWith("no progress");
  }

  /**
   * Only memories 1 and 4 get the entries after the addition of memory 4, which is no member yet.
   * Process 2 then takes over memories 2 and 3.
   */
  @Test
  void aMemoryThatIsBeingFilledDecidesNothing() {
    Plan plan =
        plan(
            """
            n=2 m=4 members=1.2.3 clients=0 ring=8 lead=2:310000>2
            faults=back:m2@1:1,slow:m4+60000:50000-100000,slow:m2+3000000:105000-300000,\
            slow:m3+3000000:105000-300000,slow:p1>p2+100000000:105000-400000,p1@300000,m1@300000
            changes=p1:add-memory-4@40000
            calls=p1:append@0,p1:append@106000,p2:append@320000
            """);
    assertThat(run(plan).events().finished).isTrue();
    assertThat(violation(plan, LogMutation.COUNT_JOINING_MEMORY)).contains("disagreement");
  }

  /**
   * Process 1 has decided with memories 1 and 3. Then it crashes, memory 1 restarts empty, and
   * process 2 reaches that and memory 2 first.
   */
  private static Plan comingBack(long slowFrom, String appends) {
    return quiet(
        String.format(
            """
            n=2 m=3 ring=4 window=2 lead=2:210000>2
            faults=slow:p1>p2+100000000:0-100000000,slow:m2+3000000:%d-200000,p1@200000,\
            reborn:m1@200000:,slow:m3+3000000:201000-300000
            calls=%s,p2:append@1000000
            """,
            slowFrom, appends));
  }

  @Test
  void anEmptyMemoryIsNotTheMemberThatItWas() {
    Plan plan = comingBack(100_000, "p1:append@0,p1:append@101000");
    assertThat(LOG.violation(plan)).isEmpty();
    assertThat(violation(plan, LogMutation.CONFUSE_INCARNATIONS)).contains("disagreement");
  }

  /** Here memory 2 has nothing yet, and process 2 knows of nothing. */
  @Test
  void aLogThatHasBegunDoesNotBeginAgain() {
    boolean found = false;
    for (long slowFrom = 6_000; slowFrom < 12_000; slowFrom += 1_000) {
      Plan plan = comingBack(slowFrom, "p1:append@30000");
      assertThat(LOG.violation(plan)).as("from %d", slowFrom).isEmpty();
      found |= violation(plan, LogMutation.BEGIN_WITHOUT_ALL).contains("disagreement");
    }
    assertThat(found).isTrue();
  }

  /**
   * The log moves to another region, and then every memory restarts empty, one after the other.
   * Process 2 starts, knows nothing, takes itself for the leader, and receives nothing from process
   * 1.
   */
  @Test
  void aLogThatHasMovedDoesNotBeginAgain() {
    Plan plan =
        plan(
            """
            n=2 m=3 hold=5000 requests=200 lead=2:0>2 propose=1:v1@0 propose=2:v2@600000
            faults=slow:p1>p2+3000000:0-2000000,reborn:m1@200000:,reborn:m2@300000:,\
            reborn:m3@400000:
            changes=p1:resize@100000
            """);
    assertThat(run(plan).events().resized).as("replicas that moved").isEqualTo(2);
    assertThat(violation(plan, LogMutation.HIDE_NEW_REGION)).contains("disagreement");
  }

  /**
   * Process 3 is added to the log, and leads it. Every memory restarts empty, one after the other.
   * Process 2 starts, knows nothing, takes itself for the leader, and receives nothing from the
   * others.
   */
  @Test
  void aLogThatHasGrownDoesNotBeginAgain() {
    Plan plan =
        plan(
            """
            n=3 m=3 places=2 hold=5000 requests=200
            lead=1:300000>3 lead=2:0>2,700000>3 lead=3:300000>3
            propose=1:v1@0 propose=2:v2@800000 propose=3:v3@0
            faults=slow:p1>p2+3000000:0-2000000,slow:p3>p2+3000000:0-2000000,reborn:m1@400000:,\
            reborn:m2@500000:,reborn:m3@600000:
            changes=p1:add-replica-3@100000
            """);
    LogEvents events = run(plan).events();
    assertThat(events.finished).isTrue();
    assertThat(events.resized).as("replicas that moved").isEqualTo(3);
    assertThat(violation(plan, LogMutation.BEGIN_AFTER_GROWTH)).contains("disagreement");
  }

  /**
   * Connections break while the replicas check whether the memories have the next region. They must
   * not take that for an answer: another region would follow than the one that was defined.
   */
  @Test
  void aBrokenConnectionIsNoMissingRegion() {
    Plan plan =
        LOG.parse(
            """
            n=2 m=3 seed=14 flights=one-delay order=adversarial:126 faults=broken:300 byzantine=-
            lead=1:5020>1,7348>1,150000>1
            lead=2:28039>2,32955>2,33965>0,43447>0,57328>1,146674>0,150000>1
            propose=1:v1@0 propose=2:v2@0 requests=4
            changes=p2:resize@153081,p1:resize@111860
            """);
    assertThat(run(plan).events().finished).isTrue();
  }

  /** Process 1 adds process 2, which has taken itself for the leader all the time, and crashes. */
  @Test
  void aReplicaThatWasNamedBeforeItWasAddedLeads() {
    Plan plan =
        quiet(
            """
            n=2 m=3 replicas=1 ring=8 window=2 lead=2:10000>2 faults=p1@400000
            changes=p1:add-replica-2@100000 calls=p1:append@0,p2:append@410000
            """);
    assertThat(replicas(run(plan), 2)).isEqualTo(ProcessSet.all(2));
  }

  /** No live process knows that the change was decided, or may lead by what it knows. */
  @Test
  void aReplicaThatTheLastOneAddedGoesOnWithoutIt() {
    Plan plan =
        quiet(
            """
            n=2 m=3 replicas=1 ring=8 window=2 lead=2:300000>2
            faults=slow:p1>p2+100000000:0-200000,p1@200000
            changes=p1:add-replica-2@20000 calls=p1:append@0,p2:append@300000
            """);
    Trial trial = LOG.trial(plan);
    Run run = trial.run(plan);
    assertThat(run.world().now()).as("before any message of process 1").isLessThan(1_000_000);
    assertThat(trial.counterexample(run)).isEmpty();
    assertThat(replicas(LogProgram.judged(run), 2)).isEqualTo(ProcessSet.all(2));
  }
}
