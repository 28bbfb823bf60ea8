/**
 * The code that PBFT and Hybster share: messages, checkpoints, state transfer.
 *
 * <p>Start with {@link org.remora.byzantine.view.ViewProtocol}, the base class of both protocols.
 * It sends {@code Packet}s, and passes committed batches to {@code Execution}. Applications use a
 * {@link org.remora.byzantine.replica.ViewReplica}.
 */
@NullMarked
package org.remora.byzantine.view;

import org.jspecify.annotations.NullMarked;
