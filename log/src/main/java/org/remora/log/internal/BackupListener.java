package org.remora.log.internal;

/** A state machine with snapshots that only a replica of the same log can restore. */
public interface BackupListener {
  /**
   * The next capture is a backup, so another log must be able to begin with it.
   *
   * @throws IllegalStateException if the present state cannot be a backup
   */
  void prepareBackup();
}
