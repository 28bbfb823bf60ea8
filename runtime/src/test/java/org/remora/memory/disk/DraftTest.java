package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.parts.Parts;

/** Uses real files, because the simulated disk cannot force a range of a draft. */
class DraftTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 2, 3, 4})
  void aSnapshotHasTheSameBytesWithAnyDraft(int staged, @TempDir Path folder) throws IOException {
    Value part = Value.of("part".repeat(200_000));
    for (String name : List.of("plain", "drafted")) {
      try (FileArchive archive = FileArchive.open(folder.resolve(name), true)) {
        if (name.equals("drafted")) {
          Supplier<Archive.Staging> rooms = archive.stageSnapshot(7, Value.of("first"));
          rooms.get().add(Value.of("an abandoned attempt"));
          Collections.nCopies(staged, part).forEach(rooms.get()::add);
        }
        archive.snapshot(
            7, Parts.prepend(List.of(Value.of("first")), Collections.nCopies(3, part).iterator()));
      }
    }

    assertThat(Files.mismatch(snapshot(folder, "plain"), snapshot(folder, "drafted")))
        .isEqualTo(-1);
    try (Stream<Path> files = Files.list(folder.resolve("drafted"))) {
      assertThat(files).noneMatch(file -> file.toString().endsWith(".part"));
    }
  }

  private static Path snapshot(Path folder, String name) {
    return ArchiveFiles.file(folder.resolve(name), ArchiveFiles.Kind.SNAPSHOT, 7);
  }
}
