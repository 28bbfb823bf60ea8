package org.remora.crash.log.state;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.log.internal.PausingMachine;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * The decided entries that wait for a {@link PausingMachine}. The replica goes on leading or
 * following during a pause, so only its own callers wait. Afterwards it applies the entries in
 * short turns of the event loop.
 */
final class Backlog {
  /** Further entries wait in temporary files. */
  private static final long HEAP_BYTES = 8 << 20;

  /** A leader proposes nothing beyond this size. At twice the size, the event loop waits. */
  private static final long BYTES_MAX = 1 << 30;

  private static final long TURN_BYTES = 128 << 10;

  /** The heap that an entry takes besides its batch. */
  private static final int ENTRY_BYTES = 256;

  /** The batch is null if it was spilled. */
  private record Entry(long index, long bytes, @Nullable Value batch) {}

  private final LogContext core;
  private final UserMachine machine;
  private final SpilledEntries spilled;
  private final Consumer<Value> apply;
  private final Runnable afterTurn;
  private final Queue<Entry> entries = new ArrayDeque<>(0);
  private long bytes;
  private boolean turnSet;

  /** {@code afterTurn} runs after some entries were applied, and after each pause. */
  Backlog(
      LogContext core,
      UserMachine machine,
      Archive archive,
      Consumer<Value> apply,
      Runnable afterTurn) {
    this.core = core;
    this.machine = machine;
    spilled = new SpilledEntries(archive::stage);
    this.apply = apply;
    this.afterTurn = afterTurn;
  }

  /** Whether a new entry would have to wait. */
  boolean exists() {
    return !entries.isEmpty() || machine.applier.isPaused();
  }

  boolean isFull() {
    return bytes >= BYTES_MAX || spilled.hasFailed();
  }

  void add(long index, Value batch) {
    long size = (long) ENTRY_BYTES + batch.length();
    // The files have no gaps, so once one entry is there, all later ones follow it.
    boolean spills = bytes >= HEAP_BYTES || spilled.first(0) > 0;
    if (spills) {
      spilled.add(index, batch, size);
    }
    entries.add(new Entry(index, size, spills ? null : batch));
    bytes += size;
  }

  /** Applies twice as much as a new entry has added, so that the backlog ends under any load. */
  void keepUp(int batchBytes) {
    if (bytes >= 2 * BYTES_MAX || spilled.hasFailed()) {
      machine.awaitPause();
    }
    turn(2L * (ENTRY_BYTES + batchBytes));
  }

  /** A job of the machine has ended. */
  void resume() {
    turn(TURN_BYTES);
  }

  private void turn(long most) {
    if (core.isClosed() || machine.applier.isPaused()) {
      return;
    }
    machine.awaitPause(); // It returns at once, and stops the replica if a restore has failed.
    long rest = bytes - most;
    while (bytes > rest && !entries.isEmpty() && !machine.applier.isPaused() && !core.isClosed()) {
      applyFirst();
    }
    if (!core.isClosed()) {
      afterTurn.run();
    }
    if (!entries.isEmpty()) {
      turnSoon();
    }
  }

  private void turnSoon() {
    if (!turnSet) {
      turnSet = true;
      core.after(
          0,
          () -> {
            turnSet = false;
            resume();
          });
    }
  }

  /**
   * Applies all entries now. It blocks the event loop until the pause ends.
   *
   * @return false if the replica has stopped before the end of the last one
   */
  boolean finish() {
    if (entries.isEmpty()) {
      return true;
    }
    turnSoon(); // for afterTurn, which may stop the replica
    while (!entries.isEmpty() && !core.isClosed()) {
      applyFirst();
    }
    return !core.isClosed();
  }

  private void applyFirst() {
    Entry first = entries.remove();
    bytes -= first.bytes;
    Value batch = first.batch == null ? spilled.get(first.index) : first.batch;
    spilled.dropBefore(entries.isEmpty() ? Long.MAX_VALUE : first.index);
    if (batch == null) {
      core.leave("entry " + first.index + " cannot be read from its temporary file", null);
    } else {
      apply.accept(batch);
    }
  }

  /** A snapshot includes all entries. */
  void clear() {
    entries.clear();
    spilled.dropBefore(Long.MAX_VALUE);
    bytes = 0;
  }
}
