package org.remora.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that writes reuse storage, and that nobody who holds a value can notice it. */
final class RegistersTest {
  private static final int COUNT = 40;

  private final Registers registers =
      new Registers(Region.of(0, "ring", COUNT, 4_096, Permission.open(1), LegalChange.NEVER));

  /** A value that somebody holds, and the bytes that it had then. */
  private record Held(Value value, Value copy) {
    Held(Value value) {
      this(value, value.isBottom() ? value : Value.of(value.toBytes()));
    }
  }

  private void copyIn(int register, byte[] bytes) {
    registers.copyIn(register, ByteBuffer.wrap(bytes), 0, bytes.length);
  }

  private Value[] all() {
    Value[] values = new Value[COUNT];
    registers.lend(0, values);
    registers.giveBack();
    return values;
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3})
  void heldValuesNeverChange(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Value[] expected = new Value[COUNT];
    Arrays.fill(expected, Value.BOTTOM);
    List<Held> kept = new ArrayList<>();
    List<List<Held>> loans = new ArrayList<>();
    for (int step = 0; step < 5_000; step++) {
      int register = random.nextInt(COUNT);
      byte[] bytes = new byte[random.nextInt(24)];
      random.nextBytes(bytes);
      switch (random.nextInt(12)) {
        case 0 -> kept.add(new Held(registers.get(register)));
        case 1 -> {
          Value given = Value.of(bytes);
          kept.add(new Held(given));
          registers.set(register, given);
          expected[register] = Value.of(bytes);
        }
        case 2 -> {
          Value[] lent = new Value[COUNT - register];
          registers.lend(register, lent);
          loans.add(Arrays.stream(lent).map(Held::new).toList());
        }
        case 3, 4 -> {
          if (!loans.isEmpty()) {
            assertUnchanged(loans.remove(random.nextInt(loans.size())));
            registers.giveBack();
          }
        }
        default -> {
          copyIn(register, bytes);
          expected[register] = Value.of(bytes);
        }
      }
      assertThat(all()).isEqualTo(expected);
    }
    assertUnchanged(kept);
  }

  private static void assertUnchanged(List<Held> all) {
    all.forEach(held -> assertThat(held.value()).isEqualTo(held.copy()));
  }

  @Test
  void aRingReusesItsStorage() {
    for (int size : new int[] {1_000, 600}) {
      for (int register = 0; register < COUNT; register++) {
        copyIn(register, new byte[size]);
      }
    }
    assertThat(all()).allMatch(value -> value.length() == 600 && value.capacity() == 1_000);
  }

  @Test
  void rareLargeValuesLeaveNoLargeStorage() {
    for (int write = 0; write < 100 * COUNT; write++) {
      copyIn(write % COUNT, new byte[write % (COUNT + 1) == 0 ? 4_096 : 8]);
    }
    assertThat(Arrays.stream(all()).mapToInt(Value::capacity).sum()).isLessThan(4 * 4_096);
  }
}
