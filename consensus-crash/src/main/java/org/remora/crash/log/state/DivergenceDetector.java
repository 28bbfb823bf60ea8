package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.LogMessage.Failed.Change;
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
 * Then the command failed at only one of them. The replica at which it failed stops, because it
 * lacks the command's effect. So all remaining replicas agree, and at least one remains. Only the
 * first difference counts, because a wrong state makes other commands fail later.
 *
 * <p>Replicas compare only whether a command failed. These cases go undetected:
 *
 * <ul>
 *   <li>The state machine gives different results at different replicas.
 *   <li>A command changes the state before it fails.
 *   <li>The digest has changed more than {@value #CHANGES_MAX} times since the command at which the
 *       replicas differ.
 *   <li>All replicas that could report a different digest for that command have crashed.
 * </ul>
 *
 * <p>A replica does not take back the answers that it gave before it learned of the difference.
 */
final class DivergenceDetector {

  private static final int CHANGES_MAX = 256;

  /** An entry has fewer commands than 2 to the power of this. */
  private static final int PLACE_BITS = 24;

  private final LogContext core;

  /** Makes the next run begin without a state. */
  private final Runnable forgetStoredState;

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

  DivergenceDetector(LogContext core, Runnable forgetStoredState) {
    this.forgetStoredState = forgetStoredState;
    this.core = core;
  }

  /** The initial changes: before the first entry nothing has failed. */
  static NavigableMap<Long, Long> none() {
    NavigableMap<Long, Long> changes = new TreeMap<>();
    changes.put(0L, 0L);
    return changes;
  }

  private static long index(Change change) {
    return change.position() >> PLACE_BITS;
  }

  private static long position(long index, int place) {
    return index << PLACE_BITS | place;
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
    tell();
  }

  /** Reports new changes to the others, together if many commands fail. */
  private void tell() {
    if (tellsLater || changes.lastKey() <= told) {
      return;
    }
    List<Change> news = new ArrayList<>();
    long before = changes.firstEntry().getValue();
    for (Map.Entry<Long, Long> change : changes.entrySet()) {
      if (change.getKey() > told && change.getValue() != before) {
        news.add(new Change(change.getKey(), before, change.getValue()));
      }
      before = change.getValue();
    }
    told = changes.lastKey();
    core.broadcast(new LogMessage.Failed(news));
    tellsLater = true;
    core.after(
        core.settings().timing().noticeNanos(),
        () -> {
          tellsLater = false;
          tell();
        });
  }

  /** Another replica reports its total. */
  void received(int from, LogMessage.Failed message) {
    for (Change theirs : message.changes()) {
      if (index(theirs) <= core.decided()) {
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
    long after = changes.floorEntry(theirs.position()).getValue();
    if (after < theirs.after()) {
      Change mine = new Change(theirs.position(), theirs.before(), after);
      core.send(from, new LogMessage.Failed(List.of(mine))); // that one stops
    } else if (after > theirs.after() && core.rules().leavesIfAlone()) {
      forgetStoredState.run();
      core.leave(
          "a command of entry "
              + index(theirs)
              + " failed at this replica, but not at replica "
              + from
              + ": the state machine's apply method must be deterministic",
          null);
    }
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
