package org.remora.byzantine.log.memory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Value;

/**
 * Writes log entries to the memories while this process is the leader. Every memory has a ring
 * buffer for this process's entries. At most one write is in flight for each position of a ring
 * buffer, even if this process loses and regains leadership. Otherwise an older write could land
 * late and replace a newer one. Entries may therefore queue up for a slow memory.
 *
 * <p>A queued write is dropped once f + 1 processes have signed a prefix of the log that includes
 * its entry, and this process has stored their signatures at a quorum of the memories ({@link
 * CertificateWriter}). The entry is then decided without that write.
 */
public final class RingWriter extends ReplicaPart {
  /**
   * A memory gets no further write while the bytes of so many full entries are in flight to it. A
   * slow or absent memory would otherwise receive a whole ring of entries that nobody needs.
   */
  private static final int ENTRIES_IN_FLIGHT = 10;

  /** A longer entry is worth a write that {@linkplain #clear clears} it. */
  private static final int SMALL_ENTRY_BYTES = 4096;

  private final CertificateWriter mark;
  private final FencedWriter writer;

  /** By memory and position, whether a write is in flight. */
  private final boolean[][] busy;

  /** By memory and position, whether the register may hold a large entry. */
  private final boolean[][] large;

  /** By memory, the bytes in flight. */
  private final long[] bytes;

  /** By memory, the entries that are still to be written there, by index. */
  private final List<TreeMap<Long, Value>> waiting = new ArrayList<>();

  /** By index, which memories have the entry. */
  private final TreeMap<Long, boolean[]> holders = new TreeMap<>();

  private long epoch;
  private Runnable acknowledged = () -> {};

  /** A writer that is idle until {@link #begin}. */
  public RingWriter(Context context, CertificateWriter mark, FencedWriter writer) {
    super(context);
    this.mark = mark;
    this.writer = writer;

    busy = new boolean[process.memories() + 1][config.ring()];
    large = new boolean[busy.length][config.ring()];
    bytes = new long[busy.length];
    for (int memory = 0; memory < busy.length; memory++) {
      waiting.add(new TreeMap<>());
    }
  }

  /**
   * This process begins to lead an epoch, after the entry {@code last}. {@code listener} runs after
   * each write in that epoch.
   */
  public void begin(long leading, long last, Runnable listener) {
    if (epoch == 0 && last > 0) { // An earlier run of this process may have filled the ring.
      Arrays.stream(large).forEach(positions -> Arrays.fill(positions, true));
    }
    epoch = leading;
    acknowledged = listener;
    waiting.forEach(Map::clear);
    holders.clear();
  }

  /** Writes an entry at every memory. */
  public void write(long index, Value entry) {
    holders.put(index, new boolean[busy.length]);
    for (int memory = 1; memory < busy.length; memory++) {
      waiting.get(memory).put(index, entry);
      write(memory);
    }
  }

  /**
   * Empties the register of the next entry, where it may hold a large one from the previous lap.
   * Each read and health check of another replica fetches that register from every memory ({@link
   * ReadIndex}). The caller must be allowed to write the entry {@code next}.
   */
  public void clear(long next) {
    int position = (int) (next % config.ring());
    for (int memory = 1; memory < busy.length; memory++) {
      if (large[memory][position]) {
        waiting.get(memory).put(next, Value.EMPTY);
        write(memory);
      }
    }
  }

  /** This process's mark covers the history up to an index at a quorum of the memories. */
  public void covered(long index) {
    waiting.forEach(entries -> entries.headMap(index, true).clear());
    holders.headMap(index, true).clear();
  }

  /** Writes the entries that wait for a memory, except at positions with a write in flight. */
  public void write(int memory) {
    if (epoch != status.epoch()
        || status.isStopped()
        || (rules.holds(Rule.MARKS_FIRST) && !mark.isAt(memory))) {
      return;
    }
    // No iterator: a write may end held writes of an earlier epoch, which call this method again.
    // And an iterator's removal from a TreeMap may put the next value into the current Map.Entry.
    TreeMap<Long, Value> entries = waiting.get(memory);
    for (var entry = entries.firstEntry();
        entry != null && bytes[memory] < (long) ENTRIES_IN_FLIGHT * config.entryBytes();
        entry = entries.higherEntry(entry.getKey())) {
      long index = entry.getKey();
      int position = (int) (index % config.ring());
      if (!busy[memory][position] || !rules.holds(Rule.WRITES_ONE_BY_ONE)) {
        entries.remove(index);
        write(memory, position, index, entry.getValue());
      }
    }
  }

  private void write(int memory, int position, long index, Value entry) {
    long written = epoch;
    busy[memory][position] = true;
    large[memory][position] = entry.length() > SMALL_ENTRY_BYTES;
    bytes[memory] += entry.length();
    writer.write(
        memory,
        written,
        config.ringRegister(self, index),
        entry,
        done -> {
          busy[memory][position] = false;
          bytes[memory] -= entry.length();
          large[memory][position] |= !done;
          // A write that clears the register can end after the entry was appended, and is no copy.
          if (written == status.epoch() && done && entry.length() > 0) {
            boolean[] found = holders.get(index);
            if (found != null) {
              found[memory] = true;
            }
            acknowledged.run();
          }
          write(memory);
        });
  }

  /** Whether a quorum of the memories has an entry. */
  public boolean isAtQuorum(long index) {
    boolean[] found = holders.get(index);
    if (found == null) {
      return false;
    }
    int count = 0;
    for (int memory = 1; memory < found.length; memory++) {
      boolean marked = mark.isAt(memory) && mark.coveredAt(memory) >= index;
      if (found[memory] || (marked && !rules.holds(Rule.COUNTS_MARKS_APART))) {
        count++;
      }
    }
    if (count >= quorum) {
      holders.remove(index);
      return true;
    }
    return false;
  }
}
