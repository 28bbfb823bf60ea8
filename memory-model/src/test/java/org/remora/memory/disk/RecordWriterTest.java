package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.Value;

/** The writer would gather records for an hour here, so only a limit or a request ends its wait. */
class RecordWriterTest {
  private RecordWriter writer;

  @BeforeEach
  void start(@TempDir Path folder) {
    writer = new RecordWriter(folder, true, 0, new SpareFiles(), TimeUnit.HOURS.toMillis(1));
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

  private void await(long kept) throws InterruptedException {
    while (writer.kept() < kept) {
      Thread.sleep(1);
    }
  }

  @Test
  void recordsWaitUntilTheyReachTheLimit() throws Exception {
    writer.gatherAtMost(4);
    add(1, 3); // the beginning of the first file is the fourth item
    await(3);
    add(4, 6);
    Thread.sleep(50); // time for a write that must not happen
    assertThat(writer.kept()).isEqualTo(3);
    add(7, 7);
    await(7);
  }

  @Test
  void aLowerLimitAppliesToWaitingRecords() throws Exception {
    add(1, 3);
    writer.gatherAtMost(0);
    await(3);
    add(4, 4);
    await(4);
    assertThat(writer.trouble()).isEmpty();
  }

  @Test
  void hurryAndCloseEndTheWait() throws Exception {
    add(1, 2);
    writer.hurry();
    await(2);
    add(3, 3);
    writer.close();
    assertThat(writer.kept()).isEqualTo(3);
  }
}
