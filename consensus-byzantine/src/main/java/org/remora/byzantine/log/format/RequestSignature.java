package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Certificate;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The signature of a request. A client may sign several requests together, because a signature
 * takes much longer to make and to check than a few hashes. The client then signs the root of a
 * {@link HashTree} of the requests, and each request carries the path to that root.
 *
 * @param requests how many requests were signed together
 * @param place the position of this request among them, starting at 0
 * @param signature the signature over this request, or over the root if there are several requests
 * @param path the path to the root; empty for a single request
 */
public record RequestSignature(int requests, int place, Value signature, Value path) {

  /** For a request that was signed alone. */
  public static RequestSignature single(Value signature) {
    return new RequestSignature(1, 0, signature, Value.EMPTY);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(2 + ValueWriter.sizeOf(signature) + path.length())
        .putByte(requests)
        .putByte(place)
        .putValue(signature)
        .putBytes(path)
        .toValue();
  }

  /** Decodes the signature of a request; null if the bytes encode none. Any input is safe. */
  public static @Nullable RequestSignature decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      int requests = reader.takeByte();
      int place = reader.takeByte();
      Value signature = reader.takeValue();
      int used = 2 + ValueWriter.sizeOf(signature);
      return place < requests
              && requests <= Request.UNANSWERED_MAX
              && !signature.isBottom()
              && signature.length() <= Certificate.SIGNATURE_BYTES_MAX
          ? new RequestSignature(
              requests, place, signature, bytes.slice(used, bytes.length() - used))
          : null;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
