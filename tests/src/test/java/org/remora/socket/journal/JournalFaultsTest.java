package org.remora.socket.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.memory.Value;
import org.remora.sim.disk.SimDisk;
import org.remora.sim.disk.SimDisk.Operation;
import org.remora.socket.Durability;

/**
 * Tests a journal that forces each write under random sequences of faults: the host stops, is
 * killed, loses power, or is given a file that is not a journal. All data that the host has exposed
 * must survive each fault, and no other file may change. With any one of the {@link JournalRules}
 * disabled, some sequence must violate that.
 */
final class JournalFaultsTest {
  private static final int LIVES = 12;
  private static final int STEPS = 16;
  private static final int PAGE_BYTES = 4_096;

  /** So large that some pages belong to one record alone. */
  private static final int VALUE_BYTES = 3 * PAGE_BYTES;

  /** A rule that is broken. */
  enum Broken {
    REPLACE_SMALL_FILES,
    TRUST_CACHE
  }

  @Test
  void whatWasShownIsThereAfterEveryFault() throws Exception {
    for (int seed = 0; seed < LIVES; seed++) {
      assertThat(new Life(seed, null).run()).as("life %d", seed).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBrokenRuleIsFound(Broken broken) throws Exception {
    int seed = 0;
    while (seed < LIVES && new Life(seed, broken).run().isEmpty()) {
      seed++;
    }
    assertThat(seed).as("lives without a violation").isLessThan(LIVES);
  }

  /** One journal, and the disk below it. */
  private static final class Life extends JournalRules {
    private final SplittableRandom random;
    private final @Nullable Broken broken;
    private final SimDisk disk;
    private final Map<Integer, Value> expected = new TreeMap<>();
    private final Map<Integer, Value> contents = new TreeMap<>();
    private int others;

    Life(int seed, @Nullable Broken broken) {
      random = new SplittableRandom(seed);
      this.broken = broken;
      disk = new SimDisk(seed);
    }

    @Override
    boolean mayReplace(long bytes) {
      return broken == Broken.REPLACE_SMALL_FILES
          ? bytes < JournalFile.HEADER_BYTES
          : super.mayReplace(bytes);
    }

    @Override
    boolean writesAnew() {
      return broken != Broken.TRUST_CACHE && super.writesAnew();
    }

    /** The violation found; empty if there is none. */
    String run() throws IOException {
      Journal journal = open(disk.path("journal"));
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(8)) {
          case 0 -> {
            journal.close();
            journal = open(disk.path("journal"));
          }
          case 1 -> {
            kill(journal);
            journal = open(disk.path("journal"));
          }
          case 2 -> {
            disk.powerCut();
            try {
              journal = open(disk.path("journal"));
            } catch (DamagedJournalException e) {
              return "in step " + step + " a power failure lost forced records: " + e.finding();
            }
          }
          case 3 -> {
            if (!leavesAlone()) {
              journal.close();
              return "a file that was no journal has changed";
            }
          }
          default -> {
            write(journal);
            journal.settle();
          }
        }
        if (!contents.equals(expected)) {
          journal.close();
          return "in step " + step + " registers " + expected.keySet() + " were other ones";
        }
      }
      journal.close();
      return "";
    }

    private Journal open(Path at) throws IOException {
      contents.clear();
      return Journal.open(
          new Durability(at, Durability.Policy.EACH),
          1,
          (type, region, register, value) -> contents.put(register, value),
          copy -> {
            for (Map.Entry<Integer, Value> each : contents.entrySet()) {
              copy.append(Journal.WRITE, 0, each.getKey(), each.getValue());
            }
          },
          this);
    }

    private void write(Journal journal) throws IOException {
      byte[] bytes = new byte[VALUE_BYTES];
      Arrays.fill(bytes, (byte) (1 + random.nextInt(100)));
      Value value = Value.of(bytes);
      int register = random.nextInt(4);
      try {
        journal.reserve(VALUE_BYTES);
      } catch (FullException e) {
        throw new IOException(e);
      }
      contents.put(register, value);
      journal.put(Journal.WRITE, 0, register, value);
      expected.put(register, value);
    }

    /**
     * Kills the host because a write failed: the system could not write its pages, and shows them
     * all the same.
     */
    private void kill(Journal journal) throws IOException {
      write(journal);
      disk.fail(Operation.FORCE);
      assertThatThrownBy(journal::settle).hasMessageContaining("to the disk failed");
      disk.kill();
      disk.fail();
    }

    /** Whether a file that is no journal is refused, and stays as it was. */
    private boolean leavesAlone() throws IOException {
      Path other = disk.path("other-" + others++);
      byte[] bytes = new byte[random.nextInt(2 * JournalFile.HEADER_BYTES)];
      random.nextBytes(bytes);
      Files.write(other, bytes);
      Map<Integer, Value> before = new TreeMap<>(contents);
      try {
        open(other).close();
        return false;
      } catch (IOException refused) {
        return Arrays.equals(Files.readAllBytes(other), bytes);
      } finally {
        contents.putAll(before);
      }
    }
  }
}
