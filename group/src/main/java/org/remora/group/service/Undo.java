package org.remora.group.service;

import java.util.Iterator;
import org.jspecify.annotations.Nullable;
import org.remora.group.Service;
import org.remora.group.codec.Schema;
import org.remora.log.internal.Thrown;
import org.remora.log.internal.UnsavableStateException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes back the changes that a failed command has made on the heap: it builds the state anew from
 * the {@link RedoLog}. So only a failure pays, and only if its code may have changed something.
 *
 * <p>Replicas have different bases, and one may have a proof that another lacks. They stay equal,
 * because each way gives the state from before the command. Used on the event loop.
 */
final class Undo {
  private static final Logger LOG = LoggerFactory.getLogger(Service.class);

  /** Stands for a result that is not compared, because the next program may encode it otherwise. */
  private static final int UNCHECKED = 0;

  private static final long COMMAND_BYTES_MIN = 1 << 20;

  private final ServiceCore core;
  private final StateHolder holder;
  private final Snapshots snapshots;
  private final RedoLog log;

  /** Whether the next failure should not repeat as many commands as the last one did. */
  private boolean wantsBase;

  Undo(ServiceCore core, StateHolder holder, Snapshots snapshots) {
    this.core = core;
    this.holder = holder;
    this.snapshots = snapshots;
    log = snapshots.redoLog;
  }

  /** Called before each command. */
  void prepare() {
    var _ = holder.get(); // A restore that is under way brings its own base.
    if (!log.needsBase()) {
      return;
    }
    try {
      adopt(snapshots.capture());
    } catch (UnsavableStateException namedByHealth) {
      // This is tried before each command, so that all replicas begin to undo at the same one.
      LOG.debug("commands cannot be undone until the state can be saved", namedByHealth);
    } catch (RuntimeException ofDisk) {
      LOG.warn("cannot keep a copy of the state, to undo commands: {}", Thrown.text(ofDisk));
      log.loseBase();
    }
  }

  /** Whether the running command can be undone at every replica. */
  boolean isPossible() {
    return !log.needsBase();
  }

  void succeeded(Call call, Value result) {
    TapedContext context = call.context();
    if (context != null && !context.isComplete) {
      log.restart(null);
    } else if (isPossible()) {
      log.add(call, core.agreed.isExact() ? Spool.checksum(result) : UNCHECKED);
    }
  }

  /** {@code thrown} is null if the command has returned, and was refused afterwards. */
  void failed(Call call, @Nullable Throwable thrown) {
    Object command = call.request().value();
    if (thrown != null
        && !(command instanceof Electorate.Vote)
        && !core.program.schema().hasAccessOrder()
        && core.program.writes().areAbsentBefore(thrown, command.getClass(), Call.class)) {
      return;
    }
    if (!log.hasBase()) {
      throw new LinkageError(
          "cannot undo a failed "
              + call.request().kind().name()
              + ": the disk had no room for a copy of the state. Free space, and start the member again");
    }
    core.undoBudget.spend(call.bytes(), log.baseBytes() + log.newBytes());
    wantsBase = log.newBytes() > log.baseBytes();
    if (log.baseBytes() > Snapshots.SMALL_BYTES) {
      holder.load(this::rebuild);
    } else {
      holder.set(rebuildOrStop());
    }
  }

  private Object rebuildOrStop() {
    try {
      return rebuild();
    } catch (RuntimeException | StackOverflowError | AssertionError thrown) {
      throw new LinkageError(Thrown.text(thrown), thrown); // It is no outcome of the command.
    }
  }

  private Object rebuild() {
    return log.rebuild(core.program::restore, this::redo);
  }

  /** Stops the replica if the result differs: the state would then contradict an earlier answer. */
  private void redo(ValueReader record, Object state) {
    Call call = Call.take(record, core.program.schema());
    int expected = record.takeInt();
    Schema.Kind kind = call.request().kind();
    try {
      Object result = call.applyTo(state, core.program);
      if (expected != UNCHECKED
          && expected != Spool.checksum(kind.result().encode(Value.EMPTY, result))) {
        throw new IllegalStateException("it has another result");
      }
    } catch (RuntimeException differs) {
      throw new LinkageError(
          "cannot undo a failed command, because "
              + kind.name()
              + " is not deterministic. Repeated on a restored state: "
              + Thrown.text(differs),
          differs);
    }
  }

  /** Takes a base if the log has taken no snapshot for long, so that a failure repeats little. */
  void endEntry() {
    if (holder.isLent()) {
      return; // A job may be rebuilding the state, and holds the log meanwhile.
    }
    long base = log.baseBytes();
    // A store takes its snapshots sooner. Without one, the commands are on the heap.
    long most =
        Math.max(
            Math.clamp(16 * base, COMMAND_BYTES_MIN, RedoLog.HEAP_BYTES_MAX - 2 * Spool.PART_BYTES),
            holder.hasStore() ? 4 * base : base);
    if ((wantsBase || log.newBytes() > most) && log.hasBase()) {
      wantsBase = false;
      attempt(() -> {
        Iterator<Value> parts = snapshots.capture();
        holder.offload(() -> attempt(() -> adopt(parts)));
      });
    }
  }

  /** A snapshot becomes the base when its last part is taken. */
  private static void adopt(Iterator<Value> parts) {
    parts.forEachRemaining(_ -> {});
  }

  /** The former base stays after a failure. The health names its cause: the state or the disk. */
  private static void attempt(Runnable snapshot) {
    try {
      snapshot.run();
    } catch (RuntimeException failed) {
      LOG.debug("no new base for undoing commands", failed);
    }
  }
}
