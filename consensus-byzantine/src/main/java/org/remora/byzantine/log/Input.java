package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Certificate;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The report that a process sends to the leader when it enters an epoch (a period with one leader).
 * It tells the new leader how far the log got in earlier epochs. To build the report, the process
 * reads the memories. Each memory answers only after it has begun to refuse all operations of
 * earlier epochs.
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
 *     {@link Checkpoints#proof}. The report is rejected if it has a tail that ends more than {@link
 *     ByzantineLog#entriesMax} entries after that checkpoint. Without this limit, each Byzantine
 *     leader could lengthen the log that the next leader must start from
 * @param signature the process's signature over {@code certificate}, {@code last}, {@code stable}
 *     and the epoch
 */
record Input(
    int process, Certificate certificate, Point last, Value proof, Value stable, Value signature) {
  /** The content that the process signs. */
  Value content() {
    Value shown = certificate.encode();
    return new ValueWriter(ValueWriter.sizeOf(shown) + Point.BYTES + ValueWriter.sizeOf(stable))
        .putValue(shown)
        .putBytes(last.encode())
        .putValue(stable)
        .toValue();
  }

  /** Encodes several inputs, as the message that starts an epoch contains them. */
  static Value encode(List<Input> inputs) {
    int bytes = Integer.BYTES;
    for (Input input : inputs) {
      bytes +=
          Integer.BYTES
              + ValueWriter.sizeOf(input.certificate.encode())
              + ValueWriter.sizeOf(input.last.encode())
              + ValueWriter.sizeOf(input.proof)
              + ValueWriter.sizeOf(input.stable)
              + ValueWriter.sizeOf(input.signature);
    }
    ValueWriter writer = new ValueWriter(bytes).putInt(inputs.size());
    for (Input input : inputs) {
      writer
          .putInt(input.process)
          .putValue(input.certificate.encode())
          .putValue(input.last.encode())
          .putValue(input.proof)
          .putValue(input.stable)
          .putValue(input.signature);
    }
    return writer.toValue();
  }

  /** Decodes inputs, each of another process; null if the bytes encode none. */
  static @Nullable List<Input> decode(Value bytes, int processes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      List<Input> inputs = new ArrayList<>();
      int before = 0;
      for (int left = reader.takeInt(); left > 0; left--) {
        int process = reader.takeInt();
        Certificate certificate = Certificate.decode(reader.takeValue(), Point.BYTES, processes);
        Point last = Point.decode(reader.takeValue());
        Value proof = reader.takeValue();
        Value stable = reader.takeValue();
        Value signature = reader.takeValue();
        // Increasing numbers: no process counts twice, and the loop is bounded.
        if (process <= before || process > processes || certificate == null || stable.isBottom()) {
          return null;
        }
        inputs.add(new Input(process, certificate, last, proof, stable, signature));
        before = process;
      }
      reader.end();
      return inputs;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
