package org.remora.group.codec;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.Command;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.log.Origin;
import org.remora.memory.Value;

/**
 * The state machine of a service. It stops its replica by a {@link LinkageError}, which both logs
 * take as a fault of this program, and not as the result of a command.
 */
public final class ServiceMachine implements StateMachine {
  /** How many of the first commands of each class are followed by a test of the state. */
  private static final int TESTS_MAX = 8;

  /** A larger state is tested only by the snapshots that the log takes. */
  private static final int TESTED_BYTES_MAX = 256 * 1024;

  private final Schema schema;
  private final Service.Senders<?> senders;
  private final Map<String, Integer> uses = new HashMap<>();
  private Object state;

  /** The size of the newest snapshot. */
  private int stateBytes;

  /** A machine in the initial state. */
  public ServiceMachine(Schema schema, Service.Senders<?> senders) {
    this.senders = senders;
    this.schema = schema;
    // A new replica begins as a restored one does, and shares no object with another one.
    state = schema.restore(schema.initial());
    stateBytes = schema.initial().length();
  }

  @Override
  public Value apply(long index, Value command) {
    return apply(Origin.TRUSTED, index, schema.decode(command));
  }

  @Override
  public Value apply(Origin origin, long index, Value command) {
    Schema.Request request;
    try {
      request = schema.decode(command);
    } catch (IllegalArgumentException unreadable) {
      // A trusted sender has decoded the command itself, so replicas with its program apply it.
      // Refusing it here would leave this replica with another state. Any other sender may be a
      // liar, which must not be able to stop the replicas: checkpoints expose a different program.
      if (origin.equals(Origin.TRUSTED) && Schema.looksLikeRequest(command)) {
        throw new LinkageError(
            "upgrade this member, it cannot read a command: " + unreadable.getMessage(),
            unreadable);
      }
      throw unreadable;
    }
    return apply(origin, index, request);
  }

  @SuppressWarnings("unchecked") // The schema has checked the type of the state.
  private Value apply(Origin origin, long index, Schema.Request request) {
    if (!origin.equals(Origin.TRUSTED)
        && request.value() instanceof Command<?, ?> command
        && !((Service.Senders<Object>) senders)
            .allow(origin, (Command<Object, ?>) command, state)) {
      throw new SecurityException(
          "this service does not take this " + request.kind().name() + " from " + origin);
    }
    Object result;
    if (request.value() instanceof Command.WithOrigin<?, ?> command) {
      result = ((Command.WithOrigin<Object, ?>) command).applyTo(state, origin, index);
    } else if (request.value() instanceof Command<?, ?> command) {
      result = ((Command<Object, ?>) command).applyTo(state);
    } else {
      throw new IllegalArgumentException(request.kind().name() + " is a query, not a command");
    }
    testState(request.kind().name());
    return result(request, result, " was applied, but its result cannot be encoded: ");
  }

  /**
   * Takes a snapshot after the first uses of a command. Declared types do not show a cycle or a
   * comparator, and the log may take its own first snapshot only after thousands of commands.
   */
  private void testState(String name) {
    int used = uses.getOrDefault(name, 0);
    if (used < TESTS_MAX && stateBytes <= TESTED_BYTES_MAX) {
      uses.put(name, used + 1);
      try {
        var unused = snapshot();
      } catch (IllegalArgumentException lossy) {
        throw new LinkageError("no snapshot after " + name + ": " + lossy.getMessage(), lossy);
      }
    }
  }

  @Override
  @SuppressWarnings("unchecked") // As above.
  public Value query(Value question) {
    Schema.Request request = schema.decode(question);
    if (request.value() instanceof Query<?, ?> query) {
      return result(
          request, ((Query<Object, ?>) query).answer(state), ": its answer cannot be encoded: ");
    }
    throw new IllegalArgumentException(request.kind().name() + " is a command, not a query");
  }

  private static Value result(Schema.Request request, @Nullable Object result, String otherwise) {
    try {
      return request.kind().result().encode(Value.EMPTY, result);
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException(request.kind().name() + otherwise + e.getMessage(), e);
    }
  }

  @Override
  public Value snapshot() {
    return capture().next();
  }

  /** Encodes the state now. The thread that takes the part tests it, not the event loop. */
  @Override
  public Iterator<Value> capture() {
    Value bytes = schema.encodeState(state);
    stateBytes = bytes.length();
    return Stream.of(bytes).map(schema::tested).iterator();
  }

  @Override
  public void restore(Value snapshot) {
    state = schema.restore(snapshot);
    stateBytes = snapshot.length();
  }
}
