package org.remora.topology.io;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * A JSON object in memory, with typed access to its fields. An error message says which field is
 * invalid.
 */
public final class JsonTree {
  private static final int DEPTH_MAX = 16;

  private final String path;
  private final Map<?, ?> fields;

  private JsonTree(String path, Map<?, ?> fields) {
    this.path = path;
    this.fields = fields;
  }

  /** Reads the parser's next object. */
  public static JsonTree read(JsonParser parser) {
    parser.nextToken();
    if (value(parser, 0) instanceof Map<?, ?> map) {
      return new JsonTree("", map);
    }
    throw new BadGraphException("line 1: a graph must be one JSON object");
  }

  private static Object value(JsonParser parser, int depth) {
    JsonToken token = parser.currentToken();
    if (token == null || depth > DEPTH_MAX) {
      int line = parser.currentLocation().getLineNr();
      throw new BadGraphException(
          "line "
              + line
              + (token == null
                  ? ": the JSON ends unexpectedly"
                  : ": the JSON is nested more than " + DEPTH_MAX + " levels deep"));
    }
    return switch (token) {
      case START_OBJECT -> {
        Map<String, Object> map = new LinkedHashMap<>();
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
          String name = parser.currentName();
          parser.nextToken();
          map.put(name, value(parser, depth + 1));
        }
        yield map;
      }
      case START_ARRAY -> array(parser, depth);
      case VALUE_NUMBER_INT -> parser.getLongValue();
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_STRING -> parser.getString();
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> JsonToken.VALUE_NULL;
    };
  }

  /** An array as a list; a long one of whole numbers only as an int[], which is much smaller. */
  private static Object array(JsonParser parser, int depth) {
    int[] numbers = new int[16];
    int count = 0;
    while (parser.nextToken() == JsonToken.VALUE_NUMBER_INT) {
      if (count == numbers.length) {
        numbers = Arrays.copyOf(numbers, 2 * count);
      }
      numbers[count++] = parser.getIntValue();
    }
    if (parser.currentToken() == JsonToken.END_ARRAY) {
      return Arrays.copyOf(numbers, count);
    }
    List<Object> mixed = new ArrayList<>();
    Arrays.stream(numbers, 0, count).asLongStream().forEach(mixed::add);
    do {
      mixed.add(value(parser, depth + 1));
    } while (parser.nextToken() != JsonToken.END_ARRAY);
    return mixed;
  }

  private BadGraphException wrong(String name, String what) {
    return new BadGraphException("plan file: '" + path + name + "' must be " + what);
  }

  /** A field's value or one of its elements, which must have this type. */
  private <T> T as(Class<T> type, @Nullable Object value, String name, String what) {
    if (value == null || !type.isInstance(value)) {
      throw wrong(name, what);
    }
    return type.cast(value);
  }

  /** Whether the field exists and is not null. */
  public boolean has(String name) {
    Object value = fields.get(name);
    return value != null && value != JsonToken.VALUE_NULL;
  }

  boolean isList(String name) {
    return fields.get(name) instanceof List<?> || fields.get(name) instanceof int[];
  }

  /** A text, a number or a truth value as a text; null for anything else. */
  public @Nullable String scalar(String name) {
    Object value = fields.get(name);
    return value instanceof String || value instanceof Number || value instanceof Boolean
        ? value.toString()
        : null;
  }

  /** All fields that {@link #scalar} reads. */
  Map<String, String> scalars() {
    Map<String, String> scalars = new LinkedHashMap<>();
    for (Object key : fields.keySet()) {
      String name = key.toString();
      String value = scalar(name);
      if (value != null) {
        scalars.put(name, value);
      }
    }
    return scalars;
  }

  /** The value of a field that must be a string. */
  public String text(String name) {
    return as(String.class, fields.get(name), name, "a text");
  }

  /** The value of a field that must be an integer from 0 to {@link Integer#MAX_VALUE}. */
  public int whole(String name) {
    if (fields.get(name) instanceof Long number && number >= 0 && number <= Integer.MAX_VALUE) {
      return number.intValue();
    }
    throw wrong(name, "a whole number");
  }

  /** The value of a field that must be a number. */
  public double real(String name) {
    return as(Number.class, fields.get(name), name, "a number").doubleValue();
  }

  /** A number, or minus infinity for null. */
  public double log2(String name) {
    return has(name) ? real(name) : Double.NEGATIVE_INFINITY;
  }

  /** The value of a field that must be an object. */
  public JsonTree object(String name) {
    return new JsonTree(path + name + ".", as(Map.class, fields.get(name), name, "an object"));
  }

  /** The elements of a field that must be a list of objects. */
  public List<JsonTree> objects(String name) {
    List<JsonTree> objects = new ArrayList<>();
    for (Object item : list(name)) {
      objects.add(new JsonTree(path + name + ".", as(Map.class, item, name, "a list of objects")));
    }
    return objects;
  }

  /** The elements of a field that must be a list of strings. */
  public List<String> texts(String name) {
    return list(name).stream()
        .map(item -> as(String.class, item, name, "a list of texts"))
        .toList();
  }

  /** Whole numbers, each lowered by {@code base}. */
  public int[] wholes(String name, int base) {
    int[] numbers = as(int[].class, fields.get(name), name, "a list of whole numbers");
    return Arrays.stream(numbers).map(number -> number - base).toArray();
  }

  private List<?> list(String name) {
    @Nullable Object value = fields.get(name);
    if (value instanceof List<?> list) {
      return list;
    }
    if (value instanceof int[] numbers && numbers.length == 0) {
      return List.of();
    }
    throw wrong(name, "a list");
  }
}
