package org.remora.verbs.nic;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.remora.memory.Value;

/**
 * An event that the RDMA connection manager reports for a connection.
 *
 * @param type the kind of event
 * @param status the cause of a failure: a number whose meaning depends on the type
 * @param id the connection concerned; for {@link Type#CONNECT_REQUEST} the id of a new connection
 * @param privateData the data that the peer sent with the event: 56 bytes for a request, 196 for an
 *     acceptance, padded with zeros
 */
public record ConnectionEvent(Type type, int status, long id, Value privateData) {
  /** The kinds of events, in the order of the verbs API. */
  public enum Type {
    /** The peer's address was resolved. */
    ADDRESS_RESOLVED,
    /** The peer's address could not be resolved. */
    ADDRESS_ERROR,
    /** The route to the peer was resolved. */
    ROUTE_RESOLVED,
    /** The route to the peer could not be resolved. */
    ROUTE_ERROR,
    /** A peer wants to connect. */
    CONNECT_REQUEST,
    /** The peer accepted; the last step of connecting remains. */
    CONNECT_RESPONSE,
    /** The connection could not be made. */
    CONNECT_ERROR,
    /** The peer does not answer. */
    UNREACHABLE,
    /** The peer refused the connection. */
    REJECTED,
    /** The connection is established. */
    ESTABLISHED,
    /** The peer or this side has disconnected. */
    DISCONNECTED,
    /** The card was removed. */
    DEVICE_REMOVAL,
    /** A multicast event; not used here. */
    MULTICAST_JOIN,
    /** A multicast event; not used here. */
    MULTICAST_ERROR,
    /** The address moved to another card. */
    ADDRESS_CHANGE,
    /** The number of the queue pair may be reused. */
    TIMEWAIT_EXIT,
    /** Any event unknown here. */
    OTHER
  }

  private static final Type[] TYPES = Type.values();

  static final int BYTES = 32 + 256;

  static ConnectionEvent read(ByteBuffer from) {
    int type = from.getInt(0);
    byte[] data = new byte[from.getInt(24)];
    from.get(32, data);
    return new ConnectionEvent(
        type >= 0 && type < TYPES.length ? TYPES[type] : Type.OTHER,
        from.getInt(4),
        from.getLong(16),
        Value.of(data));
  }

  /** An IPv4 address and port as a C {@code sockaddr_in}. */
  static ByteBuffer address(java.net.InetSocketAddress address) throws UnknownHostException {
    InetAddress host = address.getAddress();
    if (host == null || host.getAddress().length != 4) {
      throw new UnknownHostException("not an IPv4 address: " + address);
    }
    ByteBuffer out = Nic.structure(16);
    out.putShort(0, (short) 2); // AF_INET
    out.duplicate().order(ByteOrder.BIG_ENDIAN).putShort(2, (short) address.getPort());
    out.put(4, host.getAddress());
    return out;
  }
}
