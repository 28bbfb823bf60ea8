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
 *   <li>{@code recovery}: going on after most memories have lost their contents
 * </ol>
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
 *       their stores later.
 *   <li>Snapshots, compactions and deletions go to the disk in small steps, on other threads. So no
 *       pause grows with the state, if {@code capture} returns without a copy, as those of the
 *       store and the coordination service do.
 * </ul>
 */
@NullMarked
package org.remora.crash.log;

import org.jspecify.annotations.NullMarked;
