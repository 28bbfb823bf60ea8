package org.remora.ordering.ledger;

import static org.remora.ordering.config.Blocks.hash;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The blocks of one channel that snapshots have skipped, and for which the log's store waits.
 * Thread-safe.
 *
 * <p>Blocks below the one that began the channel do not count, because this log has not ordered
 * them. A snapshot has only the hash of that block. So the range shrinks from its upper end, as
 * {@link CatchUp} fills it, and ends early at that hash.
 */
final class SkippedBlocks {
  static final String ADVICE =
      "the log does not count this orderer's store until it has the blocks, so all channels may"
          + " wait. Start the other orderers, or restart this one with --fetch-from. If none has"
          + " them, restart all. The last resort is 'kept-by: leader'; see ORDERING.md";

  /** The most headers that one step of the writer reads. */
  private static final int HEADERS_MAX = 1024;

  /** The blocks from {@code from} to before {@code to}. */
  private record Range(long from, long to) {
    boolean isEmpty() {
      return from >= to;
    }
  }

  private final ByteString firstHash;
  private final AtomicReference<Range> awaited = new AtomicReference<>(new Range(0, 0));

  SkippedBlocks(ByteString firstHash) {
    this.firstHash = firstHash;
  }

  /** Adds blocks above all earlier ones. */
  void add(long from, long to) {
    awaited.updateAndGet(old -> new Range(old.isEmpty() ? from : old.from, to));
  }

  boolean isEmpty() {
    return Objects.requireNonNull(awaited.get()).isEmpty();
  }

  /**
   * Removes stored blocks, and returns whether another call may remove more. All that the store
   * holds must be forced.
   */
  boolean removeStored(BlockStore store) throws IOException {
    Range old = Objects.requireNonNull(awaited.get());
    if (old.isEmpty()) {
      return false;
    }
    long to = store.nextAbsent(old.from) >= old.to ? old.from : old.to;
    try {
      while (to > Math.max(old.from, old.to - HEADERS_MAX) && store.has(to - 1)) {
        to = hash(store.head(to - 1).getHeader()).equals(firstHash) ? old.from : to - 1;
      }
    } catch (MissingException damaged) {
      return false; // The block is fetched again.
    }
    // A snapshot may have extended the range meanwhile.
    return !awaited.compareAndSet(old, new Range(old.from, to)) || to < old.to;
  }
}
