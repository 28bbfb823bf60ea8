package org.remora.checking.program;

import java.util.function.ObjLongConsumer;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/** A state machine that answers with the number of commands that it has applied. */
public final class CountingMachine implements StateMachine {
  private final ObjLongConsumer<Value> applied;
  private long count;

  /** A machine without a listener. */
  public CountingMachine() {
    this((command, position) -> {});
  }

  /** A machine that reports each command with its position, from 1. */
  CountingMachine(ObjLongConsumer<Value> applied) {
    this.applied = applied;
  }

  @Override
  public Value apply(long index, Value command) {
    count++;
    applied.accept(command, count);
    return Value.ofWord(count);
  }

  @Override
  public Value query(Value question) {
    return Value.ofWord(count);
  }

  @Override
  public Value snapshot() {
    return Value.ofWord(count);
  }

  @Override
  public void restore(Value snapshot) {
    count = snapshot.word();
  }
}
