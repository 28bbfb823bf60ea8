/**
 * Uses of the file system that are easy to get wrong: {@link org.remora.memory.files.LockFile}
 * keeps a second user out, {@link org.remora.memory.files.LargeFiles} deletes without a pause, and
 * {@link org.remora.memory.files.DurableFiles} makes changes durable. A replica's archive and a
 * memory host's journal share them. {@code MemoryStore} and {@code IncarnationFile} keep a memory's
 * contents and its incarnation. For Remora's own modules; applications do not use it.
 */
@NullMarked
package org.remora.memory.files;

import org.jspecify.annotations.NullMarked;
