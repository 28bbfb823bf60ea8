package org.remora.apps.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.apps.init.ServedMetrics.request;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.config.Ownership;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

/**
 * Compares the pages of running members with the alert rules, the dashboard and the docs. It leaves
 * the pages in {@code target/metrics} for promtool.
 */
@Integration
class MonitoringTest {
  private static final Duration LONG = Duration.ofMinutes(2);
  private static final Path MONITORING = Path.of("src/dist/monitoring");

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    // The last column has the metrics that such a replica lacks. These crash logs use no TLS.
    "store, --members 1, certificate_.*|log_liars|tls_.*",
    "store, --byzantine, certificate_.*",
    "coordination, --members 3, certificate_.*|log_liars|tls_.*",
    "coordination, --byzantine, certificate_.*",
    "ordering, --members 1, state_.*|log_liars|tls_.*"
  })
  void everyNamedMetricIsServed(String service, String options, String lacks) throws Exception {
    assertThat(Ran.remora("init --service " + service + " " + options, directory.toString()).code())
        .isZero();
    int ofMemory = Ports.reserve();
    int ofLearner = Ports.reserve();
    Path file = directory.resolve("group.yaml");
    Files.writeString(
        file,
        Files.readString(file)
            .replaceFirst("(?s)(\nmemories:.*?- )", "$1metrics: " + ofMemory + "\n    "));
    Path learner = directory.resolve("learners/app.yaml");
    if (Files.exists(learner)) {
      Files.writeString(learner, Files.readString(learner) + "admin: " + ofLearner + "\n");
    }
    Group group = Group.read(file);
    String name = service + (group.toleratesLies() ? "-byzantine" : "-crash");
    PrintWriter err = new PrintWriter(new StringWriter());

    try (LocalGroup running = new LocalGroup(directory, group)) {
      running.start(err);
      AdminClient client =
          new AdminClient(group.admins(), 1, LONG, Access.ofClient(group), group.toleratesLies());
      client.awaitReady();
      if (service.equals("store")) {
        assertThat(Ran.remora("client put a b --patience 120 --group " + file).code()).isZero();
      }
      HttpRequest.Builder request = request(group, group.admins().get(0));
      HttpClient http = Access.ofClient(group).connections(1).get(0);
      String page = check(name, http, request, lacks, "log_command_seconds_count");
      assertThat(page).doesNotContain("of mntr");

      check(
          name + "-memory",
          http,
          request("http", ofMemory),
          "disk_needed_bytes|(?!build|disk|heap|metrics).*",
          "disk_force_seconds_count");
      if (Files.exists(learner)) {
        running.learners.start(err);
        check(
            name + "-learner",
            http,
            request("http", ofLearner),
            lacks + "|(certificate|disk|snapshot_(write|bytes)|log_(liars|terms|memories)).*",
            "healthy");
      }
    }
  }

  @Test
  void aMemoryRefusesABadOrTakenAddress() throws IOException {
    assertThat(Ran.remora("init --members 1", directory.toString()).code()).isZero();
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      for (String address : List.of("nowhere", Integer.toString(taken.getLocalPort()))) {
        Ran ran =
            Ran.remora(
                "memory --number 1 --metrics " + address + " --group", directory + "/group.yaml");
        assertThat(ran.err()).contains(address).hasLineCount(1);
        assertThat(ran.code()).isEqualTo(2);
      }
    }
  }

  @Test
  void everyAlertHasATest() throws IOException {
    assertThat(find("alertname: (\\w+)", Files.readString(MONITORING.resolve("alerts.test.yaml"))))
        .isNotEmpty()
        .isEqualTo(find("alert: (\\w+)", Files.readString(MONITORING.resolve("alerts.yaml"))));
  }

  /** Checks the first complete page on which the metric {@code positive} is not 0. */
  private String check(
      String name, HttpClient http, HttpRequest.Builder request, String lacks, String positive)
      throws IOException {
    String page =
        await(positive + " of " + name)
            .ignoring(ConnectException.class)
            .until(
                () -> http.send(request.build(), BodyHandlers.ofString()).body(),
                text ->
                    !find("^(remora_" + positive + ")\\{.*} [1-9]", text).isEmpty()
                        && find("(part)=.*} 1", text).isEmpty());
    Files.writeString(
        Files.createDirectories(Path.of("target/metrics")).resolve(name + ".txt"), page);

    Set<String> samples = find("^remora_(\\w+)", page);
    assertThat(samples)
        .as(name)
        .containsAll(named(MONITORING.resolve("alerts.yaml"), lacks))
        .containsAll(named(MONITORING.resolve("dashboard.json"), lacks));
    String reference = Files.readString(Path.of("../docs/reference/metrics.md"));
    assertThat(named(reference.substring(0, reference.indexOf("## The crash log")), lacks))
        .isNotEmpty()
        .allMatch(each -> samples.contains(each) || samples.contains(each + "_bucket"));
    assertThat(find("^# HELP (\\w+) \\S", page)).isEqualTo(find("^# TYPE (\\w+)", page));
    String id = Ownership.nameOf(Group.read(directory.resolve("group.yaml")));
    assertThat(find("^(remora_.*)", page)).allMatch(line -> line.contains("group=\"" + id + '"'));
    return page;
  }

  private static List<String> named(Path file, String except) throws IOException {
    return named(Files.readString(file), except);
  }

  private static List<String> named(String text, String except) {
    return find("remora_(\\w+)", text).stream().filter(name -> !name.matches(except)).toList();
  }

  private static Set<String> find(String pattern, String text) {
    return Pattern.compile(pattern, Pattern.MULTILINE)
        .matcher(text)
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toSet());
  }
}
