package org.remora.verbs.access;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.registers.Frame;

/**
 * The progress of one read of registers through a card. A card transfers every byte that it is
 * asked for, so large registers are read heads first: the head of a {@link Frame} has its length.
 *
 * <pre>
 * for each group of 64 registers:
 *   fetch the head of each
 *   fetch again, from its start and at its length, each frame that is longer and is wanted
 * if a frame was torn: begin again, unless the last pass found the same torn bytes
 * </pre>
 *
 * <p>A value always comes from one transfer, so its checksum detects a concurrent write. Small
 * registers are fetched together in one transfer. The object is reused, on the event loop.
 */
public final class RangeRead {
  /** The most transfers that {@link #plan} asks for. */
  public static final int TRANSFERS_MAX = Long.SIZE;

  /** The most passes over registers that are torn, and keep changing. */
  private static final int PASSES_MAX = 64;

  /** The header of a frame, and the number of its value. */
  private static final int HEAD_BYTES_MIN = Frame.HEADER_BYTES + Long.BYTES;

  /**
   * A short range has longer heads, so many bytes together. Small values then take one round trip.
   */
  private static final int HEADS_BYTES = 4_096;

  private static final int HEAD_BYTES_MAX = 1_024;

  /** Registers up to this size cost less to fetch whole than by a request each. */
  private static final int SMALL_BYTES = 256;

  /** The bytes of one step, unless a single frame is larger. */
  private static final int STEP_BYTES_MAX = 1 << 20;

  private static final Value[] NOTHING = {};
  private static final int[] NO_LENGTHS = {};
  private static final long[] NO_STAMPS = {};

  private int count;
  private long least;
  private int registerBytes;
  private boolean words;

  /** For each register of a range, the last value that was not torn; ⊥ if there was none. */
  private Value[] found = NOTHING;

  /** The same for a read of one register, which needs no array. */
  private Value single = Value.BOTTOM;

  /**
   * The present group of registers: its first, counted from the start of the range, and its size.
   */
  private int group;

  private int groupSize;

  /** The bytes to fetch of each register of the group. */
  private int[] lengths = NO_LENGTHS;

  /**
   * One bit for each register of the group that is still to be fetched, and for those of this step.
   */
  private long missing;

  private long step;
  private int stepBytes;
  private int passes;

  /** The checksum of the torn registers of this pass; null if it has found none. */
  private @Nullable CRC32C torn;

  /** That of the pass before; negative in the first pass. */
  private long tornBefore;

  /** The {@link Stamps} of the range; empty if none were fetched. */
  private long[] stamps = NO_STAMPS;

  /**
   * The distance between the starts of two registers; a multiple of 8, so that no word straddles
   * cache lines.
   */
  public static int stride(int registerBytes) {
    return (registerBytes + 7) & -8;
  }

  /**
   * Begins a read.
   *
   * @param isRange false for a single register
   * @param lowest values with a lower number read as ⊥, see {@link
   *     org.remora.memory.Memory#readRangeFrom}
   */
  public void begin(boolean isRange, int registers, long lowest) {
    count = registers;
    least = lowest;
    single = Value.BOTTOM;
    found = isRange ? new Value[count] : NOTHING;
    Arrays.fill(found, Value.BOTTOM);
    group = 0;
    missing = 0;
    torn = null;
    tornBefore = -1;
    passes = 0;
    stamps = NO_STAMPS;
  }

  /**
   * Plans the next step. Until {@link #take}, it may be planned again.
   *
   * @param bytes the size of a register, with the header of its frame
   * @param room the most transfers, at least 1
   * @return one bit for each transfer. Its position is the argument of {@link #register} and {@link
   *     #length}
   */
  public long plan(int bytes, boolean areWords, int room) {
    registerBytes = bytes;
    words = areWords;
    if (registerBytes <= SMALL_BYTES) {
      groupSize = Math.min(count - group, STEP_BYTES_MAX / stride(registerBytes));
      stepBytes = (groupSize - 1) * stride(registerBytes) + registerBytes;
      return 1;
    }
    if (missing == 0) {
      groupSize = Math.min(count - group, TRANSFERS_MAX);
      missing = -1L >>> (TRANSFERS_MAX - groupSize);
      lengths = lengths.length < groupSize ? new int[groupSize] : lengths;
      // A read with a lowest number is a poll, which mostly finds nothing.
      int head = least != 0 ? HEAD_BYTES_MIN : Math.max(HEAD_BYTES_MIN, HEADS_BYTES / count);
      Arrays.fill(lengths, Math.min(Math.min(head, HEAD_BYTES_MAX), registerBytes));
    }
    step = 0;
    stepBytes = 0;
    for (long left = missing; left != 0 && Long.bitCount(step) < room; left &= left - 1) {
      int more = stride(lengths[Long.numberOfTrailingZeros(left)]);
      if (step != 0 && more > STEP_BYTES_MAX - stepBytes) {
        break;
      }
      step |= Long.lowestOneBit(left);
      stepBytes += more;
    }
    return step;
  }

  /** The size of the step's buffer. The transfers lie there in order, each at a multiple of 8. */
  public int stepBytes() {
    return stepBytes;
  }

  /** The register at which a transfer begins, counted from the start of the range. */
  public int register(int transfer) {
    return group + transfer;
  }

  /** The size of the stamps of the step's registers, which begin at {@code register(0)}. */
  public int stampBytes() {
    return groupSize * Stamps.BYTES;
  }

  /** Takes those stamps. Call this before {@link #take}, or after {@link #takeDirectly}. */
  public void takeStamps(ByteBuffer bytes, int at) {
    stamps = stamps.length == count ? stamps : new long[count];
    for (int i = 0; i < groupSize; i++) {
      stamps[group + i] = bytes.getLong(at + i * Stamps.BYTES);
    }
  }

  /** The bytes of a transfer. */
  public int length(int transfer) {
    return registerBytes <= SMALL_BYTES ? stepBytes : lengths[transfer];
  }

  /**
   * Takes the bytes of the step, with words in the buffer's order; returns whether the read is
   * complete.
   */
  public boolean take(ByteBuffer bytes) {
    if (registerBytes <= SMALL_BYTES) {
      for (int i = 0; i < groupSize; i++) {
        int at = i * stride(registerBytes);
        if (words) {
          set(group + i, Value.ofWord(bytes.getLong(at)));
        } else {
          decode(group + i, bytes, at, registerBytes);
        }
      }
    } else {
      takeFrames(bytes);
    }
    if (missing == 0) {
      group += groupSize;
    }
    // All are read again, not only the torn one: the newest value of a slot may be in its other
    // register by now. If the torn bytes are the same as before, their writer has not moved on, so
    // this pass has read that other register. Its writer may have crashed, or may lie.
    if (group == count && torn != null && torn.getValue() != tornBefore && ++passes < PASSES_MAX) {
      group = 0;
      tornBefore = torn.getValue();
      torn = null;
    }
    return group == count;
  }

  private void takeFrames(ByteBuffer bytes) {
    int at = 0;
    for (long left = step; left != 0; left &= left - 1) {
      int i = Long.numberOfTrailingZeros(left);
      int fetched = lengths[i];
      long needed = Frame.HEADER_BYTES + (bigEndian(bytes, at) >>> Integer.SIZE);
      boolean isOld = isOld(bytes, at);
      if (!isOld && needed > fetched && needed <= registerBytes) {
        // At least twice as much, so that a writer who keeps lengthening it cannot hold up the
        // read.
        lengths[i] = (int) Math.min(registerBytes, Math.max(needed, 2L * fetched));
      } else {
        if (isOld) {
          set(group + i, Value.BOTTOM);
        } else {
          decode(group + i, bytes, at, fetched);
        }
        missing &= ~(1L << i);
      }
      at += stride(fetched);
    }
  }

  /**
   * Completes the read from the frames of the region itself, in one pass. A torn one reads as ⊥.
   */
  public void takeDirectly(ByteBuffer region, int first, int bytes) {
    groupSize = count;
    for (int i = 0; i < count; i++) {
      int at = (first + i) * stride(bytes);
      Value value = isOld(region, at) ? null : Frame.decode(region, at, bytes);
      set(i, value == null ? Value.BOTTOM : value);
    }
  }

  private boolean isOld(ByteBuffer bytes, int at) {
    return least != 0
        && (bigEndian(bytes, at) >>> Integer.SIZE) >= Long.BYTES
        && Long.compareUnsigned(bigEndian(bytes, at + Frame.HEADER_BYTES), least) < 0;
  }

  private static long bigEndian(ByteBuffer bytes, int at) {
    long word = bytes.getLong(at);
    return bytes.order().equals(ByteOrder.BIG_ENDIAN) ? word : Long.reverseBytes(word);
  }

  private void decode(int register, ByteBuffer bytes, int at, int fetched) {
    Value value = Frame.decode(bytes, at, fetched);
    if (value != null) {
      set(register, value);
      return;
    }
    torn = torn == null ? new CRC32C() : torn;
    torn.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, register));
    torn.update(bytes.slice(at, fetched));
  }

  private void set(int register, Value value) {
    if (found.length == 0) {
      single = value;
    } else {
      found[register] = value;
    }
  }

  /** Whether a register of the range was found to hold a value that its stamp does not match. */
  public boolean isUnstamped(int register, long key) {
    Value value = found.length == 0 ? single : found[register];
    return !value.isBottom() && (stamps.length == 0 || stamps[register] != Stamps.of(value, key));
  }

  /** Removes the value of a complete read of one register. */
  public Value takeValue() {
    Value value = single;
    single = Value.BOTTOM;
    return value;
  }

  /** Removes the values of a complete read of a range. */
  public List<Value> takeValues() {
    List<Value> values = found.length == 0 ? List.of() : new Values(found);
    found = NOTHING;
    return values;
  }

  /** An unmodifiable list that owns its array. {@link List#of} would copy the array. */
  private static final class Values extends AbstractList<Value> implements RandomAccess {
    private final Value[] values;

    Values(Value[] values) {
      this.values = values;
    }

    @Override
    public Value get(int index) {
      return values[index];
    }

    @Override
    public int size() {
      return values.length;
    }
  }
}
