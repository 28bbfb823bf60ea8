package org.remora.tests.support;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.remora.tests.support.Await.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/**
 * The named processes of a test. Thread-safe.
 *
 * <p>All runs under one name append their standard error to {@code NAME.log}. If the test fails,
 * {@link ClusterLogs} adds the end of each log to the failure. {@link Processes} builds commands,
 * and pauses, resumes or terminates a {@link #process}.
 */
public final class Cluster implements AutoCloseable {
  private static final int LINES_SHOWN = 30;

  /** Enough for several JVMs that start at once in an emulated machine. */
  private static final Duration START = Duration.ofMinutes(10);

  /** The logs of closed clusters. A test's directory is gone when its result is known. */
  static final Queue<String> CLOSED = new ConcurrentLinkedQueue<>();

  private record Run(ProcessBuilder program, Process process) {}

  private final Path directory;
  private final Map<String, Run> newest = new ConcurrentSkipListMap<>();
  private final Queue<Process> started = new ConcurrentLinkedQueue<>();

  /** The logs go to this directory, which must exist at the first start. */
  public Cluster(Path directory) {
    this.directory = directory;
  }

  /**
   * Starts a program, and does not wait. An earlier process of that name keeps running. With {@link
   * ProcessBuilder#redirectErrorStream(boolean)}, the standard output goes to the log too.
   */
  public Process start(String name, ProcessBuilder program) throws IOException {
    Redirect log = Redirect.appendTo(logFile(name).toFile());
    Process process =
        (program.redirectErrorStream() ? program.redirectOutput(log) : program.redirectError(log))
            .start();
    started.add(process);
    newest.put(name, new Run(program, process));
    return process;
  }

  /** Kills a process if it runs, and starts its command again. Does not wait until it is ready. */
  public void restart(String name) throws IOException {
    kill(name);
    start(name, run(name).program());
  }

  /** Waits for the line that a server prints when it is ready, and returns it. */
  public String awaitReady(String name) throws IOException {
    return nextLine(name).orElseThrow(() -> ended(name));
  }

  /** Waits for a line on the standard output. Empty if the process ends without one. */
  public Optional<String> nextLine(String name) throws IOException {
    Process process = process(name);
    BufferedReader out = process.inputReader(UTF_8);
    // A blocking read would ignore the interrupt by which a test times out.
    await("a line from " + name).within(START).until(() -> !process.isAlive() || out.ready());
    return Optional.ofNullable(out.readLine());
  }

  /** The newest process of that name. */
  public Process process(String name) {
    return run(name).process();
  }

  /** Whether a process of that name was started, and the newest is alive. */
  public boolean runs(String name) {
    return newest.containsKey(name) && process(name).isAlive();
  }

  /** Fails if the newest process of any name has ended. */
  public void assertAllRun() {
    for (String name : newest.keySet()) {
      if (!runs(name)) {
        throw ended(name);
      }
    }
  }

  /** Sends SIGKILL to all of them before it waits for any. */
  public void kill(String... names) {
    killTogether(Stream.of(names).map(this::process).toList());
  }

  /** Kills every process that was started. */
  public void killAll() {
    killTogether(List.copyOf(started));
  }

  private static void killTogether(List<Process> processes) {
    processes.forEach(process -> process.toHandle().destroyForcibly());
    processes.forEach(Processes::kill);
  }

  /** The log of all runs under that name. */
  public String log(String name) throws IOException {
    // Not readString, which refuses a character that is only partly written.
    return new String(Files.readAllBytes(logFile(name)), UTF_8);
  }

  /** The state of each process, and the last lines of its log. */
  public String logs() {
    return newest.keySet().stream().map(this::describe).collect(joining("\n"));
  }

  private String describe(String name) {
    String state = runs(name) ? " runs" : " has ended with code " + process(name).exitValue();
    try {
      List<String> lines = log(name).lines().toList();
      return name
          + state
          + lines.stream()
              .skip(Math.max(0, lines.size() - LINES_SHOWN))
              .map(line -> "\n  " + line)
              .collect(joining());
    } catch (IOException e) {
      return name + state + "; its log is unreadable: " + e;
    }
  }

  private AssertionError ended(String name) {
    return new AssertionError(describe(name));
  }

  private Run run(String name) {
    Run run = newest.get(name);
    if (run == null) {
      throw new IllegalArgumentException(name + " was never started, only " + newest.keySet());
    }
    return run;
  }

  private Path logFile(String name) {
    return directory.resolve(name + ".log");
  }

  @Override
  public void close() {
    if (!newest.isEmpty()) {
      CLOSED.add(logs());
    }
    killAll();
  }
}
