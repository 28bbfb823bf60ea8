package org.remora.verbs.access;

import java.util.zip.CRC32C;
import org.remora.memory.Value;

/**
 * A stamp tells a reader which value of a register is on the host's disk. It is a word with the
 * length and the checksum of that value. The stamps of a region follow its registers.
 */
public final class Stamps {
  /** The size of a stamp. */
  public static final int BYTES = Long.BYTES;

  /** The stamp that matches no value. */
  public static final long NONE = 0;

  private Stamps() {}

  /** The stamp of a value; {@link #NONE} for ⊥. */
  public static long of(Value value) {
    if (value.isBottom()) {
      return NONE;
    }
    CRC32C checksum = new CRC32C();
    value.addTo(checksum);
    return (value.length() + 1L) << Integer.SIZE | checksum.getValue();
  }
}
