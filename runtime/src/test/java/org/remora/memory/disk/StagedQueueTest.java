package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Archive;
import org.remora.memory.Value;

class StagedQueueTest {
  @TempDir private Path directory;

  /**
   * The jobs do not run, so up to four parts stay on the heap, and the caller writes the others.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 4, 7})
  void partsKeepTheirOrderWhileTheJobsWait(int count) throws IOException {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    try (FileArchive archive = FileArchive.open(directory, false)) {
      archive.offload(disk::join);
      try (Archive.Staging staged = archive.stage()) {
        IntStream.range(0, count).forEach(n -> staged.add(Value.of(("" + n).repeat(1 << 20))));

        assertThat(staged.isBacklogged()).isEqualTo(count > 1);
        for (int n = 0; n < count; n++) {
          assertThat(staged.part(n).slice(0, 1).asText()).isEqualTo("" + n);
        }
        StringBuilder all = new StringBuilder();
        staged.parts().forEachRemaining(part -> all.append(part.slice(0, 1).asText()));
        assertThat(all).hasToString("0123456".substring(0, count));
      } finally {
        disk.complete(null);
      }
    }
  }
}
