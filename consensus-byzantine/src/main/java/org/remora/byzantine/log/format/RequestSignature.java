package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * The signature of a request. The encoding is one byte for the key's length, the key, and the
 * signature.
 *
 * @param key the public key that has signed. It is empty for a replica, and for a client that signs
 *     with the key that it had when the log was founded: every process knows those keys
 * @param signature the signature over the request
 */
public record RequestSignature(Value key, Value signature) {
  /** The most bytes of a public key. */
  public static final int KEY_BYTES_MAX = 32;

  /** For a sender whose key every process knows. */
  public static RequestSignature single(Value signature) {
    return new RequestSignature(Value.EMPTY, signature);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(1 + key.length() + signature.length())
        .putByte(key.length())
        .putBytes(key)
        .putBytes(signature)
        .toValue();
  }

  /** The key in an encoded signature; empty if there is none. Any input is safe. */
  static Value key(Value bytes) {
    RequestSignature decoded = decode(bytes);
    return decoded == null ? Value.EMPTY : decoded.key;
  }

  /** Decodes the signature of a request; null if the bytes encode none. Any input is safe. */
  public static @Nullable RequestSignature decode(Value bytes) {
    int key = bytes.length() == 0 ? -1 : bytes.byteAt(0);
    int rest = bytes.length() - 1 - key;
    return key < 0 || key > KEY_BYTES_MAX || rest < 0 || rest > Certificate.SIGNATURE_BYTES_MAX
        ? null
        : new RequestSignature(bytes.slice(1, key), bytes.slice(1 + key, rest));
  }
}
