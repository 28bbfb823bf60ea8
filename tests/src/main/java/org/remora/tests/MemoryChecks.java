package org.remora.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.function.Consumer;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/** The regions and the assertions that the tests of {@link MemoryConformance} share. */
final class MemoryChecks {
  static final int VALUE_BYTES = 64;

  private MemoryChecks() {}

  static Region slots(int id, Permission permission) {
    return Region.of(id, "slots", 4, VALUE_BYTES, permission, LegalChange.NEVER);
  }

  static Region words(int id, Permission permission) {
    return Region.ofWords(id, "words", 4, permission, LegalChange.NEVER);
  }

  /** Slots with process 1 as the sole writer. Each process may make itself the sole writer. */
  static Region protectedSlots(int id, int processes) {
    return Region.of(
        id,
        "slots",
        4,
        VALUE_BYTES,
        Permission.soleWriter(1, processes),
        new LegalChange.SoleWriterForOneself(processes));
  }

  static Outcome outcome(boolean allowed) {
    return allowed ? Outcome.ACK : Outcome.NAK;
  }

  static <E extends RuntimeException> E refused(
      Class<E> error, Driver driver, Consumer<Memory> submission) {
    return assertThrows(
        error, () -> driver.run(1, context -> submission.accept(context.memory(1))));
  }

  /**
   * Checks how a compare-and-swap of word 0 ends. A memory without compare-and-swap must refuse the
   * call; then this returns false.
   */
  static boolean assertSwaps(
      Driver.Swap expected, Driver driver, int process, Region words, long before, long after) {
    if (driver.call(process, context -> context.memory(1).supportsCompareAndSwap())) {
      assertEquals(expected, driver.swap(process, 1, words, 0, before, after));
      return true;
    }
    assertThrows(
        UnsupportedOperationException.class,
        () -> driver.swap(process, 1, words, 0, before, after));
    return false;
  }

  static void assertSoleWriter(Driver driver, Region slots, int writer) {
    for (int process = 1; process <= 3; process++) {
      Value before = driver.read(process, 1, slots, 0).value();
      Value value = Patterned.of(12, 31L * before.hashCode() + process);
      assertNotEquals(before, value);
      assertEquals(
          outcome(process == writer), driver.write(process, 1, slots, 0, value), "the writer");
      assertEquals(
          new Driver.Read(Outcome.ACK, process == writer ? value : before),
          driver.read(process, 1, slots, 0));
    }
  }

  static void assertAllNak(Driver driver, Region slots, Region words) {
    assertEquals(new Driver.Read(Outcome.NAK, Value.BOTTOM), driver.read(1, 1, slots, 0));
    assertEquals(new Driver.Range(Outcome.NAK, List.of()), driver.readRange(1, 1, slots, 0, 2));
    assertEquals(Outcome.NAK, driver.write(1, 1, slots, 0, Value.of("short")));
    assertEquals(Outcome.NAK, driver.write(1, 1, slots, 0, Patterned.of(60, 1)));
    assertSwaps(new Driver.Swap(Outcome.NAK, 0), driver, 1, words, 0, 1);
    assertEquals(Outcome.NAK, driver.change(1, 1, slots, Permission.open(1)));
  }
}
