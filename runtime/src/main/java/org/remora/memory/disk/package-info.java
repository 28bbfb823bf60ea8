/**
 * Files from which a process recovers its state after a restart. Start with {@link
 * org.remora.memory.disk.FileArchive}, a replica's write-ahead log and snapshots; {@code
 * ArchiveFiles} has their format, and {@code StoreCheck} verifies them. {@code StateFile} is a
 * backup. {@code StartFile} reveals that a process has run before.
 */
@NullMarked
package org.remora.memory.disk;

import org.jspecify.annotations.NullMarked;
