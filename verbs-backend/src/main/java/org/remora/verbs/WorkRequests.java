package org.remora.verbs;

/**
 * Counts of the work requests that a process has posted to its RDMA network card.
 *
 * @param writes RDMA writes
 * @param reads RDMA reads
 * @param atomics compare-and-swaps
 * @param messages messages to memory hosts: for connecting, permissions, regions and their keys,
 *     and to have a register stored that no write has named
 */
public record WorkRequests(long writes, long reads, long atomics, long messages) {
  /** The sum of both counts. */
  public WorkRequests plus(WorkRequests other) {
    return new WorkRequests(
        writes + other.writes,
        reads + other.reads,
        atomics + other.atomics,
        messages + other.messages);
  }

  /** The requests posted since an earlier count. */
  public WorkRequests minus(WorkRequests before) {
    return new WorkRequests(
        writes - before.writes,
        reads - before.reads,
        atomics - before.atomics,
        messages - before.messages);
  }
}
