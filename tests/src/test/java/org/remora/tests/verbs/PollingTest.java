package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Integration;

/** Runs {@link CardPolling} on an emulated RDMA card. */
@Integration
class PollingTest {
  @Test
  void theEventLoopPollsTheCardItself(@TempDir Path directory) throws Exception {
    assumeThat(PlayedCard.isPossible()).isTrue();
    PlayedCard.Ran ran =
        PlayedCard.in(directory)
            .run(
                "",
                List.of(
                    "org.junit.platform.console.ConsoleLauncher",
                    "execute",
                    "--disable-ansi-colors",
                    "--include-engine=junit-jupiter",
                    "--fail-if-no-tests",
                    "--config=junit.jupiter.execution.timeout.default=60s",
                    "--config=junit.jupiter.execution.timeout.thread.mode.default=SEPARATE_THREAD",
                    "--select-class=" + CardPolling.class.getName()));
    assertThat(ran.code()).as(ran.said()).isZero();
  }
}
