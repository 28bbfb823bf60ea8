package org.remora.checking.program;

import org.jspecify.annotations.Nullable;
import org.remora.checking.Excuses;

/**
 * Counts the events in a run of the replicated log, by kind. Tests check that random executions
 * cover every kind.
 */
public final class LogEvents {
  /** Replicas that missed entries. */
  public int behind;

  /** Snapshots that were installed. */
  public int restored;

  /** Replicas for which the leader stopped waiting. */
  public int leftBehind;

  /** Changes of the membership that replicas learned of. */
  public int changed;

  /** Changes by which a memory that had lost its contents became a member again. */
  public int healed;

  /** Moves of a replica to another region. */
  public int resized;

  /** Restarts of memories that undid writes. */
  public int wentBack;

  /** Whether the faults of disks exceeded what the log can notice. */
  public boolean unnoticeable;

  /** Whether that has led to a violation of the usual requirements. */
  public boolean misled;

  /** Requests that ended without an answer. */
  public int unanswered;

  /** Whether the ring of a memory wrapped around twice, with its two positions for each entry. */
  public boolean wrapped;

  /** Whether all replicas that knew some entries have crashed, or memories lost them. */
  public boolean stuck;

  /** Whether everything was answered, and all replicas caught up. */
  public boolean finished;

  /** Why the run need not meet all usual requirements; null if it must. */
  public Excuses.@Nullable Kind excuse;
}
