/**
 * The operations on the fenced memories. {@code EpochVotes} moves the fence. {@code RingWriter}
 * writes the leader's entries, and {@code CertificateWriter} the mark. {@code CertificateReader}
 * and {@code ReadIndex} read them. Start at {@code CertificateWriter}.
 */
@NullMarked
package org.remora.byzantine.log.memory;

import org.jspecify.annotations.NullMarked;
