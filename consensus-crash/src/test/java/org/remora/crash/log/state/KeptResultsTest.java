package org.remora.crash.log.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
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
  void theSessionOfTheLastCommandIsBoundedInAnyOrder() {
    FeatureTable features = FeatureTable.EMPTY.with(Release.UNDO, 1, Release.CURRENT);
    for (int step : new int[] {1, -1}) {
      Sessions.Session session = sessions.open(sessions.size(), ended::add);
      for (long sequence = 100; Math.abs(sequence - 100) < 50; sequence += step) {
        if (!session.isDone(sequence)) {
          session.done(sequence, MEBIBYTE, false);
        }
        sessions.limitResults(Long.MAX_VALUE, features, ended::add);
        assertThat(session.isDone(sequence)).isTrue();
      }
      assertThat(LongStream.range(1, 200).filter(each -> isKept(session, each)))
          .hasSizeBetween(1, 8);
    }
  }

  private static boolean isKept(Sessions.Session session, long sequence) {
    CompletableFuture<Value> result = new CompletableFuture<>();
    session.answer(sequence, result);
    return !result.isCompletedExceptionally();
  }

  @Test
  void resultsAfterAGapAreBoundedToo() {
    Sessions.Session first = withResults(2, 3, 4, 5, 6, 7, 8, 9, 10);
    assertThat(first.isDone(1)).isFalse();

    withResults(1);

    assertThat(first.isDone(1)).as("given up").isTrue();
  }
}
