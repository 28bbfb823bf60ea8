/**
 * The file in which a memory host keeps its contents across restarts. Start with {@code Journal}.
 * {@code JournalFile} and {@code SectorMap} have the format, {@code JournalLock} keeps a second
 * host out, and {@code JournalRules} has the safety rules with their reasons. {@code Upkeep} keeps
 * the files beside it: the note of its end, and the room for a compaction.
 */
@NullMarked
package org.remora.socket.journal;

import org.jspecify.annotations.NullMarked;
