package org.remora.verbs.nic;

import java.io.IOException;

/** An RDMA queue pair: one end of a connection, to which work requests are posted. */
public final class QueuePair extends Handle {
  /** Most reads and atomics in flight at once, in each direction, where the cards allow it. */
  static final int DEPTH = 16;

  private static final int RELIABLE_CONNECTED = 2;

  private final Nic nic;

  /** Negative for that of the path. */
  private int serviceLevel = -1;

  /** The connection id that owns this queue pair; 0 if none does. */
  private final long owner;

  private final int number;

  private QueuePair(Nic nic, long pointer, long owner) throws IOException {
    super(pointer);
    this.nic = nic;
    this.owner = owner;
    number = nic.disni()._getQpNum(pointer);
  }

  /**
   * Creates the queue pair of a connection id whose address is resolved. {@link
   * Connections#connect} and the connection manager connect it. It allows the peer everything that
   * registered memory allows.
   */
  public static QueuePair ofConnection(
      long id, ProtectionDomain domain, CompletionQueue queue, int sends, int receives, int inline)
      throws IOException {
    Nic nic = Nic.open();
    long cq = queue.pointer();
    return new QueuePair(
        nic,
        nic.disni()
            ._createQP(id, domain.pointer(), cq, cq, RELIABLE_CONNECTED, sends, receives, inline),
        id);
  }

  /** Creates a queue pair for {@link Connections#prepare} or {@link #restart}. */
  public static QueuePair create(
      ProtectionDomain domain, CompletionQueue queue, int sends, int receives, int inline)
      throws IOException {
    Nic nic = Nic.open();
    long cq = queue.pointer();
    return new QueuePair(
        nic, Natives.createQp(domain.pointer(), cq, cq, sends, receives, inline), 0);
  }

  /**
   * Like {@link #create}, with as much inline data per request as the card allows, up to {@code
   * inline} bytes. A card does not report its limit; it only refuses to create a queue pair beyond
   * it.
   */
  public static QueuePair createWithInline(
      ProtectionDomain domain, CompletionQueue queue, int sends, int receives, int inline)
      throws IOException {
    for (int wanted = inline; wanted > 0; wanted /= 2) {
      try {
        return create(domain, queue, sends, receives, wanted);
      } catch (IOException tooMany) {
        // If the reason is another one, the last attempt fails too and reports it.
      }
    }
    return create(domain, queue, sends, receives, 0);
  }

  /** Its number on its card, which the peer needs for {@link #restart}. */
  public int number() {
    return number;
  }

  /**
   * Connects a new queue pair, or reconnects a used one: from here on, nothing that was in flight
   * before takes effect. Both ends must do this, and each may post only when the other has done it
   * too. Some cards, such as Intel's E810, refuse a used one. Portable code creates another.
   *
   * @param path an established connection to the same peer
   * @param access the rights of the peer through this queue pair, as bits of {@link Access}
   * @param peerNumber the {@link #number} of the other end
   * @param peerSequence the other end's {@code ownSequence}, 24 bits
   * @param ownSequence the initial packet sequence number of this end, one that was not used lately
   * @param timeout the longest wait for an answer, as an exponent: 4.096 µs · 2^timeout; after
   *     seven such waits the peer is considered gone
   */
  public void restart(
      long path, int access, int peerNumber, int peerSequence, int ownSequence, int timeout)
      throws IOException {
    restart(path, access, peerNumber, peerSequence, ownSequence, timeout, DEPTH);
  }

  /**
   * Like {@link #restart(long, int, int, int, int, int)}, to a peer whose card answers only so many
   * reads and atomics at once. It would refuse further ones.
   *
   * @param peerReads as the peer's card says ({@link Card#readsMax})
   */
  public void restart(
      long path,
      int access,
      int peerNumber,
      int peerSequence,
      int ownSequence,
      int timeout,
      int peerReads)
      throws IOException {
    Natives.restartQp(
        path,
        pointer(),
        access,
        peerNumber,
        peerSequence,
        ownSequence,
        DEPTH,
        Math.min(DEPTH, peerReads),
        timeout,
        serviceLevel);
  }

  /** Sets InfiniBand's service level, 0 to 15, for the next {@link #restart}. */
  public void useServiceLevel(int level) {
    serviceLevel = level;
  }

  /**
   * Whether the driver confirms that the bytes of a write through this connected queue pair land in
   * order. Many drivers cannot tell, so false proves nothing.
   */
  public boolean placesInOrder() throws IOException {
    return Natives.placesInOrder(pointer());
  }

  /**
   * Resets the queue pair: from here on, nothing in flight takes effect. It must be reconnected
   * before further use, which not every card can do ({@link #restart}).
   */
  public void reset() throws IOException {
    Natives.resetQp(pointer());
  }

  /**
   * Moves the queue pair to the error state: everything posted is flushed, and the peer gets no
   * more answers.
   */
  public void fail() throws IOException {
    Natives.setQpError(pointer());
  }

  /** Changes the rights of the peer through this queue pair, without reconnecting. */
  public void setAccess(int access) throws IOException {
    Natives.setQpAccess(pointer(), access);
  }

  /** The {@link #number} of the other end, as this card has it. */
  public int peerNumber() throws IOException {
    return query()[6];
  }

  /** The rights of the peer through this queue pair. */
  public int access() throws IOException {
    return query()[1];
  }

  /** The most bytes of inline data per request. */
  public int inlineMax() throws IOException {
    return query()[4];
  }

  private int[] query() throws IOException {
    int[] out = new int[7];
    Natives.queryQp(pointer(), out);
    return out;
  }

  /** Posts the requests of a list with one call to the card, and clears the list. */
  public void send(SendList list) throws IOException {
    if (!list.isEmpty()) {
      nic.disni()._postSend(pointer(), list.address());
      list.clear();
    }
  }

  /** Posts a buffer for one message of the peer. */
  public void receive(ReceiveRequest request) throws IOException {
    nic.disni()._postRecv(pointer(), request.address());
  }

  /**
   * Compares and swaps 8 bytes at the peer; their previous content is written to {@code result}.
   *
   * @param result the address of 8 bytes in this side's registered memory
   */
  public void compareAndSwap(
      long workRequest,
      long result,
      int localKey,
      long remote,
      int remoteKey,
      long expected,
      long desired)
      throws IOException {
    compareAndSwap(false, workRequest, result, localKey, remote, remoteKey, expected, desired);
  }

  /**
   * Like {@link #compareAndSwap(long, long, int, long, int, long, long)}, if asked to after the
   * reads and atomics posted before.
   *
   * @param fenced whether to wait for the reads and atomics posted before
   * @param result the address of 8 bytes in this side's registered memory
   */
  public void compareAndSwap(
      boolean fenced,
      long workRequest,
      long result,
      int localKey,
      long remote,
      int remoteKey,
      long expected,
      long desired)
      throws IOException {
    Natives.postAtomic(
        pointer(),
        true,
        workRequest,
        result,
        localKey,
        remote,
        remoteKey,
        expected,
        desired,
        SendList.SIGNALED | (fenced ? SendList.FENCED : 0));
  }

  /** Adds to 8 bytes at the peer; their previous content is written to {@code result}. */
  public void fetchAndAdd(
      long workRequest, long result, int localKey, long remote, int remoteKey, long addend)
      throws IOException {
    Natives.postAtomic(
        pointer(),
        false,
        workRequest,
        result,
        localKey,
        remote,
        remoteKey,
        addend,
        0,
        SendList.SIGNALED);
  }

  /**
   * Binds a window and returns its key for peers. Takes effect when the work request has completed.
   */
  public int bind(MemoryWindow window, RegisteredMemory memory, int access, long workRequest)
      throws IOException {
    int key =
        Natives.bindWindow(
            pointer(),
            window.pointer(),
            memory.pointer(),
            window.key(),
            memory.address(),
            memory.buffer().capacity(),
            access,
            workRequest);
    window.bound(key);
    return key;
  }

  /** Invalidates a window's key. Takes effect when the work request has completed. */
  public void invalidate(MemoryWindow window, long workRequest) throws IOException {
    Natives.invalidateWindow(pointer(), window.key(), workRequest);
  }

  @Override
  void destroy(long qp) throws IOException {
    if (owner == 0) {
      Natives.destroyQp(qp);
    } else {
      check("rdma_destroy_qp", nic.disni()._destroyQP(owner));
    }
  }
}
