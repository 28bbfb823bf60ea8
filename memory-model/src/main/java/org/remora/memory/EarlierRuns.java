package org.remora.memory;

/**
 * Says whether a process has run before, as far as the backend knows. A process that restarts with
 * the same process number has lost its state. But its earlier writes are still in the memories, and
 * other processes still rely on its earlier promises. A restarted process must therefore not behave
 * as if it took part for the first time.
 */
public enum EarlierRuns {
  /**
   * There was none: this is the first run under this number. A program that reports this must
   * report {@link #SOME} for all later runs, because they may find no trace of this one.
   */
  NONE,
  /** There was one. It may only be paused, and can resume until it is fenced. */
  SOME,
  /** The backend cannot tell. Each algorithm then searches for traces of an earlier run. */
  UNKNOWN
}
