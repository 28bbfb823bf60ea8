package org.remora.store.machine;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.store.KeyPage;

/**
 * A query of a {@link KeyValueStore} for a {@link KeyPage}. Its cost follows the page, not the
 * store.
 *
 * @param prefix the beginning of the keys; empty for all keys
 * @param after the last key of the previous page; null for the first page
 * @param limit the most keys, from 1 to {@link KeyPage#KEYS_MAX}
 * @param bytesMax the most bytes of the answer, unless it has only one key. More than 65,535 count
 *     as that many
 */
public record KeyListing(String prefix, @Nullable String after, int limit, int bytesMax) {
  /** The first byte of the query. No key has it, because UTF-8 never does. */
  private static final int MARK = 254;

  private static final int BYTES_MAX = 0xffff;

  /**
   * Checks the arguments.
   *
   * @throws IllegalArgumentException if the limit is out of range, {@code after} lacks the prefix,
   *     or UTF-8 cannot encode the prefix
   */
  public KeyListing {
    if (limit < 1 || limit > KeyPage.KEYS_MAX) {
      throw new IllegalArgumentException(
          "the limit must be from 1 to " + KeyPage.KEYS_MAX + ", not " + limit);
    } else if (after != null && !after.startsWith(prefix)) {
      throw new IllegalArgumentException("the key to list after must begin with the prefix");
    }
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(prefix)) {
      throw new IllegalArgumentException("the prefix has half of a surrogate pair");
    }
    bytesMax = Math.max(0, Math.min(bytesMax, BYTES_MAX));
  }

  /** The bytes to read the log with. They are no longer than a command with the last key. */
  public Value encode() {
    return new ValueWriter()
        .putByte(MARK)
        .putInt(limit << Short.SIZE | bytesMax)
        .putValue(Value.of(prefix))
        .putValue(after == null ? Value.BOTTOM : Value.of(after.substring(prefix.length())))
        .toValue();
  }

  static boolean isOne(Value question) {
    return question.length() > 0 && Byte.toUnsignedInt(question.byteAt(0)) == MARK;
  }

  /**
   * Decodes a query that {@link #isOne}.
   *
   * @throws IllegalArgumentException if a number is out of range
   * @throws MalformedValueException if it is malformed
   */
  static KeyListing decode(Value question) {
    ValueReader reader = new ValueReader(question.slice(1, question.length() - 1));
    int sizes = reader.takeInt();
    String prefix = StoreCommand.text(reader.takeValue());
    Value rest = reader.takeValue();
    reader.end();
    String after = rest.isBottom() ? null : prefix + StoreCommand.text(rest);
    return new KeyListing(prefix, after, sizes >>> Short.SIZE, sizes & BYTES_MAX);
  }

  /** The answer of a store that has these values. */
  public KeyPage pageOf(NavigableMap<String, Value> values) {
    List<String> keys = new ArrayList<>();
    long bytes = 1;
    for (String key = after == null ? values.ceilingKey(prefix) : values.higherKey(after);
        key != null && key.startsWith(prefix);
        key = values.higherKey(key)) {
      bytes += Integer.BYTES + key.getBytes(StandardCharsets.UTF_8).length;
      if (keys.size() == limit || (bytes > bytesMax && !keys.isEmpty())) {
        return new KeyPage(keys, true);
      }
      keys.add(key);
    }
    return new KeyPage(keys, false);
  }
}
