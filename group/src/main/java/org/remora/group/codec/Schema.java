package org.remora.group.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Removed;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.util.ClassUtil;

/**
 * The codecs of one service. A command or query is the CBOR array {@code [1, name, fields]}, a
 * snapshot is {@code [1, state]}, and a result is its value alone. The 1 is the version of this
 * format. Thread-safe; all methods throw {@link IllegalArgumentException} for what they refuse.
 */
public final class Schema {
  private static final byte VERSION = 1;
  private static final byte ARRAY_OF_TWO = (byte) 0x82;
  private static final byte ARRAY_OF_THREE = (byte) 0x83;
  private static final Value STATE_HEADER = Value.of(new byte[] {ARRAY_OF_TWO, VERSION});

  /** CBOR's first byte of a text of up to 23 bytes, without its length; and of one up to 255. */
  private static final int SHORT_TEXT = 0x60;

  private static final int TEXT = 0x78;

  /** Names of roots in a {@link Shape}. */
  static final String STATE = "state";

  private static final String REQUEST = "request ";
  private static final String ANSWER = "answer ";
  private static final String RESULT = "result ";
  private static final String WHEN_FULL = "when-full ";
  private static final String EVENT_BYTES = "event-bytes ";
  private static final String UNDO = "undo commands";

  /** The heap that an element of a collection takes, besides its encoding. Never change it. */
  private static final int ITEM_BYTES = 96;

  /** The same without the element's own objects: an entry of a map. Never change it. */
  private static final int ENTRY_BYTES = 48;

  /** Lets a generator copy byte strings, which Jackson passes to the context as objects. */
  private static final ObjectWriteContext WITH_BYTES =
      new ObjectWriteContext.Base() {
        @Override
        public void writeValue(JsonGenerator out, Object value) {
          out.writeBinary((byte[]) value);
        }
      };

  private final Map<Class<?>, Kind> byClass = new HashMap<>();
  private final Map<Value, Kind> byHeader = new HashMap<>();
  private final List<RefusalCodec> refusals;
  private final EventCodec events;
  private final Declared program;
  private final Codec.Factory codecs;
  private final Codec state;
  private final Class<?> stateClass;
  private final String stateName;
  private final Value initial;
  private final JavaType stateType;

  /** All that this program can read, and that without its {@link Removed} parts. */
  private final Shape shape;

  private final Shape current;
  private final boolean hasRemovals;

  /**
   * What a program declares about its types.
   *
   * @param states makes the initial state; null if the state is a database, which is not encoded
   * @param part a class inside the state that some requests are for; else null
   * @param eventBytes the size of the kept events; 0 for the default
   * @param undoes whether the state is tested after each command
   */
  public record Declared(
      @Nullable Supplier<?> states,
      List<Class<?>> requests,
      Map<String, Comparator<?>> comparators,
      Map<Class<?>, Conversion> conversions,
      List<Class<? extends RuntimeException>> refusals,
      List<Class<?>> events,
      @Nullable Class<?> part,
      int eventBytes,
      boolean undoes) {}

  /** A class of commands or queries. */
  public record Kind(String name, Value header, Codec fields, Codec result, boolean isForPart) {}

  /** A decoded command or query. */
  public record Request(Kind kind, Object value) {}

  /** Checks all types, and that the initial state can be restored. */
  public Schema(Declared program) {
    this(program, List.of());
  }

  private Schema(Declared program, List<JacksonModule> modules) {
    this.program = program;
    Supplier<?> states = program.states == null ? () -> "" : program.states;
    Object first = Objects.requireNonNull(states.get(), "the initial state is null");
    codecs = new Codec.Factory(program.comparators, program.conversions, modules);
    SortedMap<String, JavaType> roots = new TreeMap<>();
    Map<String, JavaType> types = new TreeMap<>();
    program.requests.forEach(type -> Types.addSubtypes(Types.of(type), types));
    JavaType declared = null;
    for (Map.Entry<String, JavaType> named : types.entrySet()) {
      String name = named.getKey();
      JavaType type = named.getValue();
      JavaType[] stateAndResult = argumentsOf(type);
      boolean isForPart = stateAndResult[0].getRawClass() == program.part;
      if (!isForPart
          && ((program.states != null && !stateAndResult[0].getRawClass().isInstance(first))
              || (declared != null && !declared.equals(stateAndResult[0])))) {
        throw new IllegalArgumentException(
            name
                + " is for a state of the type "
                + stateAndResult[0].toCanonical()
                + ", but this service has "
                + (declared == null ? first.getClass().getName() : declared.toCanonical()));
      }
      declared = isForPart ? declared : stateAndResult[0];
      Codec result = codecs.message(stateAndResult[1], "the result of " + name);
      Kind kind = new Kind(name, header(name), codecs.message(type, name), result, isForPart);
      byClass.put(type.getRawClass(), kind);
      byHeader.put(kind.header(), kind);
      roots.put(REQUEST + name, type);
      roots.put((type.isTypeOrSubTypeOf(Query.class) ? ANSWER : RESULT) + name, stateAndResult[1]);
    }
    if (declared == null) {
      throw new IllegalArgumentException("pass the classes of the commands to Service.of");
    }
    stateClass = declared.getRawClass();
    stateType =
        program.states == null
            ? Types.of(String.class)
            : declared.isContainerType() ? declared : Types.narrow(declared, first.getClass());
    state = codecs.state(stateType);
    stateName = stateType.getRawClass().getSimpleName();
    roots.put(STATE, stateType);
    refusals =
        program.refusals.stream().map(type -> new RefusalCodec(type, codecs, roots)).toList();
    events = new EventCodec(program.events, codecs, roots);
    if (program.eventBytes > 0) {
      roots.put(EVENT_BYTES + program.eventBytes, Types.of(String.class));
    }
    if (program.undoes) {
      roots.put(UNDO, Types.of(String.class));
    }
    shape = new Shape(roots, program, part -> true);
    current = withoutRemoved(roots, types);
    hasRemovals = !current.encode().equals(shape.encode());
    // Without its added fields, the initial state need not be valid. Nobody uses it then.
    initial = modules.isEmpty() ? tested(encodeState(first)) : Value.EMPTY;
    if (modules.isEmpty() && !initial.equals(encodeState(states.get()))) {
      throw new IllegalArgumentException(
          "two initial states differ; a clock or a random number must come in a command");
    }
  }

  private Shape withoutRemoved(SortedMap<String, JavaType> roots, Map<String, JavaType> requests) {
    SortedMap<String, JavaType> kept = new TreeMap<>(roots);
    requests.forEach((name, type) -> {
      if (Types.isRemoved(type.getRawClass())) {
        Stream.of(REQUEST, RESULT, ANSWER).forEach(kind -> kept.remove(kind + name));
      }
    });
    Shape rest = new Shape(kept, program, part -> !Types.isRemoved(part));
    Optional<String> read =
        shape.fieldAddedTo(rest, root -> !root.equals(STATE) && !root.startsWith(REQUEST), false);
    if (read.isPresent()) {
      throw new IllegalArgumentException(
          read.get()
              + " cannot be @Removed: it is part of a result, an event or a refusal, and an older client would read it as null or 0. Remove the whole request, and add one with another name");
    }
    Optional<String> emitted = rest.lacks(shape, root -> root.startsWith(EventCodec.ROOT));
    if (emitted.isPresent()) {
      throw new IllegalArgumentException(
          emitted.get() + " cannot be @Removed: kept events may hold it");
    }
    return rest;
  }

  /**
   * Whether a shape from before the feature {@code undo} lets a kind run when the state is full.
   */
  public static boolean runsWhenFull(Shape known, Kind kind) {
    return known.has(WHEN_FULL + kind.name());
  }

  /** The size of the kept events, if a shape sets one. */
  public static Optional<Integer> eventBytes(Shape known) {
    return known.roots().stream()
        .filter(root -> root.startsWith(EVENT_BYTES))
        .map(root -> Integer.valueOf(root.substring(EVENT_BYTES.length())))
        .findFirst();
  }

  /** Whether a shape asks for a test of the state after each command. */
  public static boolean undoes(Shape known) {
    return known.has(UNDO);
  }

  /** The class of the state, as the requests declare it. */
  public Class<?> stateClass() {
    return stateClass;
  }

  /** The names that this program wants its group to have. */
  public Shape shape() {
    return current;
  }

  /** Whether it can also read parts that are {@link Removed}. */
  public boolean hasRemovals() {
    return hasRemovals;
  }

  /** Refuses a state that holds a {@link Removed} constant or subtype. */
  public void checkRemovals(Object value) {
    if (hasRemovals) {
      var _ = codecsWith(new RemovedValues()).state(stateType).weigh(value, _ -> 0);
    }
  }

  /**
   * A difference from another shape that would make replicas differ, unless a new version keeps it
   * from them until the switch.
   */
  public Optional<String> needsVersion(Shape other) {
    return current
        .fieldAddedTo(other, root -> !root.startsWith(REQUEST), false)
        .map(field -> "adds " + field)
        .or(() ->
            current
                .lacks(
                    other, root -> !isSetting(root) && (shape.has(root) || !isOfQuery(other, root)))
                .map(part -> "lacks " + part));
  }

  /**
   * A field of a request's result that stands where another shape has one that this program lacks.
   * The reader would skip that one, and take its own for null or 0.
   *
   * @param name that of the request; null for the events
   */
  public Optional<String> renamedIn(Shape other, @Nullable String name) {
    return shape.fieldAddedTo(
        other,
        root ->
            name == null
                ? root.startsWith(EventCodec.ROOT)
                : root.equals(RESULT + name) || root.equals(ANSWER + name),
        true);
  }

  /** As {@link Shape#sortedUnlike}. */
  public Optional<String> sortedUnlike(Shape other) {
    return shape.sortedUnlike(other);
  }

  private static boolean isSetting(String root) {
    return root.startsWith(WHEN_FULL) || root.startsWith(EVENT_BYTES) || root.equals(UNDO);
  }

  private static boolean isOfQuery(Shape shape, String root) {
    return shape.has(ANSWER + root.substring(root.indexOf(' ') + 1));
  }

  /** This schema with the classes of another loader. Its functions stay those of this one. */
  public Schema in(ClassLoader loader) {
    TypeFactory types = Types.FACTORY.withClassLoader(loader);
    UnaryOperator<Class<?>> same =
        type -> types.constructFromCanonical(type.getName()).getRawClass();
    Codec first = codecs.state(types.constructFromCanonical(stateType.toCanonical()));
    Value bytes = initial.slice(STATE_HEADER.length(), initial.length() - STATE_HEADER.length());
    return new Schema(
        new Declared(
            () -> Objects.requireNonNull(first.decode(bytes)),
            program.requests.stream().map(same).toList(),
            program.comparators,
            program.conversions,
            program.refusals.stream()
                .map(same)
                .<Class<? extends RuntimeException>>map(
                    type -> type.asSubclass(RuntimeException.class))
                .toList(),
            program.events.stream().map(same).toList(),
            program.part,
            program.eventBytes,
            program.undoes));
  }

  /** The classes of the state and of the requests. */
  public List<Class<?>> classes() {
    return Stream.concat(program.requests.stream(), Stream.of(stateClass)).toList();
  }

  /** The classes of the commands. */
  public List<Class<?>> commandClasses() {
    return byClass.keySet().stream()
        .filter(Command.class::isAssignableFrom)
        .sorted(Comparator.comparing(Class::getName))
        .toList();
  }

  /** Whether a state that this schema has restored had a map that a mere {@code get} changes. */
  public boolean hasAccessOrder() {
    return state.hasAccessOrder;
  }

  /** The codec of this program's events. */
  public EventCodec events() {
    return events;
  }

  /** Whether any command takes a context. */
  public boolean usesContext() {
    return byClass.keySet().stream().anyMatch(Command.InContext.class::isAssignableFrom);
  }

  /** This schema for a group with an earlier shape; see {@link AddedFields}. */
  public Schema within(Shape earlier, boolean drops) {
    AddedFields added = new AddedFields(shape.fieldsAddedTo(earlier), drops, codecs);
    return new Schema(program, List.of(new SimpleModule().setSerializerModifier(added)));
  }

  /**
   * A part of another shape that this program lacks: of its state and events, and if asked for, of
   * its commands and queries. The answers of the queries that both have always count, because the
   * reader would take a missing part for null or 0.
   */
  public Optional<String> lacks(Shape other, boolean commands, boolean queries) {
    return shape.lacks(
        other,
        root ->
            root.equals(STATE)
                || root.startsWith(EventCodec.ROOT)
                || (root.startsWith(ANSWER) && shape.has(root))
                || (!isSetting(root) && (isOfQuery(other, root) ? queries : commands)));
  }

  /**
   * A class whose constructor lets an added field refer to the value of an older one. A restore
   * replaces that value, so the added field would keep a discarded one.
   */
  public Optional<String> aliasing(Shape earlier) {
    Map<Class<?>, Set<String>> added = shape.fieldsAddedTo(earlier);
    return added.keySet().stream()
        .filter(type -> !type.isRecord() && type.getTypeParameters().length == 0)
        .filter(type -> losesAlias(type, added.getOrDefault(type, Set.of())))
        .map(Class::getSimpleName)
        .sorted()
        .findFirst();
  }

  private Codec.Factory codecsWith(ValueSerializerModifier modifier) {
    SimpleModule module = new SimpleModule().setSerializerModifier(modifier);
    return new Codec.Factory(program.comparators, program.conversions, List.of(module));
  }

  private boolean losesAlias(Class<?> type, Set<String> added) {
    if (added.isEmpty()) {
      return false;
    }
    AddedFields without = new AddedFields(Map.of(type, added), true, codecs);
    Codec earlier = codecsWith(without).state(Types.of(type));
    Codec whole = codecs.state(Types.of(type));
    try {
      Object fresh = ClassUtil.createInstance(type, true);
      Object restored = whole.decode(earlier.encode(Value.EMPTY, fresh));
      return !whole.encode(Value.EMPTY, fresh).equals(whole.encode(Value.EMPTY, restored));
    } catch (IllegalArgumentException incomplete) {
      return false; // A constructor that only serves decoding need not make a valid object.
    }
  }

  /** Whether a request is whole, and has a name that this program does not know. */
  public boolean isOfAnotherProgram(Value request) {
    try {
      return looksLikeRequest(request)
          && (request.byteAt(1) != VERSION || unknownIn(shape, request) != null);
    } catch (IllegalArgumentException malformed) {
      return false;
    }
  }

  /** Whether a request is a query in a shape. */
  public static boolean isQuery(Shape known, Value request) {
    return known.has(ANSWER + nameOf(request));
  }

  /** The part of a request that a shape lacks, as text for users; null if there is none. */
  public static @Nullable String unknownIn(Shape known, Value request) {
    String name = nameOf(request);
    int end = headerBytes(request);
    String unknown = known.unknownIn(REQUEST + name, request.slice(end, request.length() - end));
    return unknown == null
        ? null
        : Codec.printable(known.has(REQUEST + name) ? name + " with " + unknown : name);
  }

  /** The result that carries an exception to the sender; null if the group has no such refusal. */
  public @Nullable Value refusal(RuntimeException thrown, Shape known) {
    return refusals.stream()
        .filter(codec -> codec.type == thrown.getClass() && known.has(codec.name))
        .findFirst()
        .map(codec -> codec.encode(thrown, known))
        .orElse(null);
  }

  private static JavaType[] argumentsOf(JavaType request) {
    JavaType command = request.findSuperType(Command.class);
    JavaType query = request.findSuperType(Query.class);
    if ((command == null) == (query == null)) {
      throw new IllegalArgumentException(
          request.getRawClass().getName() + " must implement either Command or Query");
    }
    JavaType found = command == null ? query : command;
    return new JavaType[] {found.containedTypeOrUnknown(0), found.containedTypeOrUnknown(1)};
  }

  private static Value header(String name) {
    byte[] text = name.getBytes(UTF_8);
    if (text.length > 255) {
      throw new IllegalArgumentException("a name may have at most 255 bytes: " + name);
    }
    ValueWriter out = new ValueWriter().putByte(ARRAY_OF_THREE).putByte(VERSION);
    if (SHORT_TEXT + text.length < TEXT) {
      out.putByte(SHORT_TEXT + text.length);
    } else {
      out.putByte(TEXT).putByte(text.length);
    }
    return out.putBytes(Value.of(text)).toValue();
  }

  /** The bytes of a command or query. Refuses one that a replica would decode as another. */
  public Value encode(Object request) {
    Kind kind = kindOf(request);
    Value flat = kind.fields().encodeIfStable(kind.header(), request);
    if (flat != null) {
      return flat;
    }
    Value bytes = kind.fields().encode(kind.header(), request);
    if (!bytes.equals(kind.fields().encode(kind.header(), decode(bytes).value()))) {
      throw new IllegalArgumentException(
          kind.name() + " changes when it is decoded; its constructor must keep its own values");
    }
    return bytes;
  }

  /** Decodes the result of a command or query, or throws its typed refusal. */
  public @Nullable Object result(Object request, Value bytes) {
    RefusalCodec.throwIfRefusal(bytes, refusals);
    return kindOf(request).result().decodeNewer(bytes);
  }

  private Kind kindOf(Object request) {
    Class<?> type = request instanceof Enum<?> one ? one.getDeclaringClass() : request.getClass();
    Kind kind = byClass.get(type);
    if (kind == null) {
      throw undeclared(type);
    }
    return kind;
  }

  private static IllegalArgumentException undeclared(Class<?> type) {
    return new IllegalArgumentException(
        type.getName() + " is not part of this service; pass its class to Service.of");
  }

  /** Whether a result is a typed refusal. */
  public static boolean isRefusal(Value result) {
    return RefusalCodec.isRefusal(result);
  }

  /** Whether bytes begin as a request of any service, in any version of the format. */
  private static boolean looksLikeRequest(Value bytes) {
    return bytes.length() > 3 && bytes.byteAt(0) == ARRAY_OF_THREE;
  }

  private static int headerBytes(Value bytes) {
    if (!looksLikeRequest(bytes)) {
      throw new IllegalArgumentException("these bytes do not come from Service.encode");
    }
    checkVersion(bytes);
    int first = Byte.toUnsignedInt(bytes.byteAt(2));
    int from = first == TEXT ? 4 : 3;
    int end = from + (first == TEXT ? Byte.toUnsignedInt(bytes.byteAt(3)) : first - SHORT_TEXT);
    if (end < from || end > bytes.length()) {
      throw new IllegalArgumentException("the name of the request is malformed");
    }
    if (first > TEXT || (first == TEXT && SHORT_TEXT + end - from < TEXT)) {
      throw new IllegalArgumentException("the length of the request's name is malformed");
    }
    return end;
  }

  /** The name in the bytes of a request. */
  public static String nameOf(Value request) {
    int end = headerBytes(request);
    int from = request.byteAt(2) == TEXT ? 4 : 3;
    return request.slice(from, end - from).asText();
  }

  /** Decodes a command or query. Any input is safe. */
  public Request decode(Value bytes) {
    int end = headerBytes(bytes);
    Kind kind = byHeader.get(bytes.slice(0, end));
    if (kind == null) {
      throw new IllegalArgumentException("this program has no " + Codec.printable(nameOf(bytes)));
    }
    Object value = kind.fields().decode(bytes.slice(end, bytes.length() - end));
    if (value == null) {
      throw new IllegalArgumentException("the fields of " + kind.name() + " are missing");
    }
    return new Request(kind, value);
  }

  /**
   * Decodes a request of single values that has only this program's names, in the spelling of
   * {@link #encode}; null for all other requests. It refuses a malformed header as {@link #decode}
   * does.
   */
  public @Nullable Request decodeIfFlat(Value bytes) {
    int end = headerBytes(bytes);
    Kind kind = byHeader.get(bytes.slice(0, end));
    Object value =
        kind == null ? null : kind.fields().decodeIfFlat(bytes.slice(end, bytes.length() - end));
    return kind == null || value == null ? null : new Request(kind, value);
  }

  private static void checkVersion(Value bytes) {
    if (bytes.byteAt(1) != VERSION) {
      throw new IllegalArgumentException(
          "the format has version " + bytes.byteAt(1) + ", but this Remora reads " + VERSION);
    }
  }

  /** The bytes of the initial state. */
  public Value initial() {
    return initial;
  }

  /** The bytes of a state, not yet {@linkplain #tested tested}. */
  public Value encodeState(Object value) {
    return state.encode(STATE_HEADER, value);
  }

  /**
   * As {@link #encodeState(Object)}, in the way of {@link Codec#encode(Value, Object, Supplier)}.
   */
  public void encodeState(Object value, Supplier<OutputStream> target) {
    state.encode(STATE_HEADER, value, target);
  }

  /** As {@link #encodeState(Object)}, in the way of {@link Codec#encodeIfSmall}. */
  public @Nullable Value encodeSmallState(Object value, int bytesMax, long itemsMax) {
    return state.encodeIfSmall(STATE_HEADER, value, bytesMax, itemsMax);
  }

  /** An estimate of the heap that a state takes. It follows from the state alone. */
  public long heapBytes(Object value) {
    return state.weigh(value, out -> ENTRY_BYTES * out.items + out.objectBytes);
  }

  /** The estimate before the feature {@code undo}. It misses the objects inside an element. */
  public long heapBytesOfElements(Object value) {
    return state.weigh(value, out -> ITEM_BYTES * out.items);
  }

  /** Tests a large snapshot without a second state. It finds less than {@link #tested} does. */
  public void test(Supplier<InputStream> source) {
    state.decodeAndDiscard(() -> afterHeader(source.get()));
  }

  /** Restores a snapshot once. The log drops the commands before it, so it must be readable. */
  public Value tested(Value bytes) {
    Value again = encodeState(restore(bytes));
    if (!bytes.equals(again)) {
      throw new IllegalArgumentException(
          "the state changes when it is restored, in "
              + difference(bytes, again)
              + "; a record's constructor changes or copies a value, or a key was changed while it"
              + " was in a set, map or priority queue");
    }
    return bytes;
  }

  /** Decodes a state. */
  public Object restore(Value bytes) {
    return restore(() -> new ByteArrayInputStream(bytes.toBytes()));
  }

  /** Decodes a state from a source, which may be opened several times. */
  public Object restore(Supplier<InputStream> source) {
    return Objects.requireNonNull(state.decode(() -> afterHeader(source.get())), "no state");
  }

  private static InputStream afterHeader(InputStream in) {
    try {
      Value header = Value.of(in.readNBytes(STATE_HEADER.length()));
      if (header.length() < STATE_HEADER.length() || header.byteAt(0) != ARRAY_OF_TWO) {
        throw new IllegalArgumentException("the snapshot is not that of a Service");
      }
      checkVersion(header);
      return in;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A hash for each field of an encoded state, or for the whole if it has no fields. */
  public SortedMap<String, Long> fieldHashes(InputStream encoded) {
    TokenStreamFactory factory = Nesting.factory(Integer.MAX_VALUE); // Copying needs no stack.
    SortedMap<String, Long> hashes = new TreeMap<>();
    try (JsonParser in = factory.createParser(ObjectReadContext.empty(), afterHeader(encoded))) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        hashes.put(stateName, hash(in, factory));
        return hashes;
      }
      while (in.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = stateName + "." + in.currentName();
        in.nextToken();
        hashes.put(name, hash(in, factory));
      }
      return hashes;
    } catch (JacksonException e) {
      throw new IllegalArgumentException("the state is malformed", e);
    }
  }

  /** A field in which two encoded states differ. */
  public String difference(Value one, Value other) {
    Map<String, Long> first = fieldHashes(new ByteArrayInputStream(one.toBytes()));
    Map<String, Long> second = fieldHashes(new ByteArrayInputStream(other.toBytes()));
    return Stream.concat(first.keySet().stream(), second.keySet().stream())
        .filter(name -> !Objects.equals(first.get(name), second.get(name)))
        .findFirst()
        .orElse(stateName);
  }

  private static long hash(JsonParser in, TokenStreamFactory factory) {
    CRC32C crc = new CRC32C();
    try (JsonGenerator out =
        factory.createGenerator(
            WITH_BYTES, new CheckedOutputStream(OutputStream.nullOutputStream(), crc))) {
      out.copyCurrentStructure(in);
    }
    return crc.getValue();
  }
}
