package org.remora.group.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Seeds;

class RunFileTest {
  @Test
  void epochsRiseAfterAStartOnAFullDiskAlthoughTheClockWentBack() throws IOException {
    SimDisk disk = new SimDisk(Seeds.SEED);
    Path store = Files.createDirectory(disk.path("/replica"));
    long first = RunFile.next(store, 5_000, 0);
    disk.capacity(disk.usedBytes());
    long second = RunFile.next(store, 1_000, 0);
    disk.capacity(Long.MAX_VALUE);
    assertThat(second).isGreaterThan(first).isLessThan(RunFile.next(store, 1_000, 0));
  }
}
