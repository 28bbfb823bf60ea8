package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.remora.apps.Main;
import org.remora.tests.support.Search;

/** The excused runs that {@code remora check} reports. {@code ExcusesTest} pins more seeds. */
class ExcusesReportTest {
  private static String check(String options) {
    StringWriter out = new StringWriter();
    String[] arguments = ("check --algorithm " + options).split(" ", -1);
    assertThat(Main.run(new PrintWriter(out), new PrintWriter(out), arguments))
        .as("%s", out)
        .isZero();
    return out.toString();
  }

  @Search
  @Test
  void theSharesOfTheFirstSeedsArePinned() {
    assertThat(check("log --runs 100"))
        .endsWith(
            """
                                                 all        with disks   with a rollback
        runs                                     100                20                 1
        excused                            6 (6.0 %)        5 (25.0 %)                 0
          stall-memories-lost              4 (4.0 %)        3 (15.0 %)                 0
          unnoticeable-violated            2 (2.0 %)        2 (10.0 %)                 0
        no violation
        """);
  }

  /** These runs reach their limit on events at once. The second plan also loses memories. */
  @Test
  void jsonCountsTheStallsOfABrokenRule() {
    assertThat(check("log --runs 2 --mutation apply-again --events 1 --json").replace('"', '\''))
        .contains(
            "'excuses':{'all':{'runs':2,'excused':2,'kinds':{'stall-memories-lost':1,",
            "'stall-rule-broken':1,",
            "'withDisks':{'runs':",
            "'withRollback':{'runs':0,'excused':0,");
  }

  @Test
  void otherAlgorithmsHaveNoExcuses() {
    assertThat(check("paxos --runs 1") + check("paxos --runs 1 --json")).doesNotContain("excuse");
  }
}
