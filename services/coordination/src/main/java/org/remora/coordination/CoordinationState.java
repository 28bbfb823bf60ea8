package org.remora.coordination;

import java.util.Iterator;
import org.remora.coordination.state.ReplicatedState;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/**
 * The replicated state of the coordination service: the tree of nodes and the sessions of the
 * clients. Each replica of the log needs its own instance, which it shares with its {@link
 * CoordinationServer}.
 *
 * <p>A log command holds the clients' requests themselves, not the changes that result from them.
 * All checks are made here, against the state at the command's position in the log. Nothing depends
 * on a clock or on randomness: timestamps and the random passwords of sessions come with the
 * command.
 */
public final class CoordinationState implements StateMachine {
  private final ReplicatedState state = new ReplicatedState();

  /** The state of a new service. */
  public CoordinationState() {}

  ReplicatedState replicated() {
    return state;
  }

  /**
   * Applies one fragment of a batch. The last one executes all requests of the batch.
   *
   * @return the answers; empty while fragments are missing
   */
  @Override
  public Value apply(long index, Value command) {
    return state.apply(index, command);
  }

  /** Ignores the question. Returns the last transaction and the source of imported state. */
  @Override
  public Value query(Value question) {
    return state.query(question);
  }

  @Override
  public Value snapshot() {
    return state.snapshot();
  }

  @Override
  public Iterator<Value> snapshotParts() {
    return state.snapshotParts();
  }

  @Override
  public Iterator<Value> capture() {
    return state.capture();
  }

  @Override
  public void restore(Value snapshot) {
    state.restore(snapshot);
  }

  @Override
  public void restore(Iterator<Value> parts) {
    state.restore(parts);
  }
}
