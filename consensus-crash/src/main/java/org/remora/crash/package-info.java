/**
 * Single-decree consensus for crash faults: Paxos, Disk Paxos, Protected Memory Paxos and Aligned
 * Paxos [ABGMZ19, GL03], the eventual leader Ω that drives them, and Hybrid Ben-Or, which needs no
 * leader.
 *
 * <p>{@link org.remora.crash.CrashAlgorithm} and {@link org.remora.crash.HybridInstance} install an
 * algorithm on a machine; {@link org.remora.crash.Consensus} is the interface that an application
 * then uses. {@link org.remora.crash.HeartbeatOmega} is the Ω for real machines. {@link
 * org.remora.crash.ScriptedOmega} is for tests.
 *
 * <p>The algorithms themselves are in the subpackages {@code paxos} and {@code hybrid}, which the
 * module does not export.
 */
@NullMarked
package org.remora.crash;

import org.jspecify.annotations.NullMarked;
