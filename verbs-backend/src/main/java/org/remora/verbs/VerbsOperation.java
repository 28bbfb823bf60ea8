package org.remora.verbs;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Frame;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.memory.remote.Operation;

/**
 * A read, write or other request from a process to a remote memory. This class adds to {@link
 * Operation} the state that is needed to execute the request over RDMA.
 */
final class VerbsOperation extends Operation {
  /** Reads of a register that is being written, before it counts as torn. */
  private static final int PASSES_MAX = 64;

  private static final Value[] NOTHING = {};

  OperationBuffers.@Nullable Buffer buffer;

  /** The region's geometry when the work request was posted. */
  Geometry posted = Geometry.none(-1);

  /** How many registers the work request reads. */
  int part;

  /** For each register of a range, the last value that was not torn; ⊥ if there was none. */
  private Value[] found = NOTHING;

  /** The same for a read of one register, which needs no array. */
  private Value single = Value.BOTTOM;

  /** How many registers the present pass over them has read, and whether one was torn. */
  private int read;

  private boolean torn;
  private int passes;

  /** Prepares the slot for an operation that has not been posted yet. */
  void begin() {
    single = Value.BOTTOM;
    found = kind == Kind.READ_RANGE ? new Value[count] : NOTHING;
    Arrays.fill(found, Value.BOTTOM);
    read = 0;
    torn = false;
    passes = 0;
    if (kind == Kind.WRITE) {
      expected = 0;
    }
  }

  /** The first register of the next work request. */
  int next() {
    return register + read;
  }

  /** How many registers are left to read. */
  int left() {
    return count - read;
  }

  /**
   * Takes the registers that the last work request has read; returns whether the read is complete.
   */
  boolean takePart() {
    ByteBuffer bytes = Objects.requireNonNull(buffer).bytes;
    for (int i = 0; i < part; i++) {
      int at = i * posted.stride();
      Value value =
          posted.words()
              ? Value.ofWord(bytes.getLong(at))
              : Frame.decode(bytes, at, posted.registerBytes());
      if (value == null) {
        torn = true;
      } else if (kind == Kind.READ) {
        single = value;
      } else {
        found[read + i] = value;
      }
    }
    read += part;
    if (read == count && torn && ++passes < PASSES_MAX) {
      // All are read again, not only the torn one: the newest value of a slot may be in its other
      // register by now.
      read = 0;
      torn = false;
    }
    return read == count;
  }

  /** Removes the value of a complete read of one register; ⊥ for other operations. */
  Value takeValue() {
    Value value = single;
    single = Value.BOTTOM;
    return value;
  }

  /** Removes the values of a complete read of a range; none for other operations. */
  List<Value> takeValues() {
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

  boolean isRead() {
    return kind == Kind.READ || kind == Kind.READ_RANGE;
  }

  /** Whether the host executes the operation, and answers whether it was granted. */
  boolean isChange() {
    return kind == Kind.CHANGE_PERMISSION || kind == Kind.WISH;
  }

  /** The rights that the operation needs. */
  int needed() {
    return switch (kind) {
      case READ, READ_RANGE -> Geometry.READ;
      case WRITE -> Geometry.WRITE;
      case COMPARE_AND_SWAP -> Geometry.READ | Geometry.WRITE;
      case CHANGE_PERMISSION, DEFINE, WISH -> 0;
    };
  }

  /** Whether the region, as its host describes it, allows the operation. */
  boolean isAllowed(Geometry geometry) {
    if (!geometry.has(register, count)
        || !geometry.allows(needed())
        || geometry.epoch() != (tagged ? epoch : RegionTable.UNTAGGED)) {
      return false;
    }
    Value written = value;
    return switch (kind) {
      case WRITE ->
          written != null
              && geometry.owns(register)
              && (geometry.words()
                  ? written.length() == Long.BYTES
                  : written.length() <= geometry.registerBytes() - Frame.HEADER_BYTES);
      case COMPARE_AND_SWAP -> geometry.words();
      default -> true;
    };
  }

  /**
   * Whether the card executes the operation as a compare-and-swap. This includes writes of words: a
   * plain write could take effect between the read and the write of another process's
   * compare-and-swap. A write of a word starts with a guess of the word there, and corrects it.
   */
  boolean isSwap(Geometry geometry) {
    return kind == Kind.COMPARE_AND_SWAP
        || (kind == Kind.WRITE
            && geometry.words()
            && !geometry.isPlain()
            && geometry.fence() == null
            && geometry.allows(Geometry.READ | Geometry.WRITE));
  }
}
