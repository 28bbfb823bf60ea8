package org.remora.crash.log.state;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.LogMessage.Vote;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The hashes of the outcomes of a {@link CheckedMachine}'s latest commands. They go to the other
 * replicas in groups, and into the store with their entry.
 *
 * <p>A replica compares only the reported commands that it has applied. That is enough: of two
 * replicas, the later one reports to the earlier one. No hash depends on an earlier command, so the
 * replicas may have begun with different snapshots.
 *
 * <p>The record of an entry with outcomes is the byte {@link #RECORD}, the hashes as a value, and
 * the batch. Any other record is only the batch.
 */
final class Outcomes {
  /** No batch begins with this byte, which would be a command in format 2. */
  private static final int RECORD = 0x20;

  static final int KEPT = 1 << 16;
  private static final int REPORTED_MAX = 2048;

  private final LogContext core;
  private final HashVotes ballots;

  /**
   * The commands from {@link #first} to before {@link #next}, by number modulo {@link #KEPT}. The
   * arrays grow to that length, and always have a place for {@link #next}.
   */
  private long[] positions = new long[16];

  private int[] hashes = new int[16];
  private long first;
  private long next;
  private long reported;
  private boolean timerSet;

  /** The hashes of the entry that is being applied. It may have more than {@link #KEPT}. */
  private int[] ofEntry = new int[16];

  private int count;

  /** The contents of a record; {@code hashes} is empty if it has none. */
  record Stored(Value hashes, Value batch) {
    static Stored decode(Value record) {
      if (record.length() == 0 || record.byteAt(0) != RECORD) {
        return new Stored(Value.EMPTY, record);
      }
      Value hashes = new ValueReader(record.slice(1, record.length() - 1)).takeValue();
      int header = 1 + ValueWriter.sizeOf(hashes);
      return new Stored(hashes, record.slice(header, record.length() - header));
    }
  }

  Outcomes(LogContext core, HashVotes ballots) {
    this.core = core;
    this.ballots = ballots;
  }

  private static int at(long number) {
    return (int) number & (KEPT - 1);
  }

  void beginEntry() {
    count = 0;
  }

  void add(long position, int hash) {
    positions[at(next)] = position;
    hashes[at(next++)] = hash;
    first = Math.max(first, next - KEPT);
    if (at(next) == positions.length) {
      positions = Arrays.copyOf(positions, 2 * positions.length);
      hashes = Arrays.copyOf(hashes, positions.length);
    }
    if (count == ofEntry.length) {
      ofEntry = Arrays.copyOf(ofEntry, 2 * count);
    }
    ofEntry[count++] = hash;
  }

  /** Whether the last entry gave the state machine a command. */
  boolean hasCommands() {
    return count > 0;
  }

  /** The record of the last entry. */
  Value record(Value batch) {
    if (count == 0) {
      return batch;
    }
    ValueWriter writer = new ValueWriter(1 + Integer.BYTES * (1 + count) + batch.length());
    writer.putByte(RECORD).putInt(Integer.BYTES * count);
    for (int i = 0; i < count; i++) {
      writer.putInt(ofEntry[i]);
    }
    return writer.putBytes(batch).toValue();
  }

  /** The position of the last entry's first command with another outcome; 0 if there is none. */
  long firstOtherThan(Value stored) {
    ValueReader reader = new ValueReader(stored);
    for (int i = 0; i < count; i++) {
      if (reader.isAtEnd() || reader.takeInt() != ofEntry[i]) {
        return positions[at(next - count + i)];
      }
    }
    return reader.isAtEnd() ? 0 : DivergenceDetector.after(core.applied());
  }

  /** A snapshot has replaced the state. */
  void restored() {
    first = next;
  }

  /** Reports the new outcomes now if they fill a message, and otherwise soon. */
  void report() {
    reported = Math.max(reported, first);
    int most = Math.min(REPORTED_MAX, Math.max(1, core.settings().chunkBytes() / Integer.BYTES));
    while (next - reported >= most) {
      send(most);
    }
    if (reported < next && !timerSet) {
      timerSet = true;
      core.after(
          core.settings().timing().silenceNanos(),
          () -> {
            timerSet = false;
            if (reported >= first && reported < next) {
              send((int) (next - reported));
            }
          });
    }
  }

  private void send(int commands) {
    long position = positions[at(reported)];
    ValueWriter writer = new ValueWriter(Integer.BYTES * commands);
    for (int i = 0; i < commands; i++) {
      writer.putInt(hashes[at(reported++)]);
    }
    core.broadcast(new LogMessage.Results(position, writer.toValue()));
  }

  /** Compares a report, and returns the number of compared results; 0 if one differs. */
  long received(int from, LogMessage.Results results) {
    long number = find(results.position());
    long end = Math.min(next, number + results.hashes().length() / Integer.BYTES);
    long compared = end - number;
    for (ValueReader reader = new ValueReader(results.hashes()); number < end; number++) {
      int theirs = reader.takeInt();
      if (theirs != hashes[at(number)]) {
        ballots.differs(
            from, new HashVotes.Topic(Vote.Subject.OUTCOME, positions[at(number)]), theirs);
        return 0;
      }
    }
    return compared;
  }

  /** The position of the last command of a report that is known here, or else of its first. */
  long lastOf(LogMessage.Results results) {
    long number = find(results.position());
    long end = Math.min(next, number + results.hashes().length() / Integer.BYTES);
    return number < end ? positions[at(end - 1)] : results.position();
  }

  /** The hash of the command at a position; null if it is not kept. */
  @Nullable Long hashAt(long position) {
    long number = find(position);
    return number == next ? null : Long.valueOf(hashes[at(number)]);
  }

  /** The number of the command at a position; {@link #next} if it is not kept. */
  private long find(long position) {
    long low = first;
    for (long high = next; low < high; ) {
      long middle = (low + high) >>> 1;
      if (positions[at(middle)] < position) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return positions[at(low)] == position ? low : next;
  }
}
