package org.remora.byzantine.common;

import org.remora.byzantine.ByzantineInstance;

/** The size of a quorum, and upper bounds on the sizes of encoded values. */
public final class Sizes {
  private Sizes() {}

  /** The number of processes that are certain to answer: n − f. */
  public static int quorum(ByzantineInstance instance) {
    return instance.processes() - instance.faults();
  }

  /** The largest size of a {@link Signed}, for content of up to {@code contentBytes} bytes. */
  public static int signedBytes(int contentBytes) {
    return 2 * Integer.BYTES + contentBytes + Certificate.SIGNATURE_BYTES_MAX;
  }

  /** The largest size of a {@link Certificate} of {@code processes} processes. */
  public static int certificateBytes(int contentBytes, int processes) {
    return 2 * Integer.BYTES
        + contentBytes
        + processes * (2 * Integer.BYTES + Certificate.SIGNATURE_BYTES_MAX);
  }

  /** An upper bound on a value together with the signatures over it and a header. */
  public static int carrierBytes(ByzantineInstance instance) {
    int valueBytes = instance.valueBytes();
    return 64 + valueBytes + certificateBytes(valueBytes, instance.processes());
  }
}
