package org.remora.bench;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClosedLoopTest {
  /** Only lower bounds are asserted, so a slow machine passes too. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void atAFixedRateAPauseCountsForEveryCommandThatItDelays(boolean polled) throws Exception {
    ClosedLoop loop = new ClosedLoop(new Pausing(polled), new Step(Operation.WRITE, 1, 8, 1000));

    Measurement measured = loop.run(MILLISECONDS.toNanos(300), Usage.of(null));

    assertThat(loop.done()).isBetween(1L, 300L);
    assertThat(measured.p50()).as("microseconds").isGreaterThan(100_000);
    assertThat(Measurement.parse(measured.line()).map(Measurement::line)).contains(measured.line());
  }

  /** Answers its first command after 300 ms, and all others at once. */
  private static final class Pausing implements Subject {
    private final boolean polled;
    private boolean hasPaused;

    Pausing(boolean polled) {
      this.polled = polled;
    }

    @Override
    public void start(Path directory, Map<String, String> options) {}

    @Override
    public void submit(byte[] command, Done done) {
      if (hasPaused) {
        done.done(null);
      } else {
        CompletableFuture.delayedExecutor(300, MILLISECONDS).execute(() -> done.done(null));
      }
      hasPaused = true;
    }

    @Override
    public boolean isPolled() {
      return polled;
    }

    @Override
    public List<Digest> replicas() {
      return List.of();
    }
  }
}
