package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Comparator;
import org.remora.memory.hash.Sha256;

/**
 * Identifies an envelope in one life of a channel, by a SHA-256 hash. It covers the signature, so a
 * liar's copy with another signature cannot stand for the original. It is comparable so that hash
 * tables stay fast whatever envelopes a client chooses.
 */
record Fingerprint(long first, long second, long third, long fourth)
    implements Comparable<Fingerprint> {
  private static final Comparator<Fingerprint> ORDER =
      Comparator.comparingLong(Fingerprint::first)
          .thenComparingLong(Fingerprint::second)
          .thenComparingLong(Fingerprint::third)
          .thenComparingLong(Fingerprint::fourth);

  static Fingerprint of(long serial, ByteString envelope) {
    MessageDigest digest = Sha256.create();
    digest.update(ByteBuffer.allocate(Long.BYTES).putLong(serial).array());
    digest.update(envelope.asReadOnlyByteBuffer());
    ByteBuffer hash = ByteBuffer.wrap(digest.digest());
    return new Fingerprint(hash.getLong(), hash.getLong(), hash.getLong(), hash.getLong());
  }

  @Override
  public int compareTo(Fingerprint other) {
    return ORDER.compare(this, other);
  }
}
