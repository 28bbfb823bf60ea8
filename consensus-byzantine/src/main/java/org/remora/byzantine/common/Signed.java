package org.remora.byzantine.common;

import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A piece of content with one signature. The signature covers a {@link Statement}, which holds the
 * content's hash and the context of the signature, such as the number of the consensus instance.
 * The reliable broadcast ({@code Broadcast}) and the fast path of agreement ({@code CheapQuorum})
 * write this record to shared registers.
 *
 * @param content the content
 * @param signature the signature
 */
public record Signed(Value content, Value signature) {
  /** Encodes the content and the signature for a register. */
  public Value encode() {
    return new ValueWriter(ValueWriter.sizeOf(content) + ValueWriter.sizeOf(signature))
        .putValue(content)
        .putValue(signature)
        .toValue();
  }

  /** Decodes a register; null if the bytes are malformed. Any input is safe. */
  public static @Nullable Signed decode(Value register, int contentBytes) {
    try {
      ValueReader reader = new ValueReader(register);
      Value content = reader.takeValue();
      Value signature = reader.takeValue();
      reader.end();
      return content.isBottom()
              || content.length() > contentBytes
              || signature.isBottom()
              || signature.length() > Certificate.SIGNATURE_BYTES_MAX
          ? null
          : new Signed(content, signature);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
