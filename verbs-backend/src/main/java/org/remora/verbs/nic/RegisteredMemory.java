package org.remora.verbs.nic;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A direct buffer that is registered with an RDMA card, so that the card may access it. Once {@link
 * #close} has returned, no remote read or write touches the buffer, not even one that was in
 * flight.
 */
public final class RegisteredMemory extends Handle {
  private final Nic nic;

  /** This reference keeps the buffer from being collected while the card uses it. */
  private final ByteBuffer buffer;

  private final long address;
  private int localKey;
  private int remoteKey;

  private RegisteredMemory(
      Nic nic, ByteBuffer buffer, long pointer, long address, int localKey, int remoteKey) {
    super(pointer);
    this.nic = nic;
    this.buffer = buffer;
    this.address = address;
    this.localKey = localKey;
    this.remoteKey = remoteKey;
  }

  /**
   * Registers a whole direct buffer.
   *
   * @param access bits of {@link Access}
   * @throws IOException if the kernel refuses, usually because the process may not lock enough
   *     memory
   */
  public static RegisteredMemory of(ProtectionDomain domain, ByteBuffer buffer, int access)
      throws IOException {
    if (!buffer.isDirect()) {
      throw new IllegalArgumentException("only a direct buffer can be registered");
    }
    Nic nic = Nic.open();
    long address = Natives.address(buffer);
    ByteBuffer keys = Nic.structure(12);
    long out = Natives.address(keys);
    long pointer;
    try {
      pointer =
          nic.disni()
              ._regMr(domain.pointer(), address, buffer.capacity(), access, out, out + 4, out + 8);
    } catch (IOException e) {
      long limit = Device.lockableBytes();
      if (limit < 0) {
        throw e;
      }
      throw new IOException(
          e.getMessage()
              + "; this process may lock "
              + (limit >> 10)
              + " KiB of RAM, and memory counts against that limit each time it is registered"
              + " for RDMA; raise the limit with ulimit -l unlimited",
          e);
    }
    return new RegisteredMemory(nic, buffer, pointer, address, keys.getInt(0), keys.getInt(4));
  }

  /**
   * Allocates zeros to register, aligned to a cache line. They lie in huge pages where the kernel
   * allows that, so that the card and the processor need fewer address translations.
   *
   * @throws IOException if the native libraries are missing
   */
  public static ByteBuffer allocate(int bytes) throws IOException {
    Nic.open();
    ByteBuffer zeros = ByteBuffer.allocateDirect(bytes + 128).alignedSlice(64).slice(0, bytes);
    Natives.useHugePages(Natives.address(zeros), bytes);
    return zeros;
  }

  /** The registered buffer. */
  public ByteBuffer buffer() {
    return buffer;
  }

  /** The address of the first byte, for work requests of either side. */
  public long address() {
    return address;
  }

  /** The key for work requests of this side. */
  public int localKey() {
    return localKey;
  }

  /** The key for work requests of peers that are connected to a queue pair of the same domain. */
  public int remoteKey() {
    return remoteKey;
  }

  /** Changes the access rights, without a new key where the card supports that. */
  public void changeAccess(int access) throws IOException {
    long keys = Natives.changeMrAccess(pointer(), access);
    localKey = (int) keys;
    remoteKey = (int) (keys >>> Integer.SIZE);
  }

  @Override
  void destroy(long mr) throws IOException {
    nic.disni()._deregMr(mr);
  }
}
