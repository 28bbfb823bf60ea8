package org.remora.memory.registers;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The encoding of a value in a register of a memory with torn reads: there, a read during a write
 * may return some old and some new bytes.
 *
 * <pre>
 *   0        4        8                8 + length
 *   +--------+--------+----------------+
 *   | length | crc32c | bytes          |   big-endian; bytes after the frame are stale
 *   +--------+--------+----------------+
 * </pre>
 *
 * <p>The numbers are byte offsets. The checksum covers the fields {@code length} and {@code bytes}.
 * Even a frame of length 0 has a checksum other than 0, so a register that holds only zeros was
 * never written. The checksum detects accidental damage only. A Byzantine writer can make any
 * frame, as it can write any value.
 */
public final class Frame {
  /** The size of a frame without its value, in bytes. */
  public static final int HEADER_BYTES = 2 * Integer.BYTES;

  private static final ThreadLocal<CRC32C> CRC = ThreadLocal.withInitial(CRC32C::new);

  private Frame() {}

  /** The frame of {@code value}, which is not ⊥. */
  public static Value encode(Value value) {
    return new ValueWriter(HEADER_BYTES + value.length())
        .putInt(value.length())
        .putInt(checksum(value))
        .putBytes(value)
        .toValue();
  }

  /**
   * Puts the frame of {@code value} at the position of {@code target}, whatever its byte order.
   * Allocates nothing.
   */
  public static void encode(Value value, ByteBuffer target) {
    value.putInto(
        target
            .putInt(bigEndian(value.length(), target))
            .putInt(bigEndian(checksum(value), target)));
  }

  /**
   * As {@link #decode(Value)}, for a register of {@code bytes} bytes at index {@code at}. Allocates
   * only the value.
   */
  public static @Nullable Value decode(ByteBuffer source, int at, int bytes) {
    if (bytes < HEADER_BYTES) {
      return null;
    }
    int length = bigEndian(source.getInt(at), source);
    int checksum = bigEndian(source.getInt(at + Integer.BYTES), source);
    if (length == 0 && checksum == 0) {
      return Value.BOTTOM;
    }
    if (length < 0 || length > bytes - HEADER_BYTES) {
      return null;
    }
    // The copy is checked, not the source: the source may change meanwhile.
    Value value = Value.copyOf(source, at + HEADER_BYTES, length);
    return checksum(value) == checksum ? value : null;
  }

  /**
   * The value in a register's bytes: ⊥ if it was never written, null if the bytes are torn. Any
   * input is safe.
   */
  public static @Nullable Value decode(Value register) {
    if (register.isBottom()) {
      return Value.BOTTOM;
    }
    if (register.length() < HEADER_BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(register);
    int length = reader.takeInt();
    int checksum = reader.takeInt();
    if (length == 0 && checksum == 0) {
      return Value.BOTTOM;
    }
    if (length < 0 || length > register.length() - HEADER_BYTES) {
      return null;
    }
    Value value = register.slice(HEADER_BYTES, length);
    return checksum(value) == checksum ? value : null;
  }

  private static int checksum(Value value) {
    CRC32C crc = CRC.get();
    crc.reset();
    for (int shift = 24; shift >= 0; shift -= 8) {
      crc.update(value.length() >>> shift);
    }
    value.addTo(crc);
    return (int) crc.getValue();
  }

  private static int bigEndian(int number, ByteBuffer buffer) {
    return buffer.order().equals(ByteOrder.BIG_ENDIAN) ? number : Integer.reverseBytes(number);
  }
}
