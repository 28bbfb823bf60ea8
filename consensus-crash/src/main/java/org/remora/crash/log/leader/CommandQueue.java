package org.remora.crash.log.leader;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Command;

/** The commands that wait at the leader for room in the window, during one term. */
public final class CommandQueue {
  private final LogContext core;
  private final CommitNotifier notifier;
  private final ArrayDeque<Command> queue = new ArrayDeque<>();

  /** The numbers of the sessions that queued or proposed commands of this term will open. */
  private final Set<Long> openings = new TreeSet<>();

  /** The encoded size of the queued commands. */
  private long queuedBytes;

  CommandQueue(LogContext core, CommitNotifier notifier) {
    this.core = core;
    this.notifier = notifier;
  }

  /** Adds a command of replica {@code from}; false if the queue is full. */
  boolean add(Command command, int from) {
    if (queue.size() >= core.settings().queueCommands()) {
      return false;
    }
    if (command.kind() == Command.Kind.OPEN) {
      openings.add(command.session());
    }
    queue.addLast(command);
    queuedBytes += command.bytes();
    notifier.queued(from);
    return true;
  }

  /** Puts a command of the leader itself before all others, even if the queue is full. */
  void addFirst(Command command) {
    queue.addFirst(command);
    queuedBytes += command.bytes();
    notifier.queued(core.process().self());
  }

  /** Whether a command that was added, and is not applied yet, opens this session. */
  boolean opens(long number) {
    return openings.contains(number);
  }

  void opened(long number) {
    openings.remove(number);
  }

  int size() {
    return queue.size();
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  long bytes() {
    return queuedBytes;
  }

  Command first() {
    return queue.getFirst();
  }

  Command removeFirst() {
    Command first = queue.removeFirst();
    queuedBytes -= first.bytes();
    notifier.left();
    return first;
  }

  /** Removes as many commands as may share one entry. */
  List<Command> removeBatch() {
    Command first = removeFirst();
    Command second = queue.peekFirst();
    int bytes = first.bytes();
    int most = core.settings().entryBytes();
    if (second == null || bytes + second.bytes() > most) {
      return List.of(first);
    }
    List<Command> commands = new ArrayList<>();
    commands.add(first);
    while (second != null && bytes + second.bytes() <= most && !second.isAlone()) {
      commands.add(removeFirst());
      bytes += second.bytes();
      second = queue.peekFirst();
    }
    return List.copyOf(commands);
  }
}
