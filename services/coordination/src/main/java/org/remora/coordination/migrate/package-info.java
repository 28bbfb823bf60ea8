/**
 * Imports ({@code Migration}) and exports ({@code Export}) the data files of a ZooKeeper server.
 * {@code DataDirectory} feeds the newest snapshot ({@code SnapshotReader}) and the transactions
 * after it to a {@code Replay}, which builds the state. {@code TreeDigest} checks the result
 * against ZooKeeper's own digest. {@code SnapshotWriter} writes a snapshot for the way back.
 */
@NullMarked
package org.remora.coordination.migrate;

import org.jspecify.annotations.NullMarked;
