package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Seeds;

/** A replica's store whose fetched state could not be written, in simulated time. */
@OneThread
class ArchiveGapTest {
  private final Simulation sim = new Simulation(Seeds.SEED);

  private FileArchive open() throws IOException {
    SimMachine machine = sim.process(1);
    return machine.run(() -> FileArchive.open(machine.disk().path("/store"), false));
  }

  private static List<String> contents(Archive archive) {
    List<String> found = new ArrayList<>();
    long last =
        archive.recover(
            new Archive.Recovery() {
              @Override
              public void snapshot(long number, Iterator<Value> parts) {
                parts.forEachRemaining(part -> found.add("up to " + number + ": " + part));
              }

              @Override
              public void record(long number, Value record) {
                found.add(number + "=" + record);
              }
            });
    found.add("last " + last);
    return found;
  }

  @Test
  void aGapAsksForASnapshotUntilOneIsComplete() throws Exception {
    try (FileArchive archive = open()) {
      contents(archive);
      archive.append(1, Value.of("first"));
      Supplier<Value> failing =
          () -> {
            throw new IllegalStateException("no state today");
          };
      for (int attempt = 0; attempt < 3; attempt++) {
        archive.snapshot(5, Stream.generate(failing).iterator());
        assertThat(sim.await("the next request", archive::wantsSnapshot).toSeconds()).isEqualTo(5);
      }
      archive.snapshot(5, List.of(Value.of("state")).iterator());
      sim.runFor(Duration.ofSeconds(10));
      assertThat(archive.kept()).isEqualTo(5);
      assertThat(archive.wantsSnapshot()).isFalse();
    }
    try (FileArchive archive = open()) {
      assertThat(contents(archive)).containsExactly("up to 5: state", "last 5");
    }
  }
}
