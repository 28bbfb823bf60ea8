package org.remora.group.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.group.EncodedAs;
import org.remora.memory.Value;
import org.remora.tests.support.Search;
import tools.jackson.databind.module.SimpleModule;

/** The short cut gives the bytes, the objects and the errors that Jackson alone gives. */
final class FlatCodecTest {
  private static final Codec.Factory FLAT = new Codec.Factory(Map.of());

  /** A further module turns the short cut off. */
  private static final Codec.Factory JACKSON =
      new Codec.Factory(Map.of(), Map.of(), List.of(new SimpleModule()));

  record Empty() {}

  record Put(String value, String key, String k) {}

  record Numbers(long b, int a, Long d, Integer c, boolean isSet, Boolean maybe) {}

  record Renamed(@EncodedAs("zähler") int first, @EncodedAs("a") String second, long URL) {}

  @SuppressWarnings("ArrayRecordComponent") // Users have them.
  record Blob(byte[] content, Void nothing) {}

  record Checked(String name, int count) {
    Checked {
      Objects.requireNonNull(name);
      if (count < 0) {
        throw new IllegalArgumentException("negative");
      }
    }

    @Override
    public String name() {
      return name + "!";
    }
  }

  @SuppressWarnings("ArrayRecordComponent")
  record Counting(byte[] content) {
    Counting {
      if (content.length % 2 == 1) {
        content[0]++;
      }
    }
  }

  record Nested(Put put) {}

  record Case(Class<?> type, Function<Random, Object> values) {}

  static Stream<Case> cases() {
    return Stream.of(
        new Case(String.class, FlatCodecTest::text),
        new Case(Long.class, FlatCodecTest::number),
        new Case(Integer.class, r -> (int) number(r)),
        new Case(Boolean.class, Random::nextBoolean),
        new Case(byte[].class, FlatCodecTest::bytes),
        new Case(Void.class, r -> null),
        new Case(Empty.class, r -> new Empty()),
        new Case(Put.class, r -> new Put(text(r), text(r), orNull(r, text(r)))),
        new Case(
            Numbers.class,
            r ->
                new Numbers(
                    number(r),
                    (int) number(r),
                    orNull(r, number(r)),
                    orNull(r, (int) number(r)),
                    r.nextBoolean(),
                    orNull(r, r.nextBoolean()))),
        new Case(Renamed.class, r -> new Renamed(r.nextInt(3), orNull(r, text(r)), number(r))),
        new Case(Blob.class, r -> new Blob(orNull(r, bytes(r)), null)),
        new Case(Counting.class, r -> new Counting(bytes(r))),
        new Case(Checked.class, r -> new Checked(text(r), r.nextInt(30))));
  }

  private static <T> T orNull(Random random, T value) {
    return random.nextInt(4) == 0 ? null : value;
  }

  private static long number(Random random) {
    long near = (1L << random.nextInt(64)) + random.nextInt(3) - 1;
    long number = random.nextBoolean() ? near : random.nextInt(30);
    return random.nextBoolean() ? number : -number;
  }

  private static int length(Random random) {
    int[] limits = {1, 1, 1, 8, 12, 23, 24, 85, 255, 256, 3000, 3996};
    return limits[random.nextInt(limits.length)] + random.nextInt(3) - 1;
  }

  private static byte[] bytes(Random random) {
    byte[] bytes = new byte[random.nextInt(50) == 0 ? 65_535 + random.nextInt(2) : length(random)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static String text(Random random) {
    String letters = "ab\0ä€\uFFFD\uD83D\uDE00";
    int kinds = 1 + random.nextInt(letters.length());
    StringBuilder text = new StringBuilder();
    for (int left = length(random); left > 0; left--) {
      text.append(letters.charAt(random.nextInt(kinds)));
    }
    return text.toString();
  }

  private static Value damaged(Random random, Value intact) {
    byte[] bytes = Arrays.copyOf(intact.toBytes(), intact.length() + random.nextInt(8) / 7);
    int at = random.nextInt(random.nextBoolean() ? bytes.length : Math.min(12, bytes.length));
    switch (random.nextInt(3)) {
      case 0 -> bytes[at] = (byte) random.nextInt();
      case 1 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
      default -> bytes = Arrays.copyOf(bytes, at);
    }
    return Value.of(bytes);
  }

  /** The decoded value as Jackson's bytes, or the error. */
  private static Object outcome(Codec jackson, Supplier<Object> decoding) {
    try {
      return jackson.encode(Value.EMPTY, decoding.get());
    } catch (IllegalArgumentException refused) {
      return refused.getMessage();
    }
  }

  @Search
  @ParameterizedTest
  @MethodSource("cases")
  void bothWaysAgree(Case each) {
    Codec flat = FLAT.message(Types.of(each.type), "it");
    Codec jackson = JACKSON.message(Types.of(each.type), "it");
    Random random = new Random(Graphs.SEED);
    int taken = 0;
    int undecoded = 0;
    for (int i = 0; i < 300; i++) {
      Object value = i == 0 ? null : each.values.apply(random);
      Value bytes = jackson.encode(Value.EMPTY, value);
      Value stable = value == null ? null : flat.encodeIfStable(Value.EMPTY, value);
      assertThat(flat.encode(Value.EMPTY, value)).isEqualTo(bytes);
      if (stable != null) {
        assertThat(stable).isEqualTo(bytes);
        assertThat(outcome(jackson, () -> jackson.decode(bytes))).isEqualTo(bytes);
        undecoded++;
      }
      taken += flat.decodeIfFlat(bytes) == null ? 0 : 1;
      for (int j = 0; j < 6; j++) {
        Value input = j == 0 ? bytes : damaged(random, bytes);
        assertThat(outcome(jackson, () -> flat.decode(input)))
            .as("%s", input)
            .isEqualTo(outcome(jackson, () -> jackson.decode(input)));
      }
    }
    assertThat(taken).isGreaterThanOrEqualTo(each.type == Void.class ? 0 : 50);
    assertThat(undecoded).isGreaterThanOrEqualTo(each.type.isRecord() ? 50 : 0);
  }

  @Test
  void otherTypesAndFurtherModulesAreLeftToJackson() {
    Codec nested = FLAT.message(Types.of(Nested.class), "it");
    assertThat(nested.decodeIfFlat(nested.encode(Value.EMPTY, new Nested(null)))).isNull();
    Codec modified = JACKSON.message(Types.of(Empty.class), "it");
    assertThat(modified.decodeIfFlat(modified.encode(Value.EMPTY, new Empty()))).isNull();
  }
}
