package org.remora.apps.group;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Endpoint;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.support.Integration;

@Integration
class InspectCommandTest {
  private static final String RECORDS = "records-0000000000000000001";

  @TempDir private Path folder;

  /** Starts a group of one member in a folder of that name, and writes to it. */
  private Member start(String name) throws Exception {
    Member member =
        Group.builder()
            .key(new byte[32])
            .directory(folder.resolve(name))
            .member(Endpoint.tcp("127.0.0.1", 0), Endpoint.tcp("127.0.0.1", 0))
            .build()
            .member(1)
            .start(new KeyValueStore());
    member.awaitReady(Duration.ofMinutes(1));
    for (int i = 0; i < 5; i++) {
      member.log().append(StoreCommand.set("key", Value.of("v" + i)).encode()).get(60, SECONDS);
    }
    return member;
  }

  /** Runs the command, and checks that it has changed nothing. */
  private Ran inspect(String path, String... options) throws IOException {
    Map<Path, String> before = files();
    Ran ran =
        Ran.of(
            Stream.concat(Stream.of("inspect", folder.resolve(path).toString()), Stream.of(options))
                .toArray(String[]::new));
    assertThat(files()).isEqualTo(before);
    return new Ran(
        ran.code(), ran.out().replace(folder + "/", ""), ran.err().replace(folder + "/", ""));
  }

  private Map<Path, String> files() throws IOException {
    Map<Path, String> found = new TreeMap<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.toList()) {
        found.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
      }
    }
    return found;
  }

  private void flip(String name, int at) throws IOException {
    byte[] bytes = Files.readAllBytes(folder.resolve(name));
    bytes[at] ^= 1;
    Files.write(folder.resolve(name), bytes);
  }

  @Test
  void itPrintsIdentityLastEntryAndDamageAtEveryLevel() throws Exception {
    Member member = start("data");
    try (member) {
      Ran running = Ran.of("inspect", folder.toString());
      assertThat(running.code()).isEqualTo(2);
      assertThat(running.err()).contains("is in use: stop its memory first").hasLineCount(1);
      assertThat(running.out()).contains("is in use: stop its replica first");
    }
    // A running member may still append the entry that switches a feature on.
    long last = member.log().summary().get(60, SECONDS).applied();
    assertThat(last).isGreaterThanOrEqualTo(5);
    String log =
        Files.readString(folder.resolve("data/member-1/replica/identity")).split(" ", -1)[3];
    String line =
        "data/member-1/%1$s: intact; %1$s of log "
            + log
            + ", last entry "
            + last
            + ", stopped cleanly\n";
    for (String path : new String[] {"data", "data/member-1"}) {
      assertThat(inspect(path))
          .isEqualTo(new Ran(0, line.formatted("memory") + line.formatted("replica"), ""));
    }
    assertThat(inspect("data/member-1/memory").out()).isEqualTo(line.formatted("memory"));
    assertThat(inspect("data/member-1/replica", "--json").out())
        .isEqualTo(
            """
            {"intact":true,"logs":["%1$s"],"stores":[{"path":"data/member-1/replica",\
            "kind":"replica","state":"intact","log":"%1$s","lastEntry":%2$d,"closed":true,\
            "problems":[],"notes":[],"keptAside":[]}]}
            """
                .formatted(log, last));

    flip("data/member-1/memory", 70);
    flip("data/member-1/replica/" + RECORDS, 50);
    flip("data/member-1/replica/identity", 20);
    Ran damaged = inspect("data");
    assertThat(damaged.code()).isEqualTo(1);
    assertThat(damaged.out())
        .contains("memory: DAMAGED", "replica: DAMAGED", "memory is damaged at byte 64")
        .contains(RECORDS + " is damaged at byte 28, in record 1", "identity is damaged");
    assertThat(inspect("data", "--json").out()).startsWith("{\"intact\":false,");
  }

  @Test
  void itNamesTornTailsOtherLogsAndBarredStores() throws Exception {
    start("a").close();
    start("b").close();
    Path store = folder.resolve("a/member-1/replica");
    Files.delete(store.resolve("closed"));
    Files.write(store.resolve(RECORDS), new byte[7], StandardOpenOption.APPEND);
    Ran ran = inspect("");
    assertThat(ran.code()).isZero();
    assertThat(ran.out()).contains("torn tail: 7 bytes", "These stores belong to different logs");

    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.bar("its history differs")).isEmpty();
    }
    Ran barred = inspect("a");
    assertThat(barred.code()).isEqualTo(1);
    assertThat(barred.out()).contains("replica: BARRED; ", "is barred: its history differs");
  }

  /** Its stores have more records than entries. The second run also writes snapshots. */
  @Test
  void theStoresOfAByzantineLogShowTheirLastEntry() throws Exception {
    GroupBuilder builder = Group.builder().key(new byte[32]).directory(folder.resolve("data"));
    for (int n = 1; n <= 3; n++) {
      builder.member(
          Endpoint.unix(folder.resolve("p" + n)), Endpoint.unix(folder.resolve("m" + n)));
    }
    Group group =
        builder
            .byzantineTrial(folder.resolve("keys"), 1)
            .set("byzantine.checkpoint-entries", 4)
            .build();
    Path store = folder.resolve("data/member-1/replica");
    for (int run = 1; run <= 2; run++) {
      Member inspected;
      try (Member one = group.member(1).withMemory(true).start(new KeyValueStore());
          Member two = group.member(2).withMemory(true).start(new KeyValueStore());
          Member three = group.member(3).withMemory(true).start(new KeyValueStore())) {
        for (Member member : List.of(one, two, three)) {
          member.awaitReady(Duration.ofMinutes(1));
        }
        for (int i = 0; i < 10 || (run == 2 && lacksSnapshot(store)); i++) {
          one.log().append(StoreCommand.set("key", Value.of("v")).encode()).get(60, SECONDS);
        }
        inspected = one;
      }
      // A running replica appends an empty entry whenever a check of its health is late.
      long last = inspected.log().summary().get(60, SECONDS).applied();
      Ran ran = inspect("data/member-1");
      assertThat(ran.code()).isZero();
      assertThat(ran.out())
          .matches(
              "(?s).*intact; memory of log (byzantine-log-\\w+),.*intact; replica of log \\1, last entry "
                  + last
                  + "\\b.*");
      Files.deleteIfExists(store.resolve("closed")); // as after a crash
    }
  }

  private static boolean lacksSnapshot(Path store) {
    return store.toFile().list((in, name) -> name.matches("snapshot-\\d+")).length == 0;
  }

  @Test
  void theStoresOfEarlierReleasesAreIntact() throws Exception {
    Path records = Path.of(getClass().getResource("/org/remora/tests/upgrade").toURI()).getParent();
    try (Stream<Path> files = Files.walk(records)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = records.relativize(file).toString();
        Path copy = folder.resolve(name.replaceFirst("\\.gz$", ""));
        Files.createDirectories(copy.getParent());
        try (InputStream in = Files.newInputStream(file)) {
          Files.copy(name.endsWith(".gz") ? new GZIPInputStream(in) : in, copy);
        }
      }
    }
    Ran ran = inspect("");
    assertThat(ran.code()).as(ran.toString()).isZero();
    assertThat(ran.out().lines().filter(line -> line.contains(": intact; "))).hasSize(25);
    assertThat(ran.out())
        .containsPattern("store/replica-2.store: intact; replica that names no log, last entry 2")
        .containsPattern("log-0.1/memory-1: intact; memory that names no log, last entry");
  }

  @Test
  void badInputGetsOneLine() throws Exception {
    Files.writeString(folder.resolve("group.key"), "00ff");
    assertThat(inspect("missing"))
        .isEqualTo(new Ran(2, "", "remora inspect: missing does not exist\n"));
    assertThat(inspect("").err()).endsWith(" holds no store of a replica or a memory\n");
    assertThat(inspect("group.key").err()).contains("group.key is not a journal").hasLineCount(1);
    assertThat(Ran.of("inspect").code()).isEqualTo(2);
  }
}
