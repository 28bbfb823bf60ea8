package org.remora.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.remora.memory.Archive;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/** Each lie of a disk has the effect that its description names. */
class SimDisksTest {
  private static final Region REGION =
      Region.of(0, "r", 1, 8, Permission.soleWriter(1, 2), new LegalChange.SoleWriterForOneself(2));

  private static SimWorld world(long seed, String... faults) {
    List<Fault> parsed = Arrays.stream(faults).map(Fault::parse).toList();
    assertThat(parsed.stream().map(Fault::text)).containsExactly(faults);
    SimWorld world = SimWorld.of(2, 1).seed(seed).faults(parsed).build();
    world.defineEverywhere(REGION);
    return world;
  }

  /** Keeps a snapshot of 10 records and 10 more records, all with this word. */
  private static SimWorld filled(SimWorld world, int process, long word) {
    Archive disk = world.disks().open(world.process(process));
    for (long number = 1; number <= 20; number++) {
      disk.append(number, Value.ofWord(word));
      while (disk.kept() < number) {
        disk.hurry();
      }
      if (number == 10) {
        disk.snapshot(number, List.of(Value.ofWord(word)).iterator());
      }
    }
    return world;
  }

  /** For many seeds, the words that process 1 finds at its restart, times 100, plus their count. */
  private static Set<Long> found(String lie) {
    Set<Long> all = new TreeSet<>();
    for (long seed = 1; seed <= 300; seed++) {
      SimWorld world = filled(filled(world(seed, "disk:p1:" + lie), 1, 1), 2, 2);
      world.disks().otherGroup(() -> filled(world(0), 1, 3));
      long[] word = {0};
      long[] count = {0};
      long last =
          world
              .disks()
              .open(world.process(1))
              .recover(
                  new Archive.Recovery() {
                    @Override
                    public void snapshot(long number, Iterator<Value> parts) {
                      count[0] = number;
                      word[0] = parts.next().word();
                    }

                    @Override
                    public void record(long number, Value record) {
                      assertThat(number).isEqualTo(++count[0]);
                      word[0] = record.word();
                    }
                  });
      assertThat(last).isEqualTo(count[0]);
      all.add(100 * word[0] + last);
    }
    return all;
  }

  @Test
  void archivesLie() {
    assertThat(found("torn-write")).containsExactly(119L);
    assertThat(found("lost-write")).hasSize(8).contains(112L, 119L);
    assertThat(found("flipped-bit")).hasSize(11).contains(0L, 110L, 119L);
    assertThat(found("older-copy")).hasSize(21).contains(0L, 105L, 115L);
    assertThat(found("other-member")).containsExactly(220L);
    assertThat(found("other-group")).containsExactly(320L);
  }

  private static void write(SimWorld world, int process, long word) {
    Memory memory = world.process(process).memory(1);
    List<Object> done = new ArrayList<>();
    memory.changePermission(
        REGION,
        Permission.soleWriter(process, 2),
        changed -> memory.write(REGION, 0, Value.ofWord(word), done::add));
    world.run(() -> !done.isEmpty(), 100);
  }

  private static long read(SimWorld world, Memory memory) {
    List<Value> found = new ArrayList<>();
    memory.read(REGION, 0, (outcome, value) -> found.add(value));
    world.run(() -> !found.isEmpty(), 100);
    return found.get(0).word();
  }

  @Test
  void aMemoryGoesBackAndIsRetiredWithItsContents() {
    SimWorld world = world(1, "back:m1@20000:4500");
    Memory memory = world.process(1).memory(1);
    long connection = memory.connection();
    write(world, 1, 7);
    write(world, 2, 8);
    world.run(() -> false, 100);
    assertThat(memory.connection()).isNotEqualTo(connection);
    assertThat(memory.successor()).isNull();
    assertThat(read(world, memory)).isEqualTo(7);
    assertThat(world.permission(1, REGION)).isEqualTo(Permission.soleWriter(1, 2));

    SimDisks.Rollback rollback = world.disks().rollbacks().get(0);
    assertThat(rollback.witness().self()).isEqualTo(2);
    assertThat(rollback.usedAt()).isEqualTo(Long.MAX_VALUE);
    write(world, 1, 9);
    assertThat(rollback.usedAt()).isBetween(rollback.nanos(), world.now());

    memory.retire(REGION);
    world.run(() -> false, 100);
    assertThat(read(world, Objects.requireNonNull(memory.successor()))).isEqualTo(9);
  }

  @Test
  void aMemoryGetsAnotherGroupsJournal() {
    SimWorld other = SimWorld.of(2, 1).firstIncarnation(500).build();
    other.defineEverywhere(REGION);
    write(other, 2, 5);
    SimWorld world = world(1, "foreign:m1@20000");
    world.disks().otherGroup(() -> other);
    write(world, 1, 7);
    world.run(() -> false, 100);
    Memory foreign = Objects.requireNonNull(world.process(1).memory(1).successor());
    assertThat(foreign.incarnation()).isEqualTo(500);
    assertThat(read(world, foreign)).isEqualTo(5);
    assertThat(world.process(1).memory(1, 77).successor()).as("never ran here").isNotNull();
  }

  @Test
  void refusesImpossibleFaults() {
    assertThatIllegalArgumentException().isThrownBy(() -> Fault.parse("back:m1@5:6"));
    assertThatIllegalArgumentException().isThrownBy(() -> Fault.parse("disk:p1:fibs"));
  }
}
