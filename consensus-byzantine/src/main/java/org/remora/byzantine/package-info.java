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
 * layers. {@code common.ByzantineRules} has the safety rules, and {@code remora-checking} their
 * mutations.
 *
 * <p>Memories may crash but are never Byzantine, and they enforce permissions: the content of a
 * register was written by a process with permission to write there. Everything that a process wrote
 * is parsed defensively, bounded, and checked. Invalid content is at worst recorded as a {@link
 * org.remora.byzantine.Finding} against its writer.
 *
 * <p>The steps of the proofs, and the classes that keep them:
 *
 * <ul>
 *   <li><b>A signature is valid in one place only</b> ({@code Statement}, {@code Signatures}). The
 *       signed bytes name the kind of register, the instance, the subject and the round, and the
 *       group, the algorithm and the run.
 *   <li><b>A refusal does not count as an answer</b> ({@code MajorityReader}, {@code
 *       CheapQuorum.Revocation}). A memory that refuses does not have the region, or has another
 *       one in its place. It counts as crashed, and is asked again.
 *   <li><b>No two correct processes deliver different messages</b> ({@code Broadcast}). A process
 *       writes its copy to a majority of memories <em>before</em> it reads the registers that may
 *       show a different copy. An L2 contains n − f ≥ f + 1 L1, and at least one of them is from a
 *       correct process that has read.
 *   <li><b>If one correct process delivers, all do</b> ({@code Broadcast.certify}). A process
 *       delivers after a majority has acknowledged its own L2. Every process adopts any valid L2.
 *   <li><b>A Byzantine process can only crash, be slow, or choose its input and timing</b> ({@code
 *       TrustedLinks}, {@code Replay}). Every process replays the protocol of every other, one
 *       message behind. A message may refer only to messages that were accepted here.
 *   <li><b>The k-th message costs no more than the first</b> ({@code HistoryMessage}). A message
 *       contains only the events since the previous one. It refers to received messages by sender,
 *       k and digest.
 *   <li><b>Paxos runs unchanged as such a protocol</b> ({@code ReplayedProcess}, {@code
 *       PaxosProtocol}). Its {@code ProcessContext} has no time and no randomness. Timers, inputs
 *       and leader changes are recorded events.
 *   <li><b>The decision is one of the f + 1 inputs of highest priority</b> ({@code
 *       PreferentialProtocol}). The choice of the adopted input is part of the replayed protocol.
 *   <li><b>A decision after 2 delays is safe</b> ({@code CheapQuorum.lead}). A rival can write only
 *       after the leader has lost the permission, and then the leader's write gets a nak.
 *   <li><b>The decision of a correct leader survives a panic</b> ({@code CheapQuorum.Revocation}).
 *       A process reads each memory only after it has revoked the permission <em>at that
 *       memory</em>.
 *   <li><b>The decision of a follower survives a panic</b> ({@code CheapQuorum.prove}). A process
 *       stores its proof of unanimity before the write of that proof begins. So if others can see
 *       the proof, the process aborts with it.
 *   <li><b>No process is left undecided</b> ({@code FastAndRobust}). A process that has decided
 *       keeps watching for a panic, and joins the backup with its value and evidence.
 * </ul>
 *
 * <p>A liar can take up only bounded memory:
 *
 * <ul>
 *   <li><b>Registers</b> contain canonical encodings of bounded size. The codecs return null for
 *       any other content.
 *   <li><b>Waiting messages.</b> At most one message per sender waits. The next one is read only
 *       when that one is accepted.
 *   <li><b>Reads.</b> At a memory that does not answer, one read per register row waits.
 *   <li><b>Broadcasts.</b> A process broadcasts at most {@code broadcastsMax} messages in an
 *       instance, and is silent afterwards ({@code Report.exhausted}). This also bounds the
 *       messages that are kept for a process that never acknowledges them; they are kept until the
 *       instance ends.
 *   <li><b>Findings.</b> One per process and kind is kept.
 * </ul>
 */
@NullMarked
package org.remora.byzantine;

import org.jspecify.annotations.NullMarked;
