package org.remora.memory.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

@Integration
class StateFileTest {
  private static final List<Value> PARTS =
      List.of(Value.of("first"), Value.EMPTY, Value.BOTTOM, Value.of("last one"));

  @TempDir Path folder;

  private static byte[] written() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StateFile.write(out, 1L << 40, PARTS.iterator());
    return out.toByteArray();
  }

  private Path file(byte[] bytes) throws IOException {
    return Files.write(folder.resolve("backup"), bytes);
  }

  private static void openAndCheck(Path file) throws IOException {
    StateFile.open(file).check();
  }

  @Test
  void holdsWhatWasWritten() throws IOException {
    StateFile state = StateFile.open(file(written()));
    state.check();

    List<Value> parts = new ArrayList<>();
    try (StateFile.Parts found = state.parts()) {
      found.forEachRemaining(parts::add);
    }
    assertThat(parts).isEqualTo(PARTS);
    assertThat(state.number()).isEqualTo(1L << 40);
    assertThat(state.bytes()).isEqualTo(written().length);
  }

  /** The bytes were recorded from release 0.5.0. */
  @Test
  void format1IsRead() throws IOException {
    String recorded =
        "524d5241524348560000000100000062000000000000000700000000000000046c617374fffffffe446e3846";
    StateFile state = StateFile.open(file(HexFormat.of().parseHex(recorded)));
    state.check();
    assertThat(state.log()).isEmpty();
    try (StateFile.Parts parts = state.parts()) {
      assertThat(parts).toIterable().containsExactly(Value.EMPTY, Value.of("last"));
    }
  }

  @Test
  void isKnownAsCutOffAtEveryByte() throws IOException {
    byte[] whole = written();
    for (int length = 1; length < whole.length; length++) {
      Path cut = file(Arrays.copyOf(whole, length));
      assertThatThrownBy(() -> openAndCheck(cut))
          .as("%d bytes", length)
          .isInstanceOf(IOException.class)
          .hasMessage(cut + " is damaged, or a part of it is missing");
    }
    Path longer = file(Arrays.copyOf(whole, whole.length + 1));
    assertThatThrownBy(() -> openAndCheck(longer)).hasMessageContaining("is damaged");
  }

  @Test
  void isKnownAsDamagedAtEveryByte() throws IOException {
    byte[] whole = written();
    for (int at = 0; at < whole.length; at++) {
      for (int change : new int[] {1, 0x80}) {
        byte[] changed = whole.clone();
        changed[at] ^= (byte) change;
        Path damaged = file(changed);
        // The first bytes say what it is, and of which version.
        String why =
            at < 8
                ? "is not a backup file"
                : at < 12 ? "format" : at < 16 ? "not a backup file" : "damaged";
        assertThatThrownBy(() -> openAndCheck(damaged))
            .as("byte %d", at)
            .isInstanceOf(IOException.class)
            .hasMessageContaining(why);
      }
    }
  }

  @Test
  void namesItsLogApartFromItsParts() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StateFile.write(out, "0a1b2c3d-00000007", 5, PARTS.iterator());
    byte[] whole = out.toByteArray();

    StateFile state = StateFile.open(file(whole));
    state.check();
    assertThat(state.log()).isEqualTo("0a1b2c3d-00000007");
    try (StateFile.Parts parts = state.parts()) {
      assertThat(parts).toIterable().containsExactlyElementsOf(PARTS);
    }
    assertThat(StateFile.open(file(written())).log()).isEmpty();
    for (int at = ArchiveFiles.HEADER_BYTES; at < ArchiveFiles.HEADER_BYTES + 21; at++) {
      byte[] changed = whole.clone();
      changed[at] ^= 1;
      Path damaged = file(changed);
      assertThatThrownBy(() -> openAndCheck(damaged)).hasMessageContaining("damaged");
    }
  }

  @Test
  void whatIsNoBackupIsNamedSo() throws IOException {
    Path missing = folder.resolve("missing");
    assertThatThrownBy(() -> openAndCheck(missing)).hasMessage(missing + " does not exist");
    assertThatThrownBy(() -> openAndCheck(folder)).hasMessage(folder + " is not a file");
    Path empty = file(new byte[0]);
    assertThatThrownBy(() -> openAndCheck(empty)).hasMessage(empty + " is empty");
    Path text = file("key-file: group.key\nmemories: []\n".getBytes(UTF_8));
    assertThatThrownBy(() -> openAndCheck(text)).hasMessage(text + " is not a backup file");
  }

  /** A replica's own snapshot has the same form, but other contents. */
  @Test
  void theSnapshotOfAnArchiveIsNoBackup() throws IOException {
    Path store = folder.resolve("store");
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.isEmpty()).isTrue();
      archive.snapshot(7, PARTS.iterator());
      while (ArchiveFiles.numbers(store, ArchiveFiles.Kind.SNAPSHOT).isEmpty()) {
        Thread.onSpinWait();
      }
    }
    Path snapshot = ArchiveFiles.file(store, ArchiveFiles.Kind.SNAPSHOT, 7);
    assertThatThrownBy(() -> openAndCheck(snapshot)).hasMessage(snapshot + " is not a backup file");
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.isEmpty()).isFalse();
    }
  }

  @Test
  void aFileWithoutPermissionIsNamedSo() throws IOException {
    Path file = file(written());
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("-w-------"));
    assumeThat(Files.isReadable(file)).as("the superuser may read everything").isFalse();
    assertThatThrownBy(() -> openAndCheck(file)).hasMessage("no permission for " + file);
  }

  @Test
  void takesThePlaceOfAnotherFileAsAWhole() throws IOException {
    Path target = Files.writeString(folder.resolve("target"), "older");
    StateFile.open(file(written())).moveTo(target);
    assertThat(target).hasBinaryContent(written());
    assertThat(folder.resolve("backup")).doesNotExist();
  }
}
