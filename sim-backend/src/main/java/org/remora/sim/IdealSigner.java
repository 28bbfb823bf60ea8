package org.remora.sim;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.remote.CostCounter;

/**
 * Signs messages in a simulation, with a keyed hash as the signature. Only the simulator holds the
 * key, so no simulated program can forge a signature. These signatures are fast to compute and
 * deterministic. They are counted in the reported costs of a run.
 */
final class IdealSigner implements Signer {
  /** The length of a signature. */
  static final int BYTES = 32;

  private static final String ALGORITHM = "HmacSHA256";

  private final int self;
  private final long worldSeed;
  private final CostCounter costs;
  private final Signatures signatures;
  private @Nullable Mac mac;

  IdealSigner(int self, long worldSeed, CostCounter costs, Signatures signatures) {
    this.signatures = signatures;
    this.self = self;
    this.worldSeed = worldSeed;
    this.costs = costs;
  }

  @Override
  public Value sign(Value message) {
    costs.signature();
    Value signature = Value.of(hash(self, message));
    signatures.signed(signature, self);
    return signature;
  }

  @Override
  public boolean verify(int process, Value message, Value signature) {
    costs.verification();
    return MessageDigest.isEqual(hash(process, message), signature.toBytes())
        || signatures.acceptsBlank(process, message, signature);
  }

  @Override
  public Value key() {
    return key(self);
  }

  /** The public key of a process is its number. */
  @Override
  public Value key(int process) {
    return new ValueWriter(Integer.BYTES).putInt(process).toValue();
  }

  @Override
  public boolean verifyWith(Value key, Value message, Value signature) {
    return key.length() == Integer.BYTES
        && verify(new ValueReader(key).takeInt(), message, signature);
  }

  private byte[] hash(int process, Value message) {
    ByteBuffer key = ByteBuffer.allocate(2 * Long.BYTES).putLong(worldSeed).putLong(process);
    Mac keyed = mac();
    try {
      keyed.init(new SecretKeySpec(key.array(), ALGORITHM));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot initialize the HMAC with the signing key", e);
    }
    return keyed.doFinal(message.toBytes());
  }

  /**
   * Created on first use, because looking up the algorithm takes longer than most runs of a world.
   */
  private Mac mac() {
    Mac known = mac;
    if (known == null) {
      try {
        known = Mac.getInstance(ALGORITHM);
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("this Java runtime lacks " + ALGORITHM, e);
      }
      mac = known;
    }
    return known;
  }
}
