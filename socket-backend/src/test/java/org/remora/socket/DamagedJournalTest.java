package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.files.JournalNote;
import org.remora.socket.host.JournalCheck;
import org.remora.socket.journal.Journal;
import org.remora.socket.wire.Wire;
import org.remora.tests.support.Integration;

/** Damage to a journal is named and kept. The remains of a power failure are no damage. */
@Integration
final class DamagedJournalTest {
  private static final PreSharedKeys KEYS = MemoryHostTest.KEYS;
  private static final Region SLOTS =
      Region.of(0, "slots", 64, 1_024, Permission.open(3), LegalChange.NEVER);
  private static final int WRITES = 12;
  private static final int SECTOR = 512;
  private static final Value LETTERS = Value.of("x".repeat(1_000));

  // Positions in the header of a journal.
  private static final int BOOT_AT = 24;
  private static final int CLEAN_AT = 40;
  private static final int FORCED_AT = 44;
  private static final int END_AT = 48;
  private static final int RECORDS_AT = 64;

  @TempDir Path directory;
  private Path file;
  private byte[] intact;
  private long incarnation;

  private MemoryHost.Settings host() {
    return MemoryHost.of(1, Endpoint.tcp("127.0.0.1", 0), KEYS)
        .durable(new Durability(file, Durability.Policy.EACH));
  }

  @BeforeEach
  void write() throws IOException {
    file = directory.toRealPath().resolve("journal");
    try (MemoryHost host = host().regions(List.of(SLOTS)).start();
        RawClient client = RawClient.ready(host, 1, KEYS)) {
      incarnation = host.incarnation();
      for (int i = 0; i < WRITES; i++) {
        client.write(0, i, Value.of("x".repeat(i == 5 ? 1_000 : 20 + 7 * i)));
        assertThat(Objects.requireNonNull(client.next()).body().byteAt(0))
            .isEqualTo((byte) Wire.ACK);
      }
    }
    takeAsIntact();
  }

  /** Deletes the note, so that the journal is judged by its own bytes. */
  private void takeAsIntact() throws IOException {
    intact = Files.readAllBytes(file);
    Files.delete(JournalNote.beside(file));
  }

  private JournalCheck check(byte[] contents) throws IOException {
    return JournalCheck.of(Files.write(file, contents), (region, value) -> {});
  }

  /** The file as a host would find it that was running when the power failed. */
  private byte[] afterPowerFailure() {
    byte[] bytes = Arrays.copyOf(intact, intact.length + SECTOR);
    ByteBuffer.wrap(bytes).putInt(CLEAN_AT, 0).putLong(BOOT_AT, 1);
    return bytes;
  }

  @Test
  void aFlippedBitInAnyRecordIsDamageAlsoAfterAPowerFailure() throws IOException {
    byte[] withOldEnd = afterPowerFailure();
    ByteBuffer.wrap(withOldEnd).putLong(END_AT, RECORDS_AT);
    for (byte[] before : List.of(intact, afterPowerFailure(), withOldEnd)) {
      assertThat(check(before).damage()).isEmpty();
      for (int at = RECORDS_AT; at < intact.length; at++) {
        byte[] flipped = before.clone();
        flipped[at] ^= (byte) (1 << (at % 8));
        assertThat(check(flipped).damage()).as("byte %d", at).isPresent();
      }
    }
  }

  @Test
  void aFlippedBitInTheNumberOrTheIncarnationIsDamage() throws IOException {
    for (int at : new int[] {0, 7, 12, 15, 16, 23, 40, 44, 56}) {
      byte[] flipped = intact.clone();
      flipped[at] ^= 4;
      assertThat(check(flipped).damage()).hasValue(file + " is damaged in its header");
    }
  }

  /** Writes the journal anew, and forces it after each group of values. */
  private void rewrite(List<List<Value>> groups, boolean idles) throws Exception {
    Files.delete(file);
    Journal journal =
        Journal.open(
            new Durability(file, Durability.Policy.EACH),
            1,
            (type, id, at, value) -> {},
            copy -> {});
    incarnation = journal.incarnation();
    journal.put(Journal.DEFINE, 0, 0, Wire.encode(SLOTS));
    for (List<Value> group : groups) {
      for (Value value : group) {
        journal.reserve(value.length());
        journal.put(Journal.WRITE, 0, 0, value);
      }
      journal.settle();
    }
    if (idles) {
      journal.inspect();
    }
    journal.close();
    takeAsIntact();
  }

  /** The header is not forced, so it may still note the end of an empty file. */
  private void assertEachLostSectorIsDamage(int before) throws IOException {
    for (int from = 0; from < before; from += SECTOR) {
      byte[] lost = afterPowerFailure();
      ByteBuffer.wrap(lost).putLong(END_AT, RECORDS_AT);
      Arrays.fill(lost, Math.max(RECORDS_AT, from), from + SECTOR, (byte) 0);
      assertThat(check(lost).damage()).as("sector at %d", from).isPresent();
    }
  }

  @Test
  void aLostSectorOfForcedRecordsIsDamage() throws Exception {
    assertEachLostSectorIsDamage(3 * SECTOR);
    rewrite(List.of(List.of(LETTERS, LETTERS)), true);
    assertEachLostSectorIsDamage(3 * SECTOR);
  }

  @Test
  void aLostSectorOfAFileThatWasWrittenAnewIsDamage() throws IOException {
    Files.write(file, afterPowerFailure());
    host().start().close();
    takeAsIntact();
    assertEachLostSectorIsDamage(3 * SECTOR);
  }

  @Test
  void garbageInAForcedValueWithZerosIsDamage() throws Exception {
    rewrite(List.of(List.of(Value.of(new byte[200_000])), List.of(LETTERS)), false);
    byte[] damaged = afterPowerFailure();
    Arrays.fill(damaged, 1_000, 1_010, (byte) 7);
    assertThat(check(damaged).damage()).isPresent();
  }

  /** No force mark follows the last write, nor any write of an earlier release. */
  @Test
  void aFlippedBitInTheLastValueIsDamageAlsoIfThatHasZeros() throws Exception {
    rewrite(List.of(List.of(Value.of(new byte[3 * SECTOR]))), false);
    for (int at = RECORDS_AT; at < intact.length; at++) {
      byte[] flipped = afterPowerFailure();
      flipped[at] ^= (byte) (1 << (at % 8));
      assertThat(check(flipped).damage()).as("byte %d", at).isPresent();
    }
  }

  @Test
  void anUnwrittenSectorWithOneBitIsATornTail() throws Exception {
    byte[] value = new byte[3 * SECTOR];
    value[SECTOR] = 1;
    rewrite(List.of(List.of(Value.of(value))), false);
    byte[] torn = afterPowerFailure();
    Arrays.fill(torn, SECTOR, 2 * SECTOR, (byte) 0);
    assertThat(check(torn).damage()).isEmpty();
    assertThat(check(torn).isTorn()).isTrue();
  }

  /** The sectors of unforced records reach the disk in any order. */
  @Test
  void anUnwrittenSectorIsATornTailOnlyAfterAPowerFailure() throws Exception {
    rewrite(List.of(List.of(Value.of("forced")), List.of(LETTERS, LETTERS, LETTERS)), false);
    for (int from = SECTOR; from < intact.length; from += SECTOR) {
      byte[] torn = afterPowerFailure();
      Arrays.fill(torn, from, from + SECTOR, (byte) 0);
      for (byte[] left : List.of(torn, Arrays.copyOf(torn, from))) {
        JournalCheck check = check(left);
        assertThat(check.damage()).as("sector at %d", from).isEmpty();
        assertThat(check.isTorn()).isTrue();
      }
      try (MemoryHost host = host().start()) {
        assertThat(host.incarnation()).isEqualTo(incarnation);
      }
      Files.delete(JournalNote.beside(file));
      System.arraycopy(intact, 0, torn, 0, RECORDS_AT);
      assertThat(check(torn).damage()).isPresent();
    }
  }

  @Test
  void aHostThatMayStartEmptyKeepsEachDamagedFile() throws IOException {
    List<Path> kept = new ArrayList<>();
    for (int round = 1; round <= 2; round++) {
      byte[] damaged = intact.clone();
      damaged[damaged.length - round] ^= 1;
      Files.write(file, damaged);
      assertThatThrownBy(() -> host().start()).hasMessageStartingWith(file + " is damaged at byte");
      assertThat(file).hasBinaryContent(damaged);
      try (MemoryHost host = host().replacesDamagedJournal().start()) {
        assertThat(host.incarnation()).isNotEqualTo(incarnation);
        assertThat(host.memory.table.has(0, 0)).isFalse();
        assertThatThrownBy(() -> JournalCheck.of(file, (region, value) -> {}))
            .hasMessageContaining("is in use");
      }
      kept.add(file.resolveSibling("journal.damaged-" + round));
      assertThat(kept.get(round - 1)).hasBinaryContent(damaged);
    }
    assertThat(JournalCheck.of(file, (region, value) -> {}).keptAside()).isEqualTo(kept);
  }

  @Test
  void anUnforcedJournalIsKeptAfterAPowerFailure() throws IOException {
    byte[] unforced = afterPowerFailure();
    ByteBuffer.wrap(unforced).putInt(FORCED_AT, 0);
    for (int round = 1; round <= 2; round++) {
      assertThat(check(unforced).isOutdated()).isTrue();
      try (MemoryHost host = host().start()) {
        assertThat(host.incarnation()).isNotEqualTo(incarnation);
      }
      Path kept = file.resolveSibling("journal.outdated");
      assertThat(kept).hasBinaryContent(unforced);
      assertThat(JournalCheck.isJournal(kept)).isFalse();
    }
  }

  @Test
  void aFileThatIsNoJournalIsNeverMovedAside() throws IOException {
    Files.writeString(file, "0123456789abcdef".repeat(8));
    assertThatThrownBy(() -> host().replacesDamagedJournal().start())
        .hasMessageContaining("is not a journal");
    assertThat(file).hasContent("0123456789abcdef".repeat(8));
  }

  @Test
  void onWindowsAJournalIsRefused() {
    String system = System.setProperty("os.name", "Windows 11");
    try {
      assertThatThrownBy(() -> host().start()).hasMessageContaining("a journal on Windows");
      assertThat(file).hasBinaryContent(intact);
    } finally {
      System.setProperty("os.name", system);
    }
  }
}
