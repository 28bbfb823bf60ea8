package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Value;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.files.FileStamp;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/** The writer would gather records for ever here, so only a limit or a request ends its wait. */
class RecordWriterTest {
  /** Runs the writer on the test's thread, if it was woken. Time stands still. */
  private static final class Stepper extends Platform implements Worker {
    private Steps steps;
    private long next;

    RecordWriter writer(Path folder) {
      Platform previous = enter(this);
      try {
        return new RecordWriter(
            folder, true, 0, new NeededFiles(), new SpareFiles(), new DiskWatch(folder).lane());
      } finally {
        enter(previous);
      }
    }

    void run() {
      while (next == 0) {
        next = steps.step();
      }
    }

    @Override
    public boolean isSimulated() {
      return true;
    }

    @Override
    public long nanoTime() {
      return 0;
    }

    @Override
    public Worker start(String name, boolean isDaemon, Steps given) {
      steps = given;
      return this;
    }

    @Override
    public void wake() {
      next = Math.min(next, 0);
    }

    @Override
    public boolean awaitEnd(long nanosMax) {
      run();
      return next == END;
    }
  }

  private final Stepper stepper = new Stepper();
  private RecordWriter writer;

  @BeforeEach
  void start(@TempDir Path folder) {
    writer = stepper.writer(folder);
  }

  @AfterEach
  void close() {
    writer.close();
  }

  private void add(int from, int to) {
    for (int number = from; number <= to; number++) {
      writer.add(number, Value.ofWord(number));
    }
  }

  private void assertKept(long kept) {
    stepper.run();
    assertThat(writer.kept()).isEqualTo(kept);
  }

  @Test
  void recordsWaitUntilTheyReachTheLimit() throws Exception {
    writer.gatherAtMost(4);
    add(1, 3); // the beginning of the first file is the fourth item
    assertKept(3);
    add(4, 6);
    assertKept(3);
    add(7, 7);
    assertKept(7);
  }

  @Test
  void waitingRecordsAreDroppedBeyondAnEighthOfTheHeap() {
    writer.setHeapBytes(160 << 20);
    Value large = Value.of(new byte[7 << 20]);
    for (int number = 1; number <= 3; number++) {
      writer.add(number, large);
    }
    assertThat(writer.hasGap()).isFalse();
    writer.add(4, large);
    assertThat(writer.hasGap()).isTrue();
  }

  @Test
  void aLowerLimitAppliesToWaitingRecords() throws Exception {
    add(1, 3);
    writer.gatherAtMost(0);
    assertKept(3);
    add(4, 4);
    assertKept(4);
    assertThat(writer.trouble()).isEmpty();
  }

  /** A listener may run the event loop, which takes the guard's lock before the writer's. */
  @Test
  void theListenerRunsWithoutTheLock(@TempDir Path folder) throws Exception {
    List<Boolean> locked = new ArrayList<>();
    writer.onKept(() -> locked.add(Thread.holdsLock(writer)));
    add(1, 2);
    writer.hurry();
    assertKept(2);
    writer.coveredUpTo(2, FileStamp.of(Files.createFile(folder.resolve("snapshot"))));
    assertThat(locked).containsExactly(false, false);
  }

  @Test
  void hurryAndCloseEndTheWait() throws Exception {
    add(1, 2);
    writer.hurry();
    assertKept(2);
    add(3, 3);
    writer.close();
    assertThat(writer.kept()).isEqualTo(3);
  }
}
