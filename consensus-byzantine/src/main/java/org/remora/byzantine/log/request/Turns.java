package org.remora.byzantine.log.request;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The order in which a leader takes requests: the senders get equal shares of the bytes, and each
 * one's requests keep their order. So a short request never waits for another sender's backlog.
 * This is self-clocked fair queueing.
 *
 * @param <T> a request
 */
final class Turns<T> {
  /**
   * The place of a request.
   *
   * @param end how many bytes each busy sender will have had when this request is through
   */
  record Turn(long end, int sender) implements Comparable<Turn> {
    @Override
    public int compareTo(Turn other) {
      return end == other.end
          ? Integer.compare(sender, other.sender)
          : Long.compare(end, other.end);
    }
  }

  private final TreeMap<Turn, T> waiting = new TreeMap<>();

  /** By sender, its last turn, while that waits. */
  private final Map<Integer, Turn> last = new LinkedHashMap<>();

  /** The end of the last turn that was taken. */
  private long now;

  /** Queues a request of at least one byte. */
  Turn add(int sender, int bytes, T request) {
    Turn before = last.get(sender);
    Turn turn = new Turn(Math.max(now, before == null ? 0 : before.end) + bytes, sender);
    while (waiting.putIfAbsent(turn, request) != null) { // The sender's last turn was removed.
      turn = new Turn(turn.end + 1, sender);
    }
    last.put(sender, turn);
    return turn;
  }

  /** The requests in their order. */
  Iterator<T> iterator() {
    return waiting.values().iterator();
  }

  /** Removes a request that has had its turn. */
  void take(Turn turn) {
    now = Math.max(now, turn.end);
    remove(turn);
  }

  void remove(Turn turn) {
    waiting.remove(turn);
    last.remove(turn.sender, turn);
  }

  void clear() {
    waiting.clear();
    last.clear();
  }
}
