package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.KeptNotes;
import org.remora.memory.files.LockFile;
import org.remora.memory.files.Volume;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * Checks every second that a {@link FileArchive} would survive a restart: its files are there, and
 * its disk has room. It makes the directory, the lock and the notes again by itself. Only the
 * replica can replace a snapshot or records, so the guard wakes it. A check that finds nothing
 * opens no file. Thread-safe.
 */
final class StoreGuard {
  /** The small files that a start reads. A member adds those with a dot. */
  private static final List<String> NOTES = List.of(IdentityFile.NAME, ".run", ".machines");

  final ReplicaNotes replicaNotes;

  private final Path directory;
  private final Volume volume;
  private final LockFile lock;
  private final RecordWriter records;
  private final SnapshotWriter snapshots;
  private final DiskBudget budget;
  private final DiskWatch watch;
  private final DiskWatch.Lane disk;
  private final KeptNotes notes = new KeptNotes();
  private final Worker worker;

  // Guarded by this object's lock.
  private boolean closed;
  private boolean hasLostLock;

  private volatile String trouble = "";

  StoreGuard(
      Path directory,
      Volume volume,
      LockFile lock,
      RecordWriter records,
      SnapshotWriter snapshots,
      DiskBudget budget,
      DiskWatch watch) {
    this.directory = directory;
    this.volume = volume;
    this.lock = lock;
    this.records = records;
    this.snapshots = snapshots;
    this.budget = budget;
    this.watch = watch;
    disk = watch.lane();
    replicaNotes = new ReplicaNotes(directory);
    NOTES.forEach(name -> notes.keep(directory.resolve(name)));
    worker = Platform.current().start("remora-archive-guard", this::step);
  }

  /** The store has a new identity. */
  void identified() {
    notes.keep(directory.resolve(IdentityFile.NAME));
  }

  /** Names what the last check could not verify or repair; empty if there was nothing. */
  String trouble() {
    return trouble;
  }

  private synchronized long step() {
    if (closed || hasLostLock) {
      return Worker.END;
    }
    check();
    disk.begin();
    long nanos = budget.step();
    disk.end();
    // An idle replica has no other reason to ask its archive.
    if (!trouble.isEmpty() || !records.loss().isEmpty() || budget.wantsSnapshot()) {
      watch.alert();
    }
    return nanos;
  }

  /** Checks and repairs the files now. */
  synchronized void check() {
    if (closed || hasLostLock) {
      return;
    }
    disk.begin();
    try {
      try {
        claimDirectory();
        if (!hasLostLock) {
          // First, because the identity stands for a complete directory.
          String unwritten = replicaNotes.repair();
          notes.check();
          trouble = unwritten.isEmpty() ? notes.trouble() : unwritten;
        }
      } finally {
        records.checkFiles(); // also if the directory cannot be made again
      }
    } catch (IOException e) {
      trouble = "cannot check or repair " + directory + ": " + IoErrors.reason(e);
    } finally {
      disk.end();
    }
  }

  private void claimDirectory() throws IOException {
    if (Files.notExists(directory)) {
      volume.restoreDirectory();
    }
    if (!lock.renew()) {
      // Safety: two writers would delete each other's files.
      hasLostLock = true;
      records.forget();
      snapshots.forget();
      trouble = "the lock of " + directory + " was deleted, and another process uses that store";
    }
  }

  /** Checks a last time. The directory may belong to the next run soon. */
  synchronized void close() {
    check();
    closed = true;
    worker.wake();
  }
}
