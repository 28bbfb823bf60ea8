package org.remora.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.store.machine.KeyValueStore;

/** Finds and unpacks the recorded files. The README among them describes each. */
public final class Records {
  private static @Nullable Path programs;
  private static @Nullable Path manual;

  private Records() {}

  static Path path(String name) {
    return Path.of(
        URI.create(Objects.requireNonNull(Records.class.getResource(name), name).toString()));
  }

  /** The classes of the programs that have written the records. */
  static synchronized Path programs() throws IOException {
    if (programs == null) {
      programs =
          compile(path("programs"), Files.createTempDirectory(Path.of("target"), "programs"));
    }
    return programs;
  }

  /** A folder with the README, the manual and the examples of the last release. */
  public static synchronized Path manual() throws IOException {
    if (manual == null) {
      manual = untar("manual-c777e780e", Files.createTempDirectory(Path.of("target"), "manual"));
    }
    return manual;
  }

  /** Compiles all sources below a folder with today's classes. Returns the absolute {@code to}. */
  static Path compile(Path sources, Path to) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", to.toString()));
    arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
    try (Stream<Path> files = Files.walk(sources)) {
      files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(arguments::add);
    }
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed);
    int code =
        ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(out, out, arguments.toArray(String[]::new));
    assertThat(code).as("%s", printed).isZero();
    return to.toAbsolutePath();
  }

  /** Unpacks a recorded archive. Returns the absolute {@code to}. */
  static Path untar(String archive, Path to) throws IOException {
    Process tar =
        new ProcessBuilder("tar", "-xzf", path(archive + ".tar.gz").toString(), "-C", to.toString())
            .redirectErrorStream(true)
            .start();
    String printed = new String(tar.getInputStream().readAllBytes(), UTF_8);
    assertThat(tar.onExit().join().exitValue()).as(printed).isZero();
    return to.toAbsolutePath();
  }

  /** Copies the contents of a recorded folder, and decompresses its {@code .gz} files. */
  static void unpack(String folder, Path to) throws IOException {
    Path from = path(folder);
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = from.relativize(file).toString();
        Path copy = to.resolve(name.replaceFirst("\\.gz$", ""));
        Files.createDirectories(Objects.requireNonNull(copy.getParent()));
        try (InputStream in = Files.newInputStream(file)) {
          Files.copy(name.endsWith(".gz") ? new GZIPInputStream(in) : in, copy);
        }
      }
    }
  }

  /** The expected contents of a key-value store, from the lines {@code KEY=VALUE} of a file. */
  static Map<String, String> keys(Path file) throws IOException {
    return Files.readAllLines(file).stream()
        .map(line -> line.split("=", 2))
        .collect(toMap(pair -> pair[0], pair -> pair[1]));
  }

  /** The whole state of a key-value store. */
  record Store(long commands, long digest, Map<String, String> keys) {
    static Store ofBackup(Path file) throws IOException {
      try (StateFile.Parts parts = StateFile.open(file).parts()) {
        return of(parts);
      }
    }

    static Store of(Iterator<Value> parts) {
      KeyValueStore.Summary summary = KeyValueStore.Summary.decode(parts.next());
      Map<String, String> keys = new HashMap<>();
      parts.forEachRemaining(part ->
          KeyValueStore.entries(part).forEach((key, value) -> keys.put(key, value.asText())));
      return new Store(summary.commands(), summary.digest(), keys);
    }
  }
}
