package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.files.FileStamp;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;

/** Damage to a store is named and kept. The remains of a crash are not taken for damage. */
@Integration
class DamagedStoreTest {
  private static final String SNAPSHOT = "snapshot-0000000000000000002";
  private static final String RECORDS = "records-0000000000000000003";
  private static final String LATER = "records-0000000000000000006";
  private static final int RECORD_BYTES = ArchiveFiles.RECORD_HEADER_BYTES + 2;
  private static final List<String> ALL = List.of("s2", "r3", "r4", "r5", "r6", "r7");

  @TempDir Path store;

  /** A snapshot of 2 records, a file with 3 more, and one with 2 more. Closed cleanly. */
  @BeforeEach
  void write() throws Exception {
    try (FileArchive archive = FileArchive.open(store, false)) {
      contents(archive);
      archive.snapshot(2, List.of(Value.of("s2")).iterator());
      append(archive, 3, 5);
      Await.await("the records").until(() -> archive.kept() >= 5);
    }
    try (FileArchive archive = FileArchive.open(store, false)) {
      contents(archive);
      append(archive, 6, 7);
    }
    Files.deleteIfExists(store.resolve("records-0000000000000000001"));
    assertThat(files()).containsOnlyKeys(SNAPSHOT, RECORDS, LATER, "closed", "lock");
  }

  private static void append(Archive archive, int from, int to) {
    for (int i = from; i <= to; i++) {
      archive.append(i, Value.of("r" + i));
    }
  }

  private static List<String> contents(Archive archive) {
    List<String> found = new ArrayList<>();
    archive.recover(
        new Archive.Recovery() {
          @Override
          public void snapshot(long number, Iterator<Value> parts) {
            found.add(parts.next().asText());
          }

          @Override
          public void record(long number, Value record) {
            found.add(record.asText());
          }
        });
    return found;
  }

  private Map<String, Value> files() throws IOException {
    Map<String, Value> found = new TreeMap<>();
    try (Stream<Path> files = Files.list(store)) {
      for (Path file : files.toList()) {
        found.put(file.getFileName().toString(), Value.of(Files.readAllBytes(file)));
      }
    }
    return found;
  }

  private void restore(Map<String, Value> files) throws IOException {
    for (String name : files().keySet()) {
      Files.delete(store.resolve(name));
    }
    for (Map.Entry<String, Value> file : files.entrySet()) {
      Files.write(store.resolve(file.getKey()), file.getValue().toBytes());
    }
  }

  private void flip(String name, int bit) throws IOException {
    byte[] bytes = Files.readAllBytes(store.resolve(name));
    bytes[bit / 8] ^= (byte) (1 << (bit % 8));
    Files.write(store.resolve(name), bytes);
  }

  /** Without the note of a clean stop, the last record cannot be told from a torn one. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyFlippedBitIsNamed(boolean closed) throws IOException {
    if (!closed) {
      Files.delete(store.resolve("closed"));
    }
    Map<String, Value> intact = files();
    for (String name : intact.keySet()) {
      int bytes = intact.get(name).length() - (!closed && name.equals(LATER) ? RECORD_BYTES : 0);
      for (int bit = 0; bit < 8 * bytes; bit++) {
        flip(name, bit);
        try {
          assertThat(StoreCheck.of(store).damage()).as("bit %d of %s", bit, name).isNotEmpty();
        } catch (IOException refused) {
          assertThat(bit / 8).as("the version").isBetween(8, 11);
          assertThat(refused).hasMessageContaining(name + " has format");
        }
        flip(name, bit);
      }
    }
    assertThat(files()).isEqualTo(intact);
  }

  @ParameterizedTest
  @ValueSource(strings = {SNAPSHOT, RECORDS, LATER, "closed"})
  void aStartKeepsEveryByteAndUsesWhatComesBeforeTheDamage(String name) throws Exception {
    Map<String, Value> intact = files();
    for (int at : new int[] {0, 23, intact.get(name).length() - 1}) {
      restore(intact);
      flip(name, 8 * at);
      Map<String, Value> damaged = files();
      List<String> usable;
      try (FileArchive archive = FileArchive.open(store, false)) {
        assertThat(archive.isWhole()).isFalse();
        assertThat(archive.damage()).singleElement().asString().contains("damaged-1.*");
        usable = contents(archive);
        assertThat(usable).isEqualTo(ALL.subList(0, usable.size()));
        assertThat(files().values()).containsAll(damaged.values());
        // The repair: the rest comes from another replica.
        archive.snapshot(7, List.of(Value.of("s7")).iterator());
        Await.await("the records")
            .until(() ->
                archive.kept() >= 7 && Files.exists(store.resolve("snapshot-0000000000000000007")));
      }
      StoreCheck repaired = StoreCheck.of(store);
      assertThat(repaired.damage()).isEmpty();
      assertThat(repaired.last()).isEqualTo(7);
      assertThat(repaired.keptAside()).hasSize(1);
      assertThat(files().values()).contains(damaged.get(name));
    }
  }

  @Test
  void laterDamageDoesNotReplaceTheFilesOfEarlierDamage() throws IOException {
    flip(LATER, 8 * 50);
    Value first = files().get(LATER);
    FileArchive.open(store, false).close();
    flip(LATER, 8 * 30);
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.damage()).hasSize(2);
      assertThat(archive.damage().get(0)).contains(LATER + " is damaged at byte 46, in record 7");
      assertThat(contents(archive)).endsWith("r5");
    }
    assertThat(files()).containsEntry("damaged-1." + LATER, first).containsKey("damaged-2.txt");
  }

  @ParameterizedTest
  @ValueSource(strings = {SNAPSHOT, RECORDS, LATER})
  void aMissingFileIsDamage(String name) throws IOException {
    Files.delete(store.resolve(name));
    Map<String, Value> left = files();
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.damage()).hasSize(1);
    }
    assertThat(files().values()).containsAll(left.values());
  }

  /** A power failure cuts the file anywhere, or leaves zeros in place of its end. */
  @Test
  void aTornTailIsNoDamage() throws IOException {
    Files.delete(store.resolve("closed"));
    byte[] whole = files().get(LATER).toBytes();
    for (int length = 0; length < whole.length; length++) {
      byte[] cut = Arrays.copyOf(whole, length);
      for (byte[] torn : List.of(cut, Arrays.copyOf(cut, whole.length))) {
        Files.write(store.resolve(LATER), torn);
        StoreCheck check = StoreCheck.of(store);
        assertThat(check.damage()).as("%d bytes", length).isEmpty();
        assertThat(check.last()).isEqualTo(length < whole.length - RECORD_BYTES ? 5 : 6);
      }
    }
    assertThat(StoreCheck.of(store).tornBytes()).isEqualTo(RECORD_BYTES);
    // The torn tail stays in its file, and the next run continues in another one.
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.damage()).isEmpty();
      contents(archive);
      append(archive, 7, 8);
    }
    StoreCheck check = StoreCheck.of(store);
    assertThat(check.damage()).isEmpty();
    assertThat(check.last()).isEqualTo(8);
    assertThat(check.isWhole()).isTrue();
  }

  @Test
  void theOnlyCopyIsRefusedAndUnchangedIfItsSnapshotIsDamaged() throws IOException {
    flip(SNAPSHOT, 8 * 29);
    Map<String, Value> damaged = files();
    assertThatThrownBy(() -> FileArchive.openOnlyCopy(store, false))
        .hasMessageStartingWith(store.resolve(SNAPSHOT) + " is damaged");
    assertThat(files()).isEqualTo(damaged);
  }

  @Test
  void aCleanStopDoesNotMakeAnIncompleteStoreWhole() throws IOException {
    Files.delete(store.resolve("closed"));
    FileArchive.open(store, false).close();
    for (boolean incomplete : new boolean[] {true, false}) {
      try (FileArchive archive = FileArchive.open(store, false)) {
        assertThat(archive.isWhole()).isFalse();
        contents(archive);
        archive.markIncomplete(incomplete);
      }
    }
    assertThat(StoreCheck.of(store).isWhole()).isTrue();
  }

  @Test
  void aLostHeaderWithItsMaskIsDamage() throws IOException {
    Files.delete(store.resolve("closed"));
    byte[] bytes = files().get(LATER).toBytes();
    Arrays.fill(bytes, 0, ArchiveFiles.RECORDS_HEADER_BYTES, (byte) 0);
    Files.write(store.resolve(LATER), bytes);
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.damage()).hasSize(1);
    }
    assertThat(files()).containsEntry("damaged-1." + LATER, Value.of(bytes));
  }

  @Test
  void theOnlyCopyKeepsTheRecordsAfterALossThatLooksLikeASkip() throws IOException {
    Files.delete(store.resolve("closed"));
    byte[] bytes = files().get(RECORDS).toBytes();
    Files.write(store.resolve(RECORDS), Arrays.copyOf(bytes, bytes.length - RECORD_BYTES));
    Value later = files().get(LATER);
    FileArchive.openOnlyCopy(store, false).close();
    assertThat(files()).containsEntry("skipped." + LATER, later);
    assertThat(StoreCheck.of(store).last()).isEqualTo(4);
  }

  @Test
  void theFirstForgottenStateIsKeptAndNoLaterOne() throws IOException {
    Map<String, Value> first = files();
    for (int run = 0; run < 3; run++) {
      try (FileArchive archive = FileArchive.open(store, false)) {
        assertThat(contents(archive)).isEqualTo(run == 0 ? ALL : List.of());
        assertThat(archive.damage()).isEmpty();
        if (run > 0) {
          append(archive, 1, 1);
          archive.hurry();
          Await.await("the records").until(() -> archive.kept() >= 1);
        }
      }
      // As earlier releases left a wrong state.
      Files.delete(store.resolve(ArchiveFiles.CLOSED));
      Files.createFile(store.resolve("forgotten"));
    }
    for (String name : List.of(SNAPSHOT, RECORDS, LATER)) {
      assertThat(files()).containsEntry("forgotten." + name, first.get(name));
    }
    assertThat(files()).doesNotContainKey("forgotten.records-0000000000000000001");
  }

  /** As after a state transfer, while the last records before it are still being gathered. */
  @Test
  void aSnapshotThatOvertakesTheRecordsIsNoDamage(@TempDir Path other) throws IOException {
    RecordWriter writer =
        new RecordWriter(
            other,
            false,
            0,
            new NeededFiles(),
            new SpareFiles(),
            new DiskWatch(other).lane(),
            3_600_000);
    writer.add(1, Value.of("r1"));
    writer.roll(3, true);
    Files.copy(store.resolve(SNAPSHOT), other.resolve(SNAPSHOT));
    writer.coveredUpTo(2, FileStamp.of(other)); // Any file can stand for the snapshot.
    writer.close();
    assertThat(writer.kept()).isEqualTo(2);
    assertThat(StoreCheck.of(other).isWhole()).isTrue();
    // The note as earlier releases wrote it.
    Files.write(other.resolve("closed"), ArchiveFiles.header(ArchiveFiles.Kind.CLOSED, 1).array());
    assertThat(StoreCheck.of(other).damage()).isEmpty();
  }

  @Test
  void aStoreInUseIsNotChecked() throws IOException {
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThatThrownBy(() -> StoreCheck.of(store)).hasMessageContaining("is in use");
      assertThat(contents(archive)).isEqualTo(ALL);
    }
  }

  @Test
  void hiddenFilesAndTheDigitsOfALocaleDoNoHarm() throws IOException {
    Locale before = Locale.getDefault();
    Locale.setDefault(Locale.forLanguageTag("fa-IR-u-nu-arabext"));
    try {
      Files.writeString(store.resolve(".DS_Store"), "Finder");
      String persian = String.format("records-%019d", 6);
      assertThat(persian).isNotEqualTo(LATER);
      if (System.getProperty("sun.jnu.encoding", "").equals("UTF-8")) {
        Files.move(store.resolve(LATER), store.resolve(persian)); // as earlier releases named it
      }
      assertThat(StoreCheck.of(store).last()).isEqualTo(7);
      try (FileArchive archive = FileArchive.open(store, false)) {
        assertThat(contents(archive)).isEqualTo(ALL);
        append(archive, 8, 8);
      }
      assertThat(files()).containsKeys(".DS_Store", LATER, "records-0000000000000000008");
    } finally {
      Locale.setDefault(before);
    }
  }
}
