package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.disk.StateFile;

class ResolveCommandTest {
  @TempDir private Path folder;

  private FileArchive open(String member) throws IOException {
    return FileArchive.open(folder.resolve(member + "/replica"), false);
  }

  private void diverge(String member, String log) throws IOException {
    try (FileArchive archive = open(member)) {
      archive.identify(log);
      archive.append(1, Value.of("record"));
      archive.keepDiverged(1, List.of(Value.of(member)).iterator());
      archive.bar("it differs");
    }
  }

  /** Runs a command line in which @ stands for the folder. */
  private Ran run(String line) {
    return Ran.of(
        Stream.of(line.split(" "))
            .map(word -> word.replace("@", folder + "/"))
            .toArray(String[]::new));
  }

  private Map<Path, Value> files() throws IOException {
    Map<Path, Value> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path file : all.toList()) {
        files.put(
            file, Files.isDirectory(file) ? Value.BOTTOM : Value.of(Files.readAllBytes(file)));
      }
    }
    return files;
  }

  private void assertRefused(String arguments, String why) {
    Ran ran = run("resolve " + arguments);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.out()).isEmpty();
    assertThat(ran.err()).contains(why).hasLineCount(1);
  }

  @Test
  void inspectShowsTheSavedStateAndTheLastChoice() throws IOException {
    diverge("a", "log-1");
    diverge("b", "log-1");
    assertThat(run("inspect @a").out())
        .contains("BARRED", "remora resolve", "diverged, after entry 1");
    assertThat(run("resolve @a --follow").out()).contains("fetches", "skipped.resolved-1.*");
    assertThat(run("inspect @a").out())
        .contains("intact", "next start follows", "skipped.resolved-1.*");
    assertThat(run("resolve @a/replica --take @b/replica/diverged --json").out())
        .containsIgnoringWhitespaces("\"resolution\":\"take\"");
    assertThat(run("inspect @a --json").out())
        .contains("takes the state after entry 1")
        .doesNotContain("follows");

    Files.writeString(folder.resolve("a/replica/resolution"), "fol");
    assertThat(run("inspect @a").code()).isEqualTo(1);
    assertThatThrownBy(() -> open("a"))
        .hasMessageContainingAll("damaged", "'remora resolve' again");
    assertThat(run("resolve @a --follow").code()).isZero();
    try (FileArchive running = open("a")) {
      assertThat(running.resolution()).isPresent();
      assertRefused("@a --take @b/replica/diverged", "in use");
    }
    assertThat(run("inspect @a").out()).contains("next start follows");
    assertThat(run("resolve @a --cancel").out()).contains("barred again").hasLineCount(1);
    assertThat(run("inspect @a").out()).contains("BARRED", "it differs").doesNotContain("pending");
  }

  @Test
  void theStoreOfAByzantineLogThatHasEndedIsRefused() throws IOException {
    for (String store : List.of("replica-9", "replica-10")) {
      diverge("a", "byzantine-log-" + store);
      Files.move(folder.resolve("a/replica"), folder.resolve("a/" + store));
    }
    diverge("a", "byzantine-log-first");
    Map<Path, Value> before = files();
    assertRefused("@a/replica --follow", "a/replica-10");
    assertRefused("@a/replica/. --cancel", "a/replica-10");
    assertRefused("@a/replica-9 --take @a/replica-9/diverged", "a/replica-10");
    assertThat(files()).isEqualTo(before);
    assertThat(run("resolve @a --follow").out()).contains("a/replica-10: the next start");

    // A group file may give such names to the stores of two members.
    for (String store : List.of("replica-1", "replica-2")) {
      diverge("b", "byzantine-log-first");
      Files.move(folder.resolve("b/replica"), folder.resolve("b/" + store));
    }
    assertRefused("@b --follow", "several stores");
    assertThat(run("resolve @b/replica-1 --follow").code()).isZero();
  }

  @Test
  void mistakesGetOneLineAndChangeNothing() throws IOException {
    diverge("a", "log-1");
    diverge("foreign", "log-2");
    byte[] bytes = Files.readAllBytes(folder.resolve("a/replica/diverged"));
    Files.write(folder.resolve("cut"), Arrays.copyOf(bytes, bytes.length - 1));
    try (var out = Files.newOutputStream(folder.resolve("backup"))) {
      StateFile.write(out, "log-1", 1, List.of(Value.of("a")).iterator());
    }
    Files.createDirectory(folder.resolve("empty"));
    Map<Path, Value> before = files();
    assertRefused("@a", "either --follow");
    assertRefused("@a --follow --cancel", "either --follow");
    assertRefused("@a --cancel", "no pending resolution");
    assertRefused("@a --follow --take @a/replica/diverged", "either --follow");
    assertRefused("@missing --follow", "does not exist");
    assertRefused("@empty --follow", "no store");
    assertRefused("@cut --follow", "no store");
    assertRefused("@ --follow", "several stores");
    assertRefused("@a --take @missing", "does not exist");
    assertRefused("@a --take @empty", "not a file");
    assertRefused("@a --take @cut", "damaged");
    assertRefused("@a --take @backup", "not the saved state");
    assertRefused("@a --take @foreign/replica/diverged", "log log-2");
    assertThat(files()).isEqualTo(before);
  }
}
