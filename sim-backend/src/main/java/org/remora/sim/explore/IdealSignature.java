package org.remora.sim.explore;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.hash.Sha256;
import org.remora.sim.explore.table.HeapDigest;

/**
 * The signatures that the explorer (the model checker) uses. A signature is computed from the
 * signer and the message by a fixed function. The explored programs do not know that function, so
 * they cannot forge a signature. The class {@link Adversary} defines which signatures a Byzantine
 * process may use, and when.
 */
public final class IdealSignature {
  private static final Map<Signed, Value> KNOWN = new ConcurrentHashMap<>();

  private IdealSignature() {}

  private record Signed(int process, Value message) {}

  /** The signature of {@code process} over {@code message}. */
  public static Value of(int process, Value message) {
    return KNOWN.computeIfAbsent(new Signed(process, message), s -> make(process, message));
  }

  private static Value make(int process, Value message) {
    MessageDigest sha = Sha256.create();
    sha.update(("ideal signature of " + process).getBytes(StandardCharsets.US_ASCII));
    sha.update(message.asBuffer());
    return Value.of(sha.digest());
  }

  /**
   * Another valid signature of {@code process} over {@code message}, because signers can make
   * several.
   */
  public static Value other(int process, Value message) {
    byte[] bytes = of(process, message).toBytes();
    bytes[0] ^= 1;
    return Value.of(bytes);
  }

  /** The name of a signature, which identifies it in ordered sets. */
  static String name(Value signature) {
    return HexFormat.of().formatHex(signature.toBytes());
  }

  /** The signer of one process. It records the signatures that it makes. */
  record OfProcess(int self, Set<String> signed) implements Signer, HeapDigest.Fixture {
    @Override
    public Value sign(Value message) {
      Value signature = of(self, message);
      signed.add(name(signature));
      return signature;
    }

    @Override
    public boolean verify(int process, Value message, Value signature) {
      return signature.equals(of(process, message)) || signature.equals(other(process, message));
    }

    @Override
    public String identity() {
      return "signer";
    }
  }
}
