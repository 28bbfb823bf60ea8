/**
 * The surroundings of every part of a replica. {@code LogContext} is a part's view of its replica,
 * and {@code LogRules} has the safety rules with their reasons. {@code Memories} and {@code
 * Messenger} are the connections to the memories and to the other replicas.
 */
@NullMarked
package org.remora.crash.log.context;

import org.jspecify.annotations.NullMarked;
