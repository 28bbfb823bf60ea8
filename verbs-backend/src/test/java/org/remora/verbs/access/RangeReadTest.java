package org.remora.verbs.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.memory.registers.Frame;
import org.remora.tests.support.Seeds;

/** Reads a region in the heap as a card would. */
class RangeReadTest {
  private final SplittableRandom random = new SplittableRandom(Seeds.SEED);
  private final RangeRead read = new RangeRead();
  private ByteBuffer region;
  private int registerBytes;
  private long moved;
  private int steps;

  @Test
  void itFindsEveryWantedValueAndMovesLittleElse() {
    for (int round = 0; round < 200; round++) {
      int count = random.nextInt(1, 200);
      allocate(count, List.of(21, 256, 257, 3_001, 40_000).get(round % 5));
      long least = registerBytes > 256 && random.nextBoolean() ? 5 : 0;
      List<Value> expected = new ArrayList<>();
      for (int register = 0; register < count; register++) {
        int number = random.nextInt(10);
        Value value =
            number == 9
                ? Value.BOTTOM
                : put(
                    register,
                    number,
                    random.nextInt(random.nextBoolean() ? 13 : registerBytes - 7));
        expected.add(value.length() >= Long.BYTES && number < least ? Value.BOTTOM : value);
      }
      assertThat(read(count, least, () -> {})).isEqualTo(expected);
      long content = expected.stream().mapToLong(Value::length).sum();
      assertThat(moved)
          .isLessThanOrEqualTo(content + 8_192 + count * (registerBytes > 256 ? 48L : 256));

      read.begin(true, count, least);
      read.takeDirectly(region, 0, registerBytes);
      assertThat(read.takeValues()).isEqualTo(expected);
    }
  }

  @Test
  void fourShortEntriesTakeOneRoundTrip() {
    allocate(4, 65_536);
    read.begin(true, 4, 0);
    assertThat(read.plan(registerBytes, false, 4)).isEqualTo(0b1111);
    assertThat(read.length(3)).isEqualTo(1_024);
  }

  @Test
  void aWriterThatKeepsLengtheningAValueCannotHoldUpTheRead() {
    allocate(1, 65_536);
    put(0, 1, 2_000);
    assertThat(
            read(1, 0, () -> put(0, 1, read.length(0) - (read.length(0) == registerBytes ? 8 : 0)))
                .get(0)
                .isBottom())
        .isFalse();
    assertThat(steps).isLessThan(10);
  }

  @Test
  void aTornRegisterReadsAsBottomWhateverLengthItClaims() {
    allocate(2, 4_096);
    Value whole = put(1, 1, 3_000);
    for (int length : List.of(-1, Integer.MAX_VALUE, 4_089, 4_088, 1)) {
      region.putInt(0, length);
      assertThat(read(2, 0, () -> {})).containsExactly(Value.BOTTOM, whole);
    }
  }

  @Test
  void aRegisterThatStaysTornIsReadTwice() {
    allocate(2, 200);
    Value whole = put(1, 1, 100);
    region.putInt(0, 1);
    assertThat(read(2, 0, () -> {})).containsExactly(Value.BOTTOM, whole);
    assertThat(steps).isEqualTo(2);
  }

  @Test
  void aTornRegisterIsReadForAsLongAsItsWriteProceeds() {
    allocate(1, 200);
    Value value = put(0, 1, 100);
    byte[] frame = region.array().clone();
    allocate(1, 200);
    assertThat(read(1, 0, () -> region.put(0, frame, 0, 20 * steps))).containsExactly(value);
  }

  private void allocate(int count, int bytes) {
    registerBytes = bytes;
    region = ByteBuffer.allocate(count * RangeRead.stride(bytes));
  }

  private Value put(int register, long number, int length) {
    byte[] bytes = new byte[Math.max(length, Long.BYTES)];
    random.nextBytes(bytes);
    Value value = Value.copyOf(ByteBuffer.wrap(bytes).putLong(number), 0, length);
    Frame.encode(value, region.position(register * RangeRead.stride(registerBytes)));
    return value;
  }

  private List<Value> read(int count, long least, Runnable beforeEachStep) {
    moved = 0;
    read.begin(true, count, least);
    for (steps = 1; ; steps++) {
      int room = random.nextInt(1, 129);
      long transfers = read.plan(registerBytes, false, room);
      assertThat(Long.bitCount(transfers)).isBetween(1, room);
      beforeEachStep.run();
      ByteBuffer buffer = ByteBuffer.allocate(read.stepBytes()).order(ByteOrder.LITTLE_ENDIAN);
      for (int at = 0; transfers != 0; transfers &= transfers - 1) {
        int transfer = Long.numberOfTrailingZeros(transfers);
        buffer.put(
            at,
            region,
            read.register(transfer) * RangeRead.stride(registerBytes),
            read.length(transfer));
        at += RangeRead.stride(read.length(transfer));
        moved += read.length(transfer);
      }
      if (read.take(buffer)) {
        return read.takeValues();
      }
    }
  }
}
