package org.remora.memory.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

class DiskWatchTest {
  private long millis;
  private Worker.Steps worker;
  private final DiskWatch watch = new Manual().watch();
  private final DiskWatch.Lane lane = watch.lane();

  private final class Manual extends Platform {
    DiskWatch watch() {
      Platform previous = enter(this);
      DiskWatch made = new DiskWatch(Path.of("store"));
      enter(previous);
      made.start();
      return made;
    }

    @Override
    public boolean isSimulated() {
      return true;
    }

    @Override
    public long nanoTime() {
      return millis * 1_000_000;
    }

    @Override
    public Worker start(String name, boolean isDaemon, Worker.Steps steps) {
      worker = steps;
      return null;
    }
  }

  private String hangAfter(long more) {
    for (long end = millis + more; millis < end; ) {
      millis += 100;
      worker.step();
    }
    return watch.hang();
  }

  @Test
  void anOperationHangsAfterASecond() {
    lane.begin();
    assertThat(hangAfter(900)).isEmpty();
    assertThat(hangAfter(100)).isEqualTo("the disk of store does not answer");
    lane.end();
    assertThat(hangAfter(100)).isEmpty();
  }

  @Test
  void aPauseOfTheJvmIsNoHang() {
    lane.begin();
    millis += 60_000;
    assertThat(hangAfter(500)).isEmpty();
  }

  @Test
  void aSlowDiskFailsOnlyOnce() {
    for (int write = 0; write < 10; write++) {
      millis++;
      lane.begin();
      millis--;
      assertThat(hangAfter(2_500).isEmpty()).isEqualTo(write > 0);
    }
    assertThat(hangAfter(1_600)).isNotEmpty();
    lane.end();
    assertThat(hangAfter(11_000)).isEmpty();
    lane.begin();
    assertThat(hangAfter(1_000)).isNotEmpty();
  }
}
