package org.remora.verbs.nic;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * RDMA writes, reads and messages that are posted together, with one call to the card. The list is
 * reused, and filling it allocates nothing.
 */
public final class SendList {
  static final int FENCED = 1;
  static final int SIGNALED = 2;
  private static final int INLINE = 8;
  private static final int WRITE = 0;
  private static final int SEND = 2;
  private static final int READ = 4;
  private static final int WITH_IMMEDIATE = 1;
  private static final int SGE_BYTES = 16;

  private final ByteBuffer requests;
  private final long address;
  private final long sgeAddress;
  private final int sgeOffset;
  private final int requestBytes;
  private final int capacity;
  private int size;

  /** Creates an empty list for at most {@code capacity} requests. */
  public SendList(int capacity) throws IOException {
    this.capacity = capacity;
    requestBytes = Nic.open().sendBytes();
    sgeOffset = capacity * requestBytes;
    requests = Nic.structure(sgeOffset + capacity * SGE_BYTES);
    address = Natives.address(requests);
    sgeAddress = address + sgeOffset;
  }

  /** Whether the list has no requests. */
  public boolean isEmpty() {
    return size == 0;
  }

  /** Whether the list takes no more requests. */
  public boolean isFull() {
    return size == capacity;
  }

  /** The number of requests in the list. */
  public int size() {
    return size;
  }

  /**
   * Adds a write.
   *
   * @param signaled whether to report its completion; the completion of a later request implies it
   *     as well
   * @param inline whether {@link QueuePair#send} copies the bytes into the request: then the local
   *     key does not matter, and the memory may be reused at once
   */
  public void write(
      long workRequest,
      long local,
      int bytes,
      int localKey,
      long remote,
      int remoteKey,
      boolean signaled,
      boolean inline) {
    add(WRITE, workRequest, local, bytes, localKey, signaled, inline);
    rdma(remote, remoteKey);
  }

  /** Adds a read. */
  public void read(
      long workRequest,
      long local,
      int bytes,
      int localKey,
      long remote,
      int remoteKey,
      boolean signaled) {
    add(READ, workRequest, local, bytes, localKey, signaled, false);
    rdma(remote, remoteKey);
  }

  /** Adds a message. The peer must have posted a receive buffer for it. */
  public void message(
      long workRequest, long local, int bytes, int localKey, boolean signaled, boolean inline) {
    add(SEND, workRequest, local, bytes, localKey, signaled, inline);
  }

  /**
   * Adds immediate data to the write or message added last. It uses one receive request of the
   * peer, whose completion has the data. From then on the peer's processor sees this write, and all
   * earlier ones of the queue pair.
   *
   * @throws IllegalStateException if the last request is of another kind
   */
  public void attachToLast(int immediate) {
    int at = (size - 1) * requestBytes;
    int opcode = requests.getInt(at + 28);
    if (opcode != WRITE && opcode != SEND) {
      throw new IllegalStateException("only a write or a message can carry immediate data");
    }
    requests.putInt(at + 28, opcode + WITH_IMMEDIATE);
    requests.putInt(at + 36, immediate);
  }

  /** Makes the request added last report its completion. */
  public void signalLast() {
    int at = (size - 1) * requestBytes + 32;
    requests.putInt(at, requests.getInt(at) | SIGNALED);
  }

  /** Makes the request added last wait for the reads before it. */
  public void fenceLast() {
    int at = (size - 1) * requestBytes + 32;
    requests.putInt(at, requests.getInt(at) | FENCED);
  }

  /** Removes all requests. */
  public void clear() {
    size = 0;
  }

  long address() {
    return address;
  }

  private void rdma(long remote, int remoteKey) {
    int at = (size - 1) * requestBytes;
    requests.putLong(at + 40, remote);
    requests.putInt(at + 48, remoteKey);
  }

  private void add(
      int opcode,
      long workRequest,
      long local,
      int bytes,
      int localKey,
      boolean signaled,
      boolean inline) {
    if (size == capacity) {
      throw new IllegalStateException("the list of work requests is full");
    }
    int at = size * requestBytes;
    if (size > 0) {
      requests.putLong(at - requestBytes + 8, address + at);
    }
    int sge = sgeOffset + size * SGE_BYTES;
    requests.putLong(sge, local);
    requests.putInt(sge + 8, bytes);
    requests.putInt(sge + 12, localKey);
    requests.putLong(at, workRequest);
    requests.putLong(at + 8, 0);
    requests.putLong(at + 16, sgeAddress + (long) size * SGE_BYTES);
    requests.putInt(at + 24, bytes == 0 ? 0 : 1); // some cards take a length of 0 for 2 GiB
    requests.putInt(at + 28, opcode);
    requests.putInt(at + 32, (signaled ? SIGNALED : 0) | (inline ? INLINE : 0));
    requests.putInt(at + 36, 0);
    size++;
  }
}
