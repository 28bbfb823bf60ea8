package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.LossReport;

class LossTextTest {
  @Test
  void saysForWhichMemoriesTheLogWaits() {
    LossReport report =
        new LossReport(
            LossReport.Loss.UNREACHABLE,
            List.of(1, 2),
            List.of(812L, 812L),
            List.of(),
            List.of(1),
            List.of(2));
    assertThat(LossText.of(report))
        .isEqualTo(
            """
            The log is blocked: too few reachable memories still hold its entries.
              memory 1: lost contents
              memory 2: no answer
            Start the memories that do not answer. If one of them is lost for good, \
            start an empty memory in its place:
            the log is then restored from the replicas' state.
            """);
  }

  /** Half of four memories are too many. Memory 3 may hold changes that the log will not take. */
  @Test
  void saysWhoseChangesCouldBeMissing() {
    LossReport report =
        new LossReport(
            LossReport.Loss.MEMORIES,
            List.of(1, 2, 3),
            List.of(812L, 810L, -1L),
            List.of(2),
            List.of(1, 2),
            List.of(3));
    assertThat(LossText.of(report))
        .isEqualTo(
            """
            Half of the memories or more have lost their contents: 1, 2.
              replica 1: has applied the log up to entry 812
            * replica 2: has applied the log up to entry 810; \
            it restarted, so it may have lost its most recent log entries
            * replica 3: no answer
              memory 3: no answer
            The log can be restored from replica 1, \
            which has all acknowledged changes up to entry 812.
            A later change may be lost, unless a replica without a * has applied that change.
            The log is blocked, waiting for an answer from replica 3. \
            First start each replica that does not answer, \
            with its 'store' directory if it has one.
            """);
  }

  @Test
  void overwrittenEntriesNeedAllMembers() {
    LossReport report =
        new LossReport(
            LossReport.Loss.ENTRIES,
            List.of(1, 2, 3),
            List.of(-1L, 812L, 790L),
            List.of(),
            List.of(),
            List.of(1));
    assertThat(LossText.of(report))
        .startsWith("The memories have overwritten the entries after 812,")
        .contains("* replica 1: no answer", "from replica 2", "only while all members answer");
  }
}
