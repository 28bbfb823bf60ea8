package org.remora.byzantine.contenders;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/** A state machine that records the applied commands. Each answer is their count so far. */
public final class Journal implements StateMachine {
  /** The commands, in order. */
  public final List<String> applied = new ArrayList<>();

  /** How many snapshots of other replicas it has installed. */
  public int restored;

  @Override
  public Value apply(long index, Value command) {
    applied.add(command.asText());
    return Value.ofWord(applied.size());
  }

  @Override
  public Value query(Value question) {
    return Value.ofWord(applied.size());
  }

  @Override
  public Value snapshot() {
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
