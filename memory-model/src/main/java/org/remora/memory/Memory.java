package org.remora.memory;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which one process accesses one memory. Every method submits an operation
 * and returns at once. The operation's callback, its <em>completion</em>, runs later on the
 * process's event loop, never inside the submitting call. The completion runs at most once, and
 * never runs if the memory has crashed.
 *
 * <p>The permission check and the access are one atomic step at the memory. Once a change of
 * permission is acknowledged, no operation that the new permission forbids takes effect at this
 * memory, not even one that was in flight.
 *
 * <p>Concurrent operations take effect in any order, even two of the same process. To enforce an
 * order, wait for the completion of one operation before you submit the next. The class {@code
 * Lane} helps with that.
 *
 * <p>The methods throw {@link IllegalArgumentException} or {@link IndexOutOfBoundsException} for a
 * register that the region does not have or a value that the register cannot hold, before anything
 * is sent. Call the methods on the event loop only.
 */
public interface Memory {
  /** The highest incarnation number that reports a restart; see {@link #hasRestarted}. */
  long RESTARTED_MAX = 1L << 40;

  /** The number of this memory, from 1. */
  int number();

  /**
   * The incarnation of the memory to which this client is bound. A memory that restarts without its
   * contents is a new incarnation. 0 until it is known, and always on backends whose memories never
   * restart.
   */
  default long incarnation() {
    return 0;
  }

  /**
   * Whether the host reports that this is not the memory's first incarnation. It does so by a
   * number from 2 to {@link #RESTARTED_MAX}. False proves nothing unless the host records its first
   * start.
   */
  default boolean hasRestarted() {
    return incarnation() > 1 && incarnation() <= RESTARTED_MAX;
  }

  /**
   * The client of the incarnation that has replaced this one, which is crashed for good; null if
   * there is none yet. The regions that this process had defined are defined there again.
   */
  default @Nullable Memory successor() {
    return null;
  }

  /**
   * Whether operations reach the memory, as far as this process knows: false from the turn of the
   * event loop in which the connection broke until the next one is established. This is a hint for
   * status reports, and for a choice among memories. True proves nothing: the memory may have
   * stopped a moment ago, or hang. Always true on backends without connections.
   */
  default boolean isReachable() {
    return true;
  }

  /**
   * Whether the memory's host has reported that it keeps the contents across its restarts. False
   * while there is no connection.
   */
  default boolean isDurable() {
    return false;
  }

  /**
   * Whether the memory's host has reported that each change is on its disk before it counts as
   * done. False while there is no connection.
   */
  default boolean forcesEachWrite() {
    return false;
  }

  /**
   * Whether {@link #readRangeFrom} needs no network now. A hint for a choice among memories; false
   * by default.
   */
  default boolean isLocal() {
    return false;
  }

  /**
   * A number that changes whenever this process has connected to the memory anew, before any answer
   * of the new connection. A host can restart from an older copy of its contents only between two
   * connections, so a caller that checks for this has to check only then. Always 0 on backends
   * whose memories never restart with contents, and never 0 on the others. It need not change if
   * the host has not restarted.
   */
  default long connection() {
    return 0;
  }

  /**
   * Reports that this incarnation lacks writes to {@code region} that it had acknowledged. The host
   * keeps its contents, but begins a new incarnation, so that no process relies on the old one any
   * more ({@link #successor}). The call has no answer. It has no effect if the connection breaks,
   * if the host keeps nothing on disk, or if this process may neither acquire the region's write
   * permission nor define regions. For a region with a fence, the reports of more processes than
   * may lie have that effect together.
   */
  default void retire(Region region) {}

  /**
   * The reason why the memory has refused this process's definition of a region, as a line for
   * people; null if it has not. All operations of this process on such a region end as {@link
   * Outcome#NAK}. Always null on backends whose {@link Machine#define} throws instead.
   */
  default @Nullable String refusal(Region region) {
    return null;
  }

  /** Reads one register, atomically. */
  void read(Region region, int register, ReadCompletion completion);

  /**
   * Reads {@code count} registers from {@code first} on in one operation. Each is read atomically,
   * all under one check of the permission; the range as a whole need not be a snapshot.
   */
  void readRange(Region region, int first, int count, RangeCompletion completion);

  /**
   * As {@link #readRange}, for a caller that needs only the values from a certain number on. The
   * number of a value is its first 8 bytes, unsigned and big-endian. The memory may answer with ⊥
   * in place of a value whose number is below {@code least}, which saves the transfer of old
   * entries of a ring buffer. It may also answer with the value.
   */
  default void readRangeFrom(
      long least, Region region, int first, int count, RangeCompletion completion) {
    readRange(region, first, count, completion);
  }

  /** Writes one register, atomically. */
  void write(Region region, int register, Value value, Completion completion);

  /**
   * Sets a word to {@code desired} if it is {@code expected}, atomically, and completes with the
   * word as it was before. Needs the permission to read and to write, and a region of words.
   *
   * @throws UnsupportedOperationException if {@link #supportsCompareAndSwap} is false
   */
  void compareAndSwap(
      Region region, int register, long expected, long desired, WordCompletion completion);

  /** Whether this memory offers {@link #compareAndSwap}. */
  boolean supportsCompareAndSwap();

  /**
   * Asks for a permission. {@link Outcome#ACK}: it is in effect; {@link Outcome#NAK}: the region's
   * policy forbids it, and the permission is unchanged.
   */
  void changePermission(Region region, Permission permission, Completion completion);

  /**
   * Asks a region with a {@linkplain LegalChange.Fenced fence} to move to {@code epoch} or a higher
   * one, and completes with its current epoch. A wish cannot be withdrawn: a later, lower one has
   * no effect. So wishes may be repeated, delayed and reordered.
   *
   * @throws UnsupportedOperationException if {@link #supportsFences} is false
   * @throws IllegalArgumentException if the region has no fence
   */
  default void wish(Region region, long epoch, WordCompletion completion) {
    throw new UnsupportedOperationException(
        "memory "
            + number()
            + " does not support fenced regions (LegalChange.Fenced):"
            + " check supportsFences() before this call");
  }

  /**
   * A client of the same memory whose reads and writes are tagged with {@code epoch}, as regions
   * with a {@linkplain LegalChange.Fenced fence} require. They complete with {@link Outcome#NAK}
   * unless the region is in that epoch when they take effect; {@link #wish} returns the current
   * one. Regions without a fence reject tagged operations, and regions with a fence reject untagged
   * ones.
   *
   * @throws UnsupportedOperationException if {@link #supportsFences} is false
   */
  default Memory at(long epoch) {
    throw new UnsupportedOperationException(
        "memory "
            + number()
            + " does not support fenced regions (LegalChange.Fenced):"
            + " check supportsFences() before this call");
  }

  /** Whether this memory offers {@link #wish} and {@link #at}. */
  default boolean supportsFences() {
    return false;
  }

  /** Called when a write or a change of permission has ended. */
  @FunctionalInterface
  interface Completion {
    /** The operation ended as {@code outcome} says. */
    void completed(Outcome outcome);
  }

  /** Called when a read has ended. */
  @FunctionalInterface
  interface ReadCompletion {
    /** The operation ended; {@code value} is ⊥ unless {@code outcome} is ACK. */
    void completed(Outcome outcome, Value value);
  }

  /** Called when a read of several registers has ended. */
  @FunctionalInterface
  interface RangeCompletion {
    /** The operation ended; {@code values} is empty unless {@code outcome} is ACK. */
    void completed(Outcome outcome, List<Value> values);
  }

  /** Called when a compare-and-swap or a wish has ended. */
  @FunctionalInterface
  interface WordCompletion {
    /** The operation ended; {@code before}, or the epoch, is 0 unless {@code outcome} is ACK. */
    void completed(Outcome outcome, long before);
  }
}
