package org.remora.topology;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class PlanJsonTest {
  /** Release 0.5.0 wrote the file. Its zones have quotes, slashes and letters beyond ASCII. */
  @Test
  void aStoredPlanIsWrittenAgainAsItWas() throws IOException {
    try (InputStream in = getClass().getResourceAsStream("stored-plan.json")) {
      String stored = new String(in.readAllBytes(), UTF_8);
      StringWriter written = new StringWriter();
      PlanJson.write(PlanJson.read(new StringReader(stored)), written);
      assertThat(written.toString()).isEqualToNormalizingNewlines(stored);
    }
  }
}
