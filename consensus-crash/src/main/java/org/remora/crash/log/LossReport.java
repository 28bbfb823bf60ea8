package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Reports how much of the log each replica still has after a data loss. The log may be unable to
 * repair such a loss by itself.
 *
 * @param loss what was lost
 * @param replicas the replicas that are members of the log
 * @param entries for each process, the index of the last log entry that it has applied; element 0
 *     is for process 1. The index is −1 if the process did not answer or is not in {@code replicas}
 * @param incomplete the replicas that have restarted and may have lost their most recent entries.
 *     They may have acknowledged commands that no other replica has
 * @param emptiedMemories the memories that have lost their contents
 * @param silentMemories the log's memories that did not answer, except those in {@code
 *     emptiedMemories}
 */
public record LossReport(
    Loss loss,
    List<Integer> replicas,
    List<Long> entries,
    List<Integer> incomplete,
    List<Integer> emptiedMemories,
    List<Integer> silentMemories) {

  /** The kind of loss. */
  public enum Loss {
    /** Nothing that {@link Replica#acceptLoss} could help with. */
    NONE,
    /**
     * Too few memories have the log's contents and answer, and not enough of them are known to have
     * lost the contents. The log goes on once {@link #silentMemories} answer again, with or without
     * their contents. There is nothing to accept.
     */
    UNREACHABLE,
    /**
     * No memory and no replica that answers knows the log, to which replicas were added. The log
     * can only begin again, without any entry.
     */
    LOG,
    /**
     * The contents of most memories, and replicas have restarted or do not answer. The log can go
     * on from the newest state of a replica.
     */
    MEMORIES,
    /**
     * The entries after the newest state that was found. The memories have overwritten them, and
     * later entries cannot be applied without them. The log can go on from that state.
     */
    ENTRIES
  }

  /** Copies the lists. */
  public LossReport {
    Objects.requireNonNull(loss);
    replicas = List.copyOf(replicas);
    entries = List.copyOf(entries);
    incomplete = List.copyOf(incomplete);
    emptiedMemories = List.copyOf(emptiedMemories);
    silentMemories = List.copyOf(silentMemories);
  }

  /** The last entry that a process has reported; −1 if it did not answer. */
  public long entry(int process) {
    return process <= entries.size() ? entries.get(process - 1) : -1;
  }

  /**
   * The last entry of the newest state that was found. Everything that was acknowledged up to here
   * is there. 0 if nobody has any state.
   */
  public long newest() {
    return entries.stream().mapToLong(entry -> entry).reduce(0, Math::max);
  }

  /** The replica with the newest state, from which the log can go on; 0 if nobody has any state. */
  public int source() {
    return newest() == 0 ? 0 : 1 + entries.indexOf(newest());
  }

  /** The replicas that did not answer. The log cannot go on before they run. */
  public List<Integer> silentReplicas() {
    List<Integer> silent = new ArrayList<>();
    for (int replica : replicas) {
      if (entry(replica) < 0) {
        silent.add(replica);
      }
    }
    return silent;
  }
}
