package org.remora.bench;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * One benchmark run of a {@link Contender} in a JVM of its own.
 *
 * @param measurements one for each step of the load that the contender can take; fewer if the run
 *     failed
 * @param warmUp the commands a second in each {@link #WARM_UP_STEP_SECONDS} from the start; the
 *     last step may be shorter
 * @param failure the reason why the run does not count, human-readable; empty if it succeeded
 */
public record Run(List<Measurement> measurements, List<Double> warmUp, Optional<String> failure) {
  /** The warm-up is measured in steps of this length. */
  public static final int WARM_UP_STEP_SECONDS = 5;

  private static final int QUOTE_CHARS_MAX = 300;

  /**
   * Starts the JVM and waits until it exits. It is killed if it takes too long, and exits by itself
   * if this JVM does.
   */
  public static Run of(Contender contender, Load load) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(inMemory(), "remora-bench-");
    File errors = directory.resolve("errors").toFile();
    Path files = Files.createDirectory(directory.resolve("files"));
    Path disk = null;
    try {
      List<String> command = command(contender, load, files);
      if (load.disk() != null) {
        disk = Files.createTempDirectory(load.disk().toAbsolutePath(), "remora-bench-");
        command.add(Subject.DISK + "=" + disk);
      }
      Process worker =
          new ProcessBuilder(command).redirectError(errors).directory(directory.toFile()).start();
      try {
        return await(worker, load, errors);
      } finally {
        worker.destroyForcibly().waitFor();
      }
    } finally {
      delete(directory);
      if (disk != null) {
        delete(disk);
      }
    }
  }

  private static Run await(Process worker, Load load, File errors)
      throws IOException, InterruptedException {
    List<Measurement> measured = new ArrayList<>();
    List<Double> warmUp = new ArrayList<>();
    boolean finished = false;
    // This has no effect on a worker that has ended in time.
    CompletableFuture.delayedExecutor((long) (1000 * load.secondsMax()), TimeUnit.MILLISECONDS)
        .execute(worker::destroyForcibly);
    try (BufferedReader out = worker.inputReader(StandardCharsets.UTF_8)) {
      for (String line = out.readLine(); line != null; line = out.readLine()) {
        Measurement.parse(line).ifPresent(measured::add);
        if (line.startsWith(Worker.WARMED)) {
          warmUp.add(Double.valueOf(line.substring(Worker.WARMED.length())));
        }
        finished |= line.equals(Worker.FINISHED);
      }
    }
    int code = worker.waitFor();
    if (code == 0 && finished) {
      return new Run(measured, warmUp, Optional.empty());
    }
    return new Run(measured, warmUp, Optional.of("exit code " + code + ": " + lastLine(errors)));
  }

  private static List<String> command(Contender contender, Load load, Path files) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
    // Touch the whole heap at the start. Otherwise the measurements would include the time in which
    // the kernel clears pages.
    command.addAll(
        List.of("-Xms1g", "-Xmx4g", "-XX:+AlwaysPreTouch", "-Djava.net.preferIPv4Stack=true"));
    command.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=off");
    command.addAll(contender.jvmOptions());
    command.add("-cp");
    command.add(
        contender.classPath().stream()
            .map(entry -> entry.toAbsolutePath().toString())
            .collect(Collectors.joining(File.pathSeparator)));
    command.add(Worker.class.getName());
    command.add(contender.subject());
    command.add(files.toString());
    command.add("steps=" + load.steps().stream().map(Step::word).collect(Collectors.joining(",")));
    command.add("warm=" + load.warmSeconds());
    command.add("settle=" + load.seconds() / 4);
    command.add("seconds=" + load.seconds());
    contender.options().forEach((name, value) -> command.add(name + "=" + value));
    return command;
  }

  /** A directory in memory if there is one, for all files but those of a durable log. */
  private static Path inMemory() {
    Path shared = Path.of("/dev/shm");
    return Files.isWritable(shared) ? shared : Path.of(System.getProperty("java.io.tmpdir", "."));
  }

  private static String lastLine(File errors) throws IOException {
    List<String> lines = Files.readAllLines(errors.toPath(), StandardCharsets.UTF_8);
    String last =
        lines.isEmpty()
            ? "the process wrote nothing to standard error"
            : lines.stream()
                .filter(line -> !line.isBlank() && !line.startsWith("\t"))
                .reduce((first, second) -> second)
                .orElse("");
    return last.substring(0, Math.min(last.length(), QUOTE_CHARS_MAX));
  }

  /** Deletes a directory. Processes that are exiting may delete files in it at the same time. */
  public static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
        for (Path entry : entries) {
          delete(entry);
        }
      } catch (NoSuchFileException deletedMeanwhile) {
        return;
      }
    }
    Files.deleteIfExists(path);
  }
}
