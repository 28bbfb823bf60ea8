package org.remora.group.codec;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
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
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.util.ClassUtil;

/** The types without parts, and the forms of those that are not left to Jackson. */
final class Scalars {
  /** The limit on digits and scale in a message. Arithmetic on 1E+999999999 fills the heap. */
  private static final int DIGITS_MAX = 1000;

  private static final Map<Class<?>, Function<String, Object>> PARSERS =
      Map.ofEntries(
          Map.entry(BigInteger.class, BigInteger::new),
          Map.entry(BigDecimal.class, BigDecimal::new),
          Map.entry(UUID.class, UUID::fromString),
          Map.entry(Instant.class, Instant::parse),
          Map.entry(Duration.class, Duration::parse),
          Map.entry(LocalDate.class, LocalDate::parse),
          Map.entry(LocalTime.class, LocalTime::parse),
          Map.entry(LocalDateTime.class, LocalDateTime::parse),
          Map.entry(OffsetDateTime.class, OffsetDateTime::parse),
          Map.entry(OffsetTime.class, OffsetTime::parse),
          Map.entry(MonthDay.class, MonthDay::parse),
          Map.entry(Period.class, Period::parse),
          Map.entry(Year.class, text -> Year.of(Integer.parseInt(text))),
          Map.entry(YearMonth.class, Texts::yearMonth),
          Map.entry(ZonedDateTime.class, Texts::zoned),
          Map.entry(ZoneId.class, Texts::zone),
          Map.entry(ZoneOffset.class, ZoneOffset::of),
          Map.entry(Currency.class, Currency::getInstance),
          Map.entry(AtomicLong.class, text -> new AtomicLong(Long.parseLong(text))),
          Map.entry(AtomicInteger.class, text -> new AtomicInteger(Integer.parseInt(text))),
          Map.entry(AtomicBoolean.class, Texts::flag));

  /** None of these is written as a number, because a number is a reference in a state. */
  private static final Set<Class<?>> MUTABLE =
      Set.of(AtomicLong.class, AtomicInteger.class, AtomicBoolean.class, BitSet.class);

  private Scalars() {}

  static boolean contains(Class<?> type) {
    return ClassUtil.primitiveType(type) != null // a primitive, or its box
        || type == Void.class
        || Enum.class.isAssignableFrom(type)
        || form(type, true) != null;
  }

  static boolean isMutable(Class<?> type) {
    return MUTABLE.contains(type);
  }

  /** The form of a type; null if it has none here. */
  static @Nullable Form form(Class<?> type, boolean state) {
    Function<String, Object> parser = PARSERS.get(type);
    if (parser != null) {
      return new Parsed(parser, !state);
    }
    if (type == URI.class || type == Locale.class) {
      return new FreeText(type == URI.class ? URI::create : Texts::locale);
    }
    if (type == BitSet.class) {
      return new Bits();
    }
    if (type == char.class || type == Character.class) {
      return new FreeText(Scalars::letter);
    }
    return type == String.class ? new Text() : type == Value.class ? new Bytes() : null;
  }

  /** A value as a short text. */
  private record Parsed(Function<String, Object> parser, boolean bounded) implements Form {
    @Override
    public void write(Object value, Output out, SerializationContext provider) {
      String text = Texts.of(value);
      bound(text.length());
      bound(value instanceof BigDecimal number ? number.scale() : 0);
      out.writeString(text);
    }

    @Override
    public Object read(JsonParser in, DeserializationContext context) {
      Form.expect(JsonToken.VALUE_STRING, in.currentToken());
      bound(in.getStringLength());
      Object value = parser.apply(in.getString());
      bound(value instanceof BigDecimal number ? number.scale() : 0);
      return value;
    }

    private void bound(int digits) {
      if (bounded && (digits > DIGITS_MAX || digits < -DIGITS_MAX)) {
        throw new IllegalArgumentException("a number may have at most " + DIGITS_MAX + " digits");
      }
    }
  }

  /** A string as UTF-8. One with half of a surrogate pair has no UTF-8, and becomes UTF-16. */
  private record Text() implements Form {
    @Override
    public void write(Object value, Output out, SerializationContext provider) {
      String text = (String) value;
      if (isUnicode(text)) {
        out.writeString(text);
      } else {
        ByteBuffer bytes = ByteBuffer.allocate(2 * text.length());
        bytes.asCharBuffer().put(text);
        out.writeBinary(bytes.array());
      }
    }

    private static boolean isUnicode(String text) {
      for (int i = 0; i < text.length(); ) {
        int code = text.codePointAt(i);
        if (code >= Character.MIN_SURROGATE && code <= Character.MAX_SURROGATE) {
          return false;
        }
        i += Character.charCount(code);
      }
      return true;
    }

    @Override
    public Object read(JsonParser in, DeserializationContext context) {
      if (in.hasToken(JsonToken.VALUE_EMBEDDED_OBJECT)) {
        return ByteBuffer.wrap(in.getBinaryValue()).asCharBuffer().toString();
      }
      Form.expect(JsonToken.VALUE_STRING, in.currentToken());
      return in.getString();
    }
  }

  /** A character is written as a string. It may be half of a surrogate pair. */
  private static Character letter(String text) {
    if (text.length() != 1) {
      throw new IllegalArgumentException("expected one character, but found " + text.length());
    }
    return text.charAt(0);
  }

  /** A {@link Value} as its bytes, and ⊥ as {@code false}. */
  private record Bytes() implements Form {
    @Override
    public void write(Object value, Output out, SerializationContext provider) {
      if (((Value) value).isBottom()) {
        out.writeBoolean(false);
      } else {
        out.writeBinary(((Value) value).toBytes());
      }
    }

    @Override
    public Object read(JsonParser in, DeserializationContext context) {
      if (in.hasToken(JsonToken.VALUE_FALSE)) {
        return Value.BOTTOM;
      }
      Form.expect(JsonToken.VALUE_EMBEDDED_OBJECT, in.currentToken());
      return Value.of(in.getBinaryValue());
    }
  }

  /** A value as a text of any length and any characters. */
  record FreeText(Function<String, Object> parser) implements Form {
    @Override
    public void write(Object value, Output out, SerializationContext provider) {
      new Text().write(Texts.of(value), out, provider);
    }

    @Override
    public Object read(JsonParser in, DeserializationContext context) {
      return parser.apply((String) new Text().read(in, context));
    }
  }

  /** A {@link BitSet} as its bytes. */
  private record Bits() implements Form {
    @Override
    public void write(Object value, Output out, SerializationContext provider) {
      out.writeBinary(((BitSet) value).toByteArray());
    }

    @Override
    public Object read(JsonParser in, DeserializationContext context) {
      Form.expect(JsonToken.VALUE_EMBEDDED_OBJECT, in.currentToken());
      return BitSet.valueOf(in.getBinaryValue());
    }
  }
}
