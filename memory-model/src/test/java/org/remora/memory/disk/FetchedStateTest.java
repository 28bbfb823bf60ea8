package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.files.LockFile;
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

  /**
   * Closes an archive, and opens the gate once the closing thread is in that state or has ended.
   */
  private static void close(Archive archive, Thread.State waiting, Semaphore gate)
      throws InterruptedException {
    Thread closer = new Thread(archive::close);
    closer.start();
    while (closer.isAlive() && closer.getState() != waiting) {
      closer.join(1);
    }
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
    close(archive, Thread.State.TIMED_WAITING, gate);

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
    archive.offload(
        () -> {
          gate.acquireUninterruptibly();
          try {
            wasLocked.complete(LockFile.isHeld(folder.toRealPath().resolve(ArchiveFiles.LOCK)));
          } catch (IOException e) {
            wasLocked.completeExceptionally(e);
          }
        });
    close(archive, Thread.State.WAITING, gate);

    assertThat(wasLocked).isCompletedWithValue(true);
  }

  @Test
  void aClosedArchiveHasNoStagedFiles() throws IOException {
    FileArchive archive = open();
    Archive.Staging staged = archive.stage();
    staged.add(Value.of("part"));
    archive.close();

    assertThatThrownBy(() -> staged.parts().hasNext()).isInstanceOf(UncheckedIOException.class);
    assertThat(archive.stage()).isNotInstanceOf(StagedFile.class);
  }
}
