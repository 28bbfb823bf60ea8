package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Statement;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The value that processes sign to vouch for a prefix of the log. A head consists of the prefix's
 * last index, the prefix's hash, and the epoch of signing. The signatures of f + 1 processes over a
 * head form a certificate. Heads are ordered by epoch, then by index. A process takes the highest
 * head for which it has a certificate, and publishes that certificate in a register at every memory
 * ({@link CertificateRecord}).
 */
public record LogHead(long epoch, long index, Value hash) {
  /** The length of an encoded head. */
  public static final int BYTES = 2 * Long.BYTES + Statement.DIGEST_BYTES;

  /** The most bytes of a certificate's content: a head and a {@link Roster}. */
  public static final int CONTENT_BYTES_MAX = BYTES + Roster.BYTES_MAX;

  /** Whether this head is of a higher epoch, or of the same epoch with a higher index. */
  public boolean isAbove(LogHead other) {
    return epoch > other.epoch || (epoch == other.epoch && index > other.index);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(BYTES).putLong(epoch).putLong(index).putBytes(hash).toValue();
  }

  /**
   * Decodes a head.
   *
   * @throws MalformedValueException if the bytes encode none
   */
  static LogHead decode(Value bytes) {
    if (bytes.length() != BYTES) {
      throw new MalformedValueException("an encoded head must have " + BYTES + " bytes");
    }
    ValueReader reader = new ValueReader(bytes);
    return new LogHead(
        reader.takeLong(),
        reader.takeLong(),
        bytes.slice(BYTES - Statement.DIGEST_BYTES, Statement.DIGEST_BYTES));
  }

  /** The head that a certificate claims, without a check of its signatures; null if it has none. */
  public static @Nullable LogHead claimed(Certificate certificate) {
    try {
      Value content = certificate.content();
      LogHead head = decode(content.slice(0, Math.min(content.length(), BYTES)));
      return head.epoch() < 0 || head.index() < 0 ? null : head;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
