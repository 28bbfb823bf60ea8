package org.remora.group.service;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The newest events of a service, as a part of its replicated state. Their positions count from 1,
 * without holes. Subscribers read them by a query. Those that leave this window go to the replica's
 * {@link Subscribers}.
 */
public final class Events {
  /** The most bytes of one event. */
  static final int EVENT_BYTES_MAX = 64 << 10;

  /** The size of the window, unless the service sets one. Never change it, or the overhead. */
  private static final int WINDOW_BYTES = 2 << 20;

  private static final int OVERHEAD_BYTES = 32;

  /** A page ends with the event that reaches this size. A question in the log gets a small one. */
  static final int PAGE_BYTES = 128 << 10;

  static final int LARGE_PAGE_BYTES = 512 << 10;

  /** Begins the question for a page. No {@link Control} command has this kind. */
  private static final Value QUESTION =
      new ValueWriter().putBytes(Control.MARK).putByte(0x40).toValue();

  /** The query for a page whose end is the position of the newest event. */
  public static final Value NEWEST = question(Long.MAX_VALUE, Long.MAX_VALUE);

  /** The position of the newest event; 0 if there was none. */
  long last;

  /** Oldest first. The first {@link #dropped} have left the window, and are empty. */
  private final List<Value> kept = new ArrayList<>();

  private int dropped;
  private int bytes;

  /** The size of the window. It follows from the agreed program. */
  int bytesMax = WINDOW_BYTES;

  /** Gets the events that leave the window; null for none. Not replicated. */
  private @Nullable Subscribers subscribers;

  Events() {}

  /** Prepares the window for commands of a program. */
  void open(Agreed program, @Nullable Subscribers ofReplica) {
    Shape shape = program.shape();
    bytesMax = shape == null ? WINDOW_BYTES : Schema.eventBytes(shape).orElse(WINDOW_BYTES);
    subscribers = ofReplica;
  }

  /** The room that an event takes in the window. */
  static int sizeOf(Value event) {
    return OVERHEAD_BYTES + event.length();
  }

  /**
   * Consecutive events.
   *
   * @param end the position up to which the question has asked, or that of the newest event if that
   *     is lower
   * @param after the position before the first event. It is above the one in the question if events
   *     have left the window
   */
  public record Page(long end, long after, List<Value> events) {
    /** Decodes the answer to a {@link #question}. */
    public static Page decode(Value bytes) {
      ValueReader in = new ValueReader(bytes);
      Page page = new Page(in.takeLong(), in.takeLong(), new ArrayList<>());
      while (!in.isAtEnd()) {
        page.events.add(in.takeValue());
      }
      return page;
    }
  }

  /**
   * The query for a page. The upper end makes replicas give equal answers while new events arrive,
   * so a Byzantine client need not put the query into the log.
   */
  public static Value question(long after, long upTo) {
    return new ValueWriter().putBytes(QUESTION).putLong(after).putLong(upTo).toValue();
  }

  static boolean isQuestion(Value query) {
    return query.length() == QUESTION.length() + 2 * Long.BYTES
        && query.slice(0, QUESTION.length()).equals(QUESTION);
  }

  /** {@code older} has the events before the window, by their positions. */
  Value answer(Value question, int pageBytes, NavigableMap<Long, Value> older) {
    ValueReader in = new ValueReader(question.slice(QUESTION.length(), 2 * Long.BYTES));
    long beforeWindow = last - (kept.size() - dropped);
    long after =
        Math.max(
            in.takeLong(), older.containsKey(beforeWindow) ? older.firstKey() - 1 : beforeWindow);
    long end = Math.min(in.takeLong(), last);
    ValueWriter out = new ValueWriter().putLong(end).putLong(after);
    int size = 0;
    for (long before = after; before < end && size < pageBytes; before++) {
      Value event =
          before < beforeWindow
              ? Objects.requireNonNull(older.get(before + 1))
              : kept.get(kept.size() - (int) (last - before));
      out.putValue(event);
      size += ValueWriter.sizeOf(event);
    }
    return out.toValue();
  }

  private void append(Value event) {
    last++;
    kept.add(event);
    bytes += sizeOf(event);
  }

  void add(Value event) {
    append(event);
    while (bytes > bytesMax) {
      Value oldest = kept.set(dropped++, Value.EMPTY);
      bytes -= sizeOf(oldest);
      if (subscribers != null) {
        subscribers.keep(last - (kept.size() - dropped), oldest);
      }
    }
    if (dropped > kept.size() / 2) {
      kept.subList(0, dropped).clear();
      dropped = 0;
    }
  }

  /** Empty before the first event, so the snapshots of a service without events have none of it. */
  Value encode() {
    if (last == 0) {
      return Value.EMPTY;
    }
    List<Value> window = kept.subList(dropped, kept.size());
    ValueWriter out = new ValueWriter().putLong(last - window.size()).putInt(window.size());
    window.forEach(out::putValue);
    return out.toValue();
  }

  /**
   * Reads the result of {@link #encode}, which is the last part of a frame.
   *
   * @throws MalformedValueException if it is cut short
   */
  void take(ValueReader in) {
    if (!in.isAtEnd()) {
      last = in.takeLong();
      for (int left = in.takeInt(); left > 0; left--) {
        append(Control.takeCopy(in));
      }
    }
  }
}
