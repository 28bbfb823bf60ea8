package org.remora.log.internal;

/**
 * A state machine with data that its snapshots omit, such as an orderer's blocks. It fetches that
 * data by itself after another replica's snapshot. The crash log calls both methods on its event
 * loop, and neither may wait or throw.
 */
public interface FetchingMachine {
  /**
   * The next restore skips entries whose data must reach this replica's disk. Called only for
   * another replica's snapshot, and only if a majority of the stores must keep each entry.
   */
  void expectSkip();

  /**
   * Whether the disk lacks such data. Meanwhile the replica does not store its state, refuses it to
   * others, and yields leadership.
   */
  boolean lacksSkippedData();
}
