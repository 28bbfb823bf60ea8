package org.remora.ordering;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.ordering.network.Enrollment;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** The load generator, and the options of the scripts {@code compare}. No speed is asserted. */
@Integration
class EnvelopeLoadTest {
  @TempDir private Path directory;

  @Test
  @Slow
  void aRunCountsOnlyIfAllEnvelopesAreOrdered() throws Exception {
    try (Orderers orderers = new Orderers(directory, 3, false).startAll(false)) {
      orderers.join("demo");
      try (EnvelopeLoad user = load(orderers, orderers.network.user());
          EnvelopeLoad reader = load(orderers, orderers.network.peer())) {
        assertThat(user.run(1000, 200, 0).perSecond()).isPositive();
        assertThat(user.run(25, 3500, 500).p50Millis()).isPositive();
        assertThatThrownBy(() -> reader.run(10, 200, 0))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("Broadcast has answered FORBIDDEN");
      }
    }
  }

  private static EnvelopeLoad load(Orderers orderers, Enrollment who) throws Exception {
    return new EnvelopeLoad(
        orderers.network.endpoints().get(0),
        orderers.network.ordererOrganization().tlsAuthority(),
        orderers.client(1, who).signer,
        "demo",
        () -> 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "fabric --rounds 0 | --rounds needs a number",
        "fabric --rate | --rate needs a number",
        "fabric --bytes 200, | --bytes needs numbers",
        "fabric --bytes 999999 | must fit into 512 MiB",
        "fabric --systems crash,crash | --systems needs some of",
        "fabric --fast | unknown option --fast",
        "etcd --only writes | usage: tests/etcd/compare",
        "etcd --idle 0 | --idle needs a number",
      })
  void theComparisonsRefuseBadOptionsInOneLine(String line, String message) throws Exception {
    String[] words = line.split(" ", -1);
    words[0] = "../../tests/" + words[0] + "/compare";
    Process script = new ProcessBuilder(words).redirectErrorStream(true).start();

    assertThat(new String(script.getInputStream().readAllBytes(), UTF_8))
        .contains(message)
        .hasLineCount(1);
    assertThat(script.waitFor()).isEqualTo(2);
  }
}
