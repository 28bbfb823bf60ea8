package org.remora.tests.fabric;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Processes;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** The three orderer processes of a new network. Each hosts a memory, and writes a log file. */
final class Orderers implements AutoCloseable {
  private static final String CHANNEL = "demo";

  /** The processes live for seconds, so the optimising compiler would only take their time. */
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

  final Network network;
  private final String remora;
  private final Cluster processes;

  /** Generates the network with {@code remora init}, and starts nothing. */
  Orderers(String remora, Path directory, boolean byzantine)
      throws IOException, InterruptedException, GeneralSecurityException {
    this.remora = remora;
    processes = new Cluster(directory);
    List<String> command =
        new ArrayList<>(
            List.of(remora, "init", directory.toString(), "--service", "ordering", "--json"));
    if (byzantine) {
      command.add("--byzantine");
    }
    Process init = program(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    List<Integer> ports = new ArrayList<>();
    try (JsonParser json =
        new JsonFactory()
            .createParser(ObjectReadContext.empty(), init.getInputStream().readAllBytes())) {
      while (json.nextToken() != null) {
        if (json.streamReadContext().pathAsPointer().toString().matches("/orderers/\\d+/clients")
            && json.currentToken().isScalarValue()) {
          ports.add(Integer.valueOf(json.getString().replaceFirst(".*:", "")));
        }
      }
    }
    assertThat(init.waitFor()).as("the exit code of remora init").isZero();
    assertThat(ports).hasSize(3);
    network = Network.read(directory, CHANNEL, ports);
  }

  private static ProcessBuilder program(List<String> command) {
    ProcessBuilder program = new ProcessBuilder(command);
    program.environment().putIfAbsent("REMORA_JAVA_OPTIONS", QUICK_START);
    return program;
  }

  void start(int number) throws IOException {
    Path directory = network.directory();
    start(
        number,
        program(
            List.of(
                remora,
                "ordering",
                "--group=" + directory.resolve("group.yaml"),
                "--number=" + number,
                "--with-memory",
                "--join=" + directory.resolve(CHANNEL + ".block"),
                "--until-input-ends")));
  }

  /** Starts a {@link LyingOrderer} in that mode. */
  void startLiar(int number, String mode) throws IOException {
    start(
        number,
        Processes.java(
            List.of(),
            LyingOrderer.class.getName(),
            List.of(
                mode,
                network.directory().toString(),
                CHANNEL,
                String.valueOf(number),
                network.ports().stream().map(String::valueOf).collect(Collectors.joining(",")))));
  }

  private void start(int number, ProcessBuilder program) throws IOException {
    processes.start(name(number), program.redirectErrorStream(true));
  }

  /** Sends SIGKILL to all of them, and then waits for their ends. */
  void kill(int... numbers) {
    processes.kill(IntStream.of(numbers).mapToObj(Orderers::name).toArray(String[]::new));
    for (int number : numbers) {
      assertThat(processes.process(name(number)).exitValue())
          .as("the exit code of orderer %d, which was to be killed", number)
          .isEqualTo(128 + 9);
    }
  }

  /** Waits until an orderer has printed so many more lines that begin with this text. */
  void awaitLines(int number, String prefix, int more) throws IOException, InterruptedException {
    awaitCount(number, prefix, countLines(number, prefix) + more);
  }

  /** Waits until an orderer has printed a line that begins with this text, now or earlier. */
  void awaitFirstLine(int number, String prefix) throws IOException, InterruptedException {
    awaitCount(number, prefix, 1);
  }

  private void awaitCount(int number, String prefix, long wanted) {
    String what = wanted + " lines '" + prefix + "' of orderer " + number;
    long count =
        await(what)
            .within(Client.TIMEOUT)
            .until(
                () -> countLines(number, prefix),
                seen -> seen >= wanted || !processes.runs(name(number)));
    assertThat(count).as("%s, which has ended", what).isGreaterThanOrEqualTo(wanted);
  }

  private long countLines(int number, String prefix) throws IOException {
    return processes.log(name(number)).lines().filter(l -> l.startsWith(prefix)).count();
  }

  private static String name(int number) {
    return "orderer-" + number;
  }

  /** Prints the last lines of each orderer. */
  void printLogs() {
    System.out.println(processes.logs());
  }

  @Override
  public void close() {
    processes.close();
  }
}
