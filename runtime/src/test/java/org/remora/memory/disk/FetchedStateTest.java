package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.files.LockFile;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;

/** An archive loses neither a state from another process, nor the history that it replaces. */
@Integration
class FetchedStateTest {
  @TempDir Path folder;

  private FileArchive open() throws IOException {
    FileArchive archive = FileArchive.open(folder, false);
    archive.markIncomplete(false); // as after a recovery
    return archive;
  }

  private static Iterator<Value> noState() {
    return Stream.<Value>generate(
            () -> {
              throw new IllegalStateException("no state today");
            })
        .iterator();
  }

  /** Closes an archive, and opens the gate once the closing thread waits or has ended. */
  private static void close(Archive archive, Semaphore gate) throws InterruptedException {
    Thread closer = new Thread(archive::close);
    closer.start();
    Await.await("the closing thread")
        .until(() -> !closer.isAlive() || closer.getState() == Thread.State.TIMED_WAITING);
    gate.release();
    closer.join();
  }

  @Test
  void closingCompletesAFetchedState() throws Exception {
    Semaphore gate = new Semaphore(0);
    FileArchive archive = open();
    archive.append(1, Value.of("old"));
    archive.snapshot(
        100, Stream.of(Value.of("state")).peek(part -> gate.acquireUninterruptibly()).iterator());
    archive.append(101, Value.of("answered"));
    close(archive, gate);

    assertThat(StoreCheck.of(folder).last()).isEqualTo(101);
    assertThat(StoreCheck.of(folder).isWhole()).isTrue();
    assertThat(archive.trouble()).isEmpty();
  }

  @Test
  void closingNamesAStateThatItCannotWrite() throws IOException {
    FileArchive archive = open();
    archive.snapshot(100, noState());
    archive.close();

    assertThat(archive.trouble()).contains("no state today");
    assertThat(StoreCheck.of(folder).isWhole()).isFalse();
  }

  @Test
  void closingHoldsTheLockUntilTheJobsHaveEnded() throws Exception {
    Semaphore gate = new Semaphore(0);
    CompletableFuture<Boolean> wasLocked = new CompletableFuture<>();
    FileArchive archive = open();
    archive.offload(() -> {
      gate.acquireUninterruptibly();
      try {
        wasLocked.complete(LockFile.isHeld(folder.toRealPath().resolve(ArchiveFiles.LOCK)));
      } catch (IOException e) {
        wasLocked.completeExceptionally(e);
      }
    });
    close(archive, gate);

    assertThat(wasLocked).isCompletedWithValue(true);
  }

  /** Stores a fetched state and the record after it, and waits until both are written. */
  private static void fetch(Archive archive, long number) {
    Semaphore grown = new Semaphore(0);
    archive.onKept(grown::release);
    archive.snapshot(number, List.of(Value.of("state-" + number)).iterator());
    archive.append(number + 1, Value.of("after-" + number));
    while (archive.kept() <= number) {
      grown.acquireUninterruptibly();
    }
  }

  /** The contents of the files that are kept aside after another start. */
  private String keptAside() throws IOException {
    try (FileArchive again = open()) {
      assertThat(again.damage()).isEmpty();
    }
    StringBuilder all = new StringBuilder();
    try (var files = Files.newDirectoryStream(folder, "skipped.uncompared-*")) {
      for (Path file : files) {
        all.append(Files.readString(file, StandardCharsets.ISO_8859_1));
      }
    }
    return all.toString();
  }

  @Test
  void aReplacedHistoryIsKeptWithItsUnwrittenRecords() throws IOException {
    try (FileArchive archive = open()) {
      assertThat(archive.keepReplaced()).isEmpty();
      fetch(archive, 10);
      archive.append(12, Value.of("queued"));
      assertThat(archive.keepReplaced()).endsWith("skipped.uncompared-*");
      fetch(archive, 20);
      fetch(archive, 30);
    }
    assertThat(keptAside()).contains("state-10", "after-10", "queued").doesNotContain("state-20");
    assertThat(StoreCheck.of(folder).keptAside()).hasSize(1);
    assertThat(StoreCheck.of(folder).last()).isEqualTo(31);
  }

  @Test
  void twoHistoriesAreKeptAtMost() throws IOException {
    try (FileArchive archive = open()) {
      for (int number = 10; number <= 50; number += 10) {
        archive.keepReplaced();
        fetch(archive, number);
      }
    }
    assertThat(keptAside()).contains("state-10", "state-40").doesNotContain("state-20", "state-30");
    try (FileArchive archive = open()) {
      archive.keepReplaced();
      fetch(archive, 60);
    }
    assertThat(keptAside()).contains("state-40", "state-50").doesNotContain("state-10");
  }

  @Test
  void aStartCompletesTheRenamingAfterACrash() throws IOException {
    try (FileArchive archive = open()) {
      fetch(archive, 10);
      archive.keepReplaced();
      fetch(archive, 20);
    }
    for (String name : List.of("snapshot-0000000000000000010", "records-0000000000000000011")) {
      Files.move(folder.resolve("skipped.uncompared-1." + name), folder.resolve(name));
    }
    assertThat(keptAside()).contains("state-10", "after-10");
  }

  @Test
  void aHistoryStaysInUseIfItsReplacementFails() throws IOException {
    try (FileArchive archive = open()) {
      fetch(archive, 10);
      archive.keepReplaced();
      archive.snapshot(20, noState());
    }
    assertThat(keptAside()).doesNotContain("state-10", "after-10");
    assertThat(StoreCheck.of(folder).last()).isEqualTo(11);
  }

  @Test
  void aClosedArchiveHasNoStagedFiles() throws IOException {
    FileArchive archive = open();
    Archive.Staging staged = archive.stage();
    staged.add(Value.of("part"));
    archive.close();

    assertThatThrownBy(() -> staged.parts().hasNext()).isInstanceOf(UncheckedIOException.class);
    assertThat(archive.stage()).isNotInstanceOf(StagedQueue.class);
  }
}
