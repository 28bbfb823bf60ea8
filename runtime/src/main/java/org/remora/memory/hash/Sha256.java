package org.remora.memory.hash;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.remora.memory.Value;

/** SHA-256, which every Java runtime has. */
public final class Sha256 {
  private Sha256() {}

  /** A new digest. */
  public static MessageDigest create() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime lacks SHA-256", e);
    }
  }

  /** The hash of some bytes. */
  public static Value of(Value bytes) {
    MessageDigest digest = create();
    digest.update(bytes.asBuffer());
    return Value.of(digest.digest());
  }
}
