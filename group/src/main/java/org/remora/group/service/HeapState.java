package org.remora.group.service;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.remora.group.Service;
import org.remora.group.StateLimit;
import org.remora.group.codec.Schema;
import org.remora.group.codec.Shape;
import org.remora.memory.Value;
import org.slf4j.LoggerFactory;

/** A service's state as objects on the heap. */
final class HeapState implements ApplicationState {
  /** How many of the first commands of each class are followed by a test of the state. */
  private static final int TESTS_MAX = 8;

  /** A larger state is tested only by the snapshots that the log takes. */
  private static final int TESTED_BYTES_MAX = 256 * 1024;

  /** A state with a larger estimate is measured during a pause, unless it proves small. */
  private static final int MEASURED_BYTES_MAX = 1 << 20;

  /** Less than any element of a collection takes. Replicas with another number would differ. */
  private static final int IGNORED_BYTES = 48;

  private static final long UNKNOWN = -1;

  final StateHolder holder;
  final Snapshots snapshots;

  private final ServiceCore core;
  private final Savepoint savepoint;
  private final Undo undo;

  /** Whether the running command is on {@linkplain FullState trial}. */
  private boolean isTried;

  /** As {@link Frame#tests}, for a machine that cannot undo. */
  private final Map<String, Integer> uses = new HashMap<>();

  /** Gets the size from a job, if one is needed; null until that is decided for this state. */
  private @Nullable AtomicLong measured;

  HeapState(ServiceCore core) {
    this.core = core;
    // A new replica begins as a restored one does, and shares no object with another one.
    holder = new StateHolder(core.program.restore(core.program.schema().initial()));
    snapshots = new Snapshots(core, holder);
    savepoint = new Savepoint(core, holder);
    undo = new Undo(core, holder, snapshots);
  }

  @Override
  public Object get() {
    return holder.get();
  }

  // ---- Commands.

  @Override
  public boolean canUndo() {
    return core.frame.rules.undoes() ? undo.isPossible() : savepoint.isSet();
  }

  @Override
  public Value transact(Frame frame, Supplier<Value> step) {
    isTried = false;
    if (frame.rules.undoes()) {
      undo.prepare();
      return step.get();
    }
    return testsEachCommand() ? savepoint.around(step) : step.get();
  }

  /** The agreed shape decides, so that all replicas begin at the same entry. */
  private boolean testsEachCommand() {
    Shape shape = core.agreed.shape();
    return shape != null && Schema.undoes(shape);
  }

  @Override
  public void undo(Throwable thrown) {}

  @Override
  public void admit(Schema.Kind kind, Value command, BooleanSupplier isExempt) {
    if (core.isFull() && !isExempt.getAsBoolean()) {
      FullState.Way way =
          core.frame.rules.undoes() && canUndo()
              ? core.frame.full.admit(kind.name(), command.length(), core.frame.size.bytes)
              : FullState.Way.REFUSE;
      if (way == FullState.Way.REFUSE) {
        throw full();
      }
      isTried = way == FullState.Way.TRY;
    }
    core.frame.size.count(command.length());
  }

  private StateLimit.FullException full() {
    var _ = core.limit.admits(1); // The health then says that commands are refused.
    return new StateLimit.FullException(
        core.limit.size() + " bytes. Delete data, or raise the members' heaps or 'state-limit'");
  }

  @Override
  public void checkOutcome(Call call) {
    String name = call.request().kind().name();
    if (testsEachCommand()) {
      savepoint.check();
    } else if (core.frame.tests.getOrDefault(name, 0) < TESTS_MAX) {
      // Declared types do not show a comparator or a subclass, and only an encoding finds them.
      savepoint.checkIfAtMost(TESTED_BYTES_MAX);
      core.frame.tests.merge(name, 1, Integer::sum);
    }
    if (isTried) {
      long bytes = measure(UNKNOWN);
      long growth = growthTo(bytes);
      core.frame.full.tried(name, call.bytes().length(), growth);
      if (growth > 0) {
        throw full();
      }
      take(bytes);
    }
  }

  @Override
  public void failed(Call call, @Nullable Throwable thrown) {
    if (core.frame.rules.undoes() && canUndo()) {
      undo.failed(call, thrown);
    }
  }

  @Override
  public void forgetCommands() {
    snapshots.redoLog.restart(null);
  }

  @Override
  public void succeeded(Call call, @Nullable Value result) {
    if (!core.frame.rules.undoes()) {
      test(call.request().kind().name());
    } else if (result != null) {
      undo.succeeded(call, result);
    }
  }

  /** Takes a snapshot after the first uses of a command, where that cannot be undone. */
  private void test(String name) {
    int used = uses.getOrDefault(name, 0);
    if (used < TESTS_MAX) {
      uses.put(name, used + 1);
      try {
        snapshots.testIfAtMost(TESTED_BYTES_MAX);
      } catch (IllegalArgumentException lossy) {
        if (!core.hasJoined || core.watcher != null) {
          throw new LinkageError(
              "no snapshot after " + name + " or an earlier command: " + lossy.getMessage(), lossy);
        }
        uses.put(name, TESTS_MAX);
        LoggerFactory.getLogger(Service.class)
            .error("{}. This was found after a {}", snapshots.trouble, name);
      }
    }
  }

  // ---- The size.

  /** Takes the size that was due after an earlier entry. */
  void beginCommand(long index) {
    SizeEstimate size = core.frame.size;
    if (size.dueAfter == 0 || index <= size.dueAfter) {
      return;
    }
    var _ = holder.get(); // waits for the job
    long bytes = measured == null ? UNKNOWN : measured.get();
    measured = null;
    if (core.frame.partial) {
      // The state that stands in may differ between programs.
      size.measured(size.bytes, core.frame.rules);
    } else {
      take(measure(bytes));
    }
  }

  /**
   * The size of state and timers. {@code ofState} is {@link #UNKNOWN} unless a job has found it.
   */
  private long measure(long ofState) {
    try {
      return core.frame.timers.bytes()
          + (ofState == UNKNOWN ? scale().applyAsLong(get()) : ofState);
    } catch (IllegalArgumentException reportedBySnapshots) {
      return core.frame.size.bytes;
    }
  }

  private ToLongFunction<Object> scale() {
    Schema schema = core.agreed.schema();
    return core.frame.rules.undoes() ? schema::heapBytes : schema::heapBytesOfElements;
  }

  /** A counter that needs another byte must not keep a full queue from being drained. */
  private long growthTo(long bytes) {
    long growth = bytes - core.frame.size.bytes;
    long limit = core.limit.bytes().orElse(Long.MAX_VALUE);
    return growth > 0 && growth < IGNORED_BYTES && bytes - limit < limit / 8 ? 0 : growth;
  }

  private void take(long bytes) {
    boolean hasGrown = growthTo(bytes) > 0;
    core.frame.size.measured(bytes, core.frame.rules);
    core.limit.setSize(bytes);
    core.frame.full.measured(core.isFull(), hasGrown);
  }

  void endCommand(long index) {
    SizeEstimate size = core.frame.size;
    if (size.dueAfter == 0
        && size.isDue(core.limit.bytes().orElse(Long.MAX_VALUE), core.frame.rules)) {
      size.dueAfter = index;
    }
  }

  /** Measures a large state on another thread. The result is the same without this call. */
  void endEntry() {
    undo.endEntry();
    SizeEstimate size = core.frame.size;
    if (size.dueAfter != 0
        && measured == null
        && Math.max(size.bytes + size.work, snapshots.bytes) > MEASURED_BYTES_MAX) {
      AtomicLong result = new AtomicLong(UNKNOWN);
      ToLongFunction<Object> scale = scale();
      measured = result;
      // Large commands may leave the state small, and then it must not pause. A capture during the
      // pause would count it as large, and the other replicas would keep more entries for this one.
      if (!snapshots.isStillSmall()) {
        // After a failure the next command tries again, and handles it.
        holder.lend(state -> result.set(scale.applyAsLong(state)), thrown -> result.set(UNKNOWN));
      }
    }
  }

  /** A snapshot has replaced the state. */
  void restored() {
    measured = null;
    if (holder.isLent()) {
      snapshots.bytes = Math.max(snapshots.bytes, MEASURED_BYTES_MAX + 1); // It is still loading.
    }
    endEntry();
  }

  // ---- Other states.

  @Override
  public Value migrate(Migration migration) {
    Program program = core.program;
    Value first = migration.first();
    if (first == null && migration.steps().isEmpty()) {
      return Value.EMPTY;
    }
    boolean isCollected = Objects.equals(first, LargeBackup.COLLECTED);
    if (isCollected && migration.steps().isEmpty()) {
      holder.load(() -> {
        Object whole = decodeCollected();
        snapshots.collected.clear();
        return whole;
      });
      measured = null;
      forgetCommands();
      return Value.EMPTY;
    }
    if (isCollected) {
      var _ = holder.get(); // waits for all jobs
    }
    // The copy also resets the new fields, whose values depend on when each replica was upgraded.
    Object changed =
        first == null
            ? program.restore(before(migration))
            : isCollected
                ? decodeCollected()
                : Upgrades.decode(!migration.isTrial(), () -> program.restore(first));
    Value encoded = Value.EMPTY;
    for (var steps = migration.steps().iterator(); steps.hasNext(); ) {
      steps.next().accept(changed);
      // A later step may still read a removed field.
      encoded = (steps.hasNext() ? program.schema() : migration.after()).encodeState(changed);
      changed = program.restore(encoded);
    }
    if (migration.isTrial()) {
      program.schema().checkRemovals(changed);
    } else {
      holder.set(changed);
      forgetCommands();
      snapshots.collected.clear();
      snapshots.bytes = Math.max(snapshots.bytes, first == null ? 0 : first.length());
    }
    return encoded;
  }

  /** Unreadable bytes stop this replica, because the others go on with that state. */
  private Object decodeCollected() {
    try {
      Object whole = Upgrades.decode(true, () -> core.program.restore(snapshots.collected::open));
      core.clearVotes(whole); // They are of another group's replicas.
      return whole;
    } catch (UncheckedIOException e) {
      throw new LinkageError("cannot read the collected backup: " + e.getMessage(), e);
    }
  }

  private Value before(Migration migration) {
    try {
      return migration.before().encodeState(get());
    } catch (IllegalArgumentException lossy) {
      throw new IllegalStateException(
          "the state before it cannot be saved, so a command must first replace this value: "
              + lossy.getMessage(),
          lossy);
    }
  }

  @Override
  public void clear() {
    var _ = holder.get(); // waits for all jobs
    holder.set(snapshots.beginToCollect(Collections.emptyIterator()));
    forgetCommands();
    measured = null;
  }

  @Override
  public void load(Value part) {
    var _ = holder.get();
    snapshots.collected.add(part);
    snapshots.bytes = snapshots.collected.bytes();
    snapshots.isLarge = true;
  }

  /** {@link LargeBackup#read} has tried the whole state. */
  @Override
  public void tryLoad(Value part) {}

  @Override
  public void changedSinceRestore() {
    restored();
  }

  @Override
  public Value encode() {
    return core.agreed.schema().encodeState(get());
  }

  @Override
  public boolean isStill(Value encoded) {
    try {
      return Objects.equals(encoded, snapshots.small(encoded.length(), encoded.length()));
    } catch (IllegalArgumentException reportedAsTrouble) {
      return false;
    }
  }

  @Override
  public ServiceBackup readBackup(Path file, boolean mayBeginWithIt) throws IOException {
    if (!mayBeginWithIt) {
      return new ServiceMachine(core.program).core.state.readBackup(file, true);
    }
    snapshots.restore(file);
    core.join();
    return new ServiceBackup(core.backup, core.start, null);
  }

  @Override
  public long snapshotBytes() {
    return snapshots.bytes;
  }

  @Override
  public String trouble() {
    return snapshots.trouble;
  }
}
