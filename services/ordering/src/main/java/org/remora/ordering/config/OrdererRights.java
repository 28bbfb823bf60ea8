package org.remora.ordering.config;

import com.google.protobuf.ByteString;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.msp.MspException;
import org.remora.ordering.msp.TlsCertificates;

/** The rights that a channel's configuration gives to an orderer. */
public final class OrdererRights {
  private OrdererRights() {}

  /** The valid identities of the BFT consenters. */
  public static List<Identity> consenters(ChannelConfig config) {
    return config.consenterIdentities.values().stream().filter(Identity::isValid).toList();
  }

  /** The identity as which an orderer with this certificate signs blocks; empty if it cannot. */
  public static Optional<Identity> signer(ChannelConfig config, Identity own) {
    return (config.bft() ? List.copyOf(config.consenterIdentities.values()) : List.of(own))
        .stream()
            .filter(each -> each.mspId().equals(own.mspId()) && each.sharesKeyWith(own))
            .findFirst()
            .filter(each -> each.isValid())
            .filter(each -> config.bft() || config.ordererMspIds.contains(each.mspId()));
  }

  /** Whether an identity satisfies the policy {@code Readers} or {@code Writers}. */
  public static boolean has(ChannelConfig config, String right, Identity identity) {
    String policy = (config.maintenance() ? "/Channel/Orderer/" : "/Channel/") + right;
    return config.policies.satisfied(policy, List.of(identity));
  }

  /**
   * Whether a Raft-type channel lists the orderer with these TLS certificates. It compares subjects
   * and keys, so that a renewed certificate needs no update. The JDK parses the certificates, so no
   * replicated state may depend on the result.
   */
  public static boolean lists(ChannelConfig config, List<X509Certificate> own) {
    return own.isEmpty()
        || config.consenters().isEmpty()
        || config.consenters().stream()
            .flatMap(consenter -> readable(consenter.getServerTlsCert()).stream())
            .anyMatch(listed -> own.stream().anyMatch(each -> isSame(listed, each)));
  }

  private static boolean isSame(X509Certificate one, X509Certificate other) {
    return one.getSubjectX500Principal().equals(other.getSubjectX500Principal())
        || one.getPublicKey().equals(other.getPublicKey());
  }

  /** The certificates in these bytes; none if they are damaged. */
  public static List<X509Certificate> readable(ByteString certificates) {
    try {
      return TlsCertificates.decode(certificates);
    } catch (MspException namesNobody) {
      return List.of();
    }
  }
}
