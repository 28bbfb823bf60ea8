package org.remora.group.service;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.Schema;
import org.remora.memory.Value;

/**
 * Tests whether a command has left a state that can be saved. For the stored entries of a service
 * with {@code withUndo} from before the feature {@code undo}, it also undoes each failed command by
 * the state's encoding from before it.
 */
final class Savepoint {
  private final ServiceCore core;
  private final StateHolder holder;

  /** The last encoding that was restored in a test. It only saves a second test. */
  private Value tested = Value.BOTTOM;

  private boolean isSet;

  Savepoint(ServiceCore core, StateHolder holder) {
    this.core = core;
    this.holder = holder;
  }

  /** Whether the running command can be undone. */
  boolean isSet() {
    return isSet;
  }

  /** Runs a command, and undoes it if it throws or gives a typed refusal. */
  Value around(Supplier<Value> command) {
    Value before = encodeIfSavable();
    if (before == null) {
      return command.get();
    }
    boolean hasSucceeded = false;
    isSet = true;
    try {
      Value result = command.get();
      hasSucceeded = !Schema.isRefusal(result);
      return result;
    } finally {
      isSet = false;
      if (!hasSucceeded) {
        holder.set(core.program.restore(before));
      }
    }
  }

  /** Throws if the running command has left a state that cannot be saved. */
  void check() {
    check(this::encode);
  }

  /** As {@link #check()}, unless the state has more bytes or many elements. */
  void checkIfAtMost(int bytesMax) {
    Schema schema = core.agreed.schema();
    check(() -> {
      Value state = schema.encodeSmallState(holder.get(), bytesMax, Snapshots.SMALL_ITEMS);
      return state == null ? Value.EMPTY : schema.tested(state);
    });
  }

  private static void check(Supplier<Value> test) {
    try {
      var _ = test.get();
    } catch (IllegalArgumentException lossy) {
      throw new IllegalStateException(
          "the command is undone, because the state could not be saved: " + lossy.getMessage(),
          lossy);
    }
  }

  /** A command from before the switch may have left such a state. A later one must replace it. */
  private @Nullable Value encodeIfSavable() {
    try {
      return encode();
    } catch (IllegalArgumentException reportedBySnapshots) {
      return null;
    }
  }

  private Value encode() {
    Schema schema = core.agreed.schema();
    Value state = schema.encodeState(holder.get());
    tested = state.equals(tested) ? tested : schema.tested(state);
    return state;
  }
}
