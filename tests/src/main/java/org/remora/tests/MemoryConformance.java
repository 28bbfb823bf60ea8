package org.remora.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.remora.tests.MemoryChecks.VALUE_BYTES;
import static org.remora.tests.MemoryChecks.assertAllNak;
import static org.remora.tests.MemoryChecks.assertSoleWriter;
import static org.remora.tests.MemoryChecks.assertSwaps;
import static org.remora.tests.MemoryChecks.outcome;
import static org.remora.tests.MemoryChecks.protectedSlots;
import static org.remora.tests.MemoryChecks.refused;
import static org.remora.tests.MemoryChecks.slots;
import static org.remora.tests.MemoryChecks.words;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The conformance suite for the memories of a backend: registers, permissions, fences and crashes.
 * A backend extends this class, implements {@link #machine} to create a test cluster of processes
 * and memories, and runs the inherited tests. {@link ProcessConformance} tests the processes.
 *
 * <p>Each test states the property that it tests. A test of a race repeats the race on one or more
 * clusters: {@link #machines} gives the number of clusters, and {@link #rounds} the repetitions on
 * each.
 */
public abstract class MemoryConformance {
  private static final int LARGE_BYTES = 64 * 1024;

  /**
   * Creates a machine.
   *
   * @param seed the seed of the machine's random choices, if it makes any
   */
  protected abstract TestMachine machine(int processes, int memories, long seed);

  /** How many machines a test of a race uses, each with another seed. */
  protected int machines() {
    return 1;
  }

  /** How many rounds a test of a race runs on each machine. */
  protected int rounds() {
    return 1_000;
  }

  // Registers

  /** A register that was never written reads as ⊥, a word as 0. */
  @Test
  public final void neverWrittenReadsAsBottom() {
    Region slots = slots(0, Permission.open(1));
    Region words = words(1, Permission.open(1));
    try (Driver driver = start(1, 1, slots, words)) {
      assertEquals(new Driver.Read(Outcome.ACK, Value.BOTTOM), driver.read(1, 1, slots, 3));
      assertEquals(
          new Driver.Range(Outcome.ACK, List.of(Value.BOTTOM, Value.BOTTOM)),
          driver.readRange(1, 1, slots, 1, 2));
      assertEquals(0, driver.read(1, 1, words, 0).value().word());
      driver.readRange(1, 1, words, 0, 4).values().forEach(value -> assertEquals(0, value.word()));
    }
  }

  /**
   * A read returns exactly the last value written, whichever process wrote it and however long it
   * and the values before it are.
   */
  @Test
  public final void readReturnsTheLastWritten() {
    Region slots = slots(0, Permission.open(2));
    Region large = Region.of(1, "large", 2, LARGE_BYTES, Permission.open(2), LegalChange.NEVER);
    try (Driver driver = start(2, 1, slots, large)) {
      int writer = 1;
      for (int length : new int[] {1, 7, 8, 9, 64, 63, 16, 15, 8, 1, 0, 33}) {
        Value value = Patterned.of(length, length);
        assertEquals(Outcome.ACK, driver.write(writer, 1, slots, 2, value));
        for (int reader = 1; reader <= 2; reader++) {
          assertEquals(new Driver.Read(Outcome.ACK, value), driver.read(reader, 1, slots, 2));
        }
        writer = 3 - writer;
      }
      assertEquals(Value.BOTTOM, driver.read(1, 1, slots, 1).value());
      assertEquals(Value.BOTTOM, driver.read(1, 1, slots, 3).value());
      Value whole = Patterned.of(LARGE_BYTES, 1);
      assertEquals(Outcome.ACK, driver.write(1, 1, large, 1, whole));
      assertEquals(whole, driver.read(2, 1, large, 1).value());
    }
  }

  /** A read of a range returns exactly its registers, in order. */
  @Test
  public final void rangeReadsReturnTheirRegisters() {
    Region slots = slots(0, Permission.open(1));
    try (Driver driver = start(1, 1, slots)) {
      Value a = Patterned.of(20, 1);
      Value b = Patterned.of(3, 2);
      driver.write(1, 1, slots, 0, a);
      driver.write(1, 1, slots, 2, b);
      Value none = Value.BOTTOM;
      assertEquals(List.of(a, none, b, none), driver.readRange(1, 1, slots, 0, 4).values());
      assertEquals(List.of(none, b), driver.readRange(1, 1, slots, 1, 2).values());
      assertEquals(List.of(b), driver.readRange(1, 1, slots, 2, 1).values());
      assertEquals(List.of(none), driver.readRange(1, 1, slots, 3, 1).values());
    }
  }

  /** A register with an empty value does not read as ⊥. */
  @Test
  public final void emptyIsNotBottom() {
    Region slots = slots(0, Permission.open(1));
    try (Driver driver = start(1, 1, slots)) {
      driver.write(1, 1, slots, 0, Value.EMPTY);
      assertEquals(Value.EMPTY, driver.read(1, 1, slots, 0).value());
      assertEquals(
          List.of(Value.EMPTY, Value.BOTTOM), driver.readRange(1, 1, slots, 0, 2).values());
    }
  }

  /** An operation on a register that the region does not have throws, and sends nothing. */
  @Test
  public final void registersOutOfBoundsAreAnError() {
    Region slots = slots(0, Permission.open(1));
    Region words = words(1, Permission.open(1));
    try (Driver driver = start(1, 1, slots, words)) {
      AtomicInteger completions = new AtomicInteger();
      for (int register : new int[] {-1, 4, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
        refused(
            IndexOutOfBoundsException.class,
            driver,
            way -> way.read(slots, register, (o, v) -> completions.incrementAndGet()));
        refused(
            IndexOutOfBoundsException.class,
            driver,
            way -> way.readRange(slots, register, 1, (o, v) -> completions.incrementAndGet()));
        refused(
            IndexOutOfBoundsException.class,
            driver,
            way -> way.write(slots, register, Value.of("x"), o -> completions.incrementAndGet()));
        refused(
            IndexOutOfBoundsException.class,
            driver,
            way ->
                way.compareAndSwap(words, register, 0, 1, (o, v) -> completions.incrementAndGet()));
      }
      for (int count : new int[] {0, -1, 4, Integer.MAX_VALUE}) {
        refused(
            IndexOutOfBoundsException.class,
            driver,
            way -> way.readRange(slots, 1, count, (o, v) -> completions.incrementAndGet()));
      }
      driver.test.settle();
      assertEquals(0, completions.get());
    }
  }

  /** An operation with a value that the register cannot hold throws, and sends nothing. */
  @Test
  public final void valuesThatDoNotFitAreAnError() {
    Region slots = slots(0, Permission.open(1));
    Region words = words(1, Permission.open(1));
    try (Driver driver = start(1, 1, slots, words)) {
      AtomicInteger completions = new AtomicInteger();
      Memory.Completion never = o -> completions.incrementAndGet();
      Value tooLarge = Patterned.of(VALUE_BYTES + 1, 1);
      IllegalArgumentException error =
          refused(
              IllegalArgumentException.class, driver, way -> way.write(slots, 0, tooLarge, never));
      String message = String.valueOf(error.getMessage());
      assertTrue(message.contains("65") && message.contains("64"), message);
      refused(
          IllegalArgumentException.class, driver, way -> way.write(slots, 0, Value.BOTTOM, never));
      refused(
          IllegalArgumentException.class,
          driver,
          way -> way.write(words, 0, Value.of("7 bytes"), never));
      refused(
          IllegalArgumentException.class,
          driver,
          way -> way.compareAndSwap(slots, 0, 0, 1, (o, v) -> completions.incrementAndGet()));
      driver.test.settle();
      assertEquals(0, completions.get());
      assertEquals(Value.BOTTOM, driver.read(1, 1, slots, 0).value());
      assertEquals(0, driver.read(1, 1, words, 0).value().word());
    }
  }

  // Permissions

  /**
   * Processes in R may read, those in W may write, those in RW may do both, and others may do
   * neither. A forbidden operation completes with NAK and changes nothing.
   */
  @Test
  public final void forbiddenAccessNaksAndChangesNothing() {
    Permission permission = new Permission(ProcessSet.of(1), ProcessSet.of(2), ProcessSet.of(3));
    Region slots = slots(0, permission);
    Region words = words(1, permission);
    try (Driver driver = start(4, 1, slots, words)) {
      Value expected = Value.BOTTOM;
      long word = 0;
      for (int process : new int[] {1, 2, 3, 4, 2, 4, 1}) {
        boolean reads = permission.mayRead(process);
        boolean writes = permission.mayWrite(process);
        Value value = Patterned.of(20, process);
        assertEquals(outcome(writes), driver.write(process, 1, slots, 1, value));
        expected = writes ? value : expected;
        assertEquals(
            new Driver.Read(outcome(reads), reads ? expected : Value.BOTTOM),
            driver.read(process, 1, slots, 1));
        assertEquals(
            new Driver.Range(outcome(reads), reads ? List.of(Value.BOTTOM, expected) : List.of()),
            driver.readRange(process, 1, slots, 0, 2));
        assertEquals(expected, driver.read(3, 1, slots, 1).value());

        boolean swaps = reads && writes;
        boolean supported =
            assertSwaps(
                new Driver.Swap(outcome(swaps), swaps ? word : 0),
                driver,
                process,
                words,
                word,
                word + 5);
        word += swaps && supported ? 5 : 0;
        assertEquals(word, driver.read(3, 1, words, 0).value().word());
      }
    }
  }

  /** A static permission never changes: every request to change it completes with NAK. */
  @Test
  public final void staticPermissionsNeverChange() {
    Region slots = slots(0, Permission.soleWriter(1, 3));
    try (Driver driver = start(3, 1, slots)) {
      for (int process = 1; process <= 3; process++) {
        for (Permission asked :
            List.of(
                Permission.open(3), Permission.readOnly(3), Permission.soleWriter(process, 3))) {
          assertEquals(Outcome.NAK, driver.change(process, 1, slots, asked));
          assertSoleWriter(driver, slots, 1);
        }
      }
    }
  }

  /**
   * Under {@link LegalChange.SoleWriterForOneself}, a process may make itself the sole writer. Any
   * other request completes with NAK and changes nothing.
   */
  @Test
  public final void soleWriterIsForOneselfOnly() {
    Region slots = protectedSlots(0, 3);
    try (Driver driver = start(3, 1, slots)) {
      int writer = 1;
      for (int process : new int[] {2, 3, 3, 1, 2}) {
        int other = process % 3 + 1;
        for (Permission asked :
            List.of(
                Permission.open(3),
                Permission.readOnly(3),
                Permission.soleWriter(other, 3),
                Permission.soleWriter(process, 2),
                new Permission(ProcessSet.none(), ProcessSet.none(), ProcessSet.of(process)))) {
          if (!asked.equals(Permission.soleWriter(process, 3))) {
            assertEquals(Outcome.NAK, driver.change(process, 1, slots, asked));
          }
        }
        assertSoleWriter(driver, slots, writer);
        assertEquals(
            Outcome.ACK, driver.change(process, 1, slots, Permission.soleWriter(process, 3)));
        writer = process;
        assertSoleWriter(driver, slots, writer);
      }
    }
  }

  /**
   * Under {@link LegalChange.RevokeOnly}, every process may revoke the permission to write, and
   * none can restore it.
   */
  @Test
  public final void revocationIsForEver() {
    Region slots =
        Region.of(
            0, "slots", 4, VALUE_BYTES, Permission.soleWriter(1, 3), new LegalChange.RevokeOnly(3));
    try (Driver driver = start(3, 1, slots)) {
      assertEquals(Outcome.NAK, driver.change(2, 1, slots, Permission.soleWriter(2, 3)));
      assertEquals(
          Outcome.NAK,
          driver.change(
              2,
              1,
              slots,
              new Permission(ProcessSet.none(), ProcessSet.none(), ProcessSet.none())));
      assertSoleWriter(driver, slots, 1);
      Value before = driver.read(2, 1, slots, 0).value();
      assertEquals(Outcome.ACK, driver.change(3, 1, slots, Permission.readOnly(3)));
      assertEquals(Outcome.ACK, driver.change(2, 1, slots, Permission.readOnly(3)));
      for (int process = 1; process <= 3; process++) {
        assertEquals(
            Outcome.NAK, driver.change(process, 1, slots, Permission.soleWriter(process, 3)));
        assertEquals(Outcome.NAK, driver.change(process, 1, slots, Permission.open(3)));
        assertEquals(Outcome.NAK, driver.write(process, 1, slots, 0, Value.of("late")));
        assertEquals(before, driver.read(process, 1, slots, 0).value());
      }
    }
  }

  /**
   * Once a revocation is acknowledged, no write that it forbids takes effect, not even one that was
   * in flight.
   */
  @Test
  public final void acknowledgedRevocationsHaveNoStragglers() {
    race(2, protectedSlots(0, 2), MemoryRaces::revokeDuringWrites);
  }

  /**
   * The permission check and the access are one atomic step. Each process repeatedly makes itself
   * the sole writer, writes, reads, and writes once more. If that last write succeeds, the process
   * held the permission throughout: its first write must have succeeded, and its read must have
   * returned its own value.
   */
  @Test
  public final void checkAndAccessAreOneStep() {
    race(3, protectedSlots(0, 3), MemoryRaces::contendForPermission);
  }

  // Fences

  /**
   * A region enters an epoch once f + 1 processes have wished for that epoch or a higher one. So f
   * faulty processes alone cannot raise the region's epoch, and no wish lowers it.
   */
  @Test
  public final void fencesRiseWithOneMoreWishThanLiars() {
    withFence(
        4,
        2,
        0,
        (region, driver) -> {
          assertEquals(0, driver.wish(4, 1, region, 1L << 60));
          assertEquals(0, driver.wish(4, 1, region, Long.MAX_VALUE));
          assertEquals(0, driver.wish(3, 1, region, 7));
          assertEquals(3, driver.wish(1, 1, region, 3));
          assertEquals(
              3,
              driver.wish(1, 1, region, 1),
              "a request for a lower epoch must not lower the epoch");
          assertEquals(3, driver.wish(1, 1, region, Long.MIN_VALUE));
          assertEquals(4, driver.wish(2, 1, region, 4));
          assertEquals(7, driver.wish(1, 1, region, 9));
          assertEquals(7, driver.wish(3, 1, region, 7));
        });
  }

  /**
   * A region with a fence accepts only operations that are tagged with its current epoch, and each
   * process may write only its own registers. A region without a fence refuses tagged operations.
   */
  @Test
  public final void fencedRegionsDoWhatIsOfTheirEpoch() {
    withFence(
        3,
        1,
        0,
        (region, driver) -> {
          Region plain = slots(1, Permission.open(3));
          driver.test.machine().defineEverywhere(plain);
          Value first = Patterned.of(20, 1);
          assertEquals(Outcome.ACK, driver.at(0).write(2, 1, region, 3, first));
          for (int register = 0; register < 6; register++) {
            boolean own = register / 2 == 1;
            Value value = Patterned.of(20, register);
            assertEquals(outcome(own), driver.at(0).write(2, 1, region, register, value));
          }
          driver.wish(1, 1, region, 2);
          assertEquals(2, driver.wish(3, 1, region, 2));
          Value second = Patterned.of(20, 9);
          for (long epoch : new long[] {0, 1, 3, -1, Long.MAX_VALUE}) {
            assertEquals(Outcome.NAK, driver.at(epoch).write(2, 1, region, 3, second));
            assertEquals(
                new Driver.Read(Outcome.NAK, Value.BOTTOM), driver.at(epoch).read(1, 1, region, 3));
            assertEquals(
                new Driver.Range(Outcome.NAK, List.of()),
                driver.at(epoch).readRange(1, 1, region, 2, 2));
          }
          assertEquals(Outcome.NAK, driver.write(2, 1, region, 3, second));
          assertEquals(Outcome.NAK, driver.read(2, 1, region, 3).outcome());
          assertEquals(Outcome.NAK, driver.change(2, 1, region, Permission.soleWriter(2, 3)));
          // The values of earlier epochs are still there.
          assertEquals(Patterned.of(20, 3), driver.at(2).read(1, 1, region, 3).value());
          assertEquals(Outcome.ACK, driver.at(2).write(2, 1, region, 3, second));
          assertEquals(
              List.of(Patterned.of(20, 2), second),
              driver.at(2).readRange(3, 1, region, 2, 2).values());

          assertEquals(Outcome.NAK, driver.at(0).write(1, 1, plain, 0, first));
          assertEquals(Outcome.NAK, driver.at(0).read(1, 1, plain, 0).outcome());
          refused(
              IllegalArgumentException.class, driver, way -> way.wish(plain, 1, (o, epoch) -> {}));
        });
  }

  /**
   * Once a region has entered a higher epoch, no write of a lower one takes effect, not even one
   * that was in flight.
   */
  @Test
  public final void raisedFencesHaveNoStragglers() {
    for (int machine = 0; machine < machines(); machine++) {
      withFence(
          3,
          1,
          machine,
          (region, driver) -> MemoryRaces.raiseFenceDuringWrites(region, driver, rounds()));
    }
  }

  // Atomicity

  /** Concurrent writes to one register never mix, and no read returns a partly written value. */
  @Test
  public final void valuesNeverMix() {
    race(4, slots(0, Permission.open(4)), MemoryRaces::readDuringWrites);
  }

  /** Compare-and-swap is atomic: concurrent increments are all counted. */
  @Test
  public final void compareAndSwapIsAtomic() {
    race(3, words(0, Permission.open(3)), MemoryRaces::incrementTogether);
  }

  // Crash, identity and forgery of memories

  /** A crashed memory never answers. The other memories still work. */
  @Test
  public final void crashedMemoriesAreSilent() {
    Region slots = protectedSlots(0, 2);
    Region words = words(1, Permission.open(2));
    try (Driver driver = start(2, 3, slots, words)) {
      Value value = Value.of("before");
      assertEquals(Outcome.ACK, driver.write(1, 2, slots, 0, value));
      driver.test.crashMemory(2);
      AtomicInteger answers = new AtomicInteger();
      driver.run(
          1,
          context -> {
            Memory way = context.memory(2);
            way.read(slots, 0, (o, v) -> answers.incrementAndGet());
            way.readRange(slots, 0, 2, (o, v) -> answers.incrementAndGet());
            way.write(slots, 0, value, o -> answers.incrementAndGet());
            if (way.supportsCompareAndSwap()) {
              way.compareAndSwap(words, 0, 0, 1, (o, v) -> answers.incrementAndGet());
            }
            way.changePermission(
                slots, Permission.soleWriter(1, 2), o -> answers.incrementAndGet());
          });
      for (int memory : new int[] {1, 3}) {
        assertEquals(Outcome.ACK, driver.write(1, memory, slots, 0, value));
        assertEquals(value, driver.read(2, memory, slots, 0).value());
      }
      driver.test.settle();
      assertEquals(0, answers.get());
    }
  }

  /** Each memory has its own regions: the same id at another memory is another region. */
  @Test
  public final void memoriesAreIndependent() {
    Region here = slots(5, Permission.open(2));
    Region there = protectedSlots(5, 2);
    try (Driver driver = start(2, 3)) {
      driver.test.machine().define(1, here);
      driver.test.machine().define(2, there);
      Value value = Value.of("here");
      assertEquals(Outcome.ACK, driver.write(2, 1, here, 0, value));
      assertEquals(Outcome.NAK, driver.write(2, 2, there, 0, value));
      assertEquals(Value.BOTTOM, driver.read(2, 2, there, 0).value());
      assertEquals(Outcome.ACK, driver.change(2, 2, there, Permission.soleWriter(2, 2)));
      assertEquals(Outcome.ACK, driver.write(1, 1, here, 0, value));
      assertEquals(Outcome.NAK, driver.write(1, 2, there, 0, value));
      assertEquals(Outcome.NAK, driver.read(1, 3, here, 0).outcome());
    }
  }

  /** An operation on a region that the memory does not have completes with NAK. */
  @Test
  public final void unknownRegionsNak() {
    Region known = slots(0, Permission.open(1));
    try (Driver driver = start(1, 1, known)) {
      for (int id : new int[] {1, 2, 3, 4, 1_000, Region.ID_MAX}) {
        assertAllNak(driver, slots(id, Permission.open(1)), words(id, Permission.open(1)));
      }
      assertEquals(Outcome.ACK, driver.read(1, 1, known, 0).outcome());
    }
  }

  /**
   * A memory checks each operation against the region that its host defined, not against the
   * description that the process passes.
   */
  @Test
  public final void forgedRegionsAreJudgedByTheHost() {
    Permission others = Permission.soleWriter(2, 2);
    Region slots = slots(0, others);
    Region words = words(1, Permission.open(2));
    try (Driver driver = start(2, 1, slots, words)) {
      Value value = Patterned.of(20, 1);
      driver.write(2, 1, slots, 3, value);
      Region larger =
          Region.of(
              0,
              "forged",
              1_000,
              1_000,
              Permission.open(2),
              new LegalChange.SoleWriterForOneself(2));
      assertEquals(Outcome.NAK, driver.write(1, 1, larger, 3, Value.of("forged")));
      assertEquals(Outcome.NAK, driver.change(1, 1, larger, Permission.soleWriter(1, 2)));
      assertEquals(Outcome.NAK, driver.write(1, 1, larger, 3, Value.of("forged")));
      for (int process = 1; process <= 2; process++) {
        assertEquals(Outcome.NAK, driver.read(process, 1, larger, 4).outcome());
        assertEquals(Outcome.NAK, driver.readRange(process, 1, larger, 2, 3).outcome());
        assertEquals(Outcome.NAK, driver.readRange(process, 1, larger, 0, 1_000).outcome());
      }
      assertEquals(Outcome.NAK, driver.write(2, 1, larger, 4, Value.of("beyond")));
      assertEquals(Outcome.NAK, driver.write(2, 1, larger, 3, Patterned.of(100, 1)));
      assertSwaps(new Driver.Swap(Outcome.NAK, 0), driver, 2, words(0, Permission.open(2)), 0, 1);
      assertEquals(value, driver.read(1, 1, slots, 3).value());

      Region notWords = slots(1, Permission.open(2));
      assertEquals(Outcome.NAK, driver.write(1, 1, notWords, 0, Value.of("no word")));
      assertEquals(0, driver.read(1, 1, words, 0).value().word());
    }
  }

  // Helpers

  private Driver start(int processes, int memories, Region... regions) {
    return Driver.of(machine(processes, memories, 0), regions);
  }

  /**
   * Runs {@code body} with a fenced region in which every process has two registers. On a machine
   * without fences, only checks that using them throws.
   */
  private void withFence(int processes, int faults, long seed, BiConsumer<Region, Driver> body) {
    Region region = Region.fenced(0, "fenced", processes, faults, 2, VALUE_BYTES);
    try (Driver driver = Driver.of(machine(processes, 1, seed))) {
      if (driver.call(1, context -> context.memory(1).supportsFences())) {
        driver.test.machine().defineEverywhere(region);
        body.accept(region, driver);
      } else {
        refused(
            UnsupportedOperationException.class,
            driver,
            way -> way.wish(region, 1, (outcome, epoch) -> {}));
        refused(UnsupportedOperationException.class, driver, way -> way.at(1));
      }
    }
  }

  /** Runs a race on each of the {@link #machines}, with one memory that has the region. */
  private void race(int processes, Region region, Race race) {
    for (int machine = 0; machine < machines(); machine++) {
      try (Driver driver = Driver.of(machine(processes, 1, machine), region)) {
        race.run(region, driver, rounds());
      }
    }
  }

  @FunctionalInterface
  private interface Race {
    void run(Region region, Driver driver, int rounds);
  }
}
