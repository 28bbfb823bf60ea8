package org.remora.verbs.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

class StampsTest {
  @Test
  void valuesWithAPatternHaveDifferentStamps() {
    List<Value> values = new ArrayList<>(List.of(Value.BOTTOM));
    for (int length = 0; length < 40; length++) {
      values.add(Value.of(new byte[length]));
      for (int bit = 0; bit < 8 * length; bit++) {
        byte[] bytes = new byte[length];
        bytes[bit / 8] = (byte) (1 << (bit % 8));
        values.add(Value.of(bytes));
      }
    }
    for (long number = 1; number <= 1_000; number++) {
      ByteBuffer record = ByteBuffer.allocate(12).order(ByteOrder.LITTLE_ENDIAN).putLong(number);
      CRC32C own = new CRC32C();
      own.update(record.array(), 0, Long.BYTES);
      values.add(Value.of(record.putInt((int) own.getValue()).array()));
    }
    long key = new SplittableRandom(Seeds.SEED).nextLong();
    assertThat(values.stream().map(value -> Stamps.of(value, key))).doesNotHaveDuplicates();
  }
}
