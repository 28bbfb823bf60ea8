/**
 * The state machine that every replica runs, and the format of its log commands. Start at {@code
 * ReplicatedState}. A {@code Batch} of {@code Command}s travels through the log in {@code
 * Fragment}s. The state executes the commands on the tree and the {@code Session}s, and reports the
 * results to a {@code StateObserver}. {@code Rule} lists the checks against servers that lie, which
 * use {@code Rights}, {@code Owners} and {@code ServiceClock}. {@code Senders} has all that differs
 * between the two logs.
 */
@NullMarked
package org.remora.coordination.state;

import org.jspecify.annotations.NullMarked;
