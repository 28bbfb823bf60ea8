package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;

/**
 * A state machine that records the applied commands. Each answer is their count so far. Trailing
 * spaces are not recorded, so that large commands leave the state small.
 */
final class Journal implements StateMachine {
  /** A command on which it throws. */
  static final Value UNAPPLICABLE = Value.of("unapplicable");

  /** A command on which it throws an error. */
  static final Value ASSERTS = Value.of("asserts");

  /** The senders of the commands that it has got. */
  final List<Origin> origins = new ArrayList<>();

  final List<String> applied = new ArrayList<>();

  /** How many states of other replicas it has taken over. */
  int restored;

  int snapshots;

  @Override
  public Value apply(Origin origin, long index, Value command) {
    origins.add(origin);
    return apply(index, command);
  }

  @Override
  public Value apply(long index, Value command) {
    if (command.equals(ASSERTS)) {
      throw new AssertionError("at entry " + index);
    }
    if (command.equals(UNAPPLICABLE)) {
      throw new UnsupportedOperationException("at entry " + index);
    }
    applied.add(command.asText().stripTrailing());
    return Value.ofWord(applied.size());
  }

  @Override
  public Value query(Value question) {
    return Value.ofWord(applied.size());
  }

  @Override
  public Value snapshot() {
    snapshots++;
    return Value.of(String.join(",", applied));
  }

  @Override
  public void restore(Value snapshot) {
    restored++;
    applied.clear();
    if (snapshot.length() > 0) {
      applied.addAll(List.of(snapshot.asText().split(",")));
    }
  }
}
