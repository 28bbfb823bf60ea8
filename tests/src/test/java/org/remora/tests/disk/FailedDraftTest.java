package org.remora.tests.disk;

import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** Snapshots that begin as temporary files, on a disk with room for only one copy of the state. */
@Integration
@DisabledOnOs(OS.WINDOWS)
class FailedDraftTest {
  private static final Value PART = Value.of("x".repeat(100_000));
  private static final List<Value> STATE = Collections.nCopies(10, PART);

  private final SimDisk disk = new SimDisk(Seeds.SEED);

  @Test
  void aFailedSnapshotFreesItsDraftAndALaterOneNeedsNoCopy() throws IOException {
    try (FileArchive archive = FileArchive.open(disk.path("/store"), true)) {
      disk.capacity(500_000);
      snapshot(archive, 1);
      await("the failure").until(() -> archive.trouble().contains("writing a snapshot"));
      await("the draft is freed").until(() -> disk.usedBytes() < PART.length());

      disk.capacity(1_500_000);
      snapshot(archive, 2);
      await("the snapshot").until(() -> archive.kept() == 2);
    }
  }

  private static void snapshot(Archive archive, long number) {
    Archive.Staging room = archive.stageSnapshot(number, PART).get();
    STATE.subList(1, STATE.size()).forEach(room::add);
    archive.snapshot(number, STATE.iterator());
  }
}
