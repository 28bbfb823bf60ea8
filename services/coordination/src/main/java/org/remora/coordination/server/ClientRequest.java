package org.remora.coordination.server;

import java.util.List;
import org.remora.coordination.wire.Identity;
import org.remora.memory.Value;

/**
 * A request that a coordination server has received from a ZooKeeper client.
 *
 * @param xid the number that the client gave the request
 * @param body the record after the header
 * @param identities the authenticated identities of the connection when the request arrived
 * @param since the time at which processing began, from {@link System#nanoTime}
 */
record ClientRequest(int xid, int op, Value body, List<Identity> identities, long since) {}
