package org.remora.coordination.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Builds a record of ZooKeeper's protocol, big-endian, without knowing its length in advance.
 * {@link org.remora.memory.ValueReader} reads the same fields. A string or buffer is encoded as a
 * 4-byte length followed by the content; the length −1 means null. Not thread-safe.
 *
 * <p>Unlike {@link org.remora.memory.ValueWriter}, this class fills in the length of a frame
 * afterwards, and passes its buffer to the socket without a copy.
 */
public final class RecordWriter {
  private static final int BYTES_AT_FIRST = 128;

  private byte[] bytes;
  private ByteBuffer buffer;

  /** Creates a writer for a small record. It grows if needed. */
  public RecordWriter() {
    this(BYTES_AT_FIRST);
  }

  /** Creates a writer with room for this many bytes. It grows if there are more. */
  public RecordWriter(int expected) {
    bytes = new byte[expected];
    buffer = ByteBuffer.wrap(bytes);
  }

  /** Starts a reply frame: the length, which {@link #toFrame} fills in, and the header. */
  public static RecordWriter reply(int xid, long zxid, int error, int expected) {
    return new RecordWriter(expected + 20).putInt(0).putInt(xid).putLong(zxid).putInt(error);
  }

  private ByteBuffer room(int more) {
    if (buffer.remaining() < more) {
      int used = buffer.position();
      bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(used, more), used + (used >> 1)));
      buffer = ByteBuffer.wrap(bytes).position(used);
    }
    return buffer;
  }

  /** The number of bytes written so far. */
  public int length() {
    return buffer.position();
  }

  /** Writes the lowest 8 bits. */
  public RecordWriter putByte(int value) {
    room(1).put((byte) value);
    return this;
  }

  /** Writes one byte, 1 for true and 0 for false. */
  public RecordWriter putBoolean(boolean value) {
    return putByte(value ? 1 : 0);
  }

  /** Writes 4 bytes. */
  public RecordWriter putInt(int value) {
    room(Integer.BYTES).putInt(value);
    return this;
  }

  /** Writes 8 bytes. */
  public RecordWriter putLong(long value) {
    room(Long.BYTES).putLong(value);
    return this;
  }

  /** Writes a buffer; ⊥ is written as null. */
  public RecordWriter putValue(Value value) {
    return putInt(value.isBottom() ? -1 : value.length()).putBytes(value);
  }

  /** Writes the bytes without their length. */
  public RecordWriter putBytes(Value value) {
    value.putInto(room(value.length()));
    return this;
  }

  /** Writes a string as a buffer of its UTF-8 bytes. */
  public RecordWriter putText(@Nullable String text) {
    if (text == null) {
      return putInt(-1);
    }
    byte[] encoded = text.getBytes(StandardCharsets.UTF_8);
    putInt(encoded.length);
    room(encoded.length).put(encoded);
    return this;
  }

  /** Writes the number of strings, and then each of them. */
  public RecordWriter putTexts(Collection<String> texts) {
    putInt(texts.size());
    texts.forEach(this::putText);
    return this;
  }

  /** A copy of the bytes so far. The writer can still be used. */
  public Value toValue() {
    return Value.copyOf(ByteBuffer.wrap(bytes), 0, buffer.position());
  }

  /** The frame, ready to be sent, without a copy. The writer must not be used again. */
  public ByteBuffer toFrame() {
    buffer.putInt(0, buffer.position() - Integer.BYTES);
    return buffer.flip();
  }
}
