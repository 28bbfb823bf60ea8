package org.remora.byzantine.common;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Content that several processes have signed, with their signatures. Each signature covers a {@link
 * Statement} that contains the content's hash. In {@code Broadcast} a certificate proves that a
 * message may be delivered. In Cheap Quorum, the fast path of Byzantine agreement, it proves that
 * all processes signed the same value. Its validity depends only on the signatures, not on the
 * process that presents it. The encoding is canonical: processes in increasing order, each once.
 *
 * @param content the content
 * @param signatures the signature of each process
 */
public record Certificate(Value content, SortedMap<Integer, Value> signatures) {
  /** The largest accepted size of a signature, above the 64 bytes of Ed25519. */
  public static final int SIGNATURE_BYTES_MAX = 72;

  /** Encodes the certificate for a register. */
  public Value encode() {
    int length = ValueWriter.sizeOf(content) + Integer.BYTES;
    for (Value signature : signatures.values()) {
      length += Integer.BYTES + ValueWriter.sizeOf(signature);
    }
    ValueWriter writer = new ValueWriter(length).putValue(content).putInt(signatures.size());
    for (Map.Entry<Integer, Value> signature : signatures.entrySet()) {
      writer.putInt(signature.getKey()).putValue(signature.getValue());
    }
    return writer.toValue();
  }

  /** Decodes a certificate; null if the bytes are malformed. Any input is safe. */
  public static @Nullable Certificate decode(Value register, int contentBytes, int processes) {
    try {
      ValueReader reader = new ValueReader(register);
      Value content = reader.takeValue();
      int count = reader.takeInt();
      if (content.isBottom() || content.length() > contentBytes || count < 0) {
        return null;
      }
      SortedMap<Integer, Value> signatures = new TreeMap<>();
      int last = 0;
      for (int i = 0; i < count; i++) {
        int process = reader.takeInt();
        Value signature = reader.takeValue();
        // Process numbers increase and are at most n, so the loop is bounded whatever {@code count}
        // is.
        if (process <= last
            || process > processes
            || signature.isBottom()
            || signature.length() > SIGNATURE_BYTES_MAX) {
          return null;
        }
        signatures.put(process, signature);
        last = process;
      }
      reader.end();
      return new Certificate(content, signatures);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
