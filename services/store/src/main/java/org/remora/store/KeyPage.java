package org.remora.store;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.remora.admin.text.JsonText;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.store.machine.StoreCommand;

/**
 * One page of the keys that have a prefix. It shows the store at one moment; the next page shows a
 * later one.
 *
 * @param keys in the order of {@link String#compareTo}; at least one if there are more
 * @param more whether further keys follow the last one of this page
 */
public record KeyPage(List<String> keys, boolean more) {
  /** The most keys of a page. Long keys end it sooner. */
  public static final int KEYS_MAX = 1000;

  /** Copies the list. */
  public KeyPage {
    keys = List.copyOf(keys);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    ValueWriter writer = new ValueWriter().putByte(more ? 1 : 0);
    keys.forEach(key -> writer.putValue(Value.of(key)));
    return writer.toValue();
  }

  /**
   * Decodes the store's answer to a query for keys.
   *
   * @throws MalformedValueException if the bytes are no page
   */
  public static KeyPage decode(Value answer) {
    ValueReader reader = new ValueReader(answer);
    boolean more = reader.takeByte() == 1;
    List<String> keys = new ArrayList<>();
    while (!reader.isAtEnd()) {
      keys.add(StoreCommand.text(reader.takeValue()));
    }
    return new KeyPage(keys, more);
  }

  String json() {
    return JsonText.line(json -> {
      json.writeName("keys");
      json.writeArray(keys.toArray(String[]::new), 0, keys.size());
      json.writeBooleanProperty("more", more);
    });
  }

  /** Reads the result of {@link #json}. It skips the fields that a later release may add. */
  static KeyPage parse(String text) throws IOException {
    Map<String, Object> fields = JsonText.parse(text);
    if (fields.get("keys") instanceof List<?> keys
        && keys.stream().allMatch(String.class::isInstance)
        && fields.get("more") instanceof Boolean more) {
      return new KeyPage(keys.stream().map(Object::toString).toList(), more);
    }
    throw new IOException("it lacks 'keys' or 'more'");
  }
}
