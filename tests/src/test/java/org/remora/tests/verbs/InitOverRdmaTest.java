package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** Runs {@link InitCommands} on the played card. */
@Integration
@Slow
class InitOverRdmaTest {
  @Test
  @Timeout(600)
  void theGroupsOfInitServe(@TempDir Path directory) throws Exception {
    assumeThat(PlayedCard.isPossible()).isTrue();
    PlayedCard.Ran ran =
        PlayedCard.in(directory)
            .run(
                "keys=1 reads=1",
                List.of(
                    "@../apps/src/dist/conf/rdma.options",
                    "org.junit.platform.console.ConsoleLauncher",
                    "execute",
                    "--disable-banner",
                    "--disable-ansi-colors",
                    "--include-engine=junit-jupiter",
                    "--fail-if-no-tests",
                    "--select-class=" + InitCommands.class.getName()));
    assertThat(ran.code()).as(ran.said()).isZero();
  }
}
