package org.remora.socket.journal;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.memory.Value;
import org.remora.sim.disk.SimDisk;
import org.remora.socket.Durability;
import org.remora.tests.disk.Trial;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** A journal that overwrites its file, on a disk that loses power. */
final class RecyclingTest {
  private static final String FILE = "/journal";
  private static final int BYTES = 100_000;
  private static final int RING = 8;

  /** A memory whose register 0 is written once, while the others form a ring. */
  private static final class Memory implements Journal.Snapshot, Journal.Rest {
    final Trial trial;
    final JournalRules rules;
    final Journal journal;
    final Map<Integer, Value> registers = new TreeMap<>();
    final TreeSet<Integer> uncopied = new TreeSet<>();

    /** The state of the last answer, and all later ones. */
    final List<Map<Integer, Value>> states = new ArrayList<>();

    int writes;

    Memory(Trial trial, JournalRules rules) throws IOException {
      this.trial = trial;
      this.rules = rules;
      var durability = new Durability(trial.disk.path(FILE), Durability.Policy.EACH);
      journal =
          Journal.open(durability, 1, (t, r, at, value) -> registers.put(at, value), this, rules);
      writes = registers.size();
    }

    void write() throws FullException {
      int register = writes == 0 ? 0 : 1 + writes % RING;
      writes++;
      byte[] bytes = new byte[BYTES - trial.random().nextInt(5000)];
      trial.random().nextBytes(bytes);
      journal.reserve(bytes.length);
      registers.put(register, Value.of(bytes));
      states.add(Map.copyOf(registers));
      uncopied.remove(register);
      journal.put(Journal.WRITE, 0, register, Value.of(bytes));
    }

    void answer() throws IOException {
      journal.settle();
      states.subList(0, states.size() - 1).clear();
    }

    void runUntil(int checkpoints) throws IOException, FullException {
      while (journal.metrics.compactions() < checkpoints) {
        write();
        answer();
      }
    }

    void verify(SimDisk disk) throws IOException {
      Map<Integer, Value> found = new TreeMap<>();
      try (FileChannel channel = FileChannel.open(disk.path(FILE))) {
        new JournalReader(channel, disk.path(FILE), 1, rules)
            .replay((type, region, at, value) -> found.put(at, value));
      }
      assertThat(states.contains(found)).as("no answered write is lost").isTrue();
    }

    @Override
    public void writeTo(JournalFile copy) {}

    @Override
    public Journal.Rest rest() {
      uncopied.addAll(registers.keySet());
      return this;
    }

    @Override
    public long bytes(long most) {
      return (long) uncopied.size() * BYTES;
    }

    @Override
    public boolean writeNext(JournalFile copy) throws IOException {
      Integer register = uncopied.pollFirst();
      if (register != null) {
        copy.append(Journal.WRITE, 0, register, Objects.requireNonNull(registers.get(register)));
      }
      return register != null;
    }
  }

  /** Power is cut before each force. Once, several MiB are written without an answer. */
  private static void cutPower(JournalRules rules) {
    Trial.run(
        Seeds.SEED,
        trial -> {
          Memory memory = new Memory(trial, rules);
          memory.runUntil(2);
          trial.beforeForces(() -> trial.afterCuts(memory::verify));
          for (int i = 0; i < 100; i++) {
            memory.write();
            if (i < 5 || i > 90) {
              memory.answer();
            }
          }
          trial.afterCuts(memory::verify);
        });
  }

  @Search
  @Test
  void aPowerCutLosesNothing() {
    cutPower(JournalRules.KEPT);
  }

  static Stream<Named<JournalRules>> brokenRules() {
    return Stream.of(
        Named.of(
            "copies no register",
            new JournalRules() {
              @Override
              boolean completesCheckpoint() {
                return false;
              }
            }),
        Named.of(
            "starts at an unforced checkpoint",
            new JournalRules() {
              @Override
              boolean forcesCheckpoint() {
                return false;
              }
            }),
        Named.of(
            "reads old sectors",
            new JournalRules() {
              @Override
              boolean hidesOldSectors() {
                return false;
              }
            }));
  }

  @Search
  @ParameterizedTest
  @MethodSource("brokenRules")
  void eachRuleIsNeeded(JournalRules broken) {
    assertThatThrownBy(() -> cutPower(broken)).hasMessageMatching("(?s).*(is lost|is damaged).*");
  }

  @Test
  void theFileStopsGrowingAndIsClosedAsItIs() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          Memory memory = new Memory(trial, JournalRules.KEPT);
          memory.runUntil(20);
          assertThat(Files.size(trial.disk.path(FILE))).isLessThan(20 << 20);
          assertThat(header(trial.disk).getInt(JournalFile.FORMAT_AT)).isEqualTo(5);
          memory.journal.close();
          assertThat(header(trial.disk).getInt(JournalFile.FORMAT_AT)).isEqualTo(5);
          assertThat(header(trial.disk).getInt(JournalFile.CLEAN_AT)).isOne();
          trial.afterCuts(memory::verify);
        });
  }

  @Search
  @Test
  void aHostThatStopsOnAFullDiskContinuesItsFile() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          Memory first = new Memory(trial, JournalRules.KEPT);
          first.runUntil(3);
          trial.disk.capacity(trial.disk.usedBytes());
          first.journal.close();
          assertThat(header(trial.disk).getInt(JournalFile.FORMAT_AT)).isEqualTo(5);
          trial.disk.powerCut();
          trial.disk.capacity(trial.disk.usedBytes() + (1 << 20) + SectorMap.PAGE_BYTES);
          Memory second = new Memory(trial, JournalRules.KEPT);
          assertThat(second.registers.equals(first.registers)).isTrue();
          trial.heal();
          for (int i = 0; i < 3; i++) {
            second.write();
            second.answer();
            trial.afterCuts(second::verify);
          }
          second.runUntil(3);
          trial.afterCuts(second::verify);
        });
  }

  /** The bits include those of the last forced record, which no force mark covers. */
  @Test
  void aFlippedBitIsReportedOrHarmless() {
    Trial.run(
        Seeds.SEED,
        trial -> {
          Memory memory = new Memory(trial, JournalRules.KEPT);
          memory.runUntil(3);
          trial.disk.sync();
          ByteBuffer header = header(trial.disk);
          long base = (long) header.getInt(JournalFile.BASE_AT) * SectorMap.PAGE_BYTES;
          SectorMap map;
          try (FileChannel file = FileChannel.open(trial.disk.path(FILE))) {
            map = SectorMap.decode(base, JournalFile.read(file, base, SectorMap.SECTOR_BYTES));
          }
          long start = Objects.requireNonNull(map).start;
          long end = header.getLong(JournalFile.END_AT);
          List<Long> offsets =
              new ArrayList<>(List.of(JournalFile.FORMAT_AT + 3L, JournalFile.BASE_AT + 3L, base));
          offsets.add(map.offset(end - 1));
          for (int i = 0; i < 12; i++) {
            offsets.add(map.offset(trial.random().nextLong(i < 4 ? end - BYTES : start, end)));
          }
          for (long offset : offsets) {
            assertThatThrownBy(() -> memory.verify(flipped(trial.disk, offset)))
                .isInstanceOf(DamagedJournalException.class);
          }
          memory.verify(flipped(trial.disk, map.offset(map.sectorStart(end - 1)) - 1)); // a stamp
        });
  }

  private static SimDisk flipped(SimDisk disk, long offset) throws IOException {
    SimDisk copy = disk.copyAfterPowerCut();
    try (FileChannel file = FileChannel.open(copy.path(FILE), READ, WRITE)) {
      ByteBuffer one = JournalFile.read(file, offset, 1);
      file.write(one.put(0, (byte) (one.get(0) ^ 1)), offset);
    }
    return copy;
  }

  private static ByteBuffer header(SimDisk disk) throws IOException {
    try (FileChannel file = FileChannel.open(disk.path(FILE))) {
      return JournalFile.read(file, 0, JournalFile.HEADER_BYTES);
    }
  }
}
