/**
 * The four Paxos algorithms. Start with {@code SingleDecree}, the proposer and learner that all
 * share, and then read {@code Paxos}, {@code DiskPaxos}, {@code ProtectedMemoryPaxos} or {@code
 * AlignedPaxos}. {@code PaxosRules} has the safety rules with their reasons.
 *
 * <p>{@code Acceptors} are the agents that are processes, {@code ProtectedSlots} those that are
 * memories. {@code RestartCheck} and {@code LastingSlot} deal with restarted processes.
 */
@NullMarked
package org.remora.crash.paxos;

import org.jspecify.annotations.NullMarked;
