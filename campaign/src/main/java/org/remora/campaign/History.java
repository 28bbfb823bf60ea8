package org.remora.campaign;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;

/** The one order of commands that all correct replicas of a run must apply, in all their lives. */
final class History {
  /** Asks a replica for the number of commands that it has applied. */
  static final Value POSITION = Value.of("the campaign asks for the position");

  final List<Applied> applied = new ArrayList<>();
  private final CampaignRun run;

  /** By command, how often callers have sent it. */
  private final Map<Value, Integer> sent = new HashMap<>();

  /** By such a command, its positions, and those that no answer has taken yet. */
  private final Map<Value, Integer> times = new HashMap<>();

  private final Map<Value, NavigableSet<Integer>> unanswered = new HashMap<>();

  /** The result of a command that threw is the name of the exception's class. */
  record Applied(Origin origin, long index, Value command, Value result) {}

  History(CampaignRun run) {
    this.run = run;
  }

  void send(Value command) {
    sent.merge(command, 1, Integer::sum);
  }

  /**
   * The position for an answer to a command; 0 if it has none after {@code before}. Equal commands
   * cannot be told apart, so it takes the first one, which demands the least of later answers.
   */
  int claim(Value command, long before) {
    NavigableSet<Integer> open = unanswered.getOrDefault(command, new TreeSet<>());
    Integer position = open.higher((int) before);
    return position != null && open.remove(position) ? position : 0;
  }

  private void record(int position, Applied mine) {
    if (position <= applied.size()) {
      run.require(
          applied.get(position - 1).equals(mine),
          Oracle.ONE_HISTORY,
          () -> "two histories at position " + position);
      return;
    }
    applied.add(mine);
    Integer most = sent.get(mine.command);
    if (most != null) {
      unanswered.computeIfAbsent(mine.command, any -> new TreeSet<>()).add(position);
      // A liar may send a copy of any command as its own.
      boolean mayBeCopy =
          mine.origin.kind() == Origin.Kind.REPLICA
              && run.liars.numbers.contains(mine.origin.number());
      run.require(
          mayBeCopy || times.merge(mine.command, 1, Integer::sum) <= most,
          Oracle.ONE_HISTORY,
          () -> "the command at position " + position + " has run twice");
    }
  }

  /** Wraps the service at one replica. Its snapshots begin with the position. */
  final class Replica implements StateMachine {
    final StateMachine service;
    int position;
    private final @Nullable Machine machine;
    private final Consumer<Replica> afterCommand;

    /** {@code machine} is null for a liar, whose commands are not recorded. */
    Replica(StateMachine service, @Nullable Machine machine, Consumer<Replica> afterCommand) {
      this.service = service;
      this.machine = machine;
      this.afterCommand = afterCommand;
    }

    @Override
    public Value apply(Origin origin, long index, Value command) {
      position++;
      Value result;
      try {
        result = service.apply(origin, index, command);
      } catch (RuntimeException refused) {
        applied(new Applied(origin, index, command, resultOf(refused)));
        throw refused;
      }
      applied(new Applied(origin, index, command, result));
      return result;
    }

    private void applied(Applied mine) {
      if (machine != null) {
        record(position, mine);
        afterCommand.accept(this);
      }
    }

    @Override
    public Value apply(long index, Value command) {
      throw new AssertionError("the logs name the origin");
    }

    @Override
    public Value query(Value question) {
      return question.equals(POSITION) ? Value.ofWord(position) : service.query(question);
    }

    @Override
    public Iterator<Value> capture() {
      takeTime();
      // The service's parts are taken later, while it goes on.
      Iterator<Value> parts = service.capture();
      Value first = Value.ofWord(position);
      return new Iterator<>() {
        private boolean hasBegun;

        @Override
        public boolean hasNext() {
          return !hasBegun || parts.hasNext();
        }

        @Override
        public Value next() {
          Value part = hasBegun ? parts.next() : first;
          hasBegun = true;
          return part;
        }
      };
    }

    @Override
    public void restore(Iterator<Value> parts) {
      takeTime();
      position = (int) parts.next().word();
      service.restore(parts);
    }

    private void takeTime() {
      if (machine != null) {
        run.group.cluster.spend(machine.snapshotTime);
      }
    }

    @Override
    public void restore(Value snapshot) {
      throw new AssertionError("only for replicas of earlier releases");
    }

    @Override
    public Value snapshot() {
      throw new AssertionError("only for replicas of earlier releases");
    }

    @Override
    public Iterator<Value> snapshotParts() {
      throw new AssertionError("only for replicas of earlier releases");
    }

    @Override
    public long keptResultBytesMax() {
      return service.keptResultBytesMax();
    }

    @Override
    public <T> Optional<T> feature(Class<T> kind) {
      return service.feature(kind);
    }
  }

  static Value resultOf(RuntimeException thrown) {
    return Value.of(thrown.getClass().getName());
  }
}
