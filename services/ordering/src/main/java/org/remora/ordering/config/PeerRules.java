package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.hyperledger.fabric.protos.common.ConfigEnvelope;
import org.hyperledger.fabric.protos.common.Consenter;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.ImplicitMetaPolicy;
import org.hyperledger.fabric.protos.common.Policy;
import org.hyperledger.fabric.protos.peer.ACLs;
import org.hyperledger.fabric.protos.peer.Transaction;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.msp.MspException;
import org.remora.ordering.msp.Wire;

/**
 * Refuses new envelopes and configurations that would crash peers, or cut them off from the
 * orderers. Every verdict is a function of its input alone.
 *
 * <p>Stored configurations may break these rules. So the rules never judge a snapshot or a ledger,
 * and an update may keep a fault that the channel already has. Otherwise such a channel could not
 * be repaired in steps.
 */
public final class PeerRules {
  /** Peers compute fractions in floating point, which differs at the ends of the range. */
  private static final Duration TIMEOUT_MIN = Duration.ofNanos(2);

  private static final Duration TIMEOUT_MAX = Duration.ofDays(100_000);

  private final ChannelConfig config;

  /** The cause of each fault, by the faulty part with its contents. */
  private final Map<List<?>, String> faults = new LinkedHashMap<>();

  private PeerRules(ChannelConfig config) throws Refusal {
    this.config = config;
    Map<String, ByteString> definitions = new HashMap<>();
    for (ConfigTree section : config.root.groups()) {
      for (ConfigTree organization : section.groups()) {
        findInMsp(organization, definitions);
      }
      findInPolicies(section);
    }
    findInPolicies(config.root);
    findInValues();
    findInConsenters();
  }

  /**
   * Checks the configuration with which a channel begins.
   *
   * @throws Refusal with BAD_REQUEST if peers could not follow the channel
   */
  public static void checkJoin(ChannelConfig config) throws Refusal {
    for (String cause : new PeerRules(config).faults.values()) {
      throw Refusal.bad(cause);
    }
  }

  /**
   * Checks an envelope that has passed {@link Admission#check}, with the result {@code next}.
   *
   * @throws Refusal with BAD_REQUEST if peers could not follow the channel after it
   */
  public static void check(ChannelConfig config, ParsedEnvelope envelope, ChannelConfig next)
      throws Refusal {
    if (envelope.isConfig()) {
      checkSigner(config, config.identity(envelope.creator()));
      ConfigEnvelope made = Refusal.parse(ConfigEnvelope.getDefaultInstance(), envelope.data());
      checkUpdate(config, ParsedEnvelope.of(made.getLastUpdate()), next);
    } else if (envelope.type() == HeaderType.ENDORSER_TRANSACTION_VALUE
        || !Wire.isUnreadable(Transaction.getDefaultInstance(), envelope.data())) {
      // Before it validates a transaction, a peer reads the first endorsed action of each earlier
      // envelope in the block, whatever its type. It skips only data that it cannot parse.
      Transaction transaction = Refusal.parse(Transaction.getDefaultInstance(), envelope.data());
      require(transaction.getActionsCount() > 0, "the envelope has no action; peers would crash");
      Admission.checkActions(transaction);
    }
  }

  static void checkUpdate(ChannelConfig config, ParsedEnvelope update, ChannelConfig next)
      throws Refusal {
    // A peer that ignores a signer may find the update unauthorised, and then stops.
    for (Identity signer : ConfigUpdates.signers(config, update.data())) {
      checkSigner(config, signer);
    }
    require(
        config.consenters().isEmpty() || !next.consenters().isEmpty(),
        "the update leaves no consenter, or the metadata of ConsensusType is malformed");
    Map<List<?>, String> faults = new PeerRules(next).faults;
    if (!faults.isEmpty()) {
      faults.keySet().removeAll(new PeerRules(config).faults.keySet());
    }
    for (String cause : faults.values()) {
      throw Refusal.bad(cause);
    }
  }

  static void checkSigner(ChannelConfig config, Identity signer) throws Refusal {
    try {
      config.msps.checkForPeers(signer);
    } catch (MspException e) {
      throw Refusal.bad("peers would ignore a signature: " + e.getMessage());
    }
  }

  private void findInMsp(ConfigTree organization, Map<String, ByteString> definitions) {
    String id = mspId(organization);
    ByteString bytes = organization.group().getValuesOrThrow("MSP").getValue();
    ByteString other = definitions.putIfAbsent(id, bytes);
    if (other == null) {
      try {
        config.msps.checkForPeers(id);
      } catch (MspException e) {
        faults.put(List.of(bytes), "the MSP '" + id + "' is invalid: " + e.getMessage());
      }
    } else if (!other.equals(bytes)) {
      faults.put(
          List.of(other, bytes),
          "the MSP '" + id + "' has two different encodings, and peers compare their bytes");
    }
  }

  private String mspId(ConfigTree organization) {
    return config.mspIds.getOrDefault(organization.path(), "");
  }

  /** A peer crashes when it asks a group for the policy with the group's own path. */
  private void findInPolicies(ConfigTree group) throws Refusal {
    for (var entry : new TreeMap<>(group.group().getPoliciesMap()).entrySet()) {
      Policy policy = entry.getValue().getPolicy();
      if (policy.getType() == Policy.PolicyType.IMPLICIT_META_VALUE) {
        String name =
            Refusal.parse(ImplicitMetaPolicy.getDefaultInstance(), policy.getValue())
                .getSubPolicy();
        if (group.groups().stream().anyMatch(below -> below.path().equals(name))) {
          add("the policy " + group.path() + "/" + entry.getKey() + " names the group " + name);
        }
      }
    }
  }

  private void findInValues() throws Refusal {
    ACLs acls = config.root.below("Application").value("ACLs", ACLs.getDefaultInstance());
    for (var acl : new TreeMap<>(acls.getAclsMap()).entrySet()) {
      if (acl.getValue().getPolicyRef().equals("/Channel")) {
        add("the ACL '" + acl.getKey() + "' names the group /Channel, not a policy");
      }
    }
    Duration timeout = config.batchTimeout();
    if (timeout.compareTo(TIMEOUT_MIN) < 0 || timeout.compareTo(TIMEOUT_MAX) > 0) {
      add("BatchTimeout must be between 2 ns and 100,000 days, not " + timeout);
    }
    if (config.endpoints().stream().noneMatch(PeerRules::hasPort)) {
      add("peers would reach no orderer: no endpoint is HOST:PORT in " + config.endpoints());
    }
  }

  private static boolean hasPort(String endpoint) {
    String port = endpoint.substring(endpoint.lastIndexOf(':') + 1);
    return endpoint.matches("\\S+:\\d{1,5}")
        && Integer.parseInt(port) > 0
        && Integer.parseInt(port) <= 0xffff;
  }

  private void findInConsenters() throws Refusal {
    Set<ByteString> seen = new HashSet<>();
    for (Consenter consenter : config.consenters()) {
      String address = consenter.getHost() + ":" + Integer.toUnsignedString(consenter.getPort());
      String name = "the consenter " + address;
      if (config.bft()) {
        try {
          config.msps.checkForPeers(config.msps.identity(ChannelConfig.serialized(consenter)));
        } catch (MspException e) {
          add(consenter, "peers would ignore the signatures of " + name + ": " + e.getMessage());
        }
      }
      List<ByteString> own = List.of(consenter.getServerTlsCert(), consenter.getClientTlsCert());
      // Only a Raft-type channel knows its orderers by these certificates.
      if (!config.bft() && own.stream().anyMatch(seen::contains)) {
        add(consenter, name + " has the TLS certificate of another one");
      }
      seen.addAll(own);
      for (ByteString pem : own) {
        if (!(config.bft() && pem.isEmpty())
            && config.ordererMspIds.stream().noneMatch(id -> config.msps.hasIssuedTls(id, pem))) {
          add(
              consenter,
              "no TLS authority of the orderers' organisations has issued the TLS certificates of "
                  + name
                  + "; keep an old authority until all consenters have new certificates");
        }
      }
      findInEndpoint(consenter, address);
    }
  }

  /** At an endpoint, peers trust only the TLS authorities of the organisation that lists it. */
  private void findInEndpoint(Consenter consenter, String address) throws Refusal {
    ByteString pem = consenter.getServerTlsCert();
    List<ConfigTree> all = config.root.below("Orderer").groups();
    boolean isListed = false;
    for (ConfigTree organization : all) {
      if (ChannelConfig.addresses(organization, "Endpoints").contains(address)) {
        if (pem.isEmpty() || config.msps.hasIssuedTls(mspId(organization), pem)) {
          return;
        }
        isListed = true;
      }
    }
    if (isListed) {
      add(
          consenter,
          "peers would not trust the consenter "
              + address
              + ": no TLS authority of the organisation with that endpoint has issued its"
              + " certificate");
    }
  }

  private void add(String cause) {
    faults.put(List.of(cause), cause);
  }

  private void add(Consenter consenter, String cause) {
    faults.put(List.of(consenter, cause), cause);
  }
}
