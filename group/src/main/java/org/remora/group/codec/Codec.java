package org.remora.group.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.flat.FlatCodec;
import org.remora.memory.Value;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.SerializableString;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.sym.PropertyNameMatcher;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.dataformat.cbor.CBORMapper;
import tools.jackson.dataformat.cbor.CBORParser;

/**
 * Encodes and decodes the values of one declared type. The declared types alone determine which
 * classes are created: the bytes name no class. Thread-safe.
 */
public final class Codec {
  private static final int PROBLEM_CHARS_MAX = 400;

  private final JavaType type;
  private final boolean state;
  private final Nesting nesting;
  private final ObjectWriter writer;
  private final ObjectReader reader;
  private final ObjectReader skipping;

  /** Null if only Jackson can code the type. */
  private final @Nullable FlatCodec flat;

  /** Whether a decoded state has had a {@code LinkedHashMap} in access order. */
  volatile boolean hasAccessOrder;

  private Codec(ObjectMapper mapper, JavaType type, boolean state, @Nullable FlatCodec flat) {
    this.flat = flat;
    nesting = new Nesting(state);
    this.type = type;
    this.state = state;
    writer = mapper.writerFor(type);
    reader = mapper.readerFor(type);
    skipping = reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  }

  /** Creates the codecs of one service. */
  public static final class Factory {
    private final ObjectMapper messages;
    private final ObjectMapper states;
    private final Map<Class<?>, Conversion> conversions;
    private final boolean isModified;

    /** A factory for values whose sorted collections use these comparators, by name. */
    public Factory(Map<String, Comparator<?>> comparators) {
      this(comparators, Map.of(), List.of());
    }

    /** A factory with further types, by their declared classes, and further modules for Jackson. */
    public Factory(
        Map<String, Comparator<?>> comparators,
        Map<Class<?>, Conversion> conversions,
        List<JacksonModule> modules) {
      this.conversions = conversions;
      isModified = !modules.isEmpty();
      messages = mapper(false, comparators, conversions, modules);
      states = mapper(true, comparators, conversions, modules);
    }

    /**
     * The codec of a command, query or result. It keeps the contents of collections and their
     * order, but not their classes.
     *
     * @param where names the type in an error message
     * @throws IllegalArgumentException if values of the type cannot be encoded
     */
    public Codec message(JavaType type, String where) {
      Types.check(type, where, conversions);
      FlatCodec flat = isModified ? null : FlatCodec.of(messages, type, conversions.keySet());
      return new Codec(messages, type, false, flat);
    }

    /**
     * The codec of a state. It also keeps the classes of collections, and which references lead to
     * the same mutable object.
     *
     * @throws IllegalArgumentException if values of the type cannot be encoded
     */
    public Codec state(JavaType type) {
      Types.check(type, type.getRawClass().getSimpleName(), conversions);
      return new Codec(states, type, true, null);
    }
  }

  /** These settings decide the stored bytes, and which bytes are accepted. Never change one. */
  private static ObjectMapper mapper(
      boolean state,
      Map<String, Comparator<?>> comparators,
      Map<Class<?>, Conversion> conversions,
      List<JacksonModule> modules) {
    return CBORMapper.builder()
        .annotationIntrospector(new Names(conversions))
        .changeDefaultVisibility(
            all -> all.with(Visibility.NONE).withFieldVisibility(Visibility.ANY))
        .enable(
            MapperFeature.USE_STATIC_TYPING,
            MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS,
            MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .disable(
            MapperFeature.SORT_CREATOR_PROPERTIES_FIRST,
            MapperFeature.ALLOW_COERCION_OF_SCALARS,
            MapperFeature.INFER_PROPERTY_MUTATORS,
            MapperFeature.USE_GETTERS_AS_SETTERS,
            MapperFeature.DETECT_PARAMETER_NAMES,
            MapperFeature.FIX_FIELD_NAME_UPPER_CASE_PREFIX,
            MapperFeature.ALLOW_VOID_VALUED_PROPERTIES)
        .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
        .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
        .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
        .disable(SerializationFeature.FAIL_ON_SELF_REFERENCES) // Sharing handles cycles
        .enable(
            DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
            DeserializationFeature.FAIL_ON_IGNORED_PROPERTIES,
            DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        .disable(
            DeserializationFeature.ACCEPT_FLOAT_AS_INT,
            DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .addModule(new Forms(state, comparators, conversions))
        .addModules(modules)
        .build();
  }

  /**
   * Encodes a value after a header.
   *
   * @throws IllegalArgumentException if the value cannot be encoded; names the field
   */
  public Value encode(Value header, @Nullable Object value) {
    Value direct = flat == null ? null : flat.encode(header, value);
    if (direct != null) {
      return direct;
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(header.length() + 64);
    encode(
        header,
        value,
        () -> {
          bytes.reset();
          return bytes;
        });
    return Value.of(bytes.toByteArray());
  }

  /**
   * As {@link #encode(Value, Object)}, into a stream, which is then closed.
   *
   * @param target opens a stream for each attempt. Only the bytes of the last one count
   */
  public void encode(Value header, @Nullable Object value, Supplier<OutputStream> target) {
    try {
      encode(header, value, target, Long.MAX_VALUE);
    } catch (JacksonException | IllegalArgumentException e) {
      throw problem(e);
    }
  }

  /**
   * As {@link #encode(Value, Object)}, with bounded work.
   *
   * @return null if the value has more bytes, or if its collections have more elements together
   */
  public @Nullable Value encodeIfSmall(Value header, Object value, int bytesMax, long itemsMax) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      encode(header, value, () -> TooLarge.beyond(bytesMax, bytes), itemsMax);
      return Value.of(bytes.toByteArray());
    } catch (RuntimeException e) {
      if (TooLarge.caused(e)) {
        return null;
      }
      throw problem(e);
    }
  }

  /** The bytes of a value's encoding, plus a number that follows from the counts of its output. */
  long weigh(Object value, ToLongFunction<Output> further) {
    Counter counter = new Counter();
    try {
      Output out = encode(Value.EMPTY, value, counter::reset, Long.MAX_VALUE);
      return counter.bytes + further.applyAsLong(out);
    } catch (RuntimeException e) {
      throw problem(e);
    }
  }

  private static final class Counter extends OutputStream {
    long bytes;

    Counter reset() {
      bytes = 0;
      return this;
    }

    @Override
    public void write(int oneByte) {
      bytes++;
    }

    @Override
    public void write(byte[] source, int from, int length) {
      bytes += length;
    }
  }

  /** Returns the output that has written the bytes. */
  private Output encode(
      Value header, @Nullable Object value, Supplier<OutputStream> target, long itemsMax) {
    return nesting.run(factory -> {
      try {
        return write(value, new Output(factory, begin(header, target), state, itemsMax));
      } catch (RuntimeException e) {
        if (!Survey.Needed.caused(e)) {
          throw e;
        }
        Survey survey = new Survey();
        Output surveyed = new Output(factory, survey, true, itemsMax);
        write(value, surveyed);
        return write(value, new Output(surveyed, survey, begin(header, target)));
      }
    });
  }

  private static OutputStream begin(Value header, Supplier<OutputStream> target) {
    OutputStream bytes = target.get();
    try {
      bytes.write(header.toBytes());
    } catch (IOException e) {
      throw JacksonIOException.construct(e);
    }
    return bytes;
  }

  private Output write(@Nullable Object value, Output out) {
    try (out) {
      writer.writeValue(out, value);
    } catch (RuntimeException e) {
      // Jackson wraps only the failures in fields, and not those of the value as a whole.
      throw e instanceof JacksonException ? e : new IllegalArgumentException(e.getMessage(), e);
    }
    out.checkDetached();
    return out;
  }

  /**
   * Decodes a value. Any message is safe: time and memory are bounded by its length. A state also
   * takes the time to hash its keys, whose parts may be shared.
   *
   * @throws IllegalArgumentException if the bytes are no value of the type; names the field
   */
  public @Nullable Object decode(Value bytes) {
    return decode(bytes, reader);
  }

  /** As {@link #decode(Value)}, for a message. It skips the fields that this program lacks. */
  @Nullable Object decodeNewer(Value bytes) {
    return decode(bytes, skipping);
  }

  private @Nullable Object decode(Value bytes, ObjectReader ofMessages) {
    Object direct = flat == null ? FlatCodec.OTHER : flat.decode(bytes);
    return FlatCodec.OTHER.equals(direct)
        ? decode(
            factory -> factory.createParser(ObjectReadContext.empty(), bytes.toBytes()),
            ofMessages,
            false)
        : direct;
  }

  /** Encodes a flat record that decoding would not change; null for all other values. */
  @Nullable Value encodeIfStable(Value header, Object value) {
    return flat != null && flat.isKeptByConstructor(value) ? flat.encode(header, value) : null;
  }

  /** Decodes a flat value in the spelling of {@link #encode}; null for all other bytes. */
  @Nullable Object decodeIfFlat(Value bytes) {
    Object direct = flat == null ? null : flat.decode(bytes);
    return FlatCodec.OTHER.equals(direct) ? null : direct;
  }

  /** As {@link #decode(Value)}. A state that is deep or has cycles opens its source repeatedly. */
  public @Nullable Object decode(Supplier<InputStream> source) {
    return decode(
        factory -> factory.createParser(ObjectReadContext.empty(), source.get()), reader, false);
  }

  private @Nullable Object decode(
      Nesting.Job<JsonParser> open, ObjectReader ofMessages, boolean discards) {
    try {
      return nesting
          .run(factory ->
              Optional.ofNullable(
                  state ? readState(factory, open, discards) : read(ofMessages, open.run(factory))))
          .orElse(null);
    } catch (RuntimeException e) {
      throw problem(e);
    }
  }

  /**
   * Decodes a state in little memory, only to find failures; see {@link Reading}.
   *
   * @throws IllegalArgumentException only if {@link #decode(Value)} would
   */
  public void decodeAndDiscard(Supplier<InputStream> source) {
    var _ =
        decode(
            factory -> factory.createParser(ObjectReadContext.empty(), source.get()), reader, true);
  }

  private @Nullable Object readState(
      TokenStreamFactory factory, Nesting.Job<JsonParser> open, boolean discards) {
    Reading.Pass pass =
        each -> {
          Object value = read(reader.withAttribute(Reading.class, each), open.run(factory));
          if (each.hasAccessOrder) {
            hasAccessOrder = true;
          }
          return value;
        };
    try {
      return discards ? pass.run(Reading.discarding()) : Reading.complete(pass);
    } catch (StackOverflowError e) {
      // Nesting bounds the codec's own recursion, but not that of a key that contains itself.
      throw new IllegalArgumentException("hashing or comparing a key overflows the stack", e);
    }
  }

  private static @Nullable Object read(ObjectReader reader, JsonParser parser) {
    try (JsonParser in = new WithoutTags(parser)) {
      return reader.readValue(in);
    }
  }

  /**
   * Refuses CBOR's tags. One of them repeats an earlier string, so few bytes could fill the heap.
   */
  private static final class WithoutTags extends JsonParserDelegate {
    WithoutTags(JsonParser parser) {
      super(parser);
    }

    @Override
    public @Nullable JsonToken nextToken() {
      JsonToken token = super.nextToken();
      if (((CBORParser) delegate).getCurrentTag() != -1) {
        throw new IllegalArgumentException("CBOR tags are not allowed");
      }
      return token;
    }

    // The superclass would pass these on to the parser, without the check.

    @Override
    public @Nullable String nextName() {
      return nextToken() == JsonToken.PROPERTY_NAME ? currentName() : null;
    }

    @Override
    public boolean nextName(SerializableString name) {
      return name.getValue().equals(nextName());
    }

    @Override
    public int nextNameMatch(PropertyNameMatcher matcher) {
      nextToken();
      return currentNameMatch(matcher);
    }
  }

  private IllegalArgumentException problem(Exception e) {
    String path = type.getRawClass().getSimpleName();
    if (e instanceof JacksonException mapping) {
      path +=
          mapping.getPath().stream()
              .map(JacksonException.Reference::getPropertyName)
              .filter(Objects::nonNull)
              .limit(8)
              .map(name -> "." + name)
              .collect(Collectors.joining());
    }
    String why =
        e instanceof UnrecognizedPropertyException
            ? "this program has no such field"
            : e instanceof JacksonException json ? json.getOriginalMessage() : e.getMessage();
    return refusal(printable(path + ": " + why), e);
  }

  /**
   * Jackson's exception is no cause: an {@code IOException} in it would pass for a failed database.
   */
  static IllegalArgumentException refusal(String why, Exception ofJackson) {
    IllegalArgumentException refusal = new IllegalArgumentException(why);
    refusal.addSuppressed(ofJackson);
    return refusal;
  }

  /** Text from the input, made safe for one line of a log. */
  public static String printable(String text) {
    String cut =
        text.length() > PROBLEM_CHARS_MAX ? text.substring(0, PROBLEM_CHARS_MAX) + "..." : text;
    return cut.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", "?");
  }
}
