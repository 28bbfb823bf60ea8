/**
 * Orders the envelopes of all channels on one replicated log, and cuts them into blocks. The code
 * is the same for the crash log and the Byzantine log. They differ in the number of votes that a
 * step needs, and in whether a replica trusts the checks of another. {@link
 * org.remora.ordering.chain.Trust} has the steps that differ.
 *
 * <p>The way of an envelope:
 *
 * <ol>
 *   <li>{@link org.remora.ordering.chain.Broadcast} checks it on the caller's thread.
 *   <li>{@code Sender} packs it into {@link org.remora.ordering.chain.Commands}, together with
 *       others or in pieces, and appends them to the log.
 *   <li>{@code Machine} applies the commands at every replica. {@code Chain} cuts the blocks of one
 *       channel, and {@code Directory} knows which orderer has joined which channel.
 *   <li>{@code Publisher} hands the blocks to the ledgers, and {@code Voter} reports this replica's
 *       clock and timeouts to the log.
 * </ol>
 *
 * <p>Start reading at {@link org.remora.ordering.chain.Chains}. {@code Rule} lists the safety rules
 * with their reasons.
 */
@NullMarked
package org.remora.ordering.chain;

import org.jspecify.annotations.NullMarked;
