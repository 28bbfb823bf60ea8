package org.remora.verbs;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.verbs.access.RangeRead;
import org.remora.verbs.access.Stamps;

/**
 * A memory host's description of a region (an array of registers): where the region is, and which
 * rights one process has to it.
 *
 * @param region the region's number
 * @param registers its number of registers; 0 if the host does not have the region
 * @param registerBytes the size of one register, in bytes
 * @param words whether the registers are 8-byte machine words
 * @param address the address of the first register
 * @param key the RDMA key for accessing the region; 0 if the process has no rights
 * @param registration a number that changes whenever the host registers the region with its card
 *     again. The key may stay the same in that case, because a card may reuse keys
 * @param rights the bits {@link #READ} and {@link #WRITE}, and the flags below
 * @param base the number by which a notice names the first register; 0 without {@link #NOTICES}
 * @param fence the state of the region's {@link Fence}, which admits only operations tagged with
 *     the current epoch number; null if the region has no fence
 */
record Geometry(
    int region,
    int registers,
    int registerBytes,
    boolean words,
    long address,
    int key,
    int registration,
    int rights,
    int base,
    @Nullable Fence fence) {
  static final int READ = 1;
  static final int WRITE = 2;

  /** One of the cards has no atomic operations, so words are written plainly. */
  static final int PLAIN = 4;

  /** The host takes notices. Only then can the next two flags be set. */
  static final int NOTICES = 8;

  /** The region has {@link Stamps}. */
  static final int STAMPS = 16;

  /** No other process can write the region for as long as this key is valid. */
  static final int SOLE = 32;

  /**
   * The state of a region with a fence. The card knows no epochs: keys stand for them. A process
   * has two keys, valid in one epoch only. {@link Geometry#key} reads the whole region, and {@code
   * shareKey} writes the process's own share.
   *
   * @param epoch the epoch of the region
   * @param first the first register of the share
   * @param count the number of its registers
   * @param shareKey the key to write them
   */
  record Fence(long epoch, int first, int count, int shareKey) {}

  static Geometry none(int region) {
    return new Geometry(region, 0, 0, false, 0, 0, 0, 0, 0, null);
  }

  int stride() {
    return RangeRead.stride(registerBytes);
  }

  /** The total bytes of a region. */
  static long bytes(Region region) {
    return (long) region.registers() * RangeRead.stride(region.registerBytes());
  }

  long at(int register) {
    return address + (long) register * stride();
  }

  /** The offset of a register's stamp in the region; negative if it has none. */
  int stampAt(int register) {
    return allows(STAMPS) ? registers * stride() + register * Stamps.BYTES : -1;
  }

  boolean has(int first, int count) {
    return first >= 0 && count >= 1 && count <= registers && first <= registers - count;
  }

  /** Whether a card lacks atomic operations. */
  boolean isPlain() {
    return (rights & PLAIN) != 0;
  }

  /** The same region, without atomic operations. */
  Geometry plain() {
    return new Geometry(
        region,
        registers,
        registerBytes,
        words,
        address,
        key,
        registration,
        rights | PLAIN,
        base,
        fence);
  }

  boolean allows(int needed) {
    return (rights & needed) == needed;
  }

  /** The tag that operations need now. */
  long epoch() {
    return fence == null ? RegionTable.UNTAGGED : fence.epoch;
  }

  /** Whether the process has yet to ask for its keys of this epoch. */
  boolean lacksKeys() {
    return fence != null && registration == 0;
  }

  /** Whether the right to write covers this register. */
  boolean owns(int register) {
    return fence == null || (register >= fence.first && register - fence.first < fence.count);
  }

  int writeKey() {
    return fence == null ? key : fence.shareKey;
  }
}
