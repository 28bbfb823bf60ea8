package org.remora.verbs.nic;

import java.io.IOException;

/**
 * A handle to an RDMA card that is open in this JVM. The connection manager opens each card once
 * per JVM and never closes it.
 *
 * @param pointer the C pointer to its context
 */
public record Card(long pointer) {
  /** How many reads and atomics of a peer it answers at once on one queue pair. */
  public int readsMax() throws IOException {
    return (int) query()[11];
  }

  /** Whether it supports compare-and-swap. */
  public boolean hasAtomics() throws IOException {
    return query()[12] != 0;
  }

  /** Whether it is Soft-RoCE, which has no vendor. */
  public boolean isSoftware() throws IOException {
    long vendor = query()[0];
    return vendor == 0 || vendor == 0xFFFFFF;
  }

  private long[] query() throws IOException {
    Nic.open();
    long[] properties = new long[16];
    Natives.queryDevice(pointer, properties);
    return properties;
  }
}
