package org.remora.verbs.nic;

import java.io.IOException;
import java.lang.ref.Reference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Creates connections through the RDMA connection manager and reports their events. A connection is
 * identified by a numeric id; every id must be released with {@link #destroy}.
 *
 * <p>No call blocks: the result of an operation arrives as an event. The connection classes of the
 * RDMA library DiSNI are not used, because they would wait for ever when a peer refuses or cannot
 * be reached.
 */
public final class Connections extends Handle {
  /**
   * Retransmissions of a message without an answer. Less than 7, which some implementations treat
   * as unlimited.
   */
  private static final int RETRIES = 6;

  /** Retries of a message whose receiver has posted no buffer yet; 7 means unlimited. */
  private static final int FOR_EVER = 7;

  private final Nic nic;
  private final ByteBuffer event = Nic.structure(ConnectionEvent.BYTES);
  private final long eventAddress = Natives.address(event);
  private final int fd;
  private @Nullable PathOptions path;

  private Connections(Nic nic, long pointer) throws IOException {
    super(pointer);
    this.nic = nic;
    fd = Natives.eventChannelFd(pointer);
  }

  /** Opens a channel for connection events. */
  public static Connections open() throws IOException {
    Nic nic = Nic.open();
    try {
      return new Connections(nic, nic.disni()._createEventChannel());
    } catch (IOException e) {
      throw new VerbsUnavailableException(
          "this machine cannot open RDMA connections ("
              + e.getMessage()
              + "): check that the kernel module rdma_ucm is loaded",
          e);
    }
  }

  /** Sets the options of the connections made or accepted from now on; by default the system's. */
  public void use(PathOptions options) {
    path = options;
  }

  private void setPath(long id) throws IOException {
    if (path != null) {
      Natives.setPath(id, path.timeout(), path.trafficClass().orElse(-1));
    }
  }

  /** A file descriptor that is readable when there is an event. */
  public int fd() {
    return fd;
  }

  /** The next event; null if there is none now. */
  public @Nullable ConnectionEvent next() throws IOException {
    return Natives.nextCmEvent(pointer(), eventAddress) ? ConnectionEvent.read(event) : null;
  }

  /**
   * Creates an id that listens at an address of a card of this machine; port 0 selects any free
   * port.
   */
  public long listen(InetSocketAddress address, int backlog) throws IOException {
    long id = nic.disni()._createId(pointer(), (short) 0);
    try {
      bind(id, address);
      nic.disni()._listen(id, backlog);
      return id;
    } catch (IOException e) {
      destroy(id, null);
      throw e;
    }
  }

  private void bind(long id, InetSocketAddress address) throws IOException {
    ByteBuffer at = ConnectionEvent.address(address);
    try {
      nic.disni()._bindAddr(id, Natives.address(at));
    } finally {
      // The call has only the buffer's address, so a collection could free the buffer during it.
      Reference.reachabilityFence(at);
    }
  }

  /** The local address of an id. */
  public InetSocketAddress localAddress(long id) throws IOException {
    ByteBuffer out = Nic.structure(16);
    check("rdma_get_local_addr", nic.disni()._getSrcAddr(id, Natives.address(out)));
    return address(out);
  }

  /** The peer's address of an id. */
  public InetSocketAddress remoteAddress(long id) throws IOException {
    ByteBuffer out = Nic.structure(16);
    check("rdma_get_peer_addr", nic.disni()._getDstAddr(id, Natives.address(out)));
    return address(out);
  }

  private static InetSocketAddress address(ByteBuffer out) throws IOException {
    byte[] host = new byte[4];
    out.get(4, host);
    int port = out.duplicate().order(ByteOrder.BIG_ENDIAN).getShort(2) & 0xFFFF;
    return new InetSocketAddress(InetAddress.getByAddress(host), port);
  }

  /**
   * Creates an id and starts to resolve {@code address}; ends as ADDRESS_RESOLVED or ADDRESS_ERROR.
   */
  public long resolveAddress(InetSocketAddress address, int milliseconds) throws IOException {
    return resolve(null, address, milliseconds);
  }

  /**
   * Like {@link #resolveAddress(InetSocketAddress, int)}, but uses the card with the address {@code
   * from} even if there are other routes.
   *
   * @throws IOException if no card has that address
   */
  public long resolveAddress(InetAddress from, InetSocketAddress address, int milliseconds)
      throws IOException {
    return resolve(from, address, milliseconds);
  }

  private long resolve(@Nullable InetAddress from, InetSocketAddress address, int milliseconds)
      throws IOException {
    long id = nic.disni()._createId(pointer(), (short) 0);
    try {
      if (from != null) {
        bind(id, new InetSocketAddress(from, 0));
      }
      ByteBuffer to = ConnectionEvent.address(address);
      try {
        nic.disni()._resolveAddr(id, 0, Natives.address(to), milliseconds);
      } finally {
        Reference.reachabilityFence(to); // as in bind
      }
      return id;
    } catch (IOException e) {
      destroy(id, null);
      throw e;
    }
  }

  /**
   * The card that has an address of this machine.
   *
   * @throws IOException if no card has it
   */
  public Card cardAt(InetAddress address) throws IOException {
    long id = nic.disni()._createId(pointer(), (short) 0);
    try {
      bind(id, new InetSocketAddress(address, 0));
      return card(id);
    } finally {
      destroy(id, null);
    }
  }

  /** Starts to resolve the route of an id; ends as ROUTE_RESOLVED or ROUTE_ERROR. */
  public void resolveRoute(long id, int milliseconds) throws IOException {
    setPath(id); // first, because the route contains the traffic class
    nic.disni()._resolveRoute(id, milliseconds);
  }

  /**
   * The card of an id whose address is resolved, or of a connection request.
   *
   * @throws IOException if no card has the address
   */
  public Card card(long id) throws IOException {
    long context = nic.disni()._getContext(id);
    if (context == 0 || context == -1) {
      throw new IOException("no RDMA device has the address of this connection");
    }
    return new Card(context);
  }

  /**
   * Connects an id whose route is resolved; ends as ESTABLISHED, REJECTED, UNREACHABLE or
   * CONNECT_ERROR.
   *
   * @param pair the queue pair that {@link QueuePair#ofConnection} created for this id
   * @param data at most 56 bytes for the peer
   */
  public void connect(long id, QueuePair pair, byte[] data) throws IOException {
    pair.pointer();
    Natives.connect(id, QueuePair.DEPTH, RETRIES, FOR_EVER, data);
  }

  /**
   * Connects this end of the queue pair of a connection request, created by {@link
   * QueuePair#create}. From now on receive buffers can be posted. At no moment does the queue pair
   * allow the peer more than {@code access}.
   */
  public void prepare(long id, QueuePair pair, int access) throws IOException {
    setPath(id);
    Natives.prepare(id, pair.pointer(), access, QueuePair.DEPTH, FOR_EVER);
  }

  /** Accepts a connection request on a prepared queue pair; ends as ESTABLISHED. */
  public void accept(long id, QueuePair pair, byte[] data) throws IOException {
    Natives.accept(id, pair.pointer(), QueuePair.DEPTH, FOR_EVER, data);
  }

  /** Refuses a connection request. */
  public void reject(long id, byte[] data) throws IOException {
    Natives.reject(id, data);
  }

  /** Disconnects an id and notifies the peer. */
  public void disconnect(long id) throws IOException {
    check("rdma_disconnect", nic.disni()._disconnect(id));
  }

  /** Releases an id, after its queue pair if it has one. */
  public void destroy(long id, @Nullable QueuePair pair) throws IOException {
    if (pair != null) {
      pair.close();
    }
    check("rdma_destroy_id", nic.disni()._destroyCmId(id));
  }

  @Override
  void destroy(long channel) throws IOException {
    check("rdma_destroy_event_channel", nic.disni()._destroyEventChannel(channel));
  }
}
