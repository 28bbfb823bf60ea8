package org.remora.memory;

import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Builds a {@link Value} field by field, in big-endian byte order. Encoders use this class, and
 * {@link ValueReader} reads the fields back. Not thread-safe.
 */
public final class ValueWriter {
  private static final int INITIAL_BYTES = 64;

  /** The largest array that every JVM can allocate. */
  private static final int BYTES_MAX = Integer.MAX_VALUE - 8;

  private final boolean grows;
  private ByteBuffer buffer;

  /**
   * A writer that grows with its contents. A put that would make the value longer than an array can
   * be throws {@link BufferOverflowException}.
   */
  public ValueWriter() {
    grows = true;
    buffer = ByteBuffer.allocate(INITIAL_BYTES);
  }

  /**
   * A writer of exactly {@code length} bytes. It allocates once and never copies, so it suits large
   * values and frequent ones.
   */
  public ValueWriter(int length) {
    grows = false;
    buffer = ByteBuffer.wrap(new byte[length]);
  }

  /** Appends one byte. */
  public ValueWriter putByte(int value) {
    room(Byte.BYTES).put((byte) value);
    return this;
  }

  /** Appends 4 bytes. */
  public ValueWriter putInt(int value) {
    room(Integer.BYTES).putInt(value);
    return this;
  }

  /** Appends 8 bytes. */
  public ValueWriter putLong(long value) {
    room(Long.BYTES).putLong(value);
    return this;
  }

  /** The number of bytes that {@link #putValue} takes for {@code value}: 4, and its bytes. */
  public static int sizeOf(Value value) {
    return Integer.BYTES + value.length();
  }

  /** Appends the length of {@code value}, −1 for ⊥, as 4 bytes, and its bytes. */
  public ValueWriter putValue(Value value) {
    return putInt(value.isBottom() ? -1 : value.length()).putBytes(value);
  }

  /** Appends the bytes of {@code value} alone. */
  public ValueWriter putBytes(Value value) {
    value.copyTo(room(value.length()).array(), buffer.position());
    buffer.position(buffer.position() + value.length());
    return this;
  }

  /**
   * The finished value; the writer must not be used again.
   *
   * @throws IllegalStateException if fewer bytes were put than promised to the constructor
   */
  public Value toValue() {
    if (!buffer.hasRemaining()) {
      return Value.wrap(buffer.array());
    }
    if (!grows) {
      throw new IllegalStateException(
          "the value is incomplete; number of bytes still to write: " + buffer.remaining());
    }
    return Value.wrap(Arrays.copyOf(buffer.array(), buffer.position()));
  }

  /** Returns the buffer. A writer that grows first makes room for {@code bytes} more. */
  private ByteBuffer room(int bytes) {
    if (bytes > buffer.remaining() && grows) {
      long needed = (long) buffer.position() + bytes;
      if (needed > BYTES_MAX) {
        throw new BufferOverflowException();
      }
      int capacity = (int) Math.min(BYTES_MAX, Math.max(needed, 2L * buffer.capacity()));
      buffer = ByteBuffer.allocate(capacity).put(buffer.flip());
    }
    return buffer;
  }
}
