package org.remora.coordination.server;

/**
 * The kinds of ZooKeeper watches. They differ in whether they remain after their first event, and
 * in which changes they report.
 */
enum WatchKind {
  /** Removed by its first event. */
  ONCE,
  /** Stays until it is removed. */
  PERSISTENT,
  /** Like {@link #PERSISTENT}, for the node and everything below it. */
  RECURSIVE
}
