package org.remora.crash.log.state;

import static org.remora.crash.log.state.DivergenceDetector.index;
import static org.remora.crash.log.state.DivergenceDetector.position;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.LogMessage.Failed.Change;
import org.remora.crash.log.format.LogMessage.Vote;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Detects replicas that diverge because a command failed at some replicas only. A command fails if
 * the state machine's {@code apply} throws. Every replica keeps a digest of all failed commands, in
 * the field {@code total}. The digest combines their count and a hash of their positions in the
 * log. The replica reports each change of its digest to the others, and remembers the last {@value
 * #CHANGES_MAX} changes.
 *
 * <p>Suppose two replicas had equal digests before a command, and have different digests after it.
 * Then the command failed at only one of them. {@link HashVotes} then decides which one is right.
 * Only the first difference counts, because a wrong state makes other commands fail later. It goes
 * undetected if the digest has changed more than {@value #CHANGES_MAX} times since.
 */
final class FailureDigest {

  private static final int CHANGES_MAX = 256;

  private final LogContext core;

  private final HashVotes ballots;

  /**
   * The total after each change, by the position of the command that changed it: part of the
   * replicated state.
   */
  private NavigableMap<Long, Long> changes = none();

  private long total;

  /** Changes that others have reported, by position, for entries not applied here yet. */
  private final NavigableMap<Long, Map<Integer, Change>> ahead = new TreeMap<>();

  /** The last change that was reported to the others. */
  private long told;

  private boolean tellsLater;

  FailureDigest(LogContext core, HashVotes ballots) {
    this.ballots = ballots;
    this.core = core;
  }

  /** The initial changes: before the first entry nothing has failed. */
  static NavigableMap<Long, Long> none() {
    NavigableMap<Long, Long> changes = new TreeMap<>();
    changes.put(0L, 0L);
    return changes;
  }

  /** A command of the entry that is being applied has failed; {@code place} is its place there. */
  void failed(long index, int place) {
    int which = Objects.hash(total, index, place);
    total = ((total >>> 32) + 1) << 32 | Integer.toUnsignedLong(which);
    changes.put(position(index, place), total);
    if (changes.size() > CHANGES_MAX) {
      changes.pollFirstEntry();
    }
  }

  /** An entry was applied. */
  void applied(long index) {
    if (changes.lastKey() > told) {
      tell();
    }
    while (!ahead.isEmpty() && ahead.firstKey() < position(index + 1, 0)) {
      ahead.pollFirstEntry().getValue().forEach(this::compare);
    }
  }

  /** A snapshot was installed, with the totals of the replica that made it. */
  void restored(long index, NavigableMap<Long, Long> there) {
    changes = there;
    total = changes.lastEntry().getValue();
    ahead.headMap(position(index + 1, 0)).clear();
    told = 0; // that replica may have been about to stop: then this one has to
  }

  /** Reports new changes to the others, together if many commands fail. */
  private void tell() {
    if (tellsLater || changes.lastKey() <= told) {
      return;
    }
    core.broadcast(changesAfter(told));
    told = changes.lastKey();
    tellsLater = true;
    core.after(
        core.settings().timing().noticeNanos(),
        () -> {
          tellsLater = false;
          tell();
        });
  }

  private LogMessage.Failed changesAfter(long position) {
    List<Change> news = new ArrayList<>();
    long before = changes.firstEntry().getValue();
    for (Map.Entry<Long, Long> change : changes.entrySet()) {
      if (change.getKey() > position && change.getValue() != before) {
        news.add(new Change(change.getKey(), before, change.getValue()));
      }
      before = change.getValue();
    }
    return new LogMessage.Failed(news);
  }

  /** Reports all changes to a replica that may have missed them. */
  void repeatFor(int replica) {
    if (hasFailures()) {
      core.send(replica, changesAfter(0));
    }
  }

  /** Another replica reports its total. */
  void received(int from, LogMessage.Failed message) {
    for (Change theirs : message.changes()) {
      if (index(theirs.position()) <= core.applied()) {
        compare(from, theirs);
      } else if (ahead.size() < CHANGES_MAX) {
        ahead.computeIfAbsent(theirs.position(), i -> new TreeMap<>()).put(from, theirs);
      }
    }
  }

  private void compare(int from, Change theirs) {
    Map.Entry<Long, Long> before = changes.lowerEntry(theirs.position());
    if (core.isClosed() || before == null || before.getValue() != theirs.before()) {
      return;
    }
    if (changes.floorEntry(theirs.position()).getValue() == theirs.after()) {
      ballots.sharesFailures(from, theirs.position());
    } else {
      ballots.differs(
          from, new HashVotes.Topic(Vote.Subject.FAILURES, theirs.position()), theirs.after());
    }
  }

  /** The total after the command at a position; null if it is not kept. */
  @Nullable Long totalAt(long position) {
    Map.Entry<Long, Long> last = changes.floorEntry(position);
    return last == null ? null : last.getValue();
  }

  // ---- Encoding in snapshots; nothing if nothing has failed.

  boolean hasFailures() {
    return total != 0;
  }

  void encodeTo(ValueWriter writer) {
    writer.putInt(changes.size());
    changes.forEach((position, after) -> writer.putLong(position).putLong(after));
  }

  static NavigableMap<Long, Long> decodeFrom(ValueReader reader) {
    NavigableMap<Long, Long> changes = new TreeMap<>();
    for (int left = reader.takeInt(); left > 0; left--) {
      changes.put(reader.takeLong(), reader.takeLong());
    }
    if (changes.isEmpty()) {
      throw new MalformedValueException(
          "a malformed snapshot: its section on failed commands is empty");
    }
    return changes;
  }
}
