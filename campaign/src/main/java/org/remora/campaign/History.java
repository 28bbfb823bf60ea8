package org.remora.campaign;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.log.internal.PausingMachine;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.parts.Rereadable;

/** The one order of commands that all correct replicas of a run must apply, in all their lives. */
final class History {
  /** Asks a replica for the number of commands that it has applied. */
  static final Value POSITION = Value.of("the campaign asks for the position");

  final List<Applied> applied = new ArrayList<>();
  private final CampaignRun run;
  private final Function<Applied, String> describe;

  /** The results that stand for an exception. */
  final Set<Value> exceptions = new HashSet<>();

  /** By command, how often callers have sent it. */
  private final Map<Value, Integer> sent = new HashMap<>();

  /** By such a command, its positions, and those that no answer has taken yet. */
  private final Map<Value, Integer> times = new HashMap<>();

  private final Map<Value, NavigableSet<Integer>> unanswered = new HashMap<>();

  /** By the hash of a snapshot, the positions at which it was made. */
  private final Map<Long, NavigableSet<Integer>> snapshots = new HashMap<>();

  /** The result of a command that threw is the name of the exception's class. */
  record Applied(Origin origin, long index, Value command, Value result) {}

  History(CampaignRun run, Function<Applied, String> describe) {
    this.run = run;
    this.describe = describe;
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

  private void record(Machine machine, int position, Applied mine) {
    if (position <= applied.size()) {
      Applied first = applied.get(position - 1);
      run.require(
          first.equals(mine), Oracle.ONE_HISTORY, () -> difference(machine, position, first, mine));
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

  private String difference(Machine machine, int position, Applied first, Applied mine) {
    boolean isSameCommand =
        first.equals(new Applied(mine.origin, mine.index, mine.command, first.result));
    return "two histories at position %d: first %s, and now at replica %s %s%s"
        .formatted(
            position,
            describe.apply(first),
            machine,
            describe.apply(mine),
            isSameCommand
                ? ". Look for clocks, random numbers, and static or transient fields"
                : "");
  }

  /** Forgets the commands after a position. Nobody has had their answers. */
  void cut(int position) {
    applied.subList(position, applied.size()).clear();
    unanswered.values().forEach(all -> all.tailSet(position, false).clear());
    snapshots.values().forEach(all -> all.tailSet(position, false).clear());
    snapshots.values().removeIf(Set::isEmpty);
  }

  /** Hashes the bytes of a snapshot while they pass, wherever its parts were cut. */
  private static class Hashed implements Iterator<Value> {
    private final Iterator<Value> parts;
    private final CRC32C sum = new CRC32C();
    private long bytes;

    Hashed(Iterator<Value> parts) {
      this.parts = parts;
    }

    @Override
    public boolean hasNext() {
      return parts.hasNext();
    }

    @Override
    public Value next() {
      Value part = parts.next();
      sum.update(part.asBuffer());
      bytes += part.length();
      return part;
    }

    long hash() {
      return bytes << Integer.SIZE | sum.getValue();
    }
  }

  /** The last position with this snapshot. */
  int positionOf(Iterator<Value> parts) {
    Hashed all = new Hashed(parts);
    all.forEachRemaining(part -> {});
    return positionsOf(all).last();
  }

  private NavigableSet<Integer> positionsOf(Hashed snapshot) {
    NavigableSet<Integer> positions = snapshots.get(snapshot.hash());
    run.require(
        positions != null,
        Oracle.ONE_HISTORY,
        () -> "no correct replica has made a snapshot that is used");
    return positions == null ? new TreeSet<>(Set.of(0)) : positions;
  }

  /** Watches the service at one replica. It changes nothing, so it may forward the features. */
  final class Replica implements StateMachine, PausingMachine {
    final StateMachine service;
    private final @Nullable Machine machine;
    private final Consumer<Replica> afterCommand;
    private int position;

    /** The snapshot that was restored after the last command; null for none. */
    private @Nullable Hashed restored;

    /** {@code machine} is null for a liar, whose commands are not recorded. */
    Replica(StateMachine service, @Nullable Machine machine, Consumer<Replica> afterCommand) {
      this.service = service;
      this.machine = machine;
      this.afterCommand = afterCommand;
    }

    @Override
    public Value apply(Origin origin, long index, Value command) {
      Value result;
      try {
        result = service.apply(origin, index, command);
      } catch (RuntimeException refused) {
        exceptions.add(resultOf(refused));
        applied(new Applied(origin, index, command, resultOf(refused)));
        throw refused;
      }
      applied(new Applied(origin, index, command, result));
      return result;
    }

    private void applied(Applied mine) {
      if (machine != null) {
        if (restored != null) {
          // Commands that change nothing leave several positions with one snapshot.
          position =
              positionsOf(restored).stream()
                  .filter(at -> at < applied.size() && applied.get(at).equals(mine))
                  .findFirst()
                  .orElse(position());
          restored = null;
        }
        record(machine, ++position, mine);
        afterCommand.accept(this);
      }
    }

    @Override
    public Value apply(long index, Value command) {
      throw new AssertionError("the logs name the origin");
    }

    @Override
    public Value query(Value question) {
      return question.equals(POSITION) ? Value.ofWord(position()) : service.query(question);
    }

    @Override
    public Iterator<Value> capture() {
      takeTime();
      int now = position();
      // The parts are taken later, while the service goes on.
      return new Hashed(service.capture()) {
        @Override
        public boolean hasNext() {
          if (super.hasNext()) {
            return true;
          } else if (machine != null) {
            snapshots.computeIfAbsent(hash(), any -> new TreeSet<>()).add(now);
          }
          return false;
        }
      };
    }

    int position() {
      if (restored == null || machine == null) {
        return position;
      }
      service.feature(PausingMachine.class).ifPresent(PausingMachine::awaitPause);
      return positionsOf(restored).last();
    }

    @Override
    public void restore(Iterator<Value> parts) {
      service.restore(watch(parts));
    }

    @Override
    public void restoreSoon(Iterator<Value> parts) {
      pausing().restoreSoon(watch(parts));
    }

    private Iterator<Value> watch(Iterator<Value> parts) {
      takeTime();
      restored = new Hashed(parts);
      return Rereadable.like(parts, restored);
    }

    private PausingMachine pausing() {
      return service.feature(PausingMachine.class).orElseThrow();
    }

    @Override
    public void allowPauses(Archive archive, Runnable ended) {
      pausing().allowPauses(archive, ended);
    }

    @Override
    public void stageIn(@Nullable Supplier<Archive.Staging> rooms) {
      pausing().stageIn(rooms);
    }

    @Override
    public boolean isPaused() {
      return pausing().isPaused();
    }

    @Override
    public void awaitPause() {
      pausing().awaitPause();
    }

    @Override
    public long pausedBytes() {
      return pausing().pausedBytes();
    }

    private void takeTime() {
      if (machine != null) {
        run.group.cluster.spend(machine.snapshotTime);
      }
    }

    @Override
    public void restore(Value snapshot) {
      throw new AssertionError("the log uses the methods with parts");
    }

    @Override
    public Value snapshot() {
      throw new AssertionError("the log uses the methods with parts");
    }

    @Override
    public long keptResultBytesMax() {
      return service.keptResultBytesMax();
    }

    @Override
    public <T> Optional<T> feature(Class<T> kind) {
      return service.feature(kind).map(own -> kind == PausingMachine.class ? kind.cast(this) : own);
    }
  }

  static Value resultOf(RuntimeException thrown) {
    return Value.of(thrown.getClass().getName());
  }
}
