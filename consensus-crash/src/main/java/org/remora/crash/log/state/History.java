package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.format.Command;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.LogIdentity;

/**
 * The identity of the log that a replica's state belongs to, and a running hash of the entries that
 * it has applied. Both are part of snapshots. {@link HistoryComparison} compares them.
 *
 * <p>The hash is a sum with one term for each entry, made of the entry's index and CRC-32C. It
 * begins anew with the entry that names the log ({@link Command#logNamedBy}). That is the first
 * entry, except in logs that releases 0.1 and 0.2 began. Their stored snapshots have no hash, and
 * no migration can add one, because the entries are gone. A replica that loads one lacks the
 * earlier terms, until the log is named or another replica supplies them.
 */
public final class History {
  private static final int KEPT_MAX = 4096;

  /** The hashes after the entries {@link #first} to {@link #last}, by index modulo the length. */
  private final long[] hashes;

  private long first;
  private long last;
  private long log;
  private boolean complete = true;

  /** The last entry of the snapshot that this history began with; 0 for none. */
  private long restoredAt;

  /** Older hashes for each replica that has fallen behind; see {@link #retainFor}. */
  private final Map<Integer, Retained> retained = new TreeMap<>();

  /** The hashes after consecutive entries, around the one that a replica has reported last. */
  private record Retained(long reported, long first, List<Long> hashes) {}

  /** The hash after an entry. */
  record Point(long index, long hash) {}

  /** The history before the first entry. It keeps more hashes than a ring of this size. */
  History(int ring) {
    hashes = new long[Integer.highestOneBit((int) Math.min(KEPT_MAX, 8L * ring))];
  }

  /** The identity of the log; 0 if the state names none. */
  public long log() {
    return log;
  }

  /** Whether the hashes have all their terms, and so can be compared. */
  boolean isComplete() {
    return complete;
  }

  long restoredAt() {
    return restoredAt;
  }

  /** Adds the next entry. */
  void add(Value batch) {
    long hash = at(last);
    long named = Command.logNamedBy(batch);
    if (named != 0) {
      log = named;
      hash = 0;
      first = complete ? first : last + 1;
      complete = true;
    }
    CRC32C checksum = new CRC32C(); // no field: the explorer cannot look into it
    batch.addTo(checksum);
    last++;
    hashes[position(last)] = hash + mix(mix(last) + checksum.getValue());
  }

  /** The identity for a new log of a group. Incarnations are random, so the identity is too. */
  static long identity(long group, List<Long> incarnations) {
    long random = digest(incarnations) >>> Integer.SIZE;
    return LogIdentity.ofGroup(LogIdentity.group(group)) | Math.max(1, random);
  }

  static long digest(List<Long> numbers) {
    long digest = 0;
    for (long number : numbers) {
      digest = mix(digest + number + 1);
    }
    return digest;
  }

  /** The finalizer of SplitMix64: a permutation in which each bit affects all others. */
  private static long mix(long number) {
    long mixed = (number ^ number >>> 30) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ mixed >>> 27) * 0x94d049bb133111ebL;
    return mixed ^ mixed >>> 31;
  }

  /** The oldest entry whose hash is kept. */
  long first() {
    return Math.max(first, last - hashes.length + 1);
  }

  /** The hash after an entry from {@link #first} on. */
  long at(long index) {
    return hashes[position(index)];
  }

  /** The hashes after the entries from {@code index} on. */
  List<Long> from(long index) {
    List<Long> found = new ArrayList<>();
    for (long i = index; i <= last; i++) {
      found.add(at(i));
    }
    return found;
  }

  /** Whether {@link #retainFor} is due: each time that a quarter of the hashes was replaced. */
  boolean isTimeToRetain() {
    return (last & (hashes.length / 4 - 1)) == 0;
  }

  /**
   * Copies the hashes around a replica's last reported entry before they are replaced. Its store
   * usually ends near that entry, and can then be compared however long the replica stays away.
   */
  void retainFor(int replica, long reported) {
    Retained before = retained.get(replica);
    if (complete
        && reported >= first()
        && last - reported >= hashes.length / 2
        && (before == null || before.reported != reported)) {
      retained.put(replica, new Retained(reported, first(), from(first())));
    }
  }

  /** Keeps the hash from before a skip, for the replicas that still end at that entry. */
  void retain(Point point) {
    retained.put(0, new Retained(point.index, point.index, List.of(point.hash)));
  }

  /** The hash after any entry; null if it is not known. */
  @Nullable Point find(long index) {
    if (complete && index >= first() && index <= last) {
      return new Point(index, at(index));
    }
    for (Retained older : retained.values()) {
      if (index >= older.first && index - older.first < older.hashes.size()) {
        return new Point(index, older.hashes.get((int) (index - older.first)));
      }
    }
    return null;
  }

  /** Completes this history from another replica's hash after a kept entry. */
  void complete(long theirLog, long index, long hash) {
    long missing = hash - at(index);
    for (int i = 0; i < hashes.length; i++) {
      hashes[i] += missing;
    }
    log = log == 0 ? theirLog : log;
    complete = true;
  }

  private int position(long index) {
    return (int) index & hashes.length - 1;
  }

  /** The bytes for a snapshot: the identity, and the hash if it is complete. */
  Value encode() {
    ValueWriter writer = new ValueWriter().putLong(log);
    return (complete ? writer.putLong(at(last)) : writer).toValue();
  }

  /**
   * As {@link #encode}, for a replica that has the entries up to {@code index}. That index and its
   * hash follow if the hash is known.
   */
  Value encodeFor(long index) {
    Point point = log == 0 || index == 0 ? null : find(index);
    return point == null
        ? encode()
        : new ValueWriter().putBytes(encode()).putLong(index).putLong(point.hash).toValue();
  }

  /** The earlier hash in the bytes of {@link #encodeFor}; null if they have none. */
  static @Nullable Point pointIn(Value encoded) {
    if (encoded.length() < 4 * Long.BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(encoded.slice(2 * Long.BYTES, 2 * Long.BYTES));
    return new Point(reader.takeLong(), reader.takeLong());
  }

  /** Whether the snapshot with these bytes is known to continue all of this history. */
  boolean leadsTo(Value encoded) {
    Point theirs = pointIn(encoded);
    return last == 0 || (theirs != null && theirs.equals(find(last)));
  }

  /** The identity in the bytes of {@link #encode}; 0 if they name no log. */
  public static long logIn(Value encoded) {
    return encoded.length() < Long.BYTES ? 0 : new ValueReader(encoded).takeLong();
  }

  /** Begins anew with a snapshot. Its bytes are empty if it was stored without a history. */
  void restore(long index, Value encoded) {
    log = logIn(encoded) == 0 ? log : logIn(encoded);
    complete = encoded.length() >= 2 * Long.BYTES;
    first = index;
    last = index;
    restoredAt = index;
    retained.clear();
    hashes[position(index)] = complete ? encoded.slice(Long.BYTES, Long.BYTES).word() : 0;
  }
}
