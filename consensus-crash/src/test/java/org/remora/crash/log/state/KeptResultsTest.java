package org.remora.crash.log.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.LogSettings;
import org.remora.log.internal.FeatureTable;
import org.remora.memory.Value;
import org.remora.memory.release.Release;

/** The bound on the results that sessions keep, with a budget of 8 MiB. */
class KeptResultsTest {
  private static final Value MEBIBYTE = Value.of(new byte[1 << 20]);

  private final Sessions sessions = new Sessions(LogSettings.of(1));
  private final List<Sessions.Session> ended = new ArrayList<>();

  private Sessions.Session withResults(long... sequences) {
    Sessions.Session session = sessions.open(sessions.size(), ended::add);
    for (long sequence : sequences) {
      session.done(sequence, MEBIBYTE, false);
      sessions.limitResults(
          0, FeatureTable.EMPTY.with(Release.LIMITS, 1, Release.CURRENT), ended::add);
    }
    return session;
  }

  @Test
  void aCommandThatIsStillOnItsWayCanBeApplied() {
    Sessions.Session first = withResults(1, 2, 3, 4, 5, 6, 7, 8, 10);
    withResults(1);

    assertThat(first.isDone(8)).isTrue();
    assertThat(first.isDone(9)).isFalse();
    assertThat(first.isDone(10)).isTrue();
    assertThat(ended).isEmpty();
  }

  @Test
  void resultsAfterAGapAreBoundedToo() {
    Sessions.Session first = withResults(2, 3, 4, 5, 6, 7, 8, 9, 10);
    assertThat(first.isDone(1)).isFalse();

    withResults(1);

    assertThat(first.isDone(1)).as("given up").isTrue();
  }
}
