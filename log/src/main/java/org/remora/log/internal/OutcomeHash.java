package org.remora.log.internal;

import java.util.zip.CRC32C;
import org.remora.memory.Value;

/**
 * Hashes the outcomes of commands, without allocation. It detects accidents, not attacks. Stores
 * hold these hashes, so the function must never change. Not thread-safe.
 */
public final class OutcomeHash {
  /** The hash of every command that threw. The text of an exception may differ between JVMs. */
  public static final int FAILED = 1;

  private final CRC32C crc = new CRC32C();

  /** The hash of a result. It is neither 0 nor {@link #FAILED}. */
  public int of(Value result) {
    crc.reset();
    result.addTo(crc);
    int hash = (int) crc.getValue();
    return hash == 0 || hash == FAILED ? hash + 2 : hash;
  }

  /** Extends the hash of a sequence by one element. */
  public static long mix(long hash, long next) {
    long mixed = (hash + next + 1) * 0x9E3779B97F4A7C15L;
    return mixed ^ (mixed >>> 29);
  }
}
