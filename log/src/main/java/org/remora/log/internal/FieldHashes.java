package org.remora.log.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.memory.Value;

/** Encodes and compares the results of {@code CheckedMachine.fieldHashes}. */
public final class FieldHashes {
  private static final int FIELDS_MAX = 256;
  private static final int NAME_BYTES_MAX = 64;
  private static final int NAMED_MAX = 5;

  /** No encoding is longer. */
  public static final int BYTES_MAX = FIELDS_MAX * (1 + NAME_BYTES_MAX + Long.BYTES);

  private FieldHashes() {}

  /** Encodes as many of the first fields as fit into {@code bytesMax}. Long names are cut. */
  public static Value encode(SortedMap<String, Long> fields, int bytesMax) {
    ByteBuffer out = ByteBuffer.allocate(Math.min(bytesMax, BYTES_MAX));
    int count = 0;
    for (Map.Entry<String, Long> field : fields.entrySet()) {
      byte[] name = field.getKey().getBytes(UTF_8);
      int length = Math.min(name.length, NAME_BYTES_MAX);
      if (count++ == FIELDS_MAX || out.remaining() < 1 + length + Long.BYTES) {
        break;
      }
      out.put((byte) length).put(name, 0, length).putLong(field.getValue());
    }
    return Value.copyOf(out, 0, out.position());
  }

  /**
   * Names the fields of {@code own} that are not the same in {@code other}, such as "the field a".
   * Empty if there is none, or if {@code other} has no field. The other bytes may be a liar's: none
   * of them gets into the text.
   */
  public static String difference(Value own, Value other) {
    Map<String, Long> theirs = decode(other);
    List<String> names = new ArrayList<>();
    decode(own)
        .forEach((name, hash) -> {
          if (!hash.equals(theirs.get(name))) {
            names.add(name);
          }
        });
    if (names.isEmpty() || theirs.isEmpty()) {
      return "";
    }
    int named = Math.min(names.size(), NAMED_MAX);
    return (named == 1 ? "the field " : "the fields ")
        + String.join(", ", names.subList(0, named))
        + (named < names.size() ? " and " + (names.size() - named) + " more" : "");
  }

  /** The fields before the first malformed one. */
  private static Map<String, Long> decode(Value encoded) {
    Map<String, Long> fields = new TreeMap<>();
    ByteBuffer in = encoded.asBuffer();
    for (int i = 0; i < FIELDS_MAX && in.hasRemaining(); i++) {
      int length = Byte.toUnsignedInt(in.get());
      if (length > NAME_BYTES_MAX || in.remaining() < length + Long.BYTES) {
        break;
      }
      byte[] name = new byte[length];
      in.get(name);
      fields.merge(new String(name, UTF_8), in.getLong(), OutcomeHash::mix);
    }
    return fields;
  }
}
