package org.remora.group.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Currency;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.remora.group.Command;
import org.remora.group.EncodedAs;
import org.remora.memory.Value;

/**
 * Pins the bytes that the codec writes, and its verdicts on other bytes. Logs and snapshots hold
 * both kinds, and a replay must read them as the first run did. Release 0.5.0 gave the lines of
 * {@code stored-bytes.txt}: never change one.
 */
@SuppressWarnings({
  "ArrayRecordComponent",
  "UnusedVariable",
  "UnusedMethod",
  "NullOptional",
  "ChainingConstructorIgnoresParameter"
}) // The codec's input.
class StoredBytesTest {
  private static final HexFormat HEX = HexFormat.of();
  private static final int DAMAGES = 150;

  /** Items of every kind, in short and long spellings, valid and not. */
  private static final List<String> ITEMS =
      List.of(
          ("00 01 17 1801 187f 1880 18ff 190100 198000 1a00010000 1a7fffffff 1a80000000"
                  + " 1b0000000000000001 1b7fffffffffffffff 1b8000000000000000 20 387f 3880 3a7fffffff"
                  + " 3a80000000 3b7fffffffffffffff 3bffffffffffffffff 1c e0 f0 f4 f5 f6 f7 f820 f8ff"
                  + " f90000 f93c00 f93e00 f97e00 fa3f800000 fa7fc00001 fb3ff0000000000000"
                  + " fb7fefffffffffffff 40 4101 420061 5f41014102ff 60 6120 6131 6161 622d31 63312e35"
                  + " 634e614e 68496e66696e697479 692d496e66696e697479 63494e46 6474727565 646e756c6c"
                  + " 6441513d3d 63524544 63726564 6420524544 6445434852 64424c5545 65617a757265 61ff"
                  + " 62c080 63eda080 7f61616162ff 780161 80 8101 81f6 81f5 816131 8160 8180 8118ff"
                  + " 81f93e00 820102 9f01ff 8163524544 a0 bfff a1616101 a10101 a1416101 a16161f6"
                  + " a2616101616102 a1617a01 c24101 c34101 c482200f c101 d81900 d9d9f701 ff")
              .split(" "));

  enum Colour {
    RED {
      @Override
      public String toString() {
        return "red";
      }
    },
    @EncodedAs("azure")
    BLUE
  }

  sealed interface Figure {}

  record Dot() implements Figure {}

  @EncodedAs("Ring")
  record Circle(double radius, Figure inner) implements Figure {}

  enum Blank implements Figure {
    BLANK
  }

  record Primitives(boolean z, byte b, short s, char c, int i, long l, float f, double d) {}

  record Boxes(
      Boolean z, Byte b, Short s, Character c, Integer i, Long l, Float f, Double d, Void v) {}

  record Rows(
      boolean[] z,
      byte[] b,
      short[] s,
      char[] c,
      int[] i,
      long[] l,
      float[] f,
      double[] d,
      String[] t,
      Integer[] n,
      int[][] m,
      Colour[] e) {}

  record Numbers(BigInteger i, BigDecimal d, AtomicLong l, AtomicInteger n, AtomicBoolean z) {}

  record Times(
      Instant a,
      Duration b,
      LocalDate c,
      LocalTime d,
      LocalDateTime e,
      OffsetDateTime f,
      OffsetTime g,
      MonthDay h,
      Period i,
      Year j,
      YearMonth k,
      ZonedDateTime l,
      ZoneId m,
      ZoneOffset n,
      Month o,
      DayOfWeek p) {}

  record Others(String s, Value v, UUID u, URI r, Locale l, Currency c, BitSet b, Colour e) {}

  record Containers(
      List<Integer> l,
      Set<String> s,
      Map<Colour, Figure> m,
      Deque<Long> d,
      Map<String, List<Double>> t,
      Set<Colour> e,
      Optional<String> o,
      Optional<Optional<Figure>> p,
      List<Optional<Integer>> q) {}

  /** Names that bean conventions would change, and methods that look like properties. */
  record Named(int zeta, int aB, int URL, boolean isOn, int getX, @EncodedAs("m") int alpha) {
    Named(int zeta) {
      this(zeta, 0, 0, false, 0, 0);
    }

    public int getOther() {
      return 9;
    }

    public static Named valueOf(String text) {
      return new Named(text.length());
    }
  }

  record Wrapper(String a) {}

  record Checked(List<String> names, int a) {
    Checked {
      names = List.copyOf(names);
      if (a < 0) {
        throw new IllegalArgumentException("negative");
      }
    }
  }

  record Generic<T>(T a, List<T> more) {}

  record Generics(Generic<Long> a, Generic<Figure> b) {}

  record Money(long cents) {}

  record Converted(Money a, List<Money> all) {}

  static class Base {
    private final long inherited;

    Base(long inherited) {
      this.inherited = inherited;
    }
  }

  /** A class with final fields, and with constructors and accessors that the codec must ignore. */
  static final class Mutable extends Base {
    static int shared = 1;
    final List<String> list = new ArrayList<>();
    private final int a;
    int iPhone = 3;
    int URL = 4;
    String Upper = "u";
    String none;
    Void nothing;
    Optional<String> maybe;
    transient int cache = 7;

    @EncodedAs("b")
    double renamed;

    Mutable self;
    List<String> alias;

    private Mutable() {
      this(0);
    }

    public Mutable(int a) {
      super(a + 1L);
      this.a = a;
    }

    public Mutable(String Upper, int URL) {
      this(URL);
    }

    public int getIPhone() {
      return -1;
    }

    public void setURL(int ignored) {
      URL = -1;
    }
  }

  static final class Empty {}

  /** A class with a public constructor whose parameters are named as its fields. */
  public static final class Plain {
    int a = 5;
    String b = "initial";

    Plain() {}

    public Plain(int a, String b) {
      this.a = a + 1;
      this.b = b;
    }
  }

  record Overloaded(String a, int b) {
    public Overloaded() {
      this("none", 1);
    }

    public Overloaded(long other) {
      this("long", 2);
    }

    private Overloaded(String a) {
      this(a, 3);
    }

    public Overloaded(int b, String a) {
      this(a, 4);
    }

    public static Overloaded of(String a, int b) {
      return new Overloaded(a, 5);
    }

    @Override
    public int b() {
      return b + 1;
    }
  }

  record Single(long a) {
    public Single(String text) {
      this(text.length());
    }

    public static Single fromString(String text) {
      return new Single(-1);
    }
  }

  record Swapped(@EncodedAs("b") int a, @EncodedAs("a") String b, int _c, int setD, int d) {}

  record Walked(List<Integer> a) implements Iterable<Integer> {
    @Override
    public Iterator<Integer> iterator() {
      return a.iterator();
    }
  }

  record Hollow() implements Iterable<Integer> {
    @Override
    public Iterator<Integer> iterator() {
      return List.of(1).iterator();
    }
  }

  /** A bean with public members, and interfaces that Jackson knows. */
  public static final class Bean implements Iterable<String>, AutoCloseable, Supplier<String> {
    public boolean isOn = true;
    public String value = "v";
    public transient int hidden = 1;
    Month month = Month.JUNE;
    Map<Month, char[]> byMonth = Map.of(Month.APRIL, new char[] {'a'});
    Figure[] figures = {Blank.BLANK, new Dot()};
    Value[] values = {Value.BOTTOM, Value.EMPTY};

    public Bean() {}

    public Bean(String value) {
      this.value = value + value;
    }

    public static Bean valueOf(int number) {
      return new Bean("number");
    }

    public boolean isOn() {
      return false;
    }

    public int getHidden() {
      return hidden;
    }

    public void setHidden(int hidden) {
      this.hidden = hidden;
    }

    @Override
    public String get() {
      return "got";
    }

    @Override
    public Iterator<String> iterator() {
      return List.of(value).iterator();
    }

    @Override
    public void close() {
      value = "closed";
    }
  }

  private static Figure nested(int circles) {
    return circles == 0 ? null : new Circle(0, nested(circles - 1));
  }

  private static final Codec.Factory CODECS =
      new Codec.Factory(
          Map.of(),
          Map.of(
              Money.class,
              new Conversion(
                  Long.class, money -> ((Money) money).cents(), cents -> new Money((Long) cents))),
          List.of());

  private static List<Object> samples() {
    Mutable mutable = new Mutable(2);
    mutable.list.add("x");
    mutable.alias = mutable.list;
    mutable.maybe = Optional.empty();
    Mutable cyclic = new Mutable(-1);
    cyclic.self = cyclic;
    LocalDateTime noon = LocalDateTime.of(2024, 2, 29, 12, 0, 0, 1000);
    ZoneOffset offset = ZoneOffset.ofHours(-3);
    Figure ring = new Circle(-0.0, new Circle(1.5, Blank.BLANK));
    return List.of(
        new Primitives(false, (byte) 0, (short) 0, '\0', 0, 0, 0, 0),
        new Primitives(true, (byte) -128, (short) 256, 'é', 24, 1L << 32, -0f, -0.0),
        new Primitives(true, (byte) 23, (short) -25, '\ud83d', -1 << 31, 1L << 63, 1, 1),
        new Primitives(true, (byte) 1, (short) 1, 'a', 65_536, 5, Float.NaN, Double.NaN),
        new Boxes(null, null, null, null, null, null, null, null, null),
        new Boxes(false, (byte) 0, (short) 0, '\0', 0, 0L, 0f, 0.0, null),
        new Boxes(true, (byte) -1, (short) -1, 'x', -1, Long.MAX_VALUE, 0.1f, 0.5, null),
        new Rows(null, null, null, null, null, null, null, null, null, null, null, null),
        new Rows(
            new boolean[0],
            new byte[0],
            new short[0],
            new char[0],
            new int[0],
            new long[0],
            new float[0],
            new double[0],
            new String[0],
            new Integer[0],
            new int[0][],
            new Colour[0]),
        new Rows(
            new boolean[] {true, false},
            new byte[] {-1, 0},
            new short[] {-300, 1},
            new char[] {'a', '\ud83d'},
            new int[] {0, -1, 70_000},
            new long[] {1, Long.MIN_VALUE},
            new float[] {1, Float.intBitsToFloat(0x7fc00001), -0f},
            new double[] {1, Double.longBitsToDouble(0xfff8000000000001L), 0.1},
            new String[] {"", null, "\ud83d"},
            new Integer[] {null, 1},
            new int[][] {{1}, null, {}},
            new Colour[] {Colour.RED, null, Colour.BLUE}),
        new Numbers(
            BigInteger.TWO.pow(70).negate(),
            new BigDecimal("-1.50E+3"),
            new AtomicLong(-1),
            new AtomicInteger(),
            new AtomicBoolean(true)),
        new Times(
            Instant.ofEpochSecond(-1, 5),
            Duration.ofSeconds(-61, 1),
            noon.toLocalDate(),
            noon.toLocalTime(),
            noon,
            noon.atOffset(offset),
            noon.toLocalTime().atOffset(offset),
            MonthDay.of(2, 29),
            Period.of(1, -2, 3),
            Year.of(5),
            YearMonth.of(-1, 1),
            noon.atZone(offset),
            ZoneId.of("UTC+1"),
            offset,
            Month.MARCH,
            DayOfWeek.MONDAY),
        new Others("", Value.BOTTOM, null, null, null, null, new BitSet(), Colour.RED),
        new Others(
            "ß€\ud83d\ude00\0",
            Value.of("v"),
            new UUID(-1, 2),
            URI.create("a:b"),
            Locale.GERMANY,
            Currency.getInstance("EUR"),
            BitSet.valueOf(new long[] {258}),
            Colour.BLUE),
        new Containers(null, null, null, null, null, null, null, null, null),
        new Containers(
            new ArrayList<>(Arrays.asList(1, null)),
            Set.of("b", "a", "aa"),
            new EnumMap<>(Map.of(Colour.BLUE, ring, Colour.RED, new Dot())),
            new ArrayDeque<>(List.of(2L, 1L)),
            new TreeMap<>(Map.of("k", List.of(1.0), "", List.of())),
            EnumSet.of(Colour.BLUE),
            Optional.empty(),
            Optional.of(Optional.of(Blank.BLANK)),
            List.of(Optional.of(1), Optional.empty())),
        new Named(1, 2, 3, true, 4, 5),
        new Wrapper("x".repeat(23)),
        new Wrapper("x".repeat(3_996)),
        new Wrapper("€".repeat(3_997)),
        new Wrapper("x" + "\ud83d\ude00".repeat(5_000)),
        new Checked(List.of("n"), 1),
        new Generics(new Generic<>(1L, List.of(2L)), new Generic<>(ring, List.of(new Dot()))),
        new Converted(new Money(5), List.of(new Money(-5))),
        new Dot(),
        ring,
        mutable,
        cyclic,
        new Empty(),
        new Plain(1, null),
        Colour.BLUE,
        Month.MAY,
        7,
        7L,
        (short) 7,
        (byte) 7,
        7.5,
        7.5f,
        true,
        'c',
        "text",
        new byte[9_000],
        new int[] {1},
        new String[] {"a"},
        new Overloaded("a", 0),
        new Single(1),
        new Swapped(1, "b", 2, 3, 4),
        new Walked(List.of(1)),
        new Hollow(),
        new Bean(),
        nested(32));
  }

  @Test
  void bytesAndVerdictsStayTheSame() throws IOException {
    try (InputStream stored = getClass().getResourceAsStream("stored-bytes.txt")) {
      assertThat(lines((input, verdict) -> {}))
          .containsExactlyElementsOf(new String(stored.readAllBytes(), UTF_8).lines().toList());
    }
  }

  record Touch() implements Command<Empty, Void> {
    @Override
    public Void applyTo(Empty state) {
      return null;
    }
  }

  /** Replicas compare these hashes to name the field in which they differ. */
  @Test
  void theHashesOfFieldsStayTheSame() {
    Schema schema =
        new Schema(
            new Schema.Declared(
                Empty::new,
                List.of(Touch.class),
                Map.of(),
                Map.of(),
                List.of(),
                List.of(),
                null,
                0,
                false));
    // {b: no bytes, s: "", z: true}
    byte[] state = HEX.parseHex("8201bf616240617360617af5ff");
    assertThat(schema.fieldHashes(new ByteArrayInputStream(state)))
        .isEqualTo(
            Map.of("Empty.b", 319_180_525L, "Empty.s", 867_942_451L, "Empty.z", 2_497_849_400L));
  }

  /** For each sample and codec: its bytes, and a checksum of the verdicts on other bytes. */
  static List<String> lines(BiConsumer<String, String> observer) {
    List<String> lines = new ArrayList<>();
    for (Object sample : samples()) {
      Class<?> type = sample instanceof Enum<?> one ? one.getDeclaringClass() : sample.getClass();
      for (boolean isState : List.of(false, true)) {
        String name = type.getSimpleName() + (isState ? " state " : " message ");
        Codec codec = isState ? CODECS.state(Types.of(type)) : CODECS.message(Types.of(type), name);
        if (!isState && sample instanceof Mutable mutable && mutable.self != null) {
          continue; // A message has no cycles.
        }
        byte[] bytes = codec.encode(Value.EMPTY, sample).toBytes();
        CRC32C verdicts = new CRC32C();
        for (String input : inputs(type, bytes)) {
          String verdict = verdict(codec, HEX.parseHex(input), isState);
          observer.accept(name + input, verdict);
          verdicts.update((verdict + "\n").getBytes(UTF_8));
        }
        lines.add(name + shown(bytes) + " " + Long.toHexString(verdicts.getValue()));
      }
    }
    return lines;
  }

  /** The bytes, each item as the whole and as each field, and damaged copies of the bytes. */
  private static List<String> inputs(Class<?> type, byte[] bytes) {
    String valid = HEX.formatHex(bytes);
    List<String> inputs = new ArrayList<>(List.of(valid, "", valid + "00", valid + "ff"));
    inputs.addAll(ITEMS);
    if (type.getEnclosingClass() == StoredBytesTest.class && !type.isEnum()) {
      for (String field :
          Arrays.stream(type.getDeclaredFields())
              .filter(each -> !each.isSynthetic())
              .map(each -> Types.name(each, each.getName()))
              .sorted()
              .toList()) {
        String key =
            HEX.toHexDigits((byte) (0x60 + field.length())) + HEX.formatHex(field.getBytes(UTF_8));
        ITEMS.forEach(item -> inputs.add("a1" + key + item));
        inputs.add("a2" + key + "f6" + key + "f6");
        inputs.add("a1c1" + key + "f6");
      }
    }
    Random random = new Random(1);
    for (int i = 0; i < DAMAGES && bytes.length < 1_000; i++) {
      int at = 2 * random.nextInt(bytes.length);
      String other =
          switch (random.nextInt(3)) {
            case 0 -> HEX.toHexDigits((byte) (bytes[at / 2] ^ (1 << random.nextInt(8))));
            case 1 -> ITEMS.get(random.nextInt(ITEMS.size()));
            default -> "";
          };
      inputs.add(valid.substring(0, at) + other + valid.substring(at + 2));
    }
    return inputs;
  }

  /** The bytes of the value that an input gives, or its refusal. States come from streams. */
  private static String verdict(Codec codec, byte[] input, boolean isState) {
    try {
      Object value =
          isState
              ? codec.decode(() -> new ByteArrayInputStream(input))
              : codec.decode(Value.of(input));
      return shown(codec.encode(Value.EMPTY, value).toBytes());
    } catch (IllegalArgumentException refused) {
      return "refused";
    }
  }

  private static String shown(byte[] bytes) {
    CRC32C sum = new CRC32C();
    sum.update(bytes);
    return bytes.length <= 400
        ? HEX.formatHex(bytes)
        : bytes.length + "/" + Long.toHexString(sum.getValue());
  }
}
