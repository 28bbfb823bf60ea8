package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.apps.Main;
import org.remora.group.Group;

/** The directory of a group that {@code remora init} has written. */
public record GroupDirectory(Path path) {
  /** Runs a {@code remora} command in this JVM. It must succeed. Returns its standard output. */
  public static String remora(String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code = Main.run(new PrintWriter(out), new PrintWriter(err), arguments);
    assertThat(code).as("%s%s", out, err).isZero();
    return out.toString().strip();
  }

  public Path file() {
    return path.resolve("group.yaml");
  }

  /** Runs {@code remora client}. */
  public String client(String... action) {
    Stream<String> options = Stream.of("client", "--group=" + file(), "--patience=120");
    return remora(Stream.concat(options, Stream.of(action)).toArray(String[]::new));
  }

  /** Copies all files into another directory, over those that are there. */
  public void copyTo(Path other) throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = other.resolve(path.relativize(file));
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  /** Writes a backup into this directory. */
  public Path backup(String name) {
    client("backup", path.resolve(name).toString());
    return path.resolve(name);
  }

  List<Integer> clientPorts() {
    Group group = Group.read(file());
    return IntStream.rangeClosed(1, group.replicas().size())
        .mapToObj(number -> group.clients(number).orElseThrow().getPort())
        .toList();
  }
}
