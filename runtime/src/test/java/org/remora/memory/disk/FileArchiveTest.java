package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;

@Integration
class FileArchiveTest {
  @TempDir Path folder;
  @TempDir Path crashed;

  /** What an archive hands over, as text. */
  private static List<String> contents(Archive archive) {
    List<String> found = new ArrayList<>();
    long last =
        archive.recover(
            new Archive.Recovery() {
              @Override
              public void snapshot(long number, Iterator<Value> parts) {
                StringBuilder all = new StringBuilder("up to " + number + ":");
                parts.forEachRemaining(part -> all.append(' ').append(part));
                found.add(all.toString());
              }

              @Override
              public void record(long number, Value record) {
                found.add(number + "=" + record);
              }
            });
    found.add("last " + last);
    return found;
  }

  private List<String> found() throws IOException {
    try (FileArchive again = FileArchive.open(folder, false)) {
      return contents(again);
    }
  }

  private static void append(Archive archive, long from, long to) {
    LongStream.rangeClosed(from, to).forEach(i -> archive.append(i, Value.of("r" + i)));
  }

  private static void await(Archive archive, long kept) {
    Await.await("the records")
        .until(() -> {
          archive.hurry();
          return archive.kept() >= kept;
        });
  }

  private static Iterator<Value> parts(String... parts) {
    return Stream.of(parts).map(Value::of).iterator();
  }

  /** The application may release the state of a snapshot as soon as it has given a newer one. */
  @Test
  void theFailureOfAnObsoleteSnapshotIsNoTrouble() throws Exception {
    Semaphore begun = new Semaphore(0);
    Semaphore replaced = new Semaphore(0);
    CompletableFuture<String> trouble = new CompletableFuture<>();
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 1);
      Supplier<Value> released =
          () -> {
            begun.release();
            replaced.acquireUninterruptibly();
            throw new IndexOutOfBoundsException("the state was released");
          };
      archive.snapshot(1, Stream.generate(released).iterator());
      begun.acquire();
      append(archive, 2, 2);
      Supplier<Value> newer = () -> Value.of("" + trouble.complete(archive.trouble()));
      archive.snapshot(2, Stream.generate(newer).limit(1).iterator());
      replaced.release();
      assertThat(trouble.get()).isEmpty();
    }
  }

  @Test
  void aSnapshotThatCannotBeRenamedLeavesNoDraft() throws Exception {
    Path file = ArchiveFiles.file(folder, ArchiveFiles.Kind.SNAPSHOT, 1);
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 1);
      Files.createDirectory(file);
      archive.snapshot(1, parts("state"));
      Await.await("the failure").until(() -> archive.trouble().contains("writing a snapshot"));
      assertThat(ArchiveFiles.unfinished(file)).doesNotExist();
    }
  }

  /** They are no contents of the archive, and leave nothing behind. */
  @Test
  void stagedPartsComeBackOnce() throws Exception {
    List<Value> parts =
        List.of(Value.of("a"), Value.EMPTY, Value.BOTTOM, Value.of(new byte[1_000_000]));
    try (FileArchive archive = FileArchive.open(folder, false)) {
      for (Path directory : List.of(folder, folder.resolve("missing"))) {
        try (Archive.Staging staged = new StagedFile(directory)) {
          parts.forEach(staged::add);
          List<Value> found = new ArrayList<>();
          staged.parts().forEachRemaining(found::add);
          assertThat(found).isEqualTo(parts);
          assertThat(staged.parts().hasNext()).isFalse();
        }
      }
      assertThat(contents(archive)).containsExactly("last 0");
      assertThat(folder.resolve("snapshot-9223372036854775807.part")).doesNotExist();
    }
  }

  /** A listener makes the archive fill its file with zeros ahead of the records. */
  @Test
  void aListenerHearsOfKeptRecordsAndACrashThenIsNoDamage(@TempDir Path copy) throws Exception {
    try (FileArchive archive = FileArchive.open(folder, true)) {
      contents(archive);
      Semaphore heard = new Semaphore(0);
      archive.onKept(heard::release);
      for (int number = 1; number <= 2; number++) {
        archive.append(number, Value.of("r" + number));
        archive.hurry();
        heard.acquire();
        assertThat(archive.kept()).isEqualTo(number);
      }
      Path records = ArchiveFiles.file(folder, ArchiveFiles.Kind.RECORDS, 1);
      assertThat(Files.size(records)).isGreaterThan(1 << 20);
      Files.copy(records, copy.resolve(records.getFileName()));
    }
    for (Path directory : List.of(folder, copy)) {
      try (FileArchive archive = FileArchive.open(directory, true)) {
        assertThat(contents(archive)).hasSize(3).endsWith("last 2");
        assertThat(archive.damage()).isEmpty();
      }
    }
  }

  @Test
  void stagedPartsCanBeReadInAnyOrder() {
    List<Value> parts =
        List.of(Value.of("a"), Value.BOTTOM, Value.of(new byte[300_000]), Value.EMPTY);
    for (Path directory : List.of(folder, folder.resolve("missing"))) {
      try (Archive.Staging staged = new StagedFile(directory)) {
        parts.forEach(staged::add);
        for (int number : List.of(3, 0, 2, 1, 2)) {
          assertThat(staged.part(number)).isEqualTo(parts.get(number));
        }
      }
    }
  }

  /** The event loop may run on an application's thread. */
  @Test
  void anInterruptLosesNoStagedPart() {
    List<Value> parts = List.of(Value.of("a"), Value.of("b"), Value.of("c"));
    List<Value> found = new ArrayList<>();
    try (Archive.Staging staged = new StagedFile(folder)) {
      staged.add(parts.get(0));
      Thread.currentThread().interrupt();
      staged.add(parts.get(1));
      staged.add(parts.get(2));
      staged.parts().forEachRemaining(found::add);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    assertThat(found).isEqualTo(parts);
  }

  /** As after a transfer from another replica, if nobody writes anything before the end. */
  @Test
  void aSnapshotWithoutRecordsIsWhole() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      archive.snapshot(7, parts("state"));
      await(archive, 7);
    }
    try (FileArchive again = FileArchive.open(folder, false)) {
      assertThat(again.isWhole()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recordsAreFoundAgain(boolean forces) throws IOException {
    try (FileArchive archive = FileArchive.open(folder, forces)) {
      assertThat(contents(archive)).containsExactly("last 0");
      append(archive, 1, 3);
      archive.append(4, Value.EMPTY);
      archive.append(5, Value.of(new byte[3 << 20])); // larger than any buffer
    }
    try (FileArchive again = FileArchive.open(folder, forces)) {
      assertThat(again.isWhole()).isTrue();
      assertThat(contents(again))
          .startsWith("1=r1", "2=r2", "3=r3", "4=")
          .hasSize(6)
          .endsWith("last 5");
      assertThat(again.kept()).isEqualTo(5);
    }
  }

  @Test
  void aSnapshotTakesThePlaceOfWhatIsBeforeIt() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 10);
      await(archive, 10); // the snapshot removes only the files that exist when it is complete
      archive.snapshot(10, parts("a", "b"));
      append(archive, 11, 12);
      Path snapshot = folder.resolve("snapshot-0000000000000000010");
      Path before = folder.resolve("records-0000000000000000001");
      Await.await("the files").until(() -> Files.exists(snapshot) && !Files.exists(before));
    }
    assertThat(found()).containsExactly("up to 10: a b", "11=r11", "12=r12", "last 12");
  }

  /** As after a transfer of state: what lies between was never given. */
  @Test
  void whatFollowsAGapCountsOnlyWithItsSnapshot() throws Exception {
    CountDownLatch mayEnd = new CountDownLatch(1);
    FileArchive archive = FileArchive.open(folder, false);
    contents(archive);
    append(archive, 1, 2);
    await(archive, 2);
    archive.snapshot(100, Stream.of("s").peek(part -> await(mayEnd)).map(Value::of).iterator());
    append(archive, 101, 103);
    archive.hurry();
    Path later = folder.resolve("records-0000000000000000101");
    Await.await("the files")
        .until(() -> Files.exists(later) && Files.size(later) > ArchiveFiles.RECORDS_HEADER_BYTES);
    assertThat(archive.kept()).isEqualTo(2);
    copy(crashed);
    mayEnd.countDown();
    await(archive, 103);
    archive.close();

    try (FileArchive again = FileArchive.open(crashed, false)) {
      assertThat(again.isWhole()).isFalse();
      assertThat(contents(again)).containsExactly("1=r1", "2=r2", "last 2");
      append(again, 3, 101); // must not meet what was left from after the gap
    }
    try (FileArchive again = FileArchive.open(crashed, false)) {
      assertThat(contents(again)).hasSize(102).contains("101=r101").endsWith("last 101");
    }
    assertThat(found())
        .containsExactly("up to 100: s", "101=r101", "102=r102", "103=r103", "last 103");
  }

  private void copy(Path to) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  /** Wherever a crash cuts the file off, all records before that are found, and nothing else. */
  @Test
  void aTornTailIsLeftOut() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 3);
    }
    Path file = folder.resolve("records-0000000000000000001");
    byte[] whole = Files.readAllBytes(file);
    int record = (whole.length - ArchiveFiles.RECORDS_HEADER_BYTES) / 3;
    for (int length = 0; length < whole.length; length++) {
      Files.write(file, Arrays.copyOf(whole, length));
      Files.deleteIfExists(folder.resolve("records-0000000000000000004"));
      int left = Math.max(0, length - ArchiveFiles.RECORDS_HEADER_BYTES) / record;
      try (FileArchive again = FileArchive.open(folder, false)) {
        assertThat(again.isWhole()).isFalse();
        assertThat(contents(again)).hasSize(left + 1).endsWith("last " + left);
      }
      clear();
    }
    whole[whole.length - 1]++;
    Files.write(file, whole);
    assertThat(found()).containsExactly("1=r1", "2=r2", "last 2");
  }

  /** Puts a record into a file's contents, without the code under test. */
  private static void putRecord(ByteBuffer into, long number, Value record, int mask) {
    ByteBuffer checked =
        ByteBuffer.allocate(Long.BYTES + record.length()).putLong(number).put(record.toBytes());
    CRC32C crc = new CRC32C();
    crc.update(checked.array());
    into.putInt(record.length()).putInt((int) crc.getValue() ^ mask).put(checked.flip());
  }

  /**
   * Takes a snapshot, which is complete after the next file of records has begun. Waits until it
   * has replaced the older files.
   */
  private void replace(Archive archive, long last) throws Exception {
    Path next = ArchiveFiles.file(folder, ArchiveFiles.Kind.RECORDS, last + 1);
    CountDownLatch begun = new CountDownLatch(1);
    archive.snapshot(
        last, Stream.of("s" + last).peek(part -> await(begun)).map(Value::of).iterator());
    Await.await("the files")
        .until(() -> Files.exists(next) && Files.size(next) >= ArchiveFiles.RECORDS_HEADER_BYTES);
    begun.countDown();
    Await.await("the files")
        .until(() -> ArchiveFiles.numbers(folder, ArchiveFiles.Kind.RECORDS).size() <= 1);
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private byte[] records(long first) throws IOException {
    return Files.readAllBytes(ArchiveFiles.file(folder, ArchiveFiles.Kind.RECORDS, first));
  }

  /** The records that are found in a file of these contents. */
  private Map<Long, Value> records(long first, byte[] contents) throws IOException {
    Path file = Files.write(ArchiveFiles.file(crashed, ArchiveFiles.Kind.RECORDS, first), contents);
    Map<Long, Value> found = new TreeMap<>();
    ArchiveFiles.readRecords(file, first, (number, record) -> found.put(number, record) == null);
    return found;
  }

  /** All records have the same length, so that an old one begins where the new ones end. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFileThatOverwritesAnotherHasOnlyItsOwnRecords(boolean forces) throws Exception {
    try (FileArchive archive = FileArchive.open(folder, forces)) {
      contents(archive);
      append(archive, 1, 9);
      await(archive, 9);
      byte[] first = records(1);
      replace(archive, 9);
      replace(archive, 99);
      for (long i = 100; i <= 102; i++) {
        archive.append(i, Value.of("n" + i % 10));
      }
      await(archive, 102);
      assertThat(records(100)).hasSameSizeAs(first);
      copy(crashed);
    }
    int ofOne = ArchiveFiles.RECORD_HEADER_BYTES + "n0".length();
    assertThat(records(100)).hasSize(ArchiveFiles.RECORDS_HEADER_BYTES + 3 * ofOne);
    String[] expected = {"up to 99: s99", "100=n0", "101=n1", "102=n2", "last 102"};
    assertThat(found()).containsExactly(expected);
    assertThat(folder.toFile().list((in, name) -> name.endsWith(".part"))).isEmpty();
    try (FileArchive again = FileArchive.open(crashed, false)) {
      assertThat(contents(again)).containsExactly(expected);
    }
    assertThat(crashed.toFile().list((in, name) -> name.endsWith(".part"))).isEmpty();
  }

  /** After a power failure, any sector may have its old contents, the first one included. */
  @Test
  void aSectorThatWasNotOverwrittenEndsTheRecords() throws Exception {
    Map<Long, Value> expected = new TreeMap<>();
    byte[] old;
    byte[] written;
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 99);
      await(archive, 99);
      old = records(1);
      replace(archive, 99);
      replace(archive, 100);
      for (long i = 101; i <= 180; i++) {
        expected.put(i, Value.of("r" + i));
        archive.append(i, expected.get(i));
      }
      await(archive, 180);
      written = records(101);
    }
    assertThat(records(101, written)).isEqualTo(expected);
    int sector = 32; // smaller than any disk's, so that many records cross a border
    for (int lost = 0; lost < old.length; lost += sector) {
      byte[] mixed = written.clone();
      System.arraycopy(old, lost, mixed, lost, Math.min(sector, old.length - lost));
      Map<Long, Value> found = records(101, mixed);
      int whole = Math.max(0, lost - ArchiveFiles.RECORDS_HEADER_BYTES) / 20;
      assertThat(found).hasSizeBetween(Math.min(whole, 80), 80);
      assertThat(expected).containsAllEntriesOf(found);
    }
  }

  /** A client may know the format, and which number the next record will have. */
  @Test
  void aRecordWithinAnOldRecordIsNotRead() throws Exception {
    int length = 100;
    byte[] written;
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      replace(archive, 1);
      int mask = ByteBuffer.wrap(records(2)).getInt(ArchiveFiles.HEADER_BYTES);
      ByteBuffer command = ByteBuffer.allocate(1000).position(length);
      putRecord(command, 5, Value.of("forged"), mask);
      archive.append(2, Value.of(command.array()));
      await(archive, 2);
      replace(archive, 2);
      replace(archive, 3);
      archive.append(4, Value.of(new byte[length]));
      await(archive, 4);
      written = records(4);
    }
    assertThat(records(4, written)).containsOnlyKeys(4L);
    // With the new mask it would be read.
    ByteBuffer known = ByteBuffer.wrap(written);
    known.position(ArchiveFiles.RECORDS_HEADER_BYTES + ArchiveFiles.RECORD_HEADER_BYTES + length);
    assertThat(known.getLong(known.position() + 2 * Integer.BYTES)).isEqualTo(5);
    putRecord(known, 5, Value.of("forged"), known.getInt(ArchiveFiles.HEADER_BYTES));
    assertThat(records(4, written)).containsEntry(5L, Value.of("forged"));
  }

  /** A full disk needs the room, and a damaged one may accept only new files. */
  @Test
  void afterAFailureNoFileIsOverwritten() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 1);
      replace(archive, 1);
      Path spare = folder.resolve("records-0000000000000000001.part");
      assertThat(spare).exists();
      Path inTheWay = ArchiveFiles.file(folder, ArchiveFiles.Kind.RECORDS, 3);
      Files.createDirectory(inTheWay);
      append(archive, 2, 2);
      archive.snapshot(2, parts("s2"));
      append(archive, 3, 3);
      Await.await("a failure")
          .until(() -> {
            archive.hurry();
            return !archive.trouble().isEmpty() && !Files.exists(spare);
          });
      Files.delete(inTheWay);
      await(archive, 3);
      replace(archive, 3);
      assertThat(folder.toFile().list((in, name) -> name.endsWith(".part"))).isEmpty();
    }
    assertThat(found()).containsExactly("up to 3: s3", "last 3");
  }

  private void clear() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      for (Path each : files.toList()) {
        Files.delete(each);
      }
    }
  }

  @Test
  void aSnapshotThatIsNotWholeIsLeftOut() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 2);
    }
    Path snapshot = folder.resolve("snapshot-0000000000000000002");
    Files.write(snapshot, ArchiveFiles.header(ArchiveFiles.Kind.SNAPSHOT, 2).array());
    assertThat(found()).containsExactly("1=r1", "2=r2", "last 2");
  }

  @Test
  void aSnapshotThatACrashHasInterruptedTakesNoRoom() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 2);
    }
    Path interrupted =
        ArchiveFiles.unfinished(ArchiveFiles.file(folder, ArchiveFiles.Kind.SNAPSHOT, 2));
    Files.writeString(interrupted, "the beginning of a state");
    assertThat(found()).containsExactly("1=r1", "2=r2", "last 2");
    assertThat(interrupted).doesNotExist();
  }

  @Test
  void aSnapshotThatCannotBeMadeIsTriedAgain() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 2);
      archive.snapshot(
          2,
          Stream.<Value>generate(
                  () -> {
                    throw new IllegalStateException("no state today");
                  })
              .iterator());
      Await.await("a failure").until(() -> !archive.trouble().isEmpty());
      assertThat(archive.trouble()).contains("no state today");
      append(archive, 3, 3);
    }
    assertThat(found()).containsExactly("1=r1", "2=r2", "3=r3", "last 3");
  }

  /** What is in a deleted file does not count, and a snapshot brings it back. */
  @Test
  void deletedFilesAreReplacedByASnapshot() throws Exception {
    try (FileArchive archive = FileArchive.open(folder, false)) {
      contents(archive);
      append(archive, 1, 2);
      await(archive, 2);
      Files.delete(folder.resolve("records-0000000000000000001"));
      append(archive, 3, 3);
      Await.await("the request for a snapshot")
          .until(() -> {
            archive.hurry();
            return archive.wantsSnapshot();
          });
      assertThat(archive.kept()).isZero();
      archive.snapshot(3, parts("state"));
      append(archive, 4, 4);
      await(archive, 4);
    }
    assertThat(found()).containsExactly("up to 3: state", "4=r4", "last 4");
  }

  @Test
  void whatIsNotAnArchiveIsNotTouched() throws IOException {
    Path key = folder.resolve("group.key");
    Files.writeString(key, "00ff");
    assertThatThrownBy(() -> FileArchive.open(folder, false))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("is not a replica's store: it holds the unrelated file group.key");
    assertThatThrownBy(() -> FileArchive.open(key, false))
        .hasMessageContaining("is a file, but a replica's store must be a directory");
    assertThat(Files.readString(key)).isEqualTo("00ff");
    assertThat(folder.toFile().list()).containsExactly("group.key");
  }

  @Test
  void aLinkToADirectoryIsFollowed() throws IOException {
    Path link =
        Files.createSymbolicLink(
            folder.resolve("link"), Files.createDirectory(folder.resolve("there")));
    FileArchive.open(link, false).close();
    assertThat(link).isSymbolicLink();
    assertThat(folder.resolve("there")).isNotEmptyDirectory();
  }

  @Test
  void anotherFormatIsNamedAndLeftAlone() throws IOException {
    Path file = folder.resolve("records-0000000000000000001");
    byte[] header = ArchiveFiles.header(ArchiveFiles.Kind.RECORDS, 1).array();
    for (byte format : new byte[] {1, 3}) {
      header[11] = format;
      Files.write(file, header);
      assertThatThrownBy(() -> FileArchive.open(folder, false))
          .hasMessageContaining("has format " + format + "; this release reads format 2");
      assertThat(Files.readAllBytes(file)).isEqualTo(header);
    }
  }

  @Test
  void oneAtATimeAlsoInOneJvm() throws IOException {
    try (FileArchive first = FileArchive.open(folder, false)) {
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> FileArchive.open(folder, false)).hasMessageContaining("is in use");
      }
      assertThat(first.trouble()).isEmpty();
    }
    assertThat(found()).containsExactly("last 0");
  }
}
