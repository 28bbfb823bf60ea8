package org.remora.verbs;

/**
 * Counters of a memory's host. They leave out reads and writes: the RDMA card executes those,
 * unseen by the host.
 *
 * @param admitted connections accepted from authenticated processes
 * @param refused connection requests refused, and connections that failed to authenticate
 * @param superseded connections closed because their process connected again
 * @param malformed connections closed because of a message that no correct process sends
 * @param permissionChanges permission changes granted
 */
public record HostCounts(
    long admitted, long refused, long superseded, long malformed, long permissionChanges) {}
