package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.memory.ValueReader;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Servers without sessions append nothing, and keep their promises all the same. */
class QuietTest {
  private static Ensemble quiet() throws Exception {
    Ensemble ensemble =
        new Ensemble(Seeds.SEED, 3, false, CoordinationSettings.DEFAULT.withSweepMillis(1_000));
    ensemble.runFor(15_000);
    return ensemble;
  }

  private static long applied(Ensemble ensemble) throws Exception {
    return ensemble.get(ensemble.group.leader().log().summary()).applied();
  }

  private static void assertAppendsNothing(Ensemble ensemble) throws Exception {
    long before = applied(ensemble);
    ensemble.runFor(5_000);
    assertThat(applied(ensemble)).isEqualTo(before);
  }

  @Search
  @Test
  void theDisksRest() throws Exception {
    try (Ensemble ensemble = quiet()) {
      List<String> operations = new ArrayList<>();
      for (int n = 1; n <= 3; n++) {
        ensemble.machine(n).onDisk((operation, path) -> operations.add(operation + " " + path));
      }
      ensemble.runFor(30_000);
      assertThat(operations).isEmpty();
    }
  }

  @Search
  @Test
  void aNodeExpiresWithoutClients() throws Exception {
    try (Ensemble ensemble = quiet()) {
      WireClient client = ensemble.open(2);
      RecordWriter brief = WireClient.creation("/brief", "", 5, Access.OPEN).putLong(40_000);
      assertThat(client.call(Ops.CREATE_TTL, brief).error()).isZero();
      ensemble.machine(1).clockError(Duration.ofMinutes(-10)); // the leader's
      ensemble.runFor(25_000);
      assertAppendsNothing(ensemble);
      ensemble.runFor(14_000);
      assertThat(ensemble.open(3).get("/brief")).isEqualTo("error " + Errors.NO_NODE);
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({"0, 50", "600, 1600", "-600, 1600"})
  void theFirstChangeHasTheTimeOfMostClocks(int errorSeconds, long waitMax) throws Exception {
    try (Ensemble ensemble = quiet()) {
      ensemble.machine(2).clockError(Duration.ofSeconds(errorSeconds));
      long since = ensemble.millis();
      WireClient client = ensemble.open(2);
      client.create("/a", "", 0);
      assertThat(ensemble.millis() - since).isLessThan(waitMax);
      ValueReader stat = client.read(Ops.EXISTS, "/a", false).record();
      stat.takeLong(); // czxid
      stat.takeLong(); // mzxid
      long now = ensemble.machine(1).wallClock().toEpochMilli();
      assertThat(stat.takeLong()).isBetween(now - 100, now);
    }
  }

  @Search
  @Test
  void allAreQuietAgainAfterARestart() throws Exception {
    try (Ensemble ensemble = quiet()) {
      ensemble.machine(2).kill();
      ensemble.restart(2);
      ensemble.runFor(10_000);
      assertAppendsNothing(ensemble);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aServerNoticesThatItIsCutOff(int number) throws Exception {
    try (Ensemble ensemble = quiet()) {
      ensemble.group.isolate(number);
      ensemble.runFor(4_100);
      assertThat(ensemble.server(number).obstacle().orElseThrow()).startsWith("CUT_OFF");
    }
  }
}
