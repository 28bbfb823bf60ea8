/**
 * The crash-tolerant replicated log, after [Mu20]: a leader that holds the write permission of a
 * majority of memories appends an entry with one write per memory and no read.
 *
 * <p>{@link org.remora.crash.log.ReplicatedLog} starts replicas. An application implements {@link
 * org.remora.crash.log.StateMachine} and uses the log through {@link org.remora.crash.log.Replica}.
 * docs/GLOSSARY.md explains term, proposal number and incarnation.
 *
 * <p>To read the implementation, start with {@code LogCore} and {@code Invariants}. The module does
 * not export the subpackages. Each uses only those before it in this list, and the public types
 * here:
 *
 * <ol>
 *   <li>{@code format}: the bytes in the memories and in messages
 *   <li>{@code context}: the safety rules, the memories and the messages, which all parts need
 *   <li>{@code state}: applying entries; sessions, snapshots and the archive
 *   <li>{@code leader}: taking over the memories and deciding entries
 *   <li>{@code client}: pending commands and reads
 *   <li>{@code catchup}: following a leader, and state transfer
 *   <li>{@code recovery}: going on after the loss of most memories, or of entries
 * </ol>
 *
 * <p>The paper leaves these decisions open:
 *
 * <ul>
 *   <li><b>Torn registers and overwritten entries.</b> A ring position has two registers, because a
 *       revocation can interrupt a write. A new leader writes its promise last, reads past a window
 *       of empty indices, and checks whether the entries that it misses are overwritten. {@code
 *       Layout} and {@code Takeover} give the reasons.
 *   <li><b>Restarted processes.</b> A process may restart after a crash, under its number and
 *       without its state. So even its first term acquires the memories, and a promise with its own
 *       number stops it like any other promise. It waits until the operations of the previous run
 *       have ended.
 *   <li><b>Late answers.</b> Answers to reads of the previous run may still arrive, so read numbers
 *       start at random.
 *   <li><b>Restarted memories.</b> A new incarnation of a memory becomes a member only when an
 *       entry of the log says so. The first entry names the incarnations that the log begins with.
 *       It is proposed only by a leader that has acquired all of them and found no entry ({@code
 *       Memories}, {@code LeaderTerm.mayBegin}).
 *   <li><b>Memories that went back.</b> After each new connection a replica checks that the memory
 *       still has the newest writes that it has seen there. If not, the host begins a new
 *       incarnation ({@code RollbackWatch}, {@code WatchedMemory}, {@code Evidence}).
 *   <li><b>Changes of members</b> are checked against the members that answer ({@code
 *       ChangeGuard}). A new memory gets entries before it counts ({@code JoiningMemories}).
 *   <li><b>Addresses</b> are one versioned value in the log and its snapshots ({@code AddressBook},
 *       {@code Roster}). Its entry ends the term, and each replica relocates its connections before
 *       it goes on. A new machine under an old number is then a member that has restarted without
 *       its data. Its runs have epochs of a later generation, which the old machine cannot outbid
 *       ({@code Run}). The old machine gets no entries, so members send it the list ({@code
 *       MachineListFollower}). {@code Roster.Rules} has the rules.
 *   <li><b>A process that cannot lead yields</b>, so Ω names another: while it fetches missing
 *       entries, is not a member, or has not heard from a majority of the memories for a while.
 *   <li><b>A change of membership ends the term.</b> The entries after it are decided by a
 *       different set of memories, which the next term acquires first.
 *   <li><b>A replica can be left behind.</b> The ring does not wait for a replica that has not
 *       reported progress for a while, and the leader reports that by {@code
 *       ReplicaListener.leftBehind}. {@code LogSettings.KeptBy} says how many stores must have an
 *       entry before it is overwritten ({@code RingGuard}). If all of those are lost, the log goes
 *       on only after an operator has accepted the loss ({@code RingGap}).
 * </ul>
 *
 * <p>An append is fast for these reasons:
 *
 * <ul>
 *   <li>The submitting thread does the leader's work ({@code SocketProcess.poll}, {@code
 *       LocalMachine.poll}). So no other thread is woken between the application and the network.
 *   <li>An append returns when the second of three memories has answered.
 *   <li>All commands submitted in one turn of the event loop share an entry, and one system call to
 *       each memory.
 *   <li>A memory host writes an entry over the storage of the one that it replaces, so its garbage
 *       collector never copies it.
 *   <li>While two entries are in flight, commands that do not fill an entry wait for more ({@code
 *       LogSettings.withPartialEntries}).
 * </ul>
 *
 * <p>With disks an append costs one round trip and one forced write at each memory:
 *
 * <ul>
 *   <li>One entry is in flight, and the leader waits up to half an entry's time for the clients
 *       that it has just answered. So they share the next forced write. A single client never
 *       waits, and waits in vain become rare.
 *   <li>A memory forces only its new records, into room that is already allocated. Replicas write
 *       their stores later, and under heavy load a small state's snapshot in place of the entries.
 *   <li>Snapshots, compactions and deletions go to the disk in small steps, on other threads. So no
 *       pause grows with the state, if {@code capture} returns without a copy, as those of the
 *       store and the coordination service do.
 * </ul>
 */
@NullMarked
package org.remora.crash.log;

import org.jspecify.annotations.NullMarked;
