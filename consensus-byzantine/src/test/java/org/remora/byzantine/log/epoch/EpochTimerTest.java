package org.remora.byzantine.log.epoch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Rig;
import org.remora.memory.Value;

/** Tests {@link EpochTimer} alone, at a follower in epoch 1. */
class EpochTimerTest implements EpochTimer.Listener {
  private static final long HALF = Rig.TIMEOUT / 2 + 1;

  private final Rig rig = new Rig();
  private final Context context = rig.context(3);
  private final List<String> calls = new ArrayList<>();
  private final Timeout timeout = new Timeout(context);
  private final EpochTimer timer =
      new EpochTimer(context, rig.history, timeout, () -> Long.MAX_VALUE, () -> -1, this);

  EpochTimerTest() {
    context.status().enter(1);
    context.status().begun(1);
    timer.entered();
  }

  @Override
  public void expired() {
    calls.add("expired");
  }

  @Override
  public void late() {
    calls.add("late");
  }

  @Override
  public void behind() {
    calls.add("behind");
  }

  @Test
  void anUndecidedEntryIsFirstSoughtAndThenEndsTheEpoch() {
    timer.expects(1);
    rig.pass(HALF + 1);
    assertThat(calls).containsExactly("late", "behind");
    rig.pass(HALF);
    assertThat(calls).contains("expired");
  }

  @Test
  void oneLongPauseIsExcusedButNotOneAfterAnother() {
    timer.expects(1);
    for (int pause = 1; pause <= 4; pause++) {
      timeout.pauses.set(true);
      rig.pass(10 * Rig.TIMEOUT);
      timeout.pauses.set(false);
      assertThat(calls.contains("expired")).isEqualTo(pause == 4);
    }
  }

  @Test
  void aNewLeaderWaitsAWholeTimeoutForItsFirstCertificate() {
    rig.pass(10 * Rig.TIMEOUT);
    context.status().enter(3);
    timer.entered();
    rig.pass(Rig.TIMEOUT - 1);
    assertThat(calls).doesNotContain("expired");
    rig.pass(HALF);
    assertThat(calls).contains("expired");
  }

  @Test
  void aDecidedEntryIsNoLongerAwaited() {
    timer.expects(1);
    rig.history.decide(rig.history.extend(rig.history.root(), Value.of("entry")));
    rig.pass(3 * Rig.TIMEOUT);
    assertThat(calls).isEmpty();
  }

  @Test
  void theTimeoutDoublesAfterARoundOfFailedEpochsHoweverManyAreSkipped() {
    for (long epoch = 10; epoch <= 30; epoch += 10) {
      assertThat(timer.nanos()).isEqualTo(Rig.TIMEOUT);
      timer.expects(1);
      rig.pass(Rig.TIMEOUT);
      timer.leaves(false);
      context.status().enter(epoch);
      context.status().begun(epoch);
      timer.entered();
    }
    assertThat(timer.nanos()).isEqualTo(2 * Rig.TIMEOUT);
  }
}
