package org.remora.verbs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.QueuePair;
import org.remora.verbs.nic.ReceiveRequest;
import org.remora.verbs.nic.RegisteredMemory;
import org.remora.verbs.nic.SendList;

/**
 * Sends and receives the control messages between a process and a memory's host, through registered
 * buffers. Each end has one mailbox, with a fixed number of receive buffers. While no receive
 * buffer is free, further messages wait in the sender's RDMA card. So a sender cannot make a
 * mailbox hold more messages than fit into those buffers.
 *
 * <p>While a host cannot send its answers to a process, the host stops receiving from that process.
 * A process never stops receiving: if it did, both ends could wait for each other for ever.
 */
final class Mailbox implements AutoCloseable {
  /** The number of buffers in each direction. */
  static final int SLOTS = 16;

  /**
   * The most bytes that wait at a process. Only a host that answers messages without receiving them
   * makes so many wait.
   */
  private static final int WAITING_BYTES_MAX = 16 << 20;

  /** The approximate size of a waiting message besides its content. */
  private static final int MESSAGE_BYTES = 64;

  private final QueuePair pair;
  private final RegisteredMemory memory;
  private final ReceiveRequest[] receives = new ReceiveRequest[SLOTS];
  private final SendList list;
  private final int owner;
  private final int generation;
  private final boolean ofHost;
  private final int[] freeSlots = new int[SLOTS];
  private int free;

  /** Messages that wait for a free send buffer. */
  private final ArrayDeque<ByteBuffer> waiting = new ArrayDeque<>();

  /**
   * Receive buffers that are free but not posted, because the peer does not take its own messages.
   */
  private final ArrayDeque<Integer> withheld = new ArrayDeque<>();

  private long waitingBytes;
  private long messages;

  Mailbox(ProtectionDomain domain, QueuePair pair, int owner, int generation, boolean ofHost)
      throws IOException {
    this.pair = pair;
    this.ofHost = ofHost;
    this.owner = owner;
    this.generation = generation;
    list = new SendList(1);
    memory =
        RegisteredMemory.of(
            domain,
            RegisteredMemory.allocate(2 * SLOTS * HostMessages.BYTES_MAX),
            Access.LOCAL_WRITE);
    for (int slot = 0; slot < SLOTS; slot++) {
      receives[slot] =
          new ReceiveRequest(
              WorkId.of(WorkId.RECEIVED, owner, generation, slot),
              memory.address() + (long) slot * HostMessages.BYTES_MAX,
              HostMessages.BYTES_MAX,
              memory.localKey());
      freeSlots[free++] = slot;
    }
  }

  /** Posts all receive buffers; before the connection is established. */
  void postAll() throws IOException {
    for (ReceiveRequest receive : receives) {
      pair.receive(receive);
    }
  }

  /** The message in a receive buffer. */
  ByteBuffer received(int slot, int bytes) {
    return memory
        .buffer()
        .slice(slot * HostMessages.BYTES_MAX, Math.min(bytes, HostMessages.BYTES_MAX));
  }

  /**
   * Called when a message was read. Posts its buffer again; a host does so only once the peer takes
   * its own messages.
   */
  void release(int slot) throws IOException {
    if (ofHost && waiting.size() > SLOTS) {
      withheld.add(slot);
    } else {
      pair.receive(receives[slot]);
    }
  }

  /** Sends a message, or queues it until a buffer is free. */
  void send(ByteBuffer message) throws IOException {
    messages++;
    if (free > 0) {
      post(freeSlots[--free], message);
    } else if (!ofHost && waitingBytes >= WAITING_BYTES_MAX) {
      throw new IOException("the memory's host takes no messages");
    } else {
      ByteBuffer copy = ByteBuffer.allocate(message.remaining());
      copy.put(message).flip();
      waiting.add(copy);
      waitingBytes += MESSAGE_BYTES + copy.capacity();
    }
  }

  /** Called when the message in a send buffer has arrived at the peer. */
  void sent(int slot) throws IOException {
    ByteBuffer next = waiting.poll();
    if (next == null) {
      freeSlots[free++] = slot;
    } else {
      waitingBytes -= MESSAGE_BYTES + next.capacity();
      post(slot, next);
    }
    if (waiting.size() <= SLOTS) {
      Integer held = withheld.poll();
      if (held != null) {
        pair.receive(receives[held]);
      }
    }
  }

  /** Whether every message sent so far has arrived. */
  boolean isIdle() {
    return free == SLOTS;
  }

  /** The number of messages sent, queued ones included. */
  long messages() {
    return messages;
  }

  private void post(int slot, ByteBuffer message) throws IOException {
    int at = (SLOTS + slot) * HostMessages.BYTES_MAX;
    int bytes = message.remaining();
    memory.buffer().slice(at, HostMessages.BYTES_MAX).put(message);
    list.message(
        WorkId.of(WorkId.SENT, owner, generation, slot),
        memory.address() + at,
        bytes,
        memory.localKey(),
        true,
        false);
    pair.send(list);
  }

  @Override
  public void close() throws IOException {
    memory.close();
  }
}
