/**
 * A coordination service that speaks ZooKeeper's protocol, on the replicated log: unmodified
 * clients of ZooKeeper use it. {@link org.remora.coordination.CoordinationState} is what the
 * replicas agree on, {@link org.remora.coordination.CoordinationServer} serves the clients of one
 * replica, and {@link org.remora.coordination.LocalCoordination} is a whole service in this JVM.
 *
 * <p>The subpackages are not for applications. From the bottom up: {@code wire} has ZooKeeper's
 * protocol, {@code tree} the nodes, and {@code state} the state machine. On these stand {@code
 * server}, which talks to clients, and {@code migrate}, which imports and exports ZooKeeper's
 * files. Only that one uses this package.
 */
@NullMarked
package org.remora.coordination;

import org.jspecify.annotations.NullMarked;
