package org.remora.byzantine.common;

import org.remora.byzantine.ByzantineInstance;

/** The ids of the 2·n + 1 regions of an instance. */
public final class RegionIds {
  /**
   * The offset by which region ids are rotated within those of the instance. Memories store the
   * regions under these ids, so it must not change.
   */
  private static final int MOVED = 2;

  private RegionIds() {}

  /** The id of the leader's region in Cheap Quorum. */
  public static int leader(ByzantineInstance instance) {
    return id(instance, 0);
  }

  /** The id of a process's own region in Cheap Quorum. */
  public static int cheapQuorum(ByzantineInstance instance, int process) {
    return id(instance, process);
  }

  /** The id of a process's region in the broadcast. */
  public static int broadcast(ByzantineInstance instance, int process) {
    return id(instance, instance.processes() + process);
  }

  private static int id(ByzantineInstance instance, int place) {
    int ids = 2 * instance.processes() + 1;
    return ids * instance.number() + (place + MOVED) % ids;
  }
}
