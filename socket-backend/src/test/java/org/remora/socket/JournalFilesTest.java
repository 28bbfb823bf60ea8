package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.journal.Journal;
import org.remora.socket.journal.JournalFile;
import org.remora.socket.wire.Wire;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;

/** Tests damaged, moved, deleted and replaced journal files, and files that are not journals. */
@Integration
final class JournalFilesTest {
  private static final PreSharedKeys KEYS = MemoryHostTest.KEYS;
  private static final Region SLOTS =
      Region.of(0, "slots", 64, 1_024, Permission.open(3), LegalChange.NEVER);

  @TempDir Path directory;

  private static MemoryHost host(Path file, Durability.Policy policy) throws IOException {
    return MemoryHost.of(1, Endpoint.tcp("127.0.0.1", 0), KEYS)
        .durable(new Durability(file, policy))
        .start();
  }

  private static MemoryHost host(Path file) throws IOException {
    return host(file, Durability.Policy.EACH);
  }

  private static void write(MemoryHost host, int register, String text) throws IOException {
    try (RawClient client = RawClient.ready(host, 1, KEYS)) {
      client.write(0, register, Value.of(text));
      assertThat(Objects.requireNonNull(client.next()).body().byteAt(0)).isEqualTo((byte) Wire.ACK);
    }
  }

  private static Object key(Path file) throws IOException {
    return Objects.requireNonNull(Files.readAttributes(file, BasicFileAttributes.class).fileKey());
  }

  private void assertLeftAlone(byte[] content, String why) throws IOException {
    Path file = directory.resolve("file");
    Files.write(file, content);
    assertThatThrownBy(() -> host(file))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith(file.toRealPath().toString())
        .hasMessageContaining(why);
    assertThat(Files.readAllBytes(file)).isEqualTo(content);
    assertThat(directory.resolve("file.new")).doesNotExist();
  }

  @Test
  void aFileThatIsNoJournalIsLeftAloneHoweverSmall() throws Exception {
    assertLeftAlone(Value.of("00112233445566778899aabbccddeeff\n").toBytes(), "is not a journal");
    assertThat(directory.resolve("file.lock")).doesNotExist();
    assertLeftAlone(new byte[] {7}, "is not a journal");
    assertLeftAlone(new byte[0], "is empty");

    Path journal = directory.resolve("journal");
    host(journal).close();
    byte[] whole = Files.readAllBytes(journal);
    assertLeftAlone(Arrays.copyOf(whole, 40), "is damaged at byte 40");
    byte[] later = whole.clone();
    ByteBuffer.wrap(later).putInt(8, 6);
    assertLeftAlone(later, "is a journal of format 6; this release reads formats 1 to 5");
    Path others = directory.resolve("others");
    MemoryHost.of(5, Endpoint.tcp("127.0.0.1", 0), KEYS)
        .durable(new Durability(others, Durability.Policy.NONE))
        .start()
        .close();
    assertLeftAlone(Files.readAllBytes(others), "is not a journal of memory 1, but of memory 5");
  }

  @Test
  void aPlaceThatCannotBeIsNamedWithItsReason() {
    Path nowhere = directory.resolve("nowhere").resolve("x");
    assertThatThrownBy(() -> host(nowhere))
        .isInstanceOf(IOException.class)
        .hasMessage("cannot open " + nowhere + ": there is no directory " + nowhere.getParent());
    assertThatThrownBy(() -> host(directory)).hasMessageContaining("directory");
  }

  /** The last host may have ended of a page that was never written, and the system forgets that. */
  @Test
  void afterAnUncleanEndEverythingIsWrittenAnew() throws Exception {
    Path file = directory.resolve("journal");
    Path killed = directory.resolve("killed");
    long incarnation;
    try (MemoryHost host = host(file)) {
      incarnation = host.incarnation();
      host.define(SLOTS);
      write(host, 3, "kept");
      Files.copy(file, killed);
    }
    Object clean = key(file);
    host(file).close();
    assertThat(key(file)).isEqualTo(clean);
    Object before = key(killed);
    try (MemoryHost host = host(killed)) {
      assertThat(key(killed)).isNotEqualTo(before);
      assertThat(host.incarnation()).isEqualTo(incarnation);
      assertThat(host.memory.table.peek(0, 3)).isEqualTo(Value.of("kept"));
    }
  }

  /** A directory that goes and comes back: silence in between, and nothing is lost. */
  @Test
  void aHostWhoseFileWasTakenAwayWritesItAnew() throws Exception {
    Path place = Files.createDirectory(directory.resolve("place"));
    Path file = place.resolve("journal");
    try (MemoryHost host = host(file, Durability.Policy.NONE)) {
      host.define(SLOTS);
      write(host, 1, "first");
      Files.delete(file);
      Await.await("a new file").until(() -> Files.exists(file));
      write(host, 2, "second");

      Path away = directory.resolve("away");
      Files.move(place, away);
      Await.await("silence").until(() -> isSilent(host));
      Files.createDirectory(place);
      Await.await("a new file").until(() -> Files.exists(file));
      Await.await("answers").until(() -> !isSilent(host));
      write(host, 3, "third");
    }
    try (MemoryHost host = host(file)) {
      assertThat(host.memory.table.peek(0, 1)).isEqualTo(Value.of("first"));
      assertThat(host.memory.table.peek(0, 2)).isEqualTo(Value.of("second"));
      assertThat(host.memory.table.peek(0, 3)).isEqualTo(Value.of("third"));
    }
  }

  @Test
  void noJournalIsWrittenOnAnotherVolume() throws Exception {
    Path shared = Path.of("/dev/shm");
    assumeThat(Files.isWritable(shared)).isTrue();
    assumeThat(Files.getAttribute(shared, "unix:dev"))
        .isNotEqualTo(Files.getAttribute(directory, "unix:dev"));
    Path place = Files.createDirectory(directory.resolve("place"));
    Path other = Files.createTempDirectory(shared, "remora");
    try (MemoryHost host = host(place.resolve("journal"))) {
      Journal journal = Objects.requireNonNull(host.memory.journal);
      synchronized (journal) {
        Files.move(place, directory.resolve("away"));
        Files.createSymbolicLink(place, other);
        journal.inspect();
      }
      assertThat(journal.hasFailed()).isTrue();
      assertThat(other.resolve("journal")).doesNotExist();
    } finally {
      try (var files = Files.list(other)) {
        for (Path each : files.toList()) {
          Files.delete(each);
        }
      }
      Files.delete(other);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aJournalThatIsLostJustBeforeAStopIsWrittenAnew(boolean isDeleted) throws Exception {
    Path file = directory.resolve("journal");
    try (MemoryHost host = host(file)) {
      host.define(SLOTS);
      write(host, 1, "first");
      if (isDeleted) {
        Files.delete(file);
      } else {
        Files.write(file, new byte[0]);
      }
    }
    try (MemoryHost host = host(file)) {
      assertThat(host.memory.table.peek(0, 1)).isEqualTo(Value.of("first"));
    }
  }

  /**
   * The system reports an error to one of the threads that force the file. So a thread that waits
   * for its turn must learn it from the journal. Here the error is that the directory is gone.
   */
  @Test
  void aFailureWhileAWriteWaitsForTheDiskLeavesItUnanswered() throws Exception {
    Path place = Files.createDirectory(directory.resolve("place"));
    try (MemoryHost host = host(place.resolve("journal"));
        RawClient client = RawClient.ready(host, 1, KEYS)) {
      host.define(SLOTS);
      Journal journal = Objects.requireNonNull(host.memory.journal);
      synchronized (journal.forcing) {
        client.write(0, 1, Value.of("not on the disk"));
        Await.await("the write").until(() -> !host.memory.table.peek(0, 1).isBottom());
        Files.move(place, directory.resolve("away"));
        Await.await("the failure").until(journal::hasFailed);
      }
      assertThat(client.next()).isNull();
    }
  }

  /** The journal ends where the region's record would have to begin in new room. */
  @Test
  void anInterruptedCallerDoesNotSilenceTheMemory() throws Exception {
    Path file = directory.resolve("journal");
    Region large = Region.of(1, "large", 8, 1 << 20, Permission.open(3), LegalChange.NEVER);
    try (MemoryHost host = host(file);
        RawClient client = RawClient.ready(host, 1, KEYS)) {
      host.define(large);
      int recordBytes = 17;
      for (long left = roomLeft(file); left > 2L * recordBytes; left = roomLeft(file)) {
        int bytes = (int) Math.min(1 << 20, left - recordBytes);
        client.write(1, 0, Value.of(new byte[bytes]));
        assertThat(client.next()).isNotNull();
      }
      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> host.define(SLOTS)).isInstanceOf(UncheckedIOException.class);
      assertThat(Thread.interrupted()).isTrue();

      Await.await("answers").until(() -> !isSilent(host));
      host.define(SLOTS);
      write(host, 1, "goes on");
    }
    try (MemoryHost host = host(file)) {
      assertThat(host.memory.table.peek(0, 1)).isEqualTo(Value.of("goes on"));
    }
  }

  /** How many bytes fit into the first room of a new journal, after the end that it notes. */
  private static long roomLeft(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      ByteBuffer end = ByteBuffer.allocate(Long.BYTES);
      assertThat(channel.read(end, 48)).isEqualTo(Long.BYTES);
      return JournalFile.HEADER_BYTES + (4 << 20) - end.getLong(0);
    }
  }

  /** The JVM reports such a fault as an error, for example if a full disk is only noticed then. */
  @Test
  void aFaultInTheMappedFileIsMendedLikeAnyOther() throws Exception {
    Path file = directory.resolve("journal");
    boolean[] isFaulty = {false};
    Journal journal =
        Journal.open(
            new Durability(file, Durability.Policy.EACH),
            1,
            (type, region, register, value) -> {},
            copy -> {
              if (isFaulty[0]) {
                throw new InternalError("a fault occurred in an unsafe memory access operation");
              }
            });
    Files.delete(file);
    isFaulty[0] = true;
    journal.inspect();
    assertThatThrownBy(journal::settle).isInstanceOf(IOException.class);
    assertThat(directory.resolve("journal.new")).doesNotExist();
    isFaulty[0] = false;
    journal.inspect();
    journal.settle();
    assertThat(file).exists();
    journal.close();
  }

  /** A process never uses a region again that was refused, but a disk may have room again. */
  @Test
  void aJournalWithoutRoomRefusesNoRegion() throws Exception {
    try (MemoryHost host = host(directory.resolve("journal"));
        RawClient client = RawClient.ready(host, 1, KEYS)) {
      host.define(SLOTS);
      Objects.requireNonNull(host.memory.journal).close(); // it takes no more records
      client.operation(Wire.DEFINE, Wire.encode(SLOTS));
      assertThat(Objects.requireNonNull(client.next()).body().byteAt(0)).isEqualTo((byte) Wire.ACK);

      client.operation(
          Wire.DEFINE,
          Wire.encode(Region.of(1, "new", 1, 8, Permission.open(3), LegalChange.NEVER)));
      client.socket.setSoTimeout(200);
      assertThatThrownBy(client::next).isInstanceOf(SocketTimeoutException.class);
    }
  }

  private static boolean isSilent(MemoryHost host) {
    try {
      host.memory.settle();
      return false;
    } catch (IOException failed) {
      return true;
    }
  }

  /** Somebody else's file is not this host's to replace. */
  @Test
  void aFileThatTookTheJournalsPlaceIsLeftAlone() throws Exception {
    Path file = directory.resolve("journal");
    Path away = directory.resolve("away");
    try (MemoryHost host = host(file)) {
      host.define(SLOTS);
      Path other = Files.writeString(directory.resolve("other"), "another's");
      Files.move(file, away);
      Files.move(other, file, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
      Await.await("silence").until(() -> isSilent(host));
      assertThat(Files.readString(file)).isEqualTo("another's");
      Files.delete(file);
      Await.await("answers").until(() -> !isSilent(host));
      write(host, 1, "goes on");
    }
  }
}
