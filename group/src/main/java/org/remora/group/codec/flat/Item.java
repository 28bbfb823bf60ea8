package org.remora.group.codec.flat;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/** The types of single values, and their CBOR as Jackson writes it. */
enum Item {
  TEXT,
  BYTES,
  INT,
  LONG,
  BOOLEAN,
  NOTHING;

  /** Jackson writes longer texts in chunks, from about 4,000 characters on. */
  private static final int TEXT_CHARS_MAX = 3000;

  private static final int NEGATIVE_HEAD = 0x20;
  private static final int BYTES_HEAD = 0x40;
  private static final int TEXT_HEAD = 0x60;
  private static final int HEAD_MASK = 0xe0;

  /** A number below this one is part of its head. This one announces 1 byte, the next 2, 4, 8. */
  private static final int ONE_BYTE = 24;

  private static final int FALSE = 0xf4;
  private static final int TRUE = 0xf5;
  static final int NULL = 0xf6;

  static @Nullable Item of(Class<?> type) {
    if (type == String.class || type == byte[].class) {
      return type == String.class ? TEXT : BYTES;
    } else if (type == int.class || type == Integer.class) {
      return INT;
    } else if (type == long.class || type == Long.class) {
      return LONG;
    } else if (type == boolean.class || type == Boolean.class) {
      return BOOLEAN;
    }
    return type == Void.class ? NOTHING : null;
  }

  /** Writes a value; false if it is left to Jackson. */
  boolean write(Object value, ValueWriter out) {
    if (this == TEXT && value instanceof String text && isPlain(text)) {
      put(TEXT_HEAD, Value.of(text), out);
    } else if (this == BYTES && value instanceof byte[] bytes) {
      put(BYTES_HEAD, Value.of(bytes), out);
    } else if ((this == INT && value instanceof Integer)
        || (this == LONG && value instanceof Long)) {
      long number = ((Number) value).longValue();
      putHead(number < 0 ? NEGATIVE_HEAD : 0, number < 0 ? ~number : number, out);
    } else if (this == BOOLEAN && value instanceof Boolean flag) {
      out.putByte(flag ? TRUE : FALSE);
    } else {
      return false;
    }
    return true;
  }

  /** Half of a surrogate pair has no UTF-8. */
  private static boolean isPlain(String text) {
    if (text.length() > TEXT_CHARS_MAX) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  private static void put(int head, Value bytes, ValueWriter out) {
    putHead(head, bytes.length(), out);
    out.putBytes(bytes);
  }

  private static void putHead(int head, long number, ValueWriter out) {
    if (number < ONE_BYTE) {
      out.putByte(head + (int) number);
    } else if (number < 1 << 8) {
      out.putByte(head + ONE_BYTE).putByte((int) number);
    } else if (number < 1 << 16) {
      out.putByte(head + ONE_BYTE + 1).putByte((int) number >> 8).putByte((int) number);
    } else if (number < 1L << 32) {
      out.putByte(head + ONE_BYTE + 2).putInt((int) number);
    } else {
      out.putByte(head + ONE_BYTE + 3).putLong(number);
    }
  }

  /** Reads a value; null if it is left to Jackson. Any input is safe. */
  @Nullable Object read(Input in) {
    int first = in.next();
    if (this == BOOLEAN) {
      return first == TRUE || first == FALSE ? (Object) (first == TRUE) : null;
    }
    int head = first & HEAD_MASK;
    long number = first < 0 ? -1 : number(first & ~HEAD_MASK, in);
    if (number < 0) {
      return null;
    } else if (head == 0 || head == NEGATIVE_HEAD) {
      long signed = head == 0 ? number : ~number;
      if (this == LONG) {
        return signed;
      }
      return this == INT && signed == (int) signed ? (Object) (int) signed : null;
    }
    Value bytes = in.take(number);
    if (bytes != null && this == TEXT && head == TEXT_HEAD) {
      String text = bytes.asText();
      return text.indexOf('\uFFFD') < 0 ? text : null; // Jackson judges malformed UTF-8.
    }
    return bytes != null && this == BYTES && head == BYTES_HEAD ? bytes.toBytes() : null;
  }

  /** The number of a head; negative if it is cut off, too large, or not in its shortest form. */
  private static long number(int size, Input in) {
    if (size < ONE_BYTE || size > ONE_BYTE + 3) {
      return size < ONE_BYTE ? size : -1;
    }
    int count = 1 << (size - ONE_BYTE);
    Value bytes = in.take(count);
    long number = 0;
    for (int i = 0; bytes != null && i < count; i++) {
      number = number << Byte.SIZE | Byte.toUnsignedLong(bytes.byteAt(i));
    }
    return number < (count == 1 ? ONE_BYTE : 1L << (count / 2 * Byte.SIZE)) ? -1 : number;
  }

  /** The bytes of a message, and the position in them. */
  static final class Input {
    private final Value bytes;
    private int at;

    Input(Value bytes) {
      this.bytes = bytes;
    }

    /** The next byte; −1 at the end. */
    int next() {
      return isAtEnd() ? -1 : Byte.toUnsignedInt(bytes.byteAt(at++));
    }

    /** The next bytes; null if there are fewer. */
    @Nullable Value take(long count) {
      if (count > bytes.length() - at) {
        return null;
      }
      at += (int) count;
      return bytes.slice(at - (int) count, (int) count);
    }

    /** Skips these bytes if they come next. */
    boolean skips(Value expected) {
      int count = expected.length();
      boolean matches = count <= bytes.length() - at && bytes.slice(at, count).equals(expected);
      at += matches ? count : 0;
      return matches;
    }

    boolean isAtEnd() {
      return at == bytes.length();
    }
  }
}
