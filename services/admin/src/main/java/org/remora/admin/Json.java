package org.remora.admin;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.admin.text.JsonText;

/** Parses the JSON objects that the admin port sends to its clients. */
final class Json {
  private Json() {}

  /** The value of a field; −1 if it is missing or no number. */
  static long number(Map<String, Object> status, String key) {
    return status.get(key) instanceof Long number ? number : -1;
  }

  static List<Long> numbers(Map<String, Object> status, String key) {
    List<Long> numbers = new ArrayList<>();
    if (status.get(key) instanceof List<?> list) {
      list.forEach(each -> numbers.add((Long) each));
    }
    return numbers;
  }

  /**
   * Parses the fields of a status that are numbers, lists of numbers, texts, booleans, or objects
   * of those.
   */
  static Map<String, Object> parse(String json) {
    try (JsonParser parser = JsonText.parser(json)) {
      parser.nextToken();
      return object(parser, true);
    } catch (IOException e) {
      throw new UncheckedIOException("the answer is not valid JSON: " + json, e);
    }
  }

  /** The fields of a status; none if its replica has not answered. */
  static Map<String, Object> fields(Optional<String> status) {
    return status.map(Json::parse).orElse(Map.of());
  }

  private static Map<String, Object> object(JsonParser parser, boolean isOutermost)
      throws IOException {
    Map<String, Object> fields = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String name = parser.currentName();
      switch (parser.nextToken()) {
        case VALUE_NUMBER_INT -> fields.put(name, parser.getLongValue());
        case VALUE_STRING -> fields.put(name, parser.getText());
        case VALUE_TRUE, VALUE_FALSE -> fields.put(name, parser.getBooleanValue());
        case START_ARRAY -> fields.put(name, list(parser));
        case START_OBJECT -> {
          if (isOutermost) {
            fields.put(name, object(parser, false));
          } else {
            parser.skipChildren();
          }
        }
        default -> parser.skipChildren();
      }
    }
    return fields;
  }

  private static List<Long> list(JsonParser parser) throws IOException {
    List<Long> numbers = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (parser.currentToken() == JsonToken.VALUE_NUMBER_INT) {
        numbers.add(parser.getLongValue());
      } else {
        parser.skipChildren();
      }
    }
    return numbers;
  }
}
