/**
 * The state that all replicas agree on. Start with {@code ReplicatedState}, which applies decided
 * entries and installs snapshots. {@code Sessions} makes each command take effect once, {@code
 * UserMachine} calls the application, and {@code StatePersister} keeps the state on disk.
 */
@NullMarked
package org.remora.crash.log.state;

import org.jspecify.annotations.NullMarked;
