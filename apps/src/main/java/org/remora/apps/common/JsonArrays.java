package org.remora.apps.common;

import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import org.remora.admin.text.JsonText;
import tools.jackson.core.JsonGenerator;

/** Writes arrays into an open JSON object. */
public final class JsonArrays {
  private JsonArrays() {}

  /** Writes a field with these texts. */
  public static void strings(JsonGenerator object, String field, Collection<String> all)
      throws IOException {
    JsonText.write(Map.of(field, all), object);
  }

  /**
   * Writes the fields of one object in an array.
   *
   * @param <T> the type of the elements
   */
  public interface Element<T> {
    /** Writes the fields of this element into the open object. */
    void write(T element) throws IOException;
  }

  /** Writes a field with one object for each element. */
  public static <T> void objects(
      JsonGenerator object, String field, Iterable<T> all, Element<T> fields) throws IOException {
    object.writeArrayPropertyStart(field);
    for (T element : all) {
      object.writeStartObject();
      fields.write(element);
      object.writeEndObject();
    }
    object.writeEndArray();
  }
}
