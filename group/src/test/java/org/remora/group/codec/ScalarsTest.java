package org.remora.group.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.codec.Graphs.SEED;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.BitSet;
import java.util.Currency;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Value;
import tools.jackson.databind.JavaType;

/** The built-in types without parts, and the types that a service converts. */
class ScalarsTest {
  private static final Codec.Factory CODECS = new Codec.Factory(Map.of());

  record Box<T>(T content) {}

  private static JavaType boxOf(Class<?> type) {
    return Types.FACTORY.constructParametricType(Box.class, type);
  }

  private static List<Codec> both(Codec.Factory codecs, JavaType type) {
    return List.of(codecs.state(type), codecs.message(type, "Box"));
  }

  private static Object copy(Codec codec, Object value) {
    return codec.decode(codec.encode(Value.EMPTY, value));
  }

  private static void comesBack(Object value, int damages) {
    for (Codec codec :
        both(CODECS, boxOf(value instanceof ZoneId ? ZoneId.class : value.getClass()))) {
      assertThat(((Box<?>) copy(codec, new Box<>(value))).content).isEqualTo(value);
      if (damages > 0) {
        Damage.isHarmless(codec, codec.encode(Value.EMPTY, new Box<>(value)), SEED, damages);
      }
    }
  }

  @Test
  void extremeValuesComeBackAndTheirDamagedBytesAreHarmless() {
    ZoneId berlin = ZoneId.of("Europe/Berlin");
    List.<Object>of(
            Byte.MIN_VALUE,
            Short.MIN_VALUE,
            Integer.MIN_VALUE,
            Long.MIN_VALUE,
            Long.MAX_VALUE,
            Float.MIN_VALUE,
            Float.NEGATIVE_INFINITY,
            Double.NaN,
            -0.0,
            Double.MAX_VALUE,
            Character.MAX_VALUE,
            Value.BOTTOM,
            new byte[] {-128, 127},
            new float[] {Float.NaN, -0f},
            new long[] {Long.MIN_VALUE},
            new String[] {null, "\ud83d"},
            Instant.MIN,
            Instant.MAX,
            Duration.ofSeconds(Long.MIN_VALUE),
            Duration.ofSeconds(Long.MIN_VALUE, 1),
            Duration.ofSeconds(Long.MAX_VALUE, 999_999_999),
            Duration.ofSeconds(-61, 1),
            Duration.ofSeconds(-60, 1),
            LocalDate.MIN,
            LocalTime.MAX,
            LocalDateTime.MAX,
            OffsetDateTime.MIN,
            OffsetDateTime.MAX,
            OffsetTime.MAX,
            Year.of(Year.MIN_VALUE),
            Year.of(5),
            YearMonth.of(Year.MAX_VALUE, 12),
            YearMonth.of(-1, 1),
            MonthDay.of(2, 29),
            Period.of(Integer.MIN_VALUE, Integer.MAX_VALUE, Integer.MIN_VALUE),
            berlin,
            ZoneId.of("UTC+1"),
            ZoneOffset.ofTotalSeconds(-1),
            LocalDateTime.MAX.atZone(berlin),
            LocalDateTime.MIN.atZone(berlin),
            LocalDateTime.of(2025, 10, 26, 2, 30).atZone(berlin).withLaterOffsetAtOverlap(),
            Currency.getInstance("EUR"),
            Locale.ROOT,
            Locale.of("1:2", "\ud83d", "a b"),
            Locale.of("no", "NO", "NY"),
            Locale.of("ja", "JP", "JP"),
            Locale.forLanguageTag("zh-Hant-TW-u-co-stroke"),
            URI.create(""),
            URI.create("a:\ud83d"),
            new BitSet())
        .forEach(value -> comesBack(value, 40));
    comesBack("x" + "\ud83d\ude00".repeat(20_000), 0);
    for (int scale : new int[] {Integer.MIN_VALUE, Integer.MAX_VALUE, -3}) {
      BigDecimal number = BigDecimal.valueOf(-123, scale);
      assertThat(copy(CODECS.state(Types.of(BigDecimal.class)), number)).isEqualTo(number);
    }
  }

  @Test
  void randomValuesComeBack() {
    Random random = new Random(SEED);
    List<String> zones = List.copyOf(new TreeSet<>(ZoneId.getAvailableZoneIds()));
    for (int i = 0; i < 100; i++) {
      long number = random.nextLong() >> random.nextInt(64);
      ZonedDateTime time =
          Instant.ofEpochSecond(number >> 10, random.nextInt())
              .atZone(ZoneId.of(zones.get(random.nextInt(zones.size()))));
      List.<Object>of(
              number,
              Double.longBitsToDouble(number),
              new String(random.ints(9, 0, 0x11000).toArray(), 0, 9),
              BigInteger.valueOf(number).pow(3),
              BigDecimal.valueOf(number, random.nextInt(99) - 50),
              new UUID(number, ~number),
              BitSet.valueOf(new long[] {0, number}),
              Duration.ofSeconds(number, time.getNano()),
              time,
              time.toInstant(),
              time.toOffsetDateTime(),
              time.toOffsetDateTime().toOffsetTime(),
              YearMonth.from(time),
              Year.from(time))
          .forEach(value -> comesBack(value, 0));
    }
  }

  private static Value text(String text) {
    return CODECS.state(Types.of(String.class)).encode(Value.EMPTY, text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"Europe/Berlin", "Mars/Olympus"})
  void aTimeOfAnotherZoneDatabaseIsKept(String zone) {
    Value bytes = text("2030-07-01T12:00+05:00 " + zone);
    for (Codec codec : both(CODECS, Types.of(ZonedDateTime.class))) {
      assertThat(codec.decode(bytes)).hasToString("2030-07-01T12:00+05:00[" + zone + "]");
      assertThat(codec.encode(Value.EMPTY, codec.decode(bytes))).isEqualTo(bytes);
    }
    assertThat(CODECS.state(Types.of(ZoneId.class)).decode(text(zone))).hasToString(zone);
  }

  @Test
  void mutableScalarsStayShared() {
    for (Object value :
        List.of(
            new AtomicLong(Long.MIN_VALUE),
            new AtomicInteger(),
            new AtomicBoolean(true),
            BitSet.valueOf(new long[] {5}))) {
      JavaType type = Types.FACTORY.constructCollectionType(List.class, value.getClass());
      List<?> restored = (List<?>) copy(CODECS.state(type), List.of(value, value));
      assertThat(restored.get(1)).isSameAs(restored.get(0)).hasToString(value.toString());
      assertThat(copy(CODECS.message(type, "list"), List.of(value))).hasToString("[" + value + "]");
    }
  }

  record Uses<T>(T one, Map<T, List<T>> keyed, Optional<T> maybe) {
    static Uses<Object> of(Object value) {
      return new Uses<>(value, Map.of(value, List.of(value, value)), Optional.of(value));
    }

    static JavaType type(Class<?> content) {
      return Types.FACTORY.constructParametricType(Uses.class, content);
    }
  }

  private static Codec.Factory converting(
      Class<?> type, Class<?> encoded, UnaryOperator<Object> encode, UnaryOperator<Object> decode) {
    return new Codec.Factory(
        Map.of(), Map.of(type, new Conversion(encoded, encode, decode)), List.of());
  }

  record Cents(long amount) {}

  @Test
  void aConvertedTypeIsWrittenAsItsEncodedType() {
    Map<Class<?>, Object> values =
        Map.of(
            Path.class,
            Path.of("a"),
            Instant.class,
            Instant.EPOCH,
            TimeUnit.class,
            TimeUnit.DAYS,
            AtomicReference.class,
            new AtomicReference<>(),
            IdentityHashMap.class,
            new IdentityHashMap<>(),
            Integer.class,
            3,
            Graphs.Item.class,
            Graphs.Colour.RED);
    values.forEach((type, value) -> {
      for (Object encoded : List.of(0L, "text", new Cents(7))) {
        List<Codec> codecs =
            both(
                converting(
                    type,
                    encoded.getClass(),
                    any -> encoded,
                    read -> read.equals(encoded) ? value : null),
                Uses.type(type));
        List<Codec> plain = both(CODECS, Uses.type(encoded.getClass()));
        for (int i = 0; i < 2; i++) {
          Value bytes = codecs.get(i).encode(Value.EMPTY, Uses.of(value));
          assertThat(bytes).isEqualTo(plain.get(i).encode(Value.EMPTY, Uses.of(encoded)));
          assertThat(codecs.get(i).decode(bytes)).isEqualTo(Uses.of(value));
        }
      }
    });
  }

  @Test
  void anEncoderMayReturnAnArrayOfItsValue() {
    Codec.Factory codecs =
        converting(
            ByteBuffer.class,
            byte[].class,
            buffer -> ((ByteBuffer) buffer).array(),
            bytes -> ByteBuffer.wrap(((byte[]) bytes).clone()));
    ByteBuffer buffer = ByteBuffer.allocate(2);
    Codec codec = codecs.state(Uses.type(ByteBuffer.class));
    assertThat(codec.encode(Value.EMPTY, copy(codec, Uses.of(buffer))))
        .isEqualTo(codec.encode(Value.EMPTY, Uses.of(buffer)));
    assertThat(copy(codecs.message(Types.of(ByteBuffer.class), "result"), buffer))
        .isEqualTo(buffer);
    ByteBuffer[] array = {buffer, null};
    assertThat(copy(codecs.state(Types.of(ByteBuffer[].class)), array)).isEqualTo(array);
  }

  @Test
  void aWrongConversionIsNamed() {
    UnaryOperator<Object> broken =
        any -> {
          throw new ArithmeticException("no");
        };
    JavaType type = boxOf(Path.class);
    Box<Path> box = new Box<>(Path.of("a"));
    Map<String, Codec.Factory> cases =
        Map.of(
            "the encoder of Path failed: java.lang.ArithmeticException: no",
                converting(Path.class, String.class, broken, broken),
            "the decoder of Path failed",
                converting(Path.class, String.class, Object::toString, broken),
            "is converted to itself", converting(Path.class, Path.class, broken, broken),
            "java.lang.Object says nothing", converting(Path.class, Object.class, broken, broken),
            "or convert it with Service.withType", CODECS);
    cases.forEach((message, codecs) ->
        assertThatThrownBy(() -> copy(codecs.state(type), box))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageStartingWith("Box.content: ")
            .hasMessageContaining(message));
  }
}
