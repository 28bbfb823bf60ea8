package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The report that a process sends to the leader when it enters an epoch. It tells the new leader
 * how far the log got in earlier epochs. To build the report, the process reads the memories. Each
 * memory answers only after it has begun to refuse all operations of earlier epochs.
 *
 * <p>The report divides the log into a certified prefix and a tail. The prefix runs from the first
 * entry of the log up to some index. It is certified if f + 1 processes have signed it in the same
 * epoch, where f is the number of Byzantine processes tolerated. Their signatures are the
 * <em>certificate</em>. The <em>tail</em> consists of the entries that follow the prefix without a
 * gap. An entry belongs to the tail only if the leader of the certificate's epoch signed it in that
 * epoch. For example, if entries 1 to 10 are certified and that leader also wrote 11 and 12, the
 * tail is entries 11 and 12.
 *
 * @param process the process that reports
 * @param certificate the highest certificate that the process found. Certificates are ordered by
 *     epoch, then by index
 * @param last identifies the last entry of the tail, by index, hash and epoch. If the tail is
 *     empty, {@code last} identifies the last entry of the certified prefix
 * @param proof the signature over {@code last} by the leader of the certificate's epoch; empty if
 *     the tail is empty
 * @param stable the proof of the newest stable checkpoint that the process knows, as returned by
 *     {@code Checkpoints.proof}. The report is rejected if it has a tail that ends more than {@link
 *     Config#entriesMax} entries after that checkpoint. Without this limit, each Byzantine leader
 *     could lengthen the log that the next leader must start from
 * @param signature the process's signature over {@code certificate}, {@code last}, {@code stable}
 *     and the epoch
 */
public record EpochReport(
    int process,
    Certificate certificate,
    LogHead last,
    Value proof,
    Value stable,
    Value signature) {
  /** The content that the process signs. */
  public Value content() {
    return new ValueWriter()
        .putValue(certificate.encode())
        .putBytes(last.encode())
        .putValue(stable)
        .toValue();
  }

  /** Encodes several reports, as the message that starts an epoch contains them. */
  public static Value encode(List<EpochReport> reports) {
    ValueWriter writer = new ValueWriter().putInt(reports.size());
    for (EpochReport report : reports) {
      writer
          .putInt(report.process)
          .putValue(report.certificate.encode())
          .putValue(report.last.encode())
          .putValue(report.proof)
          .putValue(report.stable)
          .putValue(report.signature);
    }
    return writer.toValue();
  }

  /** Decodes reports, each of another process; null if the bytes encode none. */
  public static @Nullable List<EpochReport> decode(Value bytes, int processes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      List<EpochReport> reports = new ArrayList<>();
      int before = 0;
      for (int left = reader.takeInt(); left > 0; left--) {
        int process = reader.takeInt();
        Certificate certificate =
            Certificate.decode(reader.takeValue(), LogHead.CONTENT_BYTES_MAX, processes);
        LogHead last = LogHead.decode(reader.takeValue());
        Value proof = reader.takeValue();
        Value stable = reader.takeValue();
        Value signature = reader.takeValue();
        // Increasing numbers: no process counts twice, and the loop is bounded.
        if (process <= before || process > processes || certificate == null || stable.isBottom()) {
          return null;
        }
        reports.add(new EpochReport(process, certificate, last, proof, stable, signature));
        before = process;
      }
      reader.end();
      return reports;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
