package org.remora.verbs.nic;

import java.io.IOException;

/**
 * An RDMA memory window of type 2. It gives access to registered memory through a remote key (rkey)
 * that is valid on one queue pair only. A work request on that queue pair can invalidate the key.
 */
public final class MemoryWindow extends Handle {
  private int key;

  private MemoryWindow(long pointer) throws IOException {
    super(pointer);
    key = Natives.windowKey(pointer);
  }

  /**
   * Creates a window that is not bound yet.
   *
   * @throws IOException if the card does not support windows
   */
  public static MemoryWindow of(ProtectionDomain domain) throws IOException {
    Nic.open();
    return new MemoryWindow(Natives.allocateWindow(domain.pointer()));
  }

  int key() {
    return key;
  }

  void bound(int newKey) {
    key = newKey;
  }

  @Override
  void destroy(long window) throws IOException {
    Natives.freeWindow(window);
  }
}
