package org.remora.verbs.access;

import java.nio.ByteBuffer;
import org.remora.memory.Value;

/**
 * A stamp tells a reader which value of a register is on the host's disk. It is a word with a hash
 * of that value. The stamps of a region follow its registers.
 *
 * <p>Safety: the hash has a random key, and is not linear. All values of one length that end in
 * their own CRC would have the same CRC, and a client could choose such commands.
 */
public final class Stamps {
  /** The size of a stamp. */
  public static final int BYTES = Long.BYTES;

  /** The stamp that matches no value. */
  public static final long NONE = 0;

  /** Its bits have no pattern: it is 2⁶⁴ divided by the golden ratio. */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private Stamps() {}

  /** The stamp of a value at the host with this key; {@link #NONE} only for ⊥. */
  public static long of(Value value, long key) {
    if (value.isBottom()) {
      return NONE;
    }
    long factor = fold(key, SPREAD) | 1;
    long hash = fold(key + value.length(), factor);
    ByteBuffer bytes = value.asBuffer();
    while (bytes.remaining() >= Long.BYTES) {
      hash = fold(hash ^ bytes.getLong(), factor);
    }
    while (bytes.hasRemaining()) {
      hash = fold(hash ^ bytes.get(), factor);
    }
    return hash == NONE ? 1 : hash;
  }

  /** Combines both halves of the product, so each bit of the result depends on all others. */
  private static long fold(long a, long b) {
    return Math.multiplyHigh(a, b) ^ (a * b);
  }
}
