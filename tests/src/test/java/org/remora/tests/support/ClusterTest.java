package org.remora.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
class ClusterTest {
  @TempDir Path directory;

  private static ProcessBuilder shell(String script) {
    return new ProcessBuilder("sh", "-c", script);
  }

  @Test
  void aProcessIsRestartedPausedAndClosed() throws Exception {
    Process second;
    try (Cluster cluster = new Cluster(directory)) {
      Process first = cluster.start("echo", shell("echo started >&2; echo ready; exec cat"));
      assertThat(cluster.awaitReady("echo")).isEqualTo("ready");
      cluster.restart("echo");
      assertThat(first.exitValue()).isEqualTo(128 + 9);
      assertThat(cluster.awaitReady("echo")).isEqualTo("ready");
      second = cluster.process("echo");
      Processes.pause(second);
      second.getOutputStream().write('\n');
      second.getOutputStream().flush();
      assertThat(second.getInputStream().available()).isZero();
      Processes.resume(second);
      assertThat(cluster.nextLine("echo")).contains("");
    }
    assertThat(second.isAlive()).isFalse();
    assertThat(Cluster.CLOSED).contains("echo runs\n  started\n  started");
  }

  @Test
  void aRefusedStartShowsItsCodeAndLog() throws IOException {
    try (Cluster cluster = new Cluster(directory)) {
      cluster.start("m1", shell("echo no key >&2; exit 2"));
      String message = "m1 has ended with code 2\n  no key";
      assertThatThrownBy(() -> cluster.awaitReady("m1")).hasMessage(message);
      assertThatThrownBy(cluster::assertAllRun).hasMessage(message);
      assertThatThrownBy(() -> cluster.kill("m2")).hasMessage("m2 was never started, only [m1]");
    }
  }
}
