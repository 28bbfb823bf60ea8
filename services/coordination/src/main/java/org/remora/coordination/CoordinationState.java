package org.remora.coordination;

import java.util.Iterator;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Trust;
import org.remora.crash.log.CheckedMachine;
import org.remora.group.StateLimit;
import org.remora.log.Origin;
import org.remora.memory.Value;

/**
 * The replicated state of the coordination service: the tree of nodes and the sessions of the
 * clients. Each replica of the log needs its own instance, which it shares with its {@link
 * CoordinationServer}.
 *
 * <p>A log command holds the clients' requests themselves, not the changes that result from them.
 * All checks are made here, against the state at the command's position in the log. Nothing depends
 * on a clock or on randomness: timestamps and the hashes of the sessions' passwords come with the
 * command.
 */
public final class CoordinationState implements CheckedMachine, StateLimit.Machine {
  private final ReplicatedState state;

  /** The state of a new service on the crash log. It can also hold a backup of either log. */
  public CoordinationState() {
    state = new ReplicatedState();
  }

  /**
   * The state of a new service on the Byzantine log, which trusts no single server. All replicas
   * and learners need equal arguments, which are those of their {@code ByzantineLog}.
   *
   * @param replicas the number of replicas; fewer than half of them may lie
   * @param administrator the number of the client that sets the {@link ServerRights}; 0 for none
   * @param log the number of the log; a successor must have another one than its predecessor
   * @throws IllegalArgumentException if there is no replica, or a number is negative
   */
  public CoordinationState(int replicas, int administrator, int log) {
    this(replicas, administrator, log, false);
  }

  /**
   * As above. With {@code limitsServers}, each server gets only a share of the {@link #stateLimit}.
   * All servers of a log need the same value from its first entry on; a successor may have another.
   */
  public CoordinationState(int replicas, int administrator, int log, boolean limitsServers) {
    if (replicas < 1 || administrator < 0 || log < 0) {
      throw new IllegalArgumentException(
          "there must be a replica, and no number may be negative; got "
              + "%s replicas, administrator %s and log %s".formatted(replicas, administrator, log));
    }
    state = new ReplicatedState(new Trust(replicas, administrator, log, null, limitsServers));
  }

  @Override
  public StateLimit stateLimit() {
    return state.stateLimit();
  }

  @Override
  public boolean hasStableReplay() {
    return true;
  }

  /** The state itself, for imports and exports. Not for applications. */
  @SuppressWarnings("exports")
  public ReplicatedState replicated() {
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

  /** As {@link #apply(long, Value)}, with the rights of the sender. */
  @Override
  public Value apply(Origin origin, long index, Value command) {
    return state.apply(origin, index, command);
  }

  /**
   * Answers {@link ServerRights#QUESTION} on the Byzantine log. For any other question, returns the
   * last transaction and the source of imported state.
   */
  @Override
  public Value query(Value question) {
    return state.query(question);
  }

  @Override
  public Value snapshot() {
    return state.snapshot();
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
