package org.remora.tests.members;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;

/**
 * The one order of commands that all replicas of a run must apply, in all their lives. Commands
 * begin with a unique number. Each is answered with its position, and a read with the last one.
 */
final class History {
  private final Workload workload;
  private final List<Applied> applied = new ArrayList<>();
  private final Set<Long> numbers = new HashSet<>();

  /** Collected, because the logs catch what a state machine or a callback throws. */
  final List<String> violations = new ArrayList<>();

  private record Applied(Origin origin, long index, Value command, Value result) {}

  History(Workload workload) {
    this.workload = workload;
  }

  void require(boolean holds, String otherwise) {
    if (!holds) {
      violations.add(otherwise);
    }
  }

  int size() {
    return applied.size();
  }

  long numberAt(long position) {
    return applied.get((int) position - 1).command.slice(0, Long.BYTES).word();
  }

  /** The index of the entry with the command at this position. */
  long entryAt(long position) {
    return applied.get((int) position - 1).index;
  }

  /** The state of a service that has applied everything, and has never restarted. */
  Value expectedState() {
    StateMachine service = workload.machine();
    applied.forEach(each -> resultOf(service, each.origin, each.index, each.command));
    return service.snapshot();
  }

  private static Value resultOf(StateMachine service, Origin origin, long index, Value command) {
    try {
      return service.apply(origin, index, command.slice(Long.BYTES, command.length() - Long.BYTES));
    } catch (IllegalArgumentException refused) {
      return Value.of(refused.toString());
    }
  }

  /** The service at one replica. */
  final class Replica implements StateMachine {
    final StateMachine service = workload.machine();
    private final Runnable slowWork;
    private int position;

    /** Runs {@code slowWork} for each snapshot that it takes or restores. */
    Replica(Runnable slowWork) {
      this.slowWork = slowWork;
    }

    @Override
    public Value apply(Origin origin, long index, Value command) {
      Applied mine = new Applied(origin, index, command, resultOf(service, origin, index, command));
      if (position++ == applied.size()) {
        applied.add(mine);
        require(numbers.add(numberAt(position)), "command " + numberAt(position) + " ran twice");
      }
      require(applied.get(position - 1).equals(mine), "two histories at position " + position);
      return Value.ofWord(position);
    }

    @Override
    public Value apply(long index, Value command) {
      throw new AssertionError("the logs name the origin");
    }

    @Override
    public Value query(Value question) {
      return Value.ofWord(position);
    }

    @Override
    public Iterator<Value> capture() {
      slowWork.run();
      // The service's parts are taken later, while it goes on.
      return Stream.concat(
              Stream.of(Value.ofWord(position)),
              StreamSupport.stream(
                  Spliterators.spliteratorUnknownSize(service.capture(), 0), false))
          .iterator();
    }

    @Override
    public void restore(Iterator<Value> parts) {
      slowWork.run();
      position = (int) parts.next().word();
      service.restore(parts);
    }

    @Override
    public void restore(Value snapshot) {
      throw new AssertionError("only for replicas of earlier releases");
    }

    @Override
    public Value snapshot() {
      throw new AssertionError("only for replicas of earlier releases");
    }
  }
}
