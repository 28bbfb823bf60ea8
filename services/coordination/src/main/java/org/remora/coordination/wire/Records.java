package org.remora.coordination.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Reads those fields of ZooKeeper's records that {@link ValueReader} does not support, such as
 * booleans, nullable strings and lists. A list grows as its elements are read; its declared length
 * is not used to allocate memory. So a client cannot exhaust the heap by declaring a huge list.
 */
public final class Records {
  private Records() {}

  /** Reads one byte; every value but 0 is true. */
  public static boolean takeBoolean(ValueReader reader) {
    return reader.takeByte() != 0;
  }

  /** Reads a string in UTF-8; null if its length is −1. */
  public static @Nullable String takeText(ValueReader reader) {
    Value text = reader.takeValue();
    return text.isBottom() ? null : text.asText();
  }

  /**
   * Reads a text that must not be null, such as a path. Does not validate it: see {@code Paths}.
   */
  public static String takePath(ValueReader reader) {
    String path = takeText(reader);
    if (path == null) {
      throw new MalformedValueException("the path is missing");
    }
    return path;
  }

  /** Reads a buffer into a copy, which does not keep the surrounding bytes alive. */
  public static Value takeCopy(ValueReader reader) {
    return copy(reader.takeValue());
  }

  /** An equal value that does not keep the surrounding bytes alive. */
  public static Value copy(Value value) {
    return value.isBottom() || value.length() == 0
        ? value.isBottom() ? Value.BOTTOM : Value.EMPTY
        : Value.copyOf(value.asBuffer(), 0, value.length());
  }

  /** Reads the length of a list; a null list has no elements. */
  public static int takeCount(ValueReader reader) {
    int count = reader.takeInt();
    if (count < -1) {
      throw new MalformedValueException("invalid length of a list: " + count);
    }
    return Math.max(count, 0);
  }

  /** Reads the length of a list, and then its elements. */
  public static <T> List<T> takeList(ValueReader reader, Function<ValueReader, T> element) {
    List<T> list = new ArrayList<>();
    for (int left = takeCount(reader); left > 0; left--) {
      list.add(element.apply(reader));
    }
    return list;
  }

  /** Reads a list of texts, each as {@link #takePath} does. */
  public static List<String> takePaths(ValueReader reader) {
    return takeList(reader, Records::takePath);
  }

  /** Reads the list that {@link #putIdentities} wrote. */
  public static List<Identity> takeIdentities(ValueReader reader) {
    return takeList(reader, next -> new Identity(takePath(next), takePath(next)));
  }

  /** Writes the number of identities, and then the scheme and id of each. */
  public static void putIdentities(RecordWriter writer, List<Identity> identities) {
    writer.putInt(identities.size());
    identities.forEach(each -> writer.putText(each.scheme()).putText(each.id()));
  }

  /** Reads an access list. A missing scheme or id becomes an empty text, which is never valid. */
  public static List<Access> takeAccess(ValueReader reader) {
    return takeList(
        reader,
        next -> new Access(next.takeInt(), new Identity(takeOrEmpty(next), takeOrEmpty(next))));
  }

  private static String takeOrEmpty(ValueReader reader) {
    return Objects.requireNonNullElse(takeText(reader), "");
  }

  /** Writes an access list for {@link #takeAccess}. */
  public static void putAccess(RecordWriter writer, List<Access> list) {
    writer.putInt(list.size());
    for (Access each : list) {
      writer.putInt(each.permissions()).putText(each.who().scheme()).putText(each.who().id());
    }
  }
}
