/**
 * The protocol that memory hosts and processes share; {@code docs/PROTOCOL.md} describes it. Start
 * with {@code Wire}, the types of frames. {@code Frames} splits a stream into frames. {@code
 * Handshake} has the frames and proofs that open a connection, and {@code ClientHandshake} and
 * {@code ServerHandshake} run its two sides.
 */
@NullMarked
package org.remora.socket.wire;

import org.jspecify.annotations.NullMarked;
