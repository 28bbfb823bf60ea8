package org.remora.sim;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * The disk of a simulated process. It writes records with a random delay, and a crash loses those
 * that it has not written yet. The simulated contents are kept on the heap. Not thread-safe.
 */
public class SlowArchive implements Archive {
  private final IntUnaryOperator below;

  private long snapshotAt;
  private List<Value> snapshot = List.of();
  private final TreeMap<Long, Value> records = new TreeMap<>();
  private long written;
  private long last;
  private int slowness;
  private String log = "";

  /** The contents before the last snapshot, for {@link #older}; null if there was none. */
  private @Nullable SlowArchive beforeSnapshot;

  /**
   * An empty disk.
   *
   * @param below a random number that is not negative and below its argument
   */
  public SlowArchive(IntUnaryOperator below) {
    this.below = below;
    slowness = 1 << below.applyAsInt(10);
  }

  /** The archive as the next run of the process finds it: unwritten records are lost. */
  public SlowArchive afterCrash(IntUnaryOperator next) {
    SlowArchive found = new SlowArchive(next);
    found.snapshotAt = snapshotAt;
    found.snapshot = snapshot;
    found.records.putAll(records.headMap(written, true));
    found.written = written;
    found.last = written;
    found.log = log;
    found.beforeSnapshot = beforeSnapshot;
    return found;
  }

  /** Removes the last records, as far as there are any, and returns this disk. */
  SlowArchive withoutLast(int count) {
    last = Math.max(snapshotAt, written - count);
    written = last;
    records.tailMap(last, false).clear();
    return this;
  }

  /** Removes a random record or the snapshot, with everything after it, and returns this disk. */
  SlowArchive damaged() {
    if (snapshotAt > 0 && (records.isEmpty() || below.applyAsInt(2) == 0)) {
      forget();
    }
    return withoutLast(1 + below.applyAsInt(Math.max(1, records.size())));
  }

  /** This disk as it was at a random earlier moment. */
  SlowArchive older() {
    SlowArchive then = this;
    while (then.beforeSnapshot != null && below.applyAsInt(2) == 0) {
      then = then.beforeSnapshot;
    }
    return then.afterCrash(below).withoutLast(below.applyAsInt(then.records.size() + 1));
  }

  @Override
  public long recover(Recovery recovery) {
    if (snapshotAt > 0) {
      recovery.snapshot(snapshotAt, snapshot.iterator());
    }
    new TreeMap<>(records).forEach(recovery::record);
    return last;
  }

  @Override
  public void preview(Consumer<Value> taker) {
    records.values().forEach(taker);
  }

  @Override
  public boolean isWhole() {
    return false;
  }

  @Override
  public void append(long number, Value record) {
    if (number != last + 1) {
      throw new IllegalStateException(
          "record " + number + " is out of sequence: the previous record is " + last);
    }
    last = number;
    records.put(number, record);
  }

  @Override
  public long kept() {
    if (below.applyAsInt(slowness) == 0) {
      written = last;
    }
    return written;
  }

  @Override
  public boolean wantsSnapshot() {
    return below.applyAsInt(4 * slowness) == 0;
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    List<Value> all = new ArrayList<>();
    parts.forEachRemaining(all::add);
    beforeSnapshot = afterCrash(bound -> 0);
    snapshotAt = number;
    snapshot = all;
    records.headMap(number, true).clear();
    last = number;
    written = number;
  }

  @Override
  public Staging stage() {
    return Staging.inMemory();
  }

  @Override
  public void hurry() {
    slowness = Math.max(1, slowness / 2); // so that it writes in the end
  }

  @Override
  public String identify(String identity) {
    log = identity;
    return "";
  }

  /** The log that this disk was {@linkplain #identify told} to belong to; empty if none. */
  public String log() {
    return log;
  }

  @Override
  public String trouble() {
    return "";
  }

  /** Loses all contents, as a replaced disk does. */
  public void forget() {
    snapshotAt = 0;
    records.clear();
    last = 0;
    written = 0;
  }

  @Override
  public void close() {}
}
