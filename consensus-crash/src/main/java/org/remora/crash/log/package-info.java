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
 */
@NullMarked
package org.remora.crash.log;

import org.jspecify.annotations.NullMarked;
