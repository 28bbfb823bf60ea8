package org.remora.log.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;

class FieldHashesTest {
  private static Value of(long a, long b) {
    return FieldHashes.encode(new TreeMap<>(Map.of("a", a, "b", b)), 100);
  }

  @Test
  void namesTheFieldsThatDiffer() {
    assertThat(FieldHashes.difference(of(1, 2), of(1, 2))).isEmpty();
    assertThat(FieldHashes.difference(of(1, 2), of(1, 3))).isEqualTo("the field b");
    assertThat(FieldHashes.difference(of(1, 2), of(2, 1))).isEqualTo("the fields a, b");
  }

  @Test
  void takesAnyBytesOfAnotherReplica() {
    Random random = new Random(1);
    for (int length = 0; length < 500; length++) {
      byte[] bytes = new byte[length];
      random.nextBytes(bytes);
      assertThat(FieldHashes.difference(of(1, 2), Value.of(bytes))).isIn("", "the fields a, b");
    }
  }
}
