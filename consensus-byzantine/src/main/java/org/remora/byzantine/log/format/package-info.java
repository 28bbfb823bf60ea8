/**
 * The bytes of the log: {@code Message} between replicas, {@code Request} and {@code Reply} for
 * clients, {@code RingEntry} and {@code CertificateRecord} in the memories, {@code Snapshot} and
 * {@code Checkpoint} for states. {@code Config} has the limits and the layout of the region. Start
 * at {@code Message}.
 */
@NullMarked
package org.remora.byzantine.log.format;

import org.jspecify.annotations.NullMarked;
