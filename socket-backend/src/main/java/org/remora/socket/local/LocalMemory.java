package org.remora.socket.local;

import org.remora.memory.RegionTable;
import org.remora.socket.LocalMachine;

/** The state of one memory of a {@link LocalMachine}, held in this JVM. */
public final class LocalMemory {
  final int number;

  /** The regions, which all processes use concurrently. */
  public final RegionTable table = new RegionTable();

  private volatile boolean crashed;

  /** Creates memory {@code number}, without regions. */
  public LocalMemory(int number) {
    this.number = number;
  }

  /** From now on no operation ends, not even one that has taken effect. */
  public void crash() {
    crashed = true;
  }

  boolean isCrashed() {
    return crashed;
  }
}
