/**
 * ZooKeeper's protocol as bytes: frames, the fields of records, and the codes of operations and
 * errors. Start at {@code Ops}. {@code FrameReader} splits a connection's input into frames, {@code
 * Records} reads their fields, and {@code RecordWriter} builds the replies.
 */
@NullMarked
package org.remora.coordination.wire;

import org.jspecify.annotations.NullMarked;
