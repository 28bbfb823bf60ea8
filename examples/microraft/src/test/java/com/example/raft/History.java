package com.example.raft;

import io.microraft.statemachine.StateMachine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.remora.memory.Value;
import org.remora.testing.Participant;

/** A state machine that reports each command to the kit, and decides when it applies the last. */
final class History implements StateMachine {
  static final String LAST = "last";

  private final Participant participant;
  private final Map<Long, Object> commands = new TreeMap<>();

  History(Participant participant) {
    this.participant = participant;
  }

  boolean isComplete() {
    return commands.containsValue(LAST);
  }

  @Override
  public Object runOperation(long index, Object command) {
    participant.commit(index, Value.of((String) command));
    if (command.equals(LAST) && !isComplete()) {
      participant.decide().accept(Value.of("done at " + index));
    }
    commands.put(index, command);
    return command;
  }

  @Override
  public void takeSnapshot(long index, Consumer<Object> chunks) {
    chunks.accept(new TreeMap<>(commands));
  }

  @Override
  public void installSnapshot(long index, List<Object> chunks) {
    ((Map<?, ?>) chunks.get(0)).forEach((slot, command) -> runOperation((Long) slot, command));
  }

  @Override
  public Object getNewTermOperation() {
    return "new term";
  }
}
