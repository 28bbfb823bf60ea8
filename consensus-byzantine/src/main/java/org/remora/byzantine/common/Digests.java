package org.remora.byzantine.common;

import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/** Reads digests from messages. */
public final class Digests {
  private Digests() {}

  /**
   * Takes a digest that was written without its length.
   *
   * @throws MalformedValueException if too few bytes are left
   */
  public static Value take(ValueReader reader) {
    byte[] digest = new byte[Statement.DIGEST_BYTES];
    for (int i = 0; i < digest.length; i++) {
      digest[i] = (byte) reader.takeByte();
    }
    return Value.of(digest);
  }
}
