package org.remora.group.service;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.GroupException;
import org.remora.log.Origin;
import org.remora.log.internal.BackupListener;
import org.remora.log.internal.PausingMachine;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/** The state machine of a service whose state is on the heap. */
public final class ServiceMachine implements CoreMachine, PausingMachine {
  final ServiceCore core;
  private final HeapState state;

  /** A machine in the initial state. */
  public ServiceMachine(Program program) {
    core = new ServiceCore(program, HeapState::new);
    state = (HeapState) core.state;
  }

  /**
   * Captures a machine that has no log. A typed state in one piece would need several times its
   * size, and could not exceed 2 GiB.
   *
   * @throws GroupException if its state cannot be a backup
   */
  public static Iterator<Value> captureOffline(StateMachine machine) {
    try {
      machine.feature(BackupListener.class).ifPresent(BackupListener::prepareBackup);
    } catch (IllegalStateException refused) {
      throw new GroupException("the stores give no backup: " + refused.getMessage());
    }
    if (machine instanceof ServiceMachine typed) {
      typed.allowPauses(Archive.NONE, () -> {});
    }
    return machine.capture();
  }

  /** Frees the state after the end of its log. The machine cannot be used again. */
  public void discard() {
    state.holder.discard();
    state.forgetCommands();
  }

  @Override
  public ServiceCore core() {
    return core;
  }

  @Override
  public Value apply(long index, Value command) {
    check(command);
    return apply(Origin.TRUSTED, index, command);
  }

  @Override
  public Value apply(Origin origin, long index, Value command) {
    if (core.watcher != null) {
      core.watcher.applies();
    }
    state.beginCommand(index);
    try {
      return core.apply(origin, index, command);
    } finally {
      state.endCommand(index);
    }
  }

  @Override
  public boolean takeSnapshotRequest() {
    state.endEntry();
    return core.takeSnapshotRequest();
  }

  @Override
  public Value query(Value question) {
    return core.query(question);
  }

  @Override
  public Value queryInLog(Value question) {
    return core.queryInLog(question);
  }

  @Override
  public Value snapshot() {
    return state.snapshots.whole();
  }

  @Override
  public Iterator<Value> capture() {
    return state.snapshots.capture();
  }

  @Override
  public SortedMap<String, Long> fieldHashes(Iterator<Value> parts) {
    return state.snapshots.fieldHashes(parts);
  }

  @Override
  public void restore(Value snapshot) {
    restore(List.of(snapshot).iterator());
  }

  @Override
  public void restore(Iterator<Value> parts) {
    restoreSoon(parts);
    awaitPause();
  }

  /**
   * Restores a backup.
   *
   * @throws IOException if the file is damaged, or no backup of this service
   */
  public void restore(Path backupFile) throws IOException {
    state.snapshots.restore(backupFile);
  }

  @Override
  public void restoreSoon(Iterator<Value> parts) {
    state.snapshots.restore(parts);
    state.restored();
  }

  @Override
  public void allowPauses(Archive archive, Runnable ended) {
    state.snapshots.isStreamed = true;
    state.holder.runJobsOn(archive, ended);
  }

  @Override
  public void stageIn(@Nullable Supplier<Archive.Staging> rooms) {
    state.snapshots.offered = rooms;
  }

  @Override
  public boolean isPaused() {
    return state.holder.isLent();
  }

  @Override
  public void awaitPause() {
    state.snapshots.awaitLoaded();
  }

  @Override
  public long pausedBytes() {
    return state.snapshots.isLarge ? state.snapshots.bytes : 0;
  }
}
