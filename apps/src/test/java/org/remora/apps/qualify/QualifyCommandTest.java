package org.remora.apps.qualify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.verbs.CardProbe;

/** The parts of the command that need no card. */
class QualifyCommandTest {
  @TempDir private Path folder;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final int port = Ports.reserve(9);

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  private Path group() throws IOException {
    Files.writeString(folder.resolve("key"), "00112233445566778899aabbccddeeff");
    GroupBuilder group = Group.builder().set("key-file", "key");
    for (int number = 1; number <= 3; number++) {
      group.member(
          Endpoint.tcp("127.0.0.1", 7200 + number), Endpoint.tcp("127.0.0.1", 7100 + number));
    }
    return Files.writeString(folder.resolve("group.yaml"), group.toYaml());
  }

  private static void assertRefused(Ran ran, String message) {
    assertThat(ran.err()).contains(message).hasLineCount(1);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.out()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "4 | --number must be in 1..3",
        "1 --port 7195 | the group uses one of the 9 ports from 7195",
        "1 --port 65530 | --port must be in 1..65527",
        "1 --seconds NaN | --seconds must be in",
        "1 --wait 0 | --wait must be at least 1",
        "1 --region-mib 1,0 | --region-mib must be in",
        "1 --directory . | --directory needs --durable",
        "1 --output /nowhere/x | cannot be written"
      })
  void badInputGetsOneLine(String options, String message) throws IOException {
    assertRefused(Ran.remora("qualify --number " + options, "--group=" + group()), message);
  }

  @Integration
  @Test
  void aMachineThatDoesNotShowUpIsNamed() throws IOException {
    assertRefused(
        Ran.remora("qualify --number 2 --wait 1 --port " + port, "--group=" + group()),
        "machine 1 (tcp:127.0.0.1:" + port + ") did not show up within 1 s");
  }

  @Test
  void allMachinesRefuseOptionsThatDiffer() throws Exception {
    Path group = group();
    List<Future<Ran>> all = new ArrayList<>();
    for (String own : List.of("1", "2", "3 --seconds 1")) {
      all.add(
          threads.submit(
              () -> Ran.remora("qualify --number " + own + " --port " + port, "--group=" + group)));
    }
    for (Future<Ran> ran : all) {
      assertRefused(ran.get(), "'seconds' is 3.0 on machine 1 and 1.0 on machine 3");
    }
  }

  @Test
  void machinesRemainInStepAfterAFailureAndNoticeOneThatLeaves() throws Exception {
    Path group = group();
    List<Future<List<Integer>>> all = new ArrayList<>();
    for (int self : List.of(1, 2, 3)) {
      all.add(threads.submit(() -> failCountAndLeave(new Site(group, self, port))));
    }
    for (Future<List<Integer>> numbers : all) {
      assertThat(numbers.get()).containsExactly(1, 2, 3);
    }
  }

  private static List<Integer> failCountAndLeave(Site site) throws Exception {
    try (Meeting meeting = site.meet(60)) {
      Callable<Integer> fails =
          () -> {
            throw new IOException("no card");
          };
      assertThatThrownBy(() -> meeting.one(2, Integer.class, fails))
          .hasMessage("machine 2: no card");
      List<Integer> numbers = meeting.all(Integer.class, () -> site.self);
      if (site.self != 3) {
        assertThatThrownBy(() -> meeting.all(() -> {}))
            .hasMessageContainingAll("machine 3", "was stopped");
      }
      return numbers;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tornWordsAreReportedAndPassOnlyIfAllowed(boolean allowed) throws IOException {
    Report report = new Report(new Settings("", 1, 1, List.of(), false, allowed, Map.of()));
    report.add(new CardProbe.Check(CardProbe.WHOLE_WORDS, 100, 7, ""), "1 -> 2");
    assertThat(report.passes()).isEqualTo(allowed);
    assertThat(report.json()).contains("\"holds\":false", "\"violations\":7");
    report.add(new CardProbe.Check("another property", 100, 1, ""), "1 -> 2");
    assertThat(report.passes()).isFalse();
  }

  @Test
  void ratiosReferToTheMedianBareWrite() throws IOException {
    Report report = new Report(new Settings("", 1, 1, List.of(), false, false, Map.of()));
    report.time("log", "rdma", "", 12);
    assertThat(report.json()).contains("\"bareWrites\":null");
    List.of(90, 2, 1, 4).forEach(micros -> report.time(Report.BARE_WRITE, "rdma", "", micros));
    assertThat(Meeting.JSON.readTree(report.json()).at("/times/0/bareWrites").asDouble())
        .isEqualTo(4);
  }
}
