package org.remora.admin.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes JSON objects as text, one per line, and creates parsers for such text. */
public final class JsonText {
  private static final JsonFactory JSON = new JsonFactory();

  private JsonText() {}

  /** Writes the fields of an object. */
  public interface Fields {
    /** Writes the fields into the open object. */
    void write(JsonGenerator object) throws IOException;
  }

  /** An object with these fields. */
  public static String object(Fields fields) {
    return object(fields, false);
  }

  private static String object(Fields fields, boolean isPretty) {
    StringWriter text = new StringWriter();
    try (JsonGenerator object = JSON.createGenerator(text)) {
      if (isPretty) {
        object.useDefaultPrettyPrinter();
      }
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
    return object(fields, true);
  }

  /** An object with these fields, and the end of the line. */
  public static String line(Fields fields) {
    return object(fields) + '\n';
  }

  /** A parser for this text. */
  public static JsonParser parser(String text) throws IOException {
    return JSON.createParser(text);
  }

  /** A parser for encoded text. */
  public static JsonParser parser(byte[] text) throws IOException {
    return JSON.createParser(text);
  }

  /** Writes fields into an open object: texts, numbers, booleans, nulls, maps and collections. */
  public static void write(Map<?, ? extends @Nullable Object> fields, JsonGenerator json)
      throws IOException {
    for (Map.Entry<?, ? extends @Nullable Object> field : fields.entrySet()) {
      json.writeFieldName(String.valueOf(field.getKey()));
      writeValue(field.getValue(), json);
    }
  }

  private static void writeValue(@Nullable Object value, JsonGenerator json) throws IOException {
    if (value instanceof Map<?, ?> fields) {
      json.writeStartObject();
      write(fields, json);
      json.writeEndObject();
    } else if (value instanceof Collection<?> elements) {
      json.writeStartArray();
      for (Object element : elements) {
        writeValue(element, json);
      }
      json.writeEndArray();
    } else {
      json.writeObject(value);
    }
  }
}
