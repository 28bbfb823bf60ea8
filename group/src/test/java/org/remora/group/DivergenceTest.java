package org.remora.group;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.group.config.StoreReport;
import org.remora.memory.Archive.Resolution;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;

class DivergenceTest {
  @TempDir Path directory;

  private static Iterator<Value> state(String text) {
    return List.of(Value.of(text)).iterator();
  }

  private Path diverged(String name) throws IOException {
    Path store = directory.resolve(name);
    try (FileArchive archive = FileArchive.open(store, false)) {
      archive.identify("log-1");
      archive.append(1, Value.of("record"));
      assertThat(archive.keepDiverged(1, state(name)))
          .contains(Divergence.savedState(store).toString());
      assertThat(archive.bar("it differs")).isEmpty();
    }
    return store;
  }

  private static void assertTakes(Path store, long index, String state) throws IOException {
    try (FileArchive archive = FileArchive.open(store, false)) {
      Resolution.Take take = (Resolution.Take) archive.resolution().orElseThrow();
      assertThat(take.index()).isEqualTo(index);
      assertThat(take.parts()).containsExactly(Value.of(state));
    }
  }

  private static String snapshot(Path store) throws IOException {
    return Files.readString(store.resolve("snapshot-0000000000000000001"), ISO_8859_1);
  }

  @Test
  void everyRunGetsTheLastDecisionUntilItsSnapshotIsStored() throws IOException {
    Path store = diverged("a");
    assertThatThrownBy(() -> FileArchive.open(store, false))
        .hasMessageContainingAll("it differs", "remora resolve " + store + " --follow")
        .hasMessageNotContaining("delete");
    String copy = Divergence.follow(store);
    assertThatThrownBy(() -> FileArchive.openOnlyCopy(store, false))
        .hasMessageContaining("there are none");
    assertThat(Divergence.take(store, Divergence.savedState(diverged("b")))).isEqualTo(copy);
    assertTakes(store, 1, "b");
    try (FileArchive archive = FileArchive.open(store, false)) {
      archive.snapshot(
          1,
          Stream.<Value>generate(
                  () -> {
                    throw new IllegalStateException("no part");
                  })
              .iterator());
      archive.resolved();
    }
    assertTakes(store, 1, "b");
    try (FileArchive archive = FileArchive.open(store, false)) {
      archive.snapshot(1, state("chosen"));
      archive.resolved();
    }
    try (FileArchive archive = FileArchive.open(store, false)) {
      assertThat(archive.resolution()).isEmpty();
    }
    assertThat(snapshot(store)).contains("chosen");
    assertThat(Divergence.follow(store)).isNotEqualTo(copy);
    assertThat(Path.of(copy.replace("*", "records-0000000000000000001")))
        .content(ISO_8859_1)
        .contains("record");
  }

  private void save(long index, String state) throws IOException {
    try (FileArchive archive = FileArchive.open(directory, false)) {
      archive.keepDiverged(index, state(state));
    }
  }

  @Test
  void restartsDoNotOverwriteAnUnresolvedState() throws IOException {
    Path saved = Divergence.savedState(directory);
    save(5, "live");
    save(5, "replayed");
    save(4, "replayed");
    try (FileArchive archive = FileArchive.open(directory, false)) {
      archive.keepReplayed(5, state("replayed"));
    }
    Divergence.take(directory, saved);
    assertTakes(directory, 5, "live");
    save(5, "after the decision");
    save(9, "later");
    Divergence.take(directory, saved);
    assertTakes(directory, 9, "later");
    Divergence.take(directory, directory.resolve("skipped.diverged-2"));
    assertTakes(directory, 5, "after the decision");
  }

  @Test
  void barOfAnotherCauseStaysBesideAnOldSavedState() throws IOException {
    save(1, "old");
    try (FileArchive archive = FileArchive.open(directory, false)) {
      archive.bar("another history");
    }
    assertThatThrownBy(() -> Divergence.follow(directory))
        .hasMessageContainingAll("does not lift", "another history");
    assertThat(directory.resolve("resolution")).doesNotExist();
  }

  @Test
  void closeFinishesTheLastSnapshotAlsoWithTheNumberOfTheStoredOne() throws IOException {
    for (String state : List.of("first", "second")) {
      try (FileArchive archive = FileArchive.open(directory, false)) {
        if (archive.isEmpty()) {
          archive.append(1, Value.of("record"));
        }
        archive.snapshot(1, Stream.generate(() -> Value.of("endless")).iterator());
        archive.snapshot(1, state(state));
        archive.finishSnapshot();
      }
      assertThat(snapshot(directory)).contains(state);
      assertThat(StoreReport.of(directory).problems()).isEmpty();
    }
  }

  @Test
  void aFailedSaveIsNoTroubleForAReplicaThatGoesOn() throws Exception {
    try (FileArchive archive = FileArchive.open(directory, false)) {
      archive.keepDiverged(
          1, Stream.of("no number").map(text -> Value.ofWord(Long.parseLong(text))).iterator());
      CompletableFuture<String> trouble = new CompletableFuture<>();
      archive.offload(() -> trouble.complete(archive.trouble()));
      assertThat(trouble.get()).isEmpty();
      archive.bar("it differs");
      assertThat(archive.trouble()).contains("could not be captured");
    }
  }

  @Test
  void aNewBarDoesNotNameAResolvedState() throws IOException {
    Path store = diverged("a");
    Divergence.follow(store);
    CompletableFuture<Boolean> resume = new CompletableFuture<>();
    try (FileArchive archive = FileArchive.open(store, false)) {
      archive.offload(resume::join);
      try {
        archive.keepDiverged(2, state("new"));
        archive.bar("it differs");
        assertThat(Divergence.savedState(store)).doesNotExist();
      } finally {
        resume.complete(true);
      }
    }
  }
}
