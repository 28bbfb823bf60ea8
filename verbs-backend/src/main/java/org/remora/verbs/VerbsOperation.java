package org.remora.verbs;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.memory.registers.Frame;
import org.remora.memory.remote.Operation;
import org.remora.verbs.access.LocalRegions;
import org.remora.verbs.access.OperationBuffers;
import org.remora.verbs.access.RangeRead;

/**
 * A read, write or other request from a process to a remote memory. This class adds to {@link
 * Operation} the state that is needed to execute the request over RDMA.
 */
final class VerbsOperation extends Operation {
  OperationBuffers.@Nullable Buffer buffer;

  /** Gets the stamps of a read's step, if the region has any. */
  OperationBuffers.@Nullable Buffer stamps;

  /** The number of the last notice that names its registers ({@link Results}); 0 for none. */
  long notice;

  /** The region's geometry when the work request was posted. */
  Geometry posted = Geometry.none(-1);

  /** How many work requests it has in the queue pair. */
  int requests;

  /** The progress and the result of a read. */
  final RangeRead read = new RangeRead();

  /** The word that a compare-and-swap has found. */
  long before;

  /** Prepares the slot for an operation that has not been posted yet. */
  void begin() {
    before = 0;
    notice = 0;
    if (isRead()) {
      read.begin(kind == Kind.READ_RANGE, count, isPoll() ? least : 0);
    } else if (kind == Kind.WRITE) {
      expected = 0;
    }
  }

  /** Whether this is a read that wants only values from some number on. */
  boolean isPoll() {
    return kind == Kind.READ_RANGE && least != 0;
  }

  /** Completes a poll without the card; false if the host does not allow that now. */
  boolean readFrom(LocalRegions shown, Geometries regions) {
    Geometry known = regions.get(Objects.requireNonNull(region).id());
    return known != null
        && !known.words()
        && isAllowed(known)
        && shown.read(
            read,
            known.region(),
            known.registration(),
            register,
            known.registerBytes(),
            known.stampAt(register));
  }

  /**
   * Whether the result shows a content of a register that may not be on the disk. The index counts
   * from the operation's first register.
   */
  boolean shows(int index, long stampKey) {
    return !isRead() || read.isUnstamped(index, stampKey);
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
      case CHANGE_PERMISSION, DEFINE, WISH, RETIRE -> 0;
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
      default -> !isRead() || fitsRegion(geometry);
    };
  }

  /** Whether all values of such registers fit the region as this process has defined it. */
  private boolean fitsRegion(Geometry geometry) {
    Region own = Objects.requireNonNull(region);
    return geometry.words() == own.words()
        && geometry.registerBytes() - Frame.HEADER_BYTES <= own.registerBytes();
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
