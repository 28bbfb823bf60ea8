package org.remora.memory.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Integration;

@Integration
final class KeptNotesTest {
  @TempDir Path folder;
  private final KeptNotes notes = new KeptNotes();

  @Test
  void aCutIsUndoneButAShorterVersionStays() throws IOException {
    Path note = Files.writeString(folder.resolve("note"), "version 1, long");
    notes.keep(note);
    Files.writeString(note, "version 2");
    notes.check();
    assertThat(note).hasContent("version 2");

    Files.writeString(note, "ver");
    notes.check();
    assertThat(note).hasContent("version 2");
    notes.close();
    Files.delete(note);
    notes.check();
    assertThat(note).doesNotExist();
  }

  @Test
  void theFirstFileWaitsForAllOthers() throws IOException {
    Path owner = Files.writeString(folder.resolve("owner"), "node 1");
    Path inner = Files.createDirectory(folder.resolve("inner"));
    Path vote = Files.writeString(inner.resolve("vote"), "red");
    notes.keep(owner);
    notes.keep(vote);
    Files.delete(owner);
    Files.delete(vote);
    Files.delete(inner);
    Files.createFile(inner);
    notes.check();
    assertThat(notes.trouble()).contains(vote.toString());
    assertThat(owner).doesNotExist();

    Files.delete(inner);
    notes.check();
    assertThat(notes.trouble()).isEmpty();
    assertThat(owner).hasContent("node 1");
    assertThat(vote).hasContent("red");
  }

  @Test
  void nothingIsWrittenBelowTheMountPointOfALostVolume() throws IOException {
    Path shared = Path.of("/dev/shm");
    assumeThat(Files.isWritable(shared)).isTrue();
    assumeThat(Files.getAttribute(shared, "unix:dev"))
        .isNotEqualTo(Files.getAttribute(folder, "unix:dev"));
    Path volume = Files.createTempDirectory(shared, "remora");
    Path mount = Files.createSymbolicLink(folder.resolve("data"), volume);
    try {
      notes.keep(Files.writeString(mount.resolve("note"), "kept"));
    } finally {
      Files.deleteIfExists(volume.resolve("note"));
      Files.delete(volume);
    }
    Files.delete(mount);
    Files.createDirectory(mount);
    notes.check();

    assertThat(notes.trouble()).contains("no longer mounted");
    assertThat(mount).isEmptyDirectory();
  }
}
