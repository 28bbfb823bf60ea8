package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.remora.apps.Main;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/** The excused runs that {@code remora check} reports. {@code ExcusesTest} bounds their share. */
@Slow
class ExcusesReportTest {
  private static String check(String options) {
    StringWriter out = new StringWriter();
    String[] arguments = ("check --algorithm " + options).split(" ", -1);
    assertThat(Main.run(new PrintWriter(out), new PrintWriter(out), arguments))
        .as("%s", out)
        .isZero();
    return out.toString();
  }

  /** Of 100 runs, a count is also its percentage. Only kinds that occur have a row. */
  @Search
  @Test
  void theTableHasTheCountAndTheShareOfEachKind() {
    assertThat(check("log --runs 100"))
        .containsPattern(
            """
             +all +with disks +with a rollback
            runs +100 +\\d+ +\\d+
            excused +(\\d+) \\(\\1\\.0 %\\) .*
            (  (?:stall|unnoticeable)-[a-z-]+ +([1-9]\\d*) \\(\\3\\.0 %\\) .*
            )+no violation
            \\z\
            """);
  }

  /** These runs reach their limit on events at once. Some plans also lose memories. */
  @Test
  void jsonCountsTheStallsOfABrokenRule() {
    assertThat(check("log --runs 9 --mutation apply-again --events 1 --json").replace('"', '\''))
        .contains(
            "'excuses':{'all':{'runs':9,'excused':9,'kinds':{'stall-memories-lost':",
            "'withDisks':{'runs':",
            "'withRollback':{'runs':")
        .containsPattern("'stall-rule-broken':[1-9],");
  }

  @Test
  void otherAlgorithmsHaveNoExcuses() {
    assertThat(check("paxos --runs 1") + check("paxos --runs 1 --json")).doesNotContain("excuse");
  }
}
