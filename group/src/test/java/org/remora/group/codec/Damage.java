package org.remora.group.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.remora.memory.Value;

/** Feeds a codec with damaged copies of valid bytes. */
final class Damage {
  /** Huge lengths of each kind, references, a null, a tag, and deep nesting. */
  private static final List<String> PIECES =
      List.of(
          "5a7ffffff0",
          "7a7ffffff0",
          "9a7ffffff0",
          "ba7ffffff0",
          "1a7fffffff",
          "00",
          "02",
          "20",
          "23",
          "f6",
          "c2",
          "9f".repeat(300));

  private Damage() {}

  /** Any throwable but an IllegalArgumentException fails the test, an OutOfMemoryError too. */
  static void isHarmless(Codec codec, Value valid, long seed, int tries) {
    Random random = new Random(seed);
    byte[] bytes = valid.toBytes();
    int refused = 0;
    for (int i = 0; i < tries; i++) {
      int at = random.nextInt(bytes.length);
      int rest = at + 1;
      ByteArrayOutputStream damaged = new ByteArrayOutputStream();
      damaged.write(bytes, 0, at);
      switch (random.nextInt(4)) {
        case 0 -> damaged.write(bytes[at] ^ (1 << random.nextInt(8)));
        case 1 ->
            damaged.writeBytes(HexFormat.of().parseHex(PIECES.get(random.nextInt(PIECES.size()))));
        case 2 -> rest = random.nextInt(bytes.length);
        default -> rest = bytes.length;
      }
      damaged.write(bytes, rest, bytes.length - rest);
      Throwable thrown = catchThrowable(() -> codec.decode(Value.of(damaged.toByteArray())));
      if (thrown != null) {
        assertThat(thrown)
            .as("seed %d, try %d", seed, i)
            .isInstanceOf(IllegalArgumentException.class);
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(tries / 2);
  }
}
