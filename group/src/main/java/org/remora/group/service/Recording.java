package org.remora.group.service;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Value;

/** What one machine of a test did between two restores, to be repeated on copies of it. */
final class Recording {
  /** A recording ends at about this size. */
  private static final long BYTES_MAX = 16 << 20;

  /**
   * The copy is restored before each command until that has taken so many bytes; then ever more
   * rarely.
   */
  private static final long RESTORED_BYTES_MAX = 2 << 20;

  /** A command with its result, which is ⊥ if it failed. */
  record Step(Origin origin, long index, Value command, Value result) {
    Value resultOn(ServiceMachine copy) {
      try {
        return copy.apply(origin, index, command);
      } catch (Throwable thrown) {
        if (Thrown.isOfThisJvm(thrown)) {
          throw thrown;
        }
        return Value.BOTTOM;
      }
    }

    /** Whether it is the application's command, or a report of a clock that has fired timers. */
    boolean runsCommands() {
      return !Control.is(command) || (result.length() > 0 && !result.equals(Value.ofWord(0)));
    }

    boolean repeatsOn(ServiceMachine copy) {
      return resultOn(copy).equals(result);
    }
  }

  final ServiceMachine machine;
  final Value first;
  final List<Step> steps = new ArrayList<>();
  private long bytes;
  private @Nullable Value last;

  Recording(ServiceMachine machine, Value first) {
    this.machine = machine;
    this.first = first;
  }

  void add(Origin origin, long index, Value command, Value result) {
    if (last == null) {
      steps.add(new Step(origin, index, command, result));
      bytes += 256 + command.length() + result.length();
    }
  }

  /** Called between two steps. */
  void endIfFull() {
    if (bytes > BYTES_MAX) {
      end();
    }
  }

  /** Records nothing more, and returns the snapshot after the last step. */
  Value end() {
    if (last == null) {
      last = machine.snapshot();
    }
    return last;
  }

  /**
   * The first difference of a replayed or a restored copy, as text for users; null if there is
   * none.
   */
  @Nullable String check() {
    String cure =
        ". A command must not use a clock, a random number or a static field; Command.InContext has"
            + " the time, random numbers and ids";
    ServiceMachine replayed = copy(machine.core.program);
    for (Step step : steps) {
      if (!step.repeatsOn(replayed)) {
        return name(step) + " has another outcome in a replay" + cure;
      }
    }
    if (!replayed.snapshot().equals(end())) {
      return difference(replayed.snapshot())
          + " differs after a replay"
          + cure
          + ". A query must change nothing";
    }
    cure =
        ". Rebuild transient fields with Service.afterRestore, and do not depend on the order of a"
            + " hash table or on == between records";
    ServiceMachine restored = copy(machine.core.program);
    long spent = 0;
    for (int i = 0; i < steps.size(); i++) {
      if (spent < RESTORED_BYTES_MAX || Integer.bitCount(i) == 1) {
        Value snapshot = restored.snapshot();
        spent += snapshot.length();
        restored.restore(snapshot);
      }
      if (!steps.get(i).repeatsOn(restored)) {
        return name(steps.get(i)) + " has another outcome after a restore" + cure;
      }
    }
    return restored.snapshot().equals(end())
        ? null
        : difference(restored.snapshot()) + " differs in a restored copy" + cure;
  }

  /** A machine of a program, in the state before the first step. */
  ServiceMachine copy(Program program) {
    ServiceMachine copy = new ServiceMachine(program);
    copy.amongLiars(machine.core.voters.replicas());
    copy.restore(first);
    return copy;
  }

  private String name(Step step) {
    return machine.describe(step.command) + " in entry " + step.index;
  }

  /** A field in which another snapshot differs from the last one. */
  String difference(Value other) {
    Value own = Frame.stateOf(end());
    return own.equals(Frame.stateOf(other))
        ? Frame.of(end()).events.encode().equals(Frame.of(other).events.encode())
            ? "a timer"
            : "an event"
        : machine.core.program.schema().difference(own, Frame.stateOf(other));
  }
}
