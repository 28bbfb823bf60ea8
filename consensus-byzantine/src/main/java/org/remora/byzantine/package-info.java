/**
 * Consensus for Byzantine faults with n ≥ 2·f + 1 processes and m ≥ 2·f_M + 1 memories [ABGMZ19].
 *
 * <p>The layers, from the bottom up:
 *
 * <ol>
 *   <li>{@code broadcast.Broadcast}: reliable broadcast. All correct processes deliver the same
 *       k-th message of a sender, even if the sender is Byzantine.
 *   <li>{@code broadcast.TrustedLinks}: T-send and T-receive [CJKR12]. Each message carries its
 *       sender's history, so a Byzantine process can do no more than crash, be slow, or choose its
 *       input.
 *   <li>Robust Backup ({@code paxos.PaxosProtocol}): Paxos of {@code org.remora.crash}, unchanged,
 *       over those links.
 *   <li>Preferential Paxos ({@code paxos.PreferentialProtocol}): Robust Backup after an extra
 *       round, in which each process adopts an input of high priority.
 *   <li>Cheap Quorum ({@code cheapquorum.CheapQuorum}): decides after 2 delays, or aborts with an
 *       input for Preferential Paxos.
 *   <li>Fast &amp; Robust: Cheap Quorum, with Preferential Paxos as its fallback.
 * </ol>
 *
 * <p>Start with {@link org.remora.byzantine.ByzantineAlgorithm}, which installs any of the
 * algorithms on a machine. For each algorithm, a subclass of {@code Participant} combines the
 * layers. {@code common.ByzantineRules} has the safety rules. {@link
 * org.remora.byzantine.Mutation}, {@link org.remora.byzantine.Deviation} and {@link
 * org.remora.byzantine.BareParts} are for tests only.
 *
 * <p>Memories may crash but are never Byzantine, and they enforce permissions: the content of a
 * register was written by a process with permission to write there. Everything that a process wrote
 * is parsed defensively, bounded, and checked. Invalid content is at worst recorded as a {@link
 * org.remora.byzantine.Finding} against its writer.
 */
@NullMarked
package org.remora.byzantine;

import org.jspecify.annotations.NullMarked;
