package org.remora.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.remora.tests.MemoryChecks.assertSwaps;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The races of {@link MemoryConformance}, whose tests state the properties. Each runs on memory 1
 * of one machine.
 */
final class MemoryRaces {
  private MemoryRaces() {}

  /** Process 2 takes the permission while writes of process 1 are in flight. */
  static void revokeDuringWrites(Region slots, Driver driver, int rounds) {
    AtomicInteger acknowledged = new AtomicInteger();
    for (int round = 0; round < rounds; round++) {
      driver.change(1, 1, slots, Permission.soleWriter(1, 2));
      WriteStream stream = new WriteStream(slots, round, acknowledged);
      driver.run(1, context -> stream.start(context.memory(1)));
      int before = acknowledged.get();
      driver.test.await("a write of the stream", () -> acknowledged.get() > before);
      assertEquals(Outcome.ACK, driver.change(2, 1, slots, Permission.soleWriter(2, 2)));
      stream.assertShutOut(driver);
    }
  }

  /** Three processes take the permission from each other. */
  static void contendForPermission(Region slots, Driver driver, int rounds) {
    AtomicInteger ended = new AtomicInteger();
    for (int process = 1; process <= 3; process++) {
      Contender contender = new Contender(slots, rounds, ended);
      driver.run(process, contender::start);
    }
    driver.test.await("the contenders", () -> ended.get() == 3);
  }

  /** Processes 2 and 3 raise the epoch while writes of process 1 are in flight. */
  static void raiseFenceDuringWrites(Region region, Driver driver, int rounds) {
    AtomicInteger acknowledged = new AtomicInteger();
    for (int round = 0; round < rounds; round++) {
      long epoch = round;
      WriteStream stream = new WriteStream(region, round, acknowledged);
      int before = acknowledged.get();
      driver.run(1, context -> stream.start(context.memory(1).at(epoch)));
      driver.test.await("a write of the stream", () -> acknowledged.get() > before);
      driver.wish(2, 1, region, epoch + 1);
      assertEquals(epoch + 1, driver.wish(3, 1, region, epoch + 1));
      stream.assertShutOut(driver.at(epoch + 1));
    }
  }

  /** Processes 1 and 2 write the registers that processes 3 and 4 read. */
  static void readDuringWrites(Region slots, Driver driver, int rounds) {
    AtomicInteger ended = new AtomicInteger();
    for (int writer = 1; writer <= 2; writer++) {
      driver.run(writer, context -> writeOn(context, slots, rounds, ended));
    }
    for (int reader = 3; reader <= 4; reader++) {
      driver.run(reader, context -> readOn(context, slots, rounds, ended));
    }
    driver.test.await("the writers and readers", () -> ended.get() == 4);
    Value last = Patterned.of(50, 7);
    driver.write(1, 1, slots, 0, last);
    assertEquals(last, driver.read(2, 1, slots, 0).value());
  }

  /** Three processes increment one word by compare-and-swap. */
  static void incrementTogether(Region words, Driver driver, int rounds) {
    if (!assertSwaps(new Driver.Swap(Outcome.ACK, 0), driver, 1, words, 0, 0)) {
      return;
    }
    AtomicInteger ended = new AtomicInteger();
    for (int process = 1; process <= 3; process++) {
      driver.run(process, context -> increment(context, words, 0, rounds, ended));
    }
    driver.test.await("the increments", () -> ended.get() == 3);
    assertEquals(3L * rounds, driver.read(1, 1, words, 2).value().word());
  }

  /** Keeps several writes to register 0 in flight until it is stopped. */
  private static final class WriteStream {
    private static final int IN_FLIGHT = 4;

    private final Region slots;
    private final AtomicInteger acknowledged;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicInteger inFlight = new AtomicInteger();
    private long number;

    WriteStream(Region slots, int round, AtomicInteger acknowledged) {
      this.slots = slots;
      this.acknowledged = acknowledged;
      number = (long) round << 32;
    }

    void start(Memory memory) {
      for (int i = 0; i < IN_FLIGHT; i++) {
        next(memory);
      }
    }

    /** Stops the stream, and checks that process 2 sees none of its writes from now on. */
    void assertShutOut(Driver driver) {
      String late = "a write took effect after its permission was revoked";
      Value left = driver.read(2, 1, slots, 0).value();
      for (int again = 0; again < 3; again++) {
        assertEquals(left, driver.read(2, 1, slots, 0).value(), late);
      }
      stopped.set(true);
      driver.test.await("the end of the stream", () -> inFlight.get() == 0);
      assertEquals(left, driver.read(2, 1, slots, 0).value(), late);
    }

    private void next(Memory memory) {
      inFlight.incrementAndGet();
      memory.write(
          slots,
          0,
          Patterned.of(40, number++),
          outcome -> {
            if (outcome == Outcome.ACK) {
              acknowledged.incrementAndGet();
            }
            if (!stopped.get()) {
              next(memory);
            }
            inFlight.decrementAndGet();
          });
    }
  }

  /** Repeatedly makes its process the sole writer, writes, reads, and writes once more. */
  private static final class Contender {
    private final Region slots;
    private final AtomicInteger ended;
    private int left;

    Contender(Region slots, int rounds, AtomicInteger ended) {
      this.slots = slots;
      this.ended = ended;
      left = rounds;
    }

    void start(ProcessContext context) {
      if (left-- == 0) {
        ended.incrementAndGet();
        return;
      }
      Memory memory = context.memory(1);
      Value mine = Patterned.of(30, (long) context.self() << 32 | left);
      memory.changePermission(
          slots,
          Permission.soleWriter(context.self(), 3),
          granted -> {
            assertEquals(Outcome.ACK, granted);
            memory.write(
                slots,
                0,
                mine,
                written ->
                    memory.read(
                        slots,
                        0,
                        (outcome, read) -> writeAgain(context, memory, mine, written, read)));
          });
    }

    private void writeAgain(
        ProcessContext context, Memory memory, Value mine, Outcome written, Value read) {
      memory.write(
          slots,
          1,
          mine,
          again -> {
            if (again == Outcome.ACK) {
              // The process held the permission from the grant to this write.
              assertEquals(
                  Outcome.ACK,
                  written,
                  "a write was refused while its process held the permission");
              assertEquals(mine, read, "another process wrote while this one held the permission");
            }
            start(context);
          });
    }
  }

  private static void writeOn(ProcessContext context, Region slots, int left, AtomicInteger ended) {
    if (left == 0) {
      ended.incrementAndGet();
      return;
    }
    Value value = Patterned.of(Patterned.BYTES_MIN + left % 48, context.self() * 1_000_003L + left);
    context
        .memory(1)
        .write(
            slots,
            left % 2,
            value,
            outcome -> {
              assertEquals(Outcome.ACK, outcome);
              writeOn(context, slots, left - 1, ended);
            });
  }

  private static void readOn(ProcessContext context, Region slots, int left, AtomicInteger ended) {
    if (left == 0) {
      ended.incrementAndGet();
      return;
    }
    Memory memory = context.memory(1);
    memory.read(
        slots,
        0,
        (outcome, value) -> {
          assertEquals(Outcome.ACK, outcome);
          Patterned.check(value);
          memory.readRange(
              slots,
              0,
              2,
              (rangeOutcome, values) -> {
                assertEquals(2, values.size());
                values.forEach(Patterned::check);
                readOn(context, slots, left - 1, ended);
              });
        });
  }

  private static void increment(
      ProcessContext context, Region words, long guess, int left, AtomicInteger ended) {
    if (left == 0) {
      ended.incrementAndGet();
      return;
    }
    context
        .memory(1)
        .compareAndSwap(
            words,
            2,
            guess,
            guess + 1,
            (outcome, before) -> {
              assertEquals(Outcome.ACK, outcome);
              if (before == guess) {
                increment(context, words, guess + 1, left - 1, ended);
              } else {
                increment(context, words, before, left, ended);
              }
            });
  }
}
