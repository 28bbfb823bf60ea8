package org.remora.ordering.msp;

import static org.remora.ordering.msp.MspException.require;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.SerializedIdentity;

/** The MSPs of one channel configuration, with a bounded cache of identities. Thread-safe. */
public final class Msps {
  /** The most cached identities. A full cache is cleared, which only costs time. */
  static final int CACHED_MAX = 2048;

  private static final int CACHED_BYTES_MAX = 4096;

  private final Map<String, Msp> byId = new HashMap<>();
  private final Map<ByteString, Identity> cache = new ConcurrentHashMap<>();

  /**
   * Loads the MSPs. One may occur several times, if always with the same definition.
   *
   * @param allowEd25519 whether identities may have Ed25519 keys (capability V3_0)
   * @throws MspException if one of them is invalid. See also {@link #checkForPeers(String)}
   */
  public Msps(Collection<FabricMSPConfig> configs, boolean allowEd25519) throws MspException {
    Map<String, FabricMSPConfig> seen = new HashMap<>();
    for (FabricMSPConfig config : configs) {
      FabricMSPConfig earlier = seen.put(config.getName(), config);
      if (earlier == null) {
        try {
          byId.put(config.getName(), new Msp(config, allowEd25519));
        } catch (MspException e) {
          throw new MspException(
              "the MSP '" + config.getName() + "' is invalid: " + e.getMessage());
        }
      } else if (!earlier.equals(config)) {
        throw new MspException("the MSP '" + config.getName() + "' has two different definitions");
      }
    }
  }

  /**
   * The identity that a {@code SerializedIdentity} names.
   *
   * @throws MspException if it is malformed, or no authority of the named MSP has issued it
   */
  public Identity identity(ByteString serialized) throws MspException {
    require(
        serialized.size() <= 2 * Certificate.PEM_BYTES_MAX, "the identity has more than 64 KiB");
    Identity identity = cache.get(serialized);
    if (identity != null) {
      return identity;
    }
    SerializedIdentity named = Wire.parse(SerializedIdentity.getDefaultInstance(), serialized);
    identity = msp(named.getMspid()).identity(named.getIdBytes());
    if (serialized.size() <= CACHED_BYTES_MAX) {
      if (cache.size() >= CACHED_MAX) {
        cache.clear();
      }
      // A copy: the bytes may be a view of a large envelope.
      cache.put(ByteString.copyFrom(serialized.toByteArray()), identity);
    }
    return identity;
  }

  /** Whether an MSP has a certificate or revocation list that release 0.3 cannot read. */
  public boolean hasRareForms() {
    return byId.values().stream().anyMatch(msp -> msp.isRare);
  }

  /**
   * Checks the rules of peers for an MSP that loading it here leaves out.
   *
   * @throws MspException if a peer might not load it
   */
  public void checkForPeers(String mspId) throws MspException {
    msp(mspId).checkForPeers();
  }

  /**
   * Checks that peers know an identity of these MSPs, too.
   *
   * @throws MspException if they might ignore its signatures
   */
  public void checkForPeers(Identity identity) throws MspException {
    msp(identity.mspId()).checkForPeers(identity.certificate);
  }

  /** Whether a TLS authority of this MSP has issued a certificate in PEM. Any input is safe. */
  public boolean hasIssuedTls(String mspId, ByteString pem) {
    Msp msp = byId.get(mspId);
    return msp != null && msp.hasIssuedTls(pem);
  }

  private Msp msp(String id) throws MspException {
    Msp msp = byId.get(id);
    if (msp == null) {
      throw new MspException("the channel has no MSP '" + id + "'");
    }
    return msp;
  }

  int cached() {
    return cache.size();
  }
}
