package org.remora.group;

import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/** A state machine that counts its commands, and its restores. */
final class Sum implements StateMachine {
  int restores;
  private long count;

  @Override
  public Value apply(long index, Value command) {
    count++;
    return snapshot();
  }

  @Override
  public Value query(Value question) {
    return snapshot();
  }

  @Override
  public Value snapshot() {
    return Value.of(Long.toString(count));
  }

  @Override
  public void restore(Value snapshot) {
    restores++;
    count = Long.parseLong(snapshot.asText());
  }
}
