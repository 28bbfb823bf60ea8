package org.remora.verbs.channel;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * A pool of direct buffers in which message channels send and receive. All channels of one {@link
 * RdmaSelector} share one pool. The buffers are allocated on demand, in large blocks (slabs), and
 * kept until the selector is closed. Over RDMA, each slab is registered with the device. Guarded by
 * the selector's lock.
 */
final class BufferPool {
  private static final int SLAB_BYTES = 1 << 20;

  /** Registers memory with a device. */
  interface Registrar {
    /**
     * Registers a slab.
     *
     * @throws IOException if the device refuses
     */
    Registration register(ByteBuffer slab) throws IOException;
  }

  /**
   * A device's registration of a slab.
   *
   * @param address the address of the first byte
   * @param key the device's key to the slab
   */
  record Registration(long address, int key) {
    /** Stands for memory that is not registered. */
    static final Registration NONE = new Registration(0, 0);
  }

  private final int bufferBytes;
  private final int buffersMax;
  private final Registrar registrar;
  private final Deque<PooledBuffer> free = new ArrayDeque<>();
  private int allocated;
  private int lent;

  BufferPool(int bufferBytes, int buffersMax, Registrar registrar) {
    this.bufferBytes = bufferBytes;
    this.buffersMax = buffersMax;
    this.registrar = registrar;
  }

  /** How many buffers can still be taken. */
  int available() {
    return free.size() + buffersMax - allocated;
  }

  /**
   * Takes a buffer; null if there is none. The one returned last is taken first, because it is
   * likely to be in the processor's cache.
   */
  @Nullable PooledBuffer take(PooledBuffer.Place place) throws IOException {
    if (free.isEmpty() && allocated < buffersMax) {
      grow();
    }
    PooledBuffer buffer = free.pollFirst();
    if (buffer != null) {
      buffer.place = place;
    }
    return buffer;
  }

  /**
   * Returns a buffer. Throws if it is in the pool already, because it would be handed out twice.
   */
  void give(PooledBuffer buffer) {
    if (buffer.place == PooledBuffer.Place.POOL) {
      throw new IllegalStateException("buffer " + buffer.index + " is in the pool already");
    }
    buffer.place = PooledBuffer.Place.POOL;
    free.addFirst(buffer);
  }

  void lent(int more) {
    lent += more;
  }

  RdmaSelector.BufferUse use() {
    return new RdmaSelector.BufferUse(allocated, allocated - free.size(), lent);
  }

  private void grow() throws IOException {
    int count = Math.min(Math.max(1, SLAB_BYTES / bufferBytes), buffersMax - allocated);
    ByteBuffer slab = ByteBuffer.allocateDirect(Math.multiplyExact(count, bufferBytes));
    Registration registration = registrar.register(slab);
    for (int i = 0; i < count; i++) {
      ByteBuffer data = slab.slice(i * bufferBytes, bufferBytes); // big-endian, as all slices are
      free.addLast(new PooledBuffer(allocated++, data, registration, i * bufferBytes));
    }
  }
}
