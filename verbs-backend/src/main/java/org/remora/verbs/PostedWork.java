package org.remora.verbs;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.remora.memory.Value;
import org.remora.memory.registers.Frame;
import org.remora.memory.remote.Operation;
import org.remora.verbs.access.OperationBuffers;
import org.remora.verbs.access.RangeRead;
import org.remora.verbs.access.WorkId;
import org.remora.verbs.nic.QueuePair;
import org.remora.verbs.nic.SendList;

/**
 * Tracks the operations that one process has posted to its queue pair for one memory. It keeps them
 * in the order of posting, and removes each once it is known to be complete. Each operation has a
 * registered buffer that the card sends from or reads into. Used only on the process's event loop.
 */
final class PostedWork {
  private final int owner;
  private final OperationBuffers buffers;
  private final SendList list = new SendList(RangeRead.TRANSFERS_MAX + 1);

  /** Stands for each request without an operation: a notice or a probe. */
  private final VerbsOperation empty = new VerbsOperation();

  /** The operations that have not completed. {@link #first} is the index of the first of them. */
  private final ArrayDeque<VerbsOperation> posted = new ArrayDeque<>();

  private int first;

  /** The number of reads and swaps among them. A later request may overtake their answers. */
  private int readsPosted;

  /** The number of their work requests. A read can have several. */
  private int requests;

  private int firstAtTick;
  private int stillSeconds;

  private long writes;
  private long reads;
  private long atomics;

  /**
   * Creates an empty queue.
   *
   * @param owner names the connection in the numbers of work requests
   */
  PostedWork(int owner, OperationBuffers buffers) throws IOException {
    this.owner = owner;
    this.buffers = buffers;
    empty.kind = Operation.Kind.WRITE; // nothing has to wait for it
  }

  /**
   * Whether an operation may be posted now. Otherwise it has to wait for a completion.
   *
   * <p>Safety: a write or a swap waits for the reads and swaps in flight. A card may execute it
   * while it still answers those. If one of them is then refused, all later operations are posted
   * again, and this one would take effect twice. The card's own fence flag is not used, because
   * Soft-RoCE can stall on it for good.
   */
  boolean admits(VerbsOperation operation) {
    return hasRoom() && (readsPosted == 0 || operation.isRead());
  }

  boolean hasRoom() {
    return requests < WayConnection.sendsMax();
  }

  /** Whether this is no operation of the program, but a notice or a probe. */
  boolean isEmpty(VerbsOperation operation) {
    return operation.equals(empty);
  }

  /** Posts a notice for the register with this number. It changes nothing, so it waits for none. */
  void notice(int number, WayConnection connection, int generation) throws IOException {
    list.message(enlist(empty, 1, empty.posted, connection, generation), 0, 0, 0, false, false);
    list.attachToLast(number);
  }

  /** Adds a notice for the register with this number to the write that was posted last. */
  void attachNotice(int number) {
    list.attachToLast(number);
  }

  /** Posts a write of no bytes, which fails if the queue pair is broken at either end. */
  void probe(WayConnection connection, int generation) throws IOException {
    long work = enlist(empty, 1, empty.posted, connection, generation);
    list.write(work, 0, 0, 0, 0, 0, false, false);
  }

  /** Counts a second. Returns for how many the card has had operations, and has completed none. */
  int tick() {
    stillSeconds = posted.isEmpty() || first != firstAtTick ? 0 : stillSeconds + 1;
    firstAtTick = first;
    return stillSeconds;
  }

  /**
   * Posts an operation, now or at the next {@link #flush}.
   *
   * @param generation of the queue pair
   * @throws IOException if the queue pair takes no more; {@link #isLast} tells whether this
   *     operation was still added
   */
  void post(VerbsOperation operation, Geometry geometry, WayConnection connection, int generation)
      throws IOException {
    switch (operation.kind) {
      case READ, READ_RANGE -> read(operation, geometry, connection, generation);
      case WRITE, COMPARE_AND_SWAP -> {
        if (operation.isSwap(geometry)) {
          swap(operation, geometry, connection, generation);
        } else {
          write(operation, geometry, connection, generation);
        }
      }
      case CHANGE_PERMISSION, DEFINE, WISH, RETIRE ->
          throw new IllegalStateException(
              "cannot post "
                  + operation.kind
                  + " to the RDMA card: this operation must be sent to the memory's host as a"
                  + " message");
    }
  }

  /**
   * Adds an operation. Its requests share one id, and so must be posted together: only the last may
   * signal.
   */
  private long enlist(
      VerbsOperation operation,
      int count,
      Geometry geometry,
      WayConnection connection,
      int generation)
      throws IOException {
    if (list.size() + count > RangeRead.TRANSFERS_MAX + 1) {
      flush(connection.data());
    }
    operation.posted = geometry;
    long work = WorkId.of(WorkId.DATA, owner, generation, first + posted.size());
    posted.add(operation);
    operation.requests = count;
    requests += count;
    return work;
  }

  private void read(
      VerbsOperation operation, Geometry geometry, WayConnection connection, int generation)
      throws IOException {
    RangeRead read = operation.read;
    long transfers =
        read.plan(geometry.registerBytes(), geometry.words(), WayConnection.sendsMax() - requests);
    OperationBuffers.Buffer buffer = buffers.take(read.stepBytes());
    operation.buffer = buffer;
    int stampsAt = geometry.stampAt(operation.register + read.register(0));
    OperationBuffers.Buffer stamps = stampsAt < 0 ? null : buffers.take(read.stampBytes());
    operation.stamps = stamps;
    int count = Long.bitCount(transfers) + (stamps == null ? 0 : 1);
    long work = enlist(operation, count, geometry, connection, generation);
    for (long to = buffer.address; transfers != 0; transfers &= transfers - 1) {
      int transfer = Long.numberOfTrailingZeros(transfers);
      long from = geometry.at(operation.register + read.register(transfer));
      list.read(work, to, read.length(transfer), buffer.localKey, from, geometry.key(), false);
      to += RangeRead.stride(read.length(transfer));
      reads++;
    }
    if (stamps != null) {
      long from = geometry.address() + stampsAt;
      list.read(
          work, stamps.address, read.stampBytes(), stamps.localKey, from, geometry.key(), false);
      reads++;
    }
    readsPosted++;
  }

  private void write(
      VerbsOperation operation, Geometry geometry, WayConnection connection, int generation)
      throws IOException {
    Value value = Objects.requireNonNull(operation.value);
    int bytes = value.length() + (geometry.words() ? 0 : Frame.HEADER_BYTES);
    OperationBuffers.Buffer buffer =
        geometry.words() ? buffers.take(bytes) : buffers.frameOf(value);
    operation.buffer = buffer;
    if (geometry.words()) {
      buffer.bytes.putLong(0, value.word());
    }
    long work = enlist(operation, 1, geometry, connection, generation);
    list.write(
        work,
        buffer.address,
        bytes,
        buffer.localKey,
        geometry.at(operation.register),
        geometry.writeKey(),
        false,
        bytes <= connection.inlineMax());
    writes++;
  }

  private void swap(
      VerbsOperation operation, Geometry geometry, WayConnection connection, int generation)
      throws IOException {
    if (operation.kind == Operation.Kind.WRITE) {
      operation.desired = Objects.requireNonNull(operation.value).word();
    }
    OperationBuffers.Buffer buffer = buffers.take(Long.BYTES);
    operation.buffer = buffer;
    flush(connection.data());
    long work = enlist(operation, 1, geometry, connection, generation);
    connection
        .data()
        .compareAndSwap(
            work,
            buffer.address,
            buffer.localKey,
            geometry.at(operation.register),
            geometry.key(),
            operation.expected,
            operation.desired);
    atomics++;
    readsPosted++;
  }

  /** Whether {@link #flush} has anything to post. */
  boolean isDue() {
    return !list.isEmpty();
  }

  /**
   * Posts the collected requests with one call to the card. Only the last one reports its
   * completion: the card executes them in order, so all before it have completed too.
   */
  void flush(QueuePair pair) throws IOException {
    if (isDue()) {
      list.signalLast();
      pair.send(list);
    }
  }

  /** Whether this operation was added last. */
  boolean isLast(VerbsOperation operation) {
    return operation.equals(posted.peekLast());
  }

  /**
   * The number of operations, counted from the first, that have completed with a work request.
   *
   * @param inclusive whether the request itself is among them
   */
  int endedWith(long work, boolean inclusive) {
    int ended = WorkId.index(work - first) + (inclusive ? 1 : 0);
    if (ended > posted.size()) {
      throw new IllegalStateException("the card completed a work request that was not posted");
    }
    return ended;
  }

  /** Removes the first operation, which has completed. */
  VerbsOperation remove() {
    first++;
    VerbsOperation ended = posted.remove();
    requests -= ended.requests;
    readsPosted -= ended.isRead() || ended.isSwap(ended.posted) ? 1 : 0;
    return ended;
  }

  /** Removes all operations, in order. Those that wait for a {@link #flush} will not be posted. */
  List<VerbsOperation> removeAll() {
    List<VerbsOperation> all = new ArrayList<>(posted);
    posted.clear();
    readsPosted = 0;
    requests = 0;
    first += all.size();
    list.clear();
    return all;
  }

  /** Whether an operation on this region has not completed. */
  boolean uses(int region) {
    return posted.stream().anyMatch(operation -> operation.posted.region() == region);
  }

  /** Returns the buffers of an operation to the pool, if it has any. */
  void giveBack(VerbsOperation operation) {
    if (operation.stamps != null) {
      buffers.give(operation.stamps);
      operation.stamps = null;
    }
    OperationBuffers.Buffer buffer = operation.buffer;
    if (buffer != null) {
      operation.buffer = null;
      buffers.give(buffer);
    }
  }

  /** The work requests posted so far, with the given number of messages. */
  WorkRequests counted(long messages) {
    return new WorkRequests(writes, reads, atomics, messages);
  }
}
