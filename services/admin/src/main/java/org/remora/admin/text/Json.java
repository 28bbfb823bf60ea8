package org.remora.admin.text;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Parses the JSON objects that the admin port sends to its clients. */
public final class Json {
  private Json() {}

  /** The value of a field; −1 if it is missing or no whole number. */
  public static long number(Map<String, Object> status, String key) {
    return status.get(key) instanceof Long number ? number : -1;
  }

  /** The whole numbers in a list, without its other elements. */
  public static List<Long> numbers(Map<String, Object> status, String key) {
    return status.get(key) instanceof List<?> list
        ? list.stream().filter(Long.class::isInstance).map(Long.class::cast).toList()
        : List.of();
  }

  /** As {@link JsonText#parse(String)}, with an unchecked exception. */
  public static Map<String, Object> parse(String json) {
    try {
      return JsonText.parse(json);
    } catch (IOException e) {
      throw new UncheckedIOException("the answer is not valid JSON: " + json, e);
    }
  }

  /** The fields of a status; none if its replica has not answered. */
  public static Map<String, Object> fields(Optional<String> status) {
    return status.map(Json::parse).orElse(Map.of());
  }
}
