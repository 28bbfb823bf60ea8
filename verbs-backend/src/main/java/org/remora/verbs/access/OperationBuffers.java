package org.remora.verbs.access;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.registers.Frame;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.RegisteredMemory;

/**
 * Buffers for memory operations, registered with the RDMA card. Their sizes are powers of two. They
 * are reused, because registering a buffer costs far more than an operation. The pool grows to the
 * largest number of buffers that were in use at the same time.
 */
public final class OperationBuffers implements AutoCloseable {
  private static final int SMALLEST = 64;
  private static final int SLAB_BYTES = 64 * 1024;

  /** The size of the largest buffer. */
  public static final int LARGEST = 1 << 22;

  /** A registered buffer, in native byte order. */
  public static final class Buffer {

    /** The content. */
    public final ByteBuffer bytes;

    /** The address of the first byte. */
    public final long address;

    /** The key for work requests. */
    public final int localKey;

    private final int sizeClass;

    /**
     * How many operations use it, and the value whose frame they share; null for other contents.
     */
    private int users;

    private @Nullable Value framed;

    private Buffer(ByteBuffer bytes, long address, int localKey, int sizeClass) {
      this.bytes = bytes;
      this.address = address;
      this.localKey = localKey;
      this.sizeClass = sizeClass;
    }
  }

  private final ProtectionDomain domain;
  private final List<RegisteredMemory> slabs = new ArrayList<>();
  private final List<ArrayDeque<Buffer>> free = new ArrayList<>();

  /**
   * The buffers of the last frames, as a ring. A leader writes the same values to one memory after
   * the other.
   */
  private final @Nullable Buffer[] frames = new Buffer[64];

  private int newest;

  /** Creates an empty pool. */
  public OperationBuffers(ProtectionDomain domain) {
    this.domain = domain;
    for (int size = SMALLEST; size <= LARGEST; size *= 2) {
      free.add(new ArrayDeque<>());
    }
  }

  /**
   * Takes a buffer of at least {@code bytes} bytes, at most {@link #LARGEST}. Its content is
   * arbitrary.
   */
  public Buffer take(int bytes) throws IOException {
    int sizeClass = sizeClass(bytes);
    ArrayDeque<Buffer> stack = free.get(sizeClass);
    if (stack.isEmpty()) {
      grow(sizeClass, stack);
    }
    Buffer buffer = stack.pop();
    buffer.users = 1;
    return buffer;
  }

  /**
   * Takes a buffer with the frame of a value. Writes of the same object share it, and so the copy
   * and the checksum.
   */
  @SuppressWarnings("ReferenceEquality") // comparing the bytes would cost as much as copying them
  public Buffer frameOf(Value value) throws IOException {
    for (int age = 0; age < frames.length; age++) {
      Buffer known = frames[(newest - age) & (frames.length - 1)];
      if (known == null || known.framed == null) {
        break;
      } else if (known.framed == value) {
        known.users++;
        return known;
      }
    }
    Buffer buffer = take(Frame.HEADER_BYTES + value.length());
    Frame.encode(value, buffer.bytes.clear());
    buffer.framed = value;
    frames[++newest & (frames.length - 1)] = buffer;
    return buffer;
  }

  /** Gives a buffer back, once for each time that it was taken. */
  public void give(Buffer buffer) {
    if (--buffer.users == 0) {
      buffer.framed = null;
      free.get(buffer.sizeClass).push(buffer);
    }
  }

  private void grow(int sizeClass, ArrayDeque<Buffer> stack) throws IOException {
    int size = SMALLEST << sizeClass;
    int slabBytes = Math.max(SLAB_BYTES, size);
    RegisteredMemory slab =
        RegisteredMemory.of(domain, RegisteredMemory.allocate(slabBytes), Access.LOCAL_WRITE);
    slabs.add(slab);
    for (int at = slabBytes - size; at >= 0; at -= size) {
      ByteBuffer view = slab.buffer().slice(at, size).order(ByteOrder.nativeOrder());
      stack.push(new Buffer(view, slab.address() + at, slab.localKey(), sizeClass));
    }
  }

  private static int sizeClass(int bytes) {
    if (bytes > LARGEST) {
      throw new IllegalArgumentException(
          bytes + " bytes in one operation exceed the limit of " + LARGEST);
    }
    int size = Math.max(SMALLEST, bytes);
    return 32 - Integer.numberOfLeadingZeros(size - 1) - 6;
  }

  @Override
  public void close() throws IOException {
    for (RegisteredMemory slab : slabs) {
      slab.close();
    }
  }
}
