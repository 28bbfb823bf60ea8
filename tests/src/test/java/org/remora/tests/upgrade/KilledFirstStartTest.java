package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.Archive;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.files.MemoryStore;
import org.remora.sim.disk.SimDisk;
import org.remora.sim.disk.SimDisk.Operation;
import org.remora.socket.Durability;
import org.remora.tests.disk.Trial;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/**
 * The first start converts the files of an earlier release. A kill or a power cut before each of
 * its steps leaves files that open with the same contents.
 */
@Integration
class KilledFirstStartTest {
  /** Opens files as a member does, reads all, and closes them. */
  private interface Start {
    List<Object> contents(Path path) throws IOException;
  }

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "log-0.1, memory-1",
    "files-7143f597/journals, 2-clean.journal",
    "files-7143f597/journals, 2-unclean.journal",
    "files-7143f597/journals, 3-compacted.journal",
    "files-7143f597/journals, 3-unclean.journal",
    "files-8c2d4b42/journals, 4-unclean.journal",
    "files-8c2d4b42/journals, 5-unclean.journal"
  })
  void aJournal(String record, String file) throws IOException {
    Records.unpack(record, directory);
    killAtEachStep(directory.resolve(file), name -> name, KilledFirstStartTest::journal);
  }

  @ParameterizedTest
  @CsvSource({
    "45a2114b, store-crash",
    "45a2114b, typed-byzantine",
    "8c2d4b42, killed-crash",
    "8c2d4b42, coordination-byzantine",
    "c777e780e, ordering-byzantine",
    "c777e780e-killed, typed-crash",
    "c777e780e-killed, store-byzantine"
  })
  void aMachine(String release, String group) throws IOException {
    Records.untar("files-" + release + "/" + group, directory);
    killAtEachStep(
        directory.resolve("data/member-1"),
        name -> name,
        member -> List.of(journal(member.resolve("memory")), store(member.resolve("replica"))));
  }

  @Test
  void aStoreWhoseNamesHaveLocalDigits() throws IOException {
    Records.unpack("files-7143f597/store", directory);
    killAtEachStep(
        directory.resolve("replica-2.store"),
        name -> name.replace('0', '٠').replace('1', '١').replace('2', '٢').replace('9', '٩'),
        KilledFirstStartTest::store);
  }

  private static void killAtEachStep(Path recorded, UnaryOperator<String> names, Start start) {
    List<Object> whole = new ArrayList<>();
    AtomicInteger steps = new AtomicInteger();
    Trial.run(
        Seeds.SEED,
        trial -> {
          Path files = copy(recorded, trial.disk, names);
          beforeEachStep(trial.disk, steps::incrementAndGet);
          whole.addAll(start.contents(files));
        });
    assertThat(steps).hasPositiveValue();
    assertThat(whole).hasSizeGreaterThan(1);
    for (int step = 0; step < 2 * steps.get(); step++) {
      AtomicInteger left = new AtomicInteger(step / 2);
      boolean cutsPower = step % 2 == 1;
      Trial.run(
          Seeds.SEED + step,
          trial -> {
            Path files = copy(recorded, trial.disk, names);
            beforeEachStep(
                trial.disk,
                () -> {
                  if (left.getAndDecrement() == 0) {
                    trial.crash(cutsPower);
                  }
                });
            try {
              start.contents(files);
            } catch (IOException | UncheckedIOException killed) {
              assertThat(trial.isDown()).as("%s", killed).isTrue();
            }
            assertThat(trial.isDown()).isTrue();
            trial.restart();
            assertThat(start.contents(trial.disk.path("/files")).equals(whole)).isTrue();
          });
    }
  }

  /** A run of writes counts as at most four steps: a longer one only fills a file with zeros. */
  private static void beforeEachStep(SimDisk disk, Runnable action) {
    AtomicInteger writes = new AtomicInteger();
    disk.hook((operation, _) -> {
      if (operation != Operation.READ
          && writes.updateAndGet(count -> operation == Operation.WRITE ? count + 1 : 0) <= 4) {
        action.run();
      }
    });
  }

  private static Path copy(Path from, SimDisk disk, UnaryOperator<String> names)
      throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path to = disk.path("/files").resolve(names.apply(from.relativize(file).toString()));
        if (Files.isDirectory(file)) {
          Files.createDirectories(to);
        } else {
          Files.write(to, Files.readAllBytes(file));
        }
      }
    }
    disk.sync();
    return disk.path("/files");
  }

  private static List<Object> journal(Path file) throws IOException {
    try (MemoryStore memory = new Durability(file, Durability.Policy.EACH).open(1, false, null)) {
      List<Object> contents = new ArrayList<>(List.of(memory.incarnation(), memory.log()));
      assertThat(memory.regions()).isNotEmpty();
      for (Region region : memory.regions()) {
        contents.add(memory.permission(region.id()));
        for (int register = 0; register < region.registers(); register++) {
          contents.add(memory.value(region.id(), register));
        }
      }
      return contents;
    }
  }

  private static List<Object> store(Path folder) throws IOException {
    List<Object> contents = new ArrayList<>();
    try (FileArchive store = FileArchive.open(folder, true)) {
      contents.add(
          store.recover(
              new Archive.Recovery() {
                @Override
                public void snapshot(long number, Iterator<Value> parts) {
                  parts.forEachRemaining(contents::add);
                }

                @Override
                public void record(long number, Value record) {
                  contents.add(record);
                }
              }));
      assertThat(store.damage()).isEmpty();
    }
    return contents;
  }
}
