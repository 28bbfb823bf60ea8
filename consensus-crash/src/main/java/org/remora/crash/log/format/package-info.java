/**
 * The bytes that the log writes. Start with {@code Layout}, the registers of a memory; they hold
 * each process's {@code Promise} and a ring of entries ({@code Entry}), which consist of commands
 * ({@code Command}). {@code LogMessage} has the messages, and {@code Format} the rules for
 * versions.
 */
@NullMarked
package org.remora.crash.log.format;

import org.jspecify.annotations.NullMarked;
