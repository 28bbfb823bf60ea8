package org.remora.testing.edit;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Guesses the fields in bytes of an unknown format: signatures, inputs, decimal and small
 * big-endian numbers, JSON, and fields after a length of four bytes. A wrong guess only makes a
 * useless edit.
 */
final class Guess {
  /** The shape of all guessed groups. */
  static final String SHAPE = "bytes";

  private static final int FIELDS_MAX = 96;
  private static final int NESTED_BYTES_MIN = 12;
  private static final Pattern DOCUMENT = Pattern.compile("[\\[{]\\s*[\"{\\d]");
  private static final Pattern TOKEN =
      Pattern.compile("[0-9a-fA-F]{16,}|[\\w+/]{43}=|(-?[1-9]\\d{0,14}|0)");

  private final Formats formats;
  private final String name;
  private final Value bytes;
  private final String chars;
  private final List<Part> parts = new ArrayList<>();

  /** The end of the last field, and the position that is examined. */
  private int done;

  private int at;
  private int lastLength;

  Guess(Formats formats, String name, Value bytes) {
    this.formats = formats;
    this.name = name;
    this.bytes = bytes;
    chars = new String(bytes.toBytes(), StandardCharsets.ISO_8859_1);
  }

  Part part() {
    while (at < bytes.length() && parts.size() < FIELDS_MAX) {
      if (!word() && !sized() && !binaryNumber() && !text()) {
        at++;
      }
    }
    at = bytes.length();
    flush();
    return parts.size() == 1 && parts.get(0).parts.isEmpty()
        ? parts.get(0).named(name)
        : Part.group(name, SHAPE, parts, Guess::joined);
  }

  private boolean word() {
    Vocabulary.Word word = formats.vocabulary.at(bytes, at);
    return word != null && take(word.bytes().length(), word.part());
  }

  /** Takes a field after its length. Such fields with a structure form a list. */
  private boolean sized() {
    List<Part> elements = new ArrayList<>();
    int end = at;
    for (int length = lengthAt(end); length > 0; length = lengthAt(end)) {
      Part field =
          formats
              .bytes("", bytes.slice(end + Integer.BYTES, length))
              .encoded("sized", written -> new ValueWriter().putValue((Value) written).toValue());
      if (field.parts.isEmpty() || length < NESTED_BYTES_MIN) {
        if (elements.isEmpty()) {
          return take(Integer.BYTES + length, field);
        }
        break;
      }
      elements.add(field);
      end += Integer.BYTES + length;
    }
    if (elements.isEmpty()) {
      return false;
    }
    if (at == done
        && at >= Integer.BYTES
        && intAt(at - Integer.BYTES) == elements.size()
        && lastLength == Integer.BYTES) {
      parts.remove(parts.size() - 1); // the list writes its own count
      return take(
          end - at,
          Part.list(
              "",
              elements,
              all -> new ValueWriter().putInt(all.size()).putBytes(joined(all)).toValue()));
    }
    return take(
        end - at, elements.size() == 1 ? elements.get(0) : Part.list("", elements, Guess::joined));
  }

  /** The length at a position, if it looks like one and not like a small number; otherwise 0. */
  private int lengthAt(int position) {
    int from = position + Integer.BYTES;
    int length = from < bytes.length() ? intAt(position) : 0;
    if (length < 2 || length > bytes.length() - from) {
      return 0;
    }
    return length >= NESTED_BYTES_MIN
        ? (length % 256 == 0 ? 0 : length)
        : isText(from, from + length) ? length : 0;
  }

  private int intAt(int position) {
    return new ValueReader(bytes.slice(position, Integer.BYTES)).takeInt();
  }

  private boolean binaryNumber() {
    int end = at;
    while (end < bytes.length() && bytes.byteAt(end) == 0) {
      end++;
    }
    // Numbers are aligned to the first byte that is not zero, unless that begins a known word.
    if (end < bytes.length() && formats.vocabulary.at(bytes, end) == null) {
      end += end - at >= 2 && lengthAt(end - 2) > 0 ? 2 : 1;
    }
    if ((end > at && (end - at) % Integer.BYTES == 0)
        || chars.startsWith("\u00ff".repeat(Integer.BYTES), at)) {
      return take(
          Integer.BYTES,
          Part.number("", intAt(at), n -> new ValueWriter().putInt(Math.toIntExact(n)).toValue()));
    }
    // 32 bytes alone are likely a digest.
    return at == done
        && chars.charAt(at) < 16
        && bytes.length() != 32
        && take(1, Part.number("", chars.charAt(at), n -> Value.of(new byte[] {(byte) n})));
  }

  private boolean text() {
    if ((at == done && chars.charAt(at) >> 6 == 2)
        || ((chars.charAt(at) == '{' || chars.charAt(at) == '[')
            && DOCUMENT.matcher(chars).region(at, chars.length()).lookingAt())) {
      int end = at + 1;
      while (end < bytes.length() && !isSignature(end)) {
        end++;
      }
      for (int last :
          new int[] {
            bytes.length(),
            end,
            chars.lastIndexOf('}', end - 1) + 1,
            chars.lastIndexOf(chars.charAt(at) == '[' ? ']' : '}') + 1
          }) {
        Part document = last > at ? formats.document("", bytes.slice(at, last - at)) : null;
        if (document != null) {
          return take(last - at, document);
        }
      }
    }
    if (!isText(done, at + 1) || (bytes.length() == 32 && !isText(0, 32))) {
      return false;
    }
    Matcher token = TOKEN.matcher(chars).region(at, chars.length());
    return token.lookingAt()
        && take(
            token.end() - at,
            token.group(1) == null
                ? Formats.data("", Value.of(token.group()))
                : Part.number("", Long.parseLong(token.group()), n -> Value.of(Long.toString(n))));
  }

  private boolean isSignature(int position) {
    Vocabulary.Word word = formats.vocabulary.at(bytes, position);
    return word != null && word.part().kind == Part.Kind.SIGNATURE;
  }

  private boolean isText(int from, int to) {
    for (int i = Math.max(from, to - 32); i < to; i++) {
      if (bytes.byteAt(i) < ' ') {
        return false;
      }
    }
    return true;
  }

  private boolean take(int length, Part field) {
    flush();
    parts.add(field.named(nextName()));
    at += length;
    done = at;
    lastLength = length;
    return true;
  }

  private void flush() {
    if (at > done) {
      parts.add(Formats.data(nextName(), bytes.slice(done, at - done)));
    }
  }

  private String nextName() {
    return name + "#" + (parts.size() + 1);
  }

  private static Value joined(List<?> fields) {
    ValueWriter writer = new ValueWriter();
    fields.stream().filter(Objects::nonNull).forEach(field -> writer.putBytes((Value) field));
    return writer.toValue();
  }
}
