package org.remora.apps.common;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import org.remora.admin.text.JsonText;

/** Writes arrays into an open JSON object. */
public final class JsonArrays {
  private JsonArrays() {}

  /** Writes a field with these texts. */
  public static void strings(JsonGenerator object, String field, Collection<String> all)
      throws IOException {
    JsonText.write(Map.of(field, all), object);
  }
}
