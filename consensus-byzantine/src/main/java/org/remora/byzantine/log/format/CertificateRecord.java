package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A mark: the record in which a process publishes how much of the log is certified. A certificate
 * consists of the signatures of f + 1 processes over a prefix of the log, all from one epoch.
 * Certificates are ordered by epoch, then by the length of the prefix. A process puts its highest
 * certificate into this record, and writes the record to a register at every memory. {@code
 * CertificateWriter} writes these registers, and {@code CertificateReader} reads them.
 *
 * @param certificate the process's highest certificate
 * @param head the prefix of the log that the certificate is for
 * @param stable the proof of the process's newest stable checkpoint at the time of the write, as
 *     returned by {@code Checkpoints.proof}
 */
public record CertificateRecord(Certificate certificate, LogHead head, Value stable) {

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    Value shown = certificate.encode();
    return new ValueWriter(ValueWriter.sizeOf(shown) + ValueWriter.sizeOf(stable))
        .putValue(shown)
        .putValue(stable)
        .toValue();
  }

  /**
   * Decodes the content of a register; null if it holds no mark. Any input is safe. The signatures
   * are not checked.
   */
  public static @Nullable CertificateRecord decode(Value register, int processes) {
    try {
      ValueReader reader = new ValueReader(register);
      Certificate certificate =
          Certificate.decode(reader.takeValue(), LogHead.CONTENT_BYTES_MAX, processes);
      Value stable = reader.takeValue();
      reader.end();
      LogHead head = certificate == null ? null : LogHead.claimed(certificate);
      return certificate == null || head == null || stable.isBottom()
          ? null
          : new CertificateRecord(certificate, head, stable);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
