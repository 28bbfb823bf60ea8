package org.remora.group.codec;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.databind.JavaType;

/**
 * The names that a program knows: its requests and events, and all fields, subtypes and enum
 * constants that they or the state can hold. A group agrees on one shape, so members with different
 * programs accept the same commands and write the same bytes. Types are matched by their paths from
 * the roots, never by the names of their classes. Immutable.
 */
public final class Shape {
  private static final Nesting MESSAGES = new Nesting(false);
  private static final String KEY = "key";
  private static final String VALUE = "value";
  private static final String COMPARATOR = "comparator";
  private static final int ROOTS = 0;
  private static final int PLAIN = 1;

  /** The encoding has these names. */
  private enum Kind {
    SCALAR,
    FIELDS,
    SUBTYPES,
    CONSTANTS,
    ELEMENTS
  }

  /** One type. Its parts are numbers of nodes, and its class is known only for this program. */
  private record Node(Kind kind, SortedMap<String, Integer> parts, @Nullable Class<?> type) {}

  private final List<Node> nodes = new ArrayList<>();

  /**
   * The shape of these types, by the names of the roots. It has only the parts that {@code has}
   * accepts.
   */
  Shape(
      SortedMap<String, JavaType> roots, Schema.Declared program, Predicate<AnnotatedElement> has) {
    add(Kind.FIELDS, null);
    add(Kind.SCALAR, null);
    Builder builder = new Builder(program, has);
    roots.forEach((name, type) -> nodes.get(ROOTS).parts.put(name, builder.visit(type)));
  }

  /** Decodes a result of {@link #encode}. */
  public Shape(Value bytes) {
    for (ValueReader in = new ValueReader(bytes); !in.isAtEnd(); ) {
      Map<String, Integer> parts = add(Kind.valueOf(in.takeValue().asText()), null);
      for (int left = in.takeInt(); left > 0; left--) {
        parts.put(in.takeValue().asText(), in.takeInt());
      }
    }
  }

  private Map<String, Integer> add(Kind kind, @Nullable Class<?> type) {
    Node node = new Node(kind, new TreeMap<>(), type);
    nodes.add(node);
    return node.parts;
  }

  /** The bytes, which are equal for equal programs. */
  public Value encode() {
    ValueWriter out = new ValueWriter();
    for (Node node : nodes) {
      out.putValue(Value.of(node.kind.name())).putInt(node.parts.size());
      node.parts.forEach((name, part) -> out.putValue(Value.of(name)).putInt(part));
    }
    return out.toValue();
  }

  private final class Builder {
    private final Map<JavaType, Integer> numbers = new HashMap<>();
    private final Predicate<AnnotatedElement> has;
    private final Schema.Declared program;

    Builder(Schema.Declared program, Predicate<AnnotatedElement> has) {
      this.has = has;
      this.program = program;
    }

    int visit(JavaType type) {
      Class<?> raw = type.getRawClass();
      Conversion conversion = program.conversions().get(raw);
      if (conversion != null) {
        return visit(Types.of(conversion.encoded()));
      }

      int number = numbers.computeIfAbsent(type, unseen -> nodes.size());
      if (number < nodes.size()) {
        return number;
      }
      if (raw.isEnum()) {
        addConstants(
            Stream.of(raw.getDeclaredFields())
                .filter(Field::isEnumConstant)
                .filter(has)
                .map(field -> Types.name(field, field.getName())));
      } else if (Scalars.contains(raw)) {
        add(Kind.SCALAR, raw).put(raw.getSimpleName(), PLAIN);
      } else if (raw == Optional.class) {
        add(Kind.ELEMENTS, raw).put(VALUE, visit(type.containedTypeOrUnknown(0)));
      } else if (type.isContainerType()) {
        addContainer(type);
      } else {
        boolean isSealed = Types.isSealed(raw);
        Map<String, Integer> parts = add(isSealed ? Kind.SUBTYPES : Kind.FIELDS, raw);
        Map<String, JavaType> types = isSealed ? Types.subtypes(type) : fields(type, has);
        types.values().removeIf(part -> isSealed && !has.test(part.getRawClass()));
        types.forEach((name, part) -> parts.put(name, visit(part)));
      }
      return number;
    }

    private void addConstants(Stream<String> names) {
      Map<String, Integer> parts = add(Kind.CONSTANTS, null);
      names.forEach(name -> parts.put(name, PLAIN));
    }

    private void addContainer(JavaType type) {
      Map<String, Integer> parts = add(Kind.ELEMENTS, null);
      Container container = type.isArrayType() ? null : Container.allowedBy(type.getRawClass());
      if (container != null && container.hasComparator()) {
        parts.put(COMPARATOR, nodes.size());
        addConstants(Stream.concat(Stream.of(""), program.comparators().keySet().stream()));
      }
      // A set refuses the repeated elements that a list takes.
      parts.put(
          type.isMapLikeType() ? "map" : type.isTypeOrSubTypeOf(Set.class) ? "set" : "list", PLAIN);
      if (type.isMapLikeType()) {
        parts.put(KEY, visit(type.getKeyType()));
      }
      parts.put(VALUE, visit(type.getContentType()));
    }
  }

  private static Map<String, JavaType> fields(JavaType type, Predicate<AnnotatedElement> has) {
    Map<String, JavaType> fields = new TreeMap<>();
    for (JavaType at = type; at != null; at = at.getSuperClass()) {
      for (Field field : at.getRawClass().getDeclaredFields()) {
        if (isEncoded(field) && has.test(field)) {
          fields.put(
              Types.name(field, field.getName()),
              Types.FACTORY.resolveMemberType(field.getGenericType(), at.getBindings()));
        }
      }
    }
    return fields;
  }

  static boolean isEncoded(Field field) {
    return !field.isSynthetic()
        && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
  }

  /** The classes of this program whose fields are encoded, with their superclasses. */
  public List<Class<?>> classes() {
    return nodes.stream()
        .filter(node -> node.kind == Kind.FIELDS)
        .flatMap(
            node -> Stream.<Class<?>>iterate(node.type, Objects::nonNull, Class::getSuperclass))
        .distinct()
        .toList();
  }

  /** Whether the program declares events. */
  public boolean hasEvents() {
    return roots().stream().anyMatch(root -> root.startsWith(EventCodec.ROOT));
  }

  Set<String> roots() {
    return nodes.get(ROOTS).parts.keySet();
  }

  boolean has(String root) {
    return nodes.get(ROOTS).parts.containsKey(root);
  }

  /**
   * The path of something that the other shape has under these roots, and that is missing here or
   * has another type.
   */
  Optional<String> lacks(Shape other, Predicate<String> roots) {
    return new Comparison(other, roots).missing.stream().findFirst();
  }

  /** A container in a message that is sorted here, but not in the other shape. */
  Optional<String> sortedUnlike(Shape other) {
    return new Comparison(other, root -> true).sorted.stream().findFirst();
  }

  /**
   * A field that the other shape lacks, under those of its roots that are asked for.
   *
   * @param mustReplace whether it counts only in a class that lacks a field of the other shape
   */
  Optional<String> fieldAddedTo(Shape other, Predicate<String> roots, boolean mustReplace) {
    for (Fields fields : new Comparison(other, roots).classes) {
      boolean counts = !mustReplace || !fields.own.containsAll(fields.theirs);
      for (String name : fields.own) {
        if (counts && !fields.theirs.contains(name)) {
          return Optional.of(fields.type.getSimpleName() + "." + name);
        }
      }
    }
    return Optional.empty();
  }

  /** By class, the fields that an earlier shape lacks at every place where it has that class. */
  Map<Class<?>, Set<String>> fieldsAddedTo(Shape earlier) {
    Map<Class<?>, Set<String>> added = new HashMap<>();
    for (Fields each : new Comparison(earlier, root -> true).classes) {
      added.computeIfAbsent(each.type, type -> new HashSet<>(each.own)).removeAll(each.theirs);
    }
    return added;
  }

  /** The fields of a class of this program, and those at the same path in another shape. */
  private record Fields(Class<?> type, Set<String> own, Set<String> theirs) {}

  /** Visits the pairs of nodes that the same path leads to, under the roots that are asked for. */
  private final class Comparison {
    /** The paths that only the other shape has. */
    final List<String> missing = new ArrayList<>();

    /** The paths at which only this shape has a sorted container in a message. */
    final List<String> sorted = new ArrayList<>();

    final List<Fields> classes = new ArrayList<>();
    private final Set<List<Integer>> seen = new HashSet<>();

    Comparison(Shape other, Predicate<String> roots) {
      for (Map.Entry<String, Integer> root : other.nodes.get(ROOTS).parts.entrySet()) {
        if (roots.test(root.getKey())) {
          match(root.getKey(), nodes.get(ROOTS).parts.get(root.getKey()), other, root.getValue());
        }
      }
    }

    private void match(String path, @Nullable Integer own, Shape other, int theirs) {
      Node match = other.nodes.get(theirs);
      if (own == null || nodes.get(own).kind != match.kind) {
        missing.add(path);
      } else if (seen.add(List.of(own, theirs))) {
        Node mine = nodes.get(own);
        // A reader would take the comparator's name for an element. Only a state names its
        // containers.
        if (mine.kind == Kind.ELEMENTS
            && mine.parts.containsKey(COMPARATOR)
            && !match.parts.containsKey(COMPARATOR)
            && !path.startsWith(Schema.STATE)) {
          sorted.add(path);
        }
        if (mine.kind == Kind.FIELDS && mine.type != null) {
          classes.add(new Fields(mine.type, mine.parts.keySet(), match.parts.keySet()));
        }
        String separator = match.kind == Kind.SCALAR ? " of type " : ".";
        for (Map.Entry<String, Integer> part : match.parts.entrySet()) {
          String step = match.kind == Kind.ELEMENTS ? "" : separator + part.getKey();
          match(path + step, mine.parts.get(part.getKey()), other, part.getValue());
        }
      }
    }
  }

  /**
   * A name in a message that this shape lacks; null if there is none. Any input is safe.
   *
   * @throws IllegalArgumentException if the bytes are not one whole value
   */
  @Nullable String unknownIn(String root, Value message) {
    try {
      return MESSAGES
          .run(factory -> {
            try (JsonParser in =
                factory.createParser(ObjectReadContext.empty(), message.toBytes())) {
              Search search = new Search(in);
              search.next();
              search.value(search.part(nodes.get(ROOTS), root));
              if (in.nextToken() != null) {
                throw new IllegalArgumentException("bytes follow its end");
              }
              return Optional.ofNullable(search.unknown);
            }
          })
          .orElse(null);
    } catch (RuntimeException e) {
      throw Codec.refusal("the " + Codec.printable(root) + " is malformed", e);
    }
  }

  /** Follows the tokens of a message through the nodes. The codec judges all but the names. */
  private final class Search {
    private final JsonParser in;
    @Nullable String unknown;

    Search(JsonParser in) {
      this.in = in;
    }

    /** Moves to the next token; false at the end of an array or object. */
    boolean next() {
      JsonToken token = in.nextToken();
      if (token == null) {
        throw new IllegalArgumentException("it ends too early");
      }
      return !token.isStructEnd();
    }

    Node part(Node of, @Nullable String name) {
      Integer part = name == null ? null : of.parts.get(name);
      if (part == null && unknown == null) {
        unknown = String.valueOf(name);
      }
      return nodes.get(part == null ? PLAIN : part);
    }

    void value(Node node) {
      JsonToken token = in.currentToken();
      if (node.kind == Kind.FIELDS && token == JsonToken.START_OBJECT) {
        while (next()) {
          Node field = part(node, in.currentName());
          next();
          value(field);
        }
      } else if (node.kind == Kind.SUBTYPES && token == JsonToken.START_ARRAY) {
        Form.expect(JsonToken.VALUE_STRING, in.nextToken());
        Node subtype = part(node, in.getString());
        while (next()) {
          value(subtype);
        }
      } else if (node.kind == Kind.ELEMENTS && token == JsonToken.START_ARRAY) {
        elements(node);
      } else if (node.kind == Kind.CONSTANTS && token == JsonToken.VALUE_STRING) {
        part(node, in.getString());
      } else {
        in.skipChildren();
      }
    }

    private void elements(Node node) {
      boolean isMap = node.parts.containsKey(KEY);
      for (int at = node.parts.containsKey(COMPARATOR) ? -1 : 0; next(); at++) {
        value(part(node, at < 0 ? COMPARATOR : isMap && at % 2 == 0 ? KEY : VALUE));
      }
    }
  }
}
