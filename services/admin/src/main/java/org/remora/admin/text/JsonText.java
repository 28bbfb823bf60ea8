package org.remora.admin.text;

import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultPrettyPrinter;

/** Writes JSON objects as text, one per line, and parses such text. */
public final class JsonText {
  /** Bounds the recursion of {@link #parse}, whose input may come from a liar. */
  private static final int DEPTH_MAX = 64;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(DEPTH_MAX).build())
          .build();

  private static final ObjectWriteContext PRETTY =
      new ObjectWriteContext.Base() {
        @Override
        public PrettyPrinter getPrettyPrinter() {
          return new DefaultPrettyPrinter();
        }
      };

  private JsonText() {}

  /** Writes the fields of an object. */
  public interface Fields {
    /** Writes the fields into the open object. */
    void write(JsonGenerator object) throws IOException;
  }

  /** An object with these fields. */
  public static String object(Fields fields) {
    return object(fields, ObjectWriteContext.empty());
  }

  private static String object(Fields fields, ObjectWriteContext layout) {
    StringWriter text = new StringWriter();
    try (JsonGenerator object = JSON.createGenerator(layout, text)) {
      object.writeStartObject();
      fields.write(object);
      object.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: writing JSON to a string failed", e);
    }
    return text.toString();
  }

  /** An object with these fields, each on a line of its own. */
  public static String pretty(Fields fields) {
    return object(fields, PRETTY);
  }

  /** An object with these fields, and the end of the line. */
  public static String line(Fields fields) {
    return object(fields) + '\n';
  }

  /**
   * The fields of the object that starts this text, in their order; none if another value starts
   * it. Each is a String, Long, Double, Boolean, List, Map or null. The sender chooses which, so
   * test the type before use.
   *
   * @throws IOException if the object is not valid JSON, is nested too deeply, or has a whole
   *     number that does not fit a long
   */
  public static Map<String, Object> parse(String text) throws IOException {
    return parse(() -> JSON.createParser(ObjectReadContext.empty(), text));
  }

  /** As {@link #parse(String)}, for encoded text. */
  public static Map<String, Object> parse(byte[] text) throws IOException {
    return parse(() -> JSON.createParser(ObjectReadContext.empty(), text));
  }

  private static Map<String, Object> parse(Supplier<JsonParser> open) throws IOException {
    try (JsonParser json = open.get()) {
      json.nextToken();
      return readFields(json);
    } catch (JacksonException e) {
      throw new IOException(e.getOriginalMessage(), e);
    }
  }

  private static Map<String, Object> readFields(JsonParser json) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (String name = json.nextName(); name != null; name = json.nextName()) {
      json.nextToken();
      fields.put(name, readValue(json));
    }
    return fields;
  }

  private static List<Object> readElements(JsonParser json) {
    List<Object> elements = new ArrayList<>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      elements.add(readValue(json));
    }
    return elements;
  }

  private static @Nullable Object readValue(JsonParser json) {
    return switch (json.currentToken()) {
      case START_OBJECT -> readFields(json);
      case START_ARRAY -> readElements(json);
      case VALUE_STRING -> json.getString();
      case VALUE_NUMBER_INT -> json.getLongValue();
      case VALUE_NUMBER_FLOAT -> json.getDoubleValue();
      case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
      default -> null;
    };
  }

  /**
   * Writes fields into an open object: texts, numbers, booleans, nulls, maps, records and
   * collections.
   */
  public static void write(Map<?, ? extends @Nullable Object> fields, JsonGenerator json) {
    for (Map.Entry<?, ? extends @Nullable Object> field : fields.entrySet()) {
      json.writeName(String.valueOf(field.getKey()));
      writeValue(field.getValue(), json);
    }
  }

  /**
   * Writes a record's components into an open object, so their names and order are part of the
   * output. The record must be public, in a package that is exported to this module.
   */
  public static void write(Record fields, JsonGenerator json) {
    for (RecordComponent component : fields.getClass().getRecordComponents()) {
      json.writeName(component.getName());
      try {
        writeValue(component.getAccessor().invoke(fields), json);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("cannot write " + fields.getClass() + " as JSON", e);
      }
    }
  }

  private static void writeValue(@Nullable Object value, JsonGenerator json) {
    switch (value) {
      case Map<?, ?> fields -> {
        json.writeStartObject();
        write(fields, json);
        json.writeEndObject();
      }
      case Record fields -> {
        json.writeStartObject();
        write(fields, json);
        json.writeEndObject();
      }
      case Collection<?> elements -> {
        json.writeStartArray();
        for (Object element : elements) {
          writeValue(element, json);
        }
        json.writeEndArray();
      }
      case null -> json.writeNull();
      case String text -> json.writeString(text);
      case Boolean flag -> json.writeBoolean(flag);
      case AtomicBoolean flag -> json.writeBoolean(flag.get());
      case byte[] bytes -> json.writeBinary(bytes);
      case Double number -> json.writeNumber(number); // quoted unless it is finite
      case Float number -> json.writeNumber(number);
      case Number number -> json.writeNumber(number.toString());
      default -> throw new IllegalStateException("cannot write " + value.getClass() + " as JSON");
    }
  }
}
