package org.remora.group.service;

import java.io.InputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * Keeps an earlier state, the <em>base</em>, and the commands that have succeeded since. Together
 * they give the present state again. Each snapshot becomes the base once it has passed its test, so
 * this costs no encoding of its own while the log takes snapshots. Thread-safe.
 */
final class RedoLog {
  /** Further commands of a small state go to a temporary file. */
  static final int HEAP_BYTES_MAX = 8 << 20;

  /**
   * Snapshots that fail or are abandoned never get a test. Beyond so many the oldest is given up.
   */
  private static final int UNTESTED_MAX = 3;

  /**
   * An encoded state.
   *
   * @param free ends its use
   */
  record Base(Supplier<InputStream> source, long bytes, Runnable free) {
    static Base of(Value state) {
      return new Base(
          () -> new PartsInput(state, List.<Value>of().iterator()), state.length(), () -> {});
    }
  }

  /** The commands after some state, in chunks of whole records. */
  final class Commands {
    private final List<Value> onHeap = new ArrayList<>();
    private final Spool onDisk = spools.get();
    private ValueWriter open = new ValueWriter();
    private int openBytes;
    private long bytes;

    /** Returns false if the disk has refused too much. */
    private boolean close(Value chunk) {
      bytes += chunk.length();
      // A large state needs its heap, and has a temporary file anyway.
      int most = baseBytes() > Snapshots.SMALL_BYTES ? Snapshots.SMALL_BYTES : HEAP_BYTES_MAX;
      if (bytes > most || onDisk.bytes() > 0) {
        return onDisk.append(chunk);
      }
      onHeap.add(chunk);
      return true;
    }

    private boolean closeChunk() {
      boolean isKept = openBytes == 0 || close(open.toValue());
      open = new ValueWriter();
      openBytes = 0;
      return isKept;
    }

    private boolean addAll(Commands later) {
      boolean isKept = closeChunk();
      for (Iterator<Value> chunks = later.chunks(); isKept && chunks.hasNext(); ) {
        isKept = close(chunks.next());
      }
      return isKept;
    }

    private Iterator<Value> chunks() {
      Value last = open.toValue();
      open = new ValueWriter().putBytes(last);
      return Parts.concat(List.of(onHeap.iterator(), onDisk.parts(), List.of(last).iterator()));
    }
  }

  private final Supplier<Spool> spools;
  private @Nullable Base base;

  /** The commands after the base, and then those after each snapshot that is not tested yet. */
  private final List<Commands> periods = new ArrayList<>();

  private boolean hasLostBase;

  RedoLog(Supplier<Spool> spools) {
    this.spools = spools;
    periods.add(new Commands());
  }

  /** Whether a snapshot must be taken before the next command, so that it can be undone. */
  synchronized boolean needsBase() {
    return base == null && !hasLostBase;
  }

  synchronized boolean hasBase() {
    return base != null;
  }

  synchronized long baseBytes() {
    return base == null ? 0 : base.bytes;
  }

  /** The size of the commands since the newest snapshot, whether or not that is the base. */
  synchronized long newBytes() {
    return periods.getLast().bytes + periods.getLast().openBytes;
  }

  /**
   * The state has changed without a command. {@code present} is null unless its bytes are known.
   */
  synchronized void restart(@Nullable Base present) {
    periods.add(new Commands());
    replace(present, periods.size() - 1);
  }

  /** The disk has no room for the base or the commands. The next snapshot brings a base again. */
  synchronized void loseBase() {
    restart(null);
    hasLostBase = true;
  }

  private void replace(@Nullable Base next, int firstPeriod) {
    if (base != null) {
      base.free.run();
    }
    base = next;
    hasLostBase = false;
    periods.subList(0, firstPeriod).forEach(each -> each.onDisk.clear());
    periods.subList(0, firstPeriod).clear();
  }

  /** A snapshot of the present state begins. Returns its ticket for {@link #adopt}. */
  synchronized Commands beginSnapshot() {
    if (periods.size() > UNTESTED_MAX) {
      Commands abandoned = periods.remove(1);
      boolean isKept = periods.getFirst().addAll(abandoned);
      abandoned.onDisk.clear();
      if (!isKept) {
        loseBase();
      }
    }
    periods.add(new Commands());
    return periods.getLast();
  }

  /** A snapshot has passed its test. It is freed at once if the base is a later one. */
  synchronized void adopt(Commands ticket, Base snapshot) {
    int period = periods.indexOf(ticket);
    if (period < 0) {
      snapshot.free.run();
    } else {
      replace(snapshot, period);
    }
  }

  /** Adds a command that has succeeded, with a number that stands for its result. */
  synchronized void add(Call call, int result) {
    if (base == null && periods.size() == 1) {
      return;
    }
    Commands last = periods.getLast();
    last.openBytes += call.put(last.open) + Integer.BYTES;
    last.open.putInt(result);
    if (last.openBytes >= Spool.PART_BYTES && !last.closeChunk()) {
      loseBase();
    }
  }

  /**
   * Builds the present state anew.
   *
   * @param redo takes one record, and applies it to the state
   */
  synchronized Object rebuild(
      Function<Supplier<InputStream>, Object> decode, BiConsumer<ValueReader, Object> redo) {
    Object state = decode.apply(Objects.requireNonNull(base).source);
    for (Commands period : periods) {
      for (Iterator<Value> chunks = period.chunks(); chunks.hasNext(); ) {
        for (ValueReader in = new ValueReader(chunks.next()); !in.isAtEnd(); ) {
          redo.accept(in, state);
        }
      }
    }
    return state;
  }
}
