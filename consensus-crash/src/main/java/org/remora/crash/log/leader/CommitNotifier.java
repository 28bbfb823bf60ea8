package org.remora.crash.log.leader;

import java.util.List;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.EntryCache;
import org.remora.memory.Value;

/**
 * Chooses which replicas the leader notifies of a decision without delay. These are the replicas
 * that have sent it a command and wait for the result. They get the decided entries in a message,
 * and so can answer their clients without reading a memory. The other replicas are notified later,
 * so that they do not compete with the waiting replicas for CPU time. This class affects only
 * speed: if a notification is lost, the replica reads a memory instead.
 *
 * <p>To know which entry holds a replica's command, this class numbers the commands as they enter
 * the leader's queue. Commands are packed into log entries in that order. If the leader puts a
 * command of its own ahead of the queued commands, a replica may be notified one entry too early.
 * That costs only time.
 */
final class CommitNotifier {
  /**
   * The most entries that are sent. A replica that lacks more is not waiting for one answer, and
   * reads them from a memory.
   */
  private static final int ENTRIES_MAX = 8;

  private static final int BYTES_MAX = 64 * 1024;

  private final LogContext core;
  private final EntryCache cache;
  private final Layout layout;

  /** The first and the last command that a replica waits for; 0 for none. */
  private final long[] first;

  private final long[] last;

  /** The last entry that was sent to each replica. */
  private final long[] sent;

  /** The marker that each replica has sent after the command {@link #marked}; 0 for none. */
  private final long[] markers;

  private final long[] marked;

  /** How many commands have entered the queue, and how many have left it. */
  private long queued;

  private long left;

  /** How many had left the queue when an entry was made, by index modulo the length. */
  private final long[] leftAt;

  private boolean anybody;

  CommitNotifier(LogContext core, EntryCache cache, Layout layout) {
    this.core = core;
    this.cache = cache;
    this.layout = layout;
    // Processes without a slot in the log send commands, too.
    int processes = core.process().processes();
    first = new long[processes + 1];
    last = new long[processes + 1];
    sent = new long[processes + 1];
    markers = new long[processes + 1];
    marked = new long[processes + 1];
    leftAt = new long[layout.positions];
  }

  /** A command of a replica has entered the queue. */
  void queued(int from) {
    queued++;
    if (from == core.process().self()) {
      return; // it sees the decision itself
    }
    last[from] = queued;
    if (first[from] == 0) {
      first[from] = queued;
    }
    anybody = true;
  }

  /** A command has left the queue, for the next entry. */
  void left() {
    left++;
  }

  /** An entry was made of commands that have left the queue. */
  void proposed(long index) {
    leftAt[layout.position(index)] = left;
  }

  /** Sends the entries that were just decided to the replicas that wait for a command in them. */
  void tell(long proposal, long decided) {
    if (!anybody) {
      return;
    }
    long done = leftAt[layout.position(decided)];
    anybody = false;
    for (int p = 1; p < first.length; p++) {
      if (first[p] != 0 && first[p] <= done) {
        first[p] = last[p] > done ? done + 1 : 0;
        tell(p, proposal, decided);
        if (markers[p] != 0 && marked[p] <= done) {
          echo(p);
        }
      }
      anybody |= first[p] != 0;
    }
  }

  private void tell(int to, long proposal, long decided) {
    long from = Math.max(Math.max(sent[to] + 1, cache.first()), decided - ENTRIES_MAX + 1);
    if (from <= decided) {
      List<Value> entries = cache.from(from, BYTES_MAX);
      core.send(to, new LogMessage.Entries(proposal, decided, from, entries));
    }
    sent[to] = decided;
    // If the replica lacks an earlier entry, this makes it read a memory.
    core.send(to, new LogMessage.Notice(proposal, decided, false));
  }

  /** As {@link LeaderTerm#echo}. One marker of a replica waits at a time. */
  void echo(int to, long marker, long proposal) {
    if (markers[to] == 0) {
      markers[to] = marker;
      marked[to] = last[to];
    }
    if (first[to] == 0) {
      core.send(to, new LogMessage.Notice(proposal, core.decided(), false));
      echo(to);
    }
  }

  private void echo(int to) {
    core.send(to, new LogMessage.RequestEcho(markers[to], core.decided()));
    markers[to] = 0;
  }
}
