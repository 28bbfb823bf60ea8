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
 * @param key the public key that has signed. It is empty for a replica, and for a client that signs
 *     with the key that it had when the log was founded: every process knows those keys
 * @param signature the signature over this request, or over the root if there are several requests
 * @param path the path to the root; empty for a single request
 */
public record RequestSignature(int requests, int place, Value key, Value signature, Value path) {
  /** The most bytes of a public key. */
  public static final int KEY_BYTES_MAX = 32;

  /** The bytes before the key: the number of requests, the place, and the key's length. */
  private static final int HEADER_BYTES = 3;

  /** For a request that was signed alone. */
  public static RequestSignature single(Value signature) {
    return new RequestSignature(1, 0, Value.EMPTY, signature, Value.EMPTY);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(
            HEADER_BYTES + key.length() + ValueWriter.sizeOf(signature) + path.length())
        .putByte(requests)
        .putByte(place)
        .putByte(key.length())
        .putBytes(key)
        .putValue(signature)
        .putBytes(path)
        .toValue();
  }

  /** The key in an encoded signature; empty if there is none. Any input is safe. */
  static Value key(Value bytes) {
    int length = bytes.length() < HEADER_BYTES ? 0 : bytes.byteAt(HEADER_BYTES - 1);
    return length < 1 || length > Math.min(KEY_BYTES_MAX, bytes.length() - HEADER_BYTES)
        ? Value.EMPTY
        : bytes.slice(HEADER_BYTES, length);
  }

  /** Decodes the signature of a request; null if the bytes encode none. Any input is safe. */
  public static @Nullable RequestSignature decode(Value bytes) {
    try {
      ValueReader header = new ValueReader(bytes);
      int requests = header.takeByte();
      int place = header.takeByte();
      Value key = key(bytes);
      if (header.takeByte() != key.length()) {
        return null;
      }
      int used = HEADER_BYTES + key.length();
      Value signature = new ValueReader(bytes.slice(used, bytes.length() - used)).takeValue();
      used += ValueWriter.sizeOf(signature);
      return place < requests
              && requests <= Request.UNANSWERED_MAX
              && !signature.isBottom()
              && signature.length() <= Certificate.SIGNATURE_BYTES_MAX
          ? new RequestSignature(
              requests, place, key, signature, bytes.slice(used, bytes.length() - used))
          : null;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
