package org.remora.ordering.config;

import static org.remora.ordering.config.Refusal.require;

import com.google.protobuf.Message;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.hyperledger.fabric.protos.common.BlockDataHashingStructure;
import org.hyperledger.fabric.protos.common.Capabilities;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.Consenter;
import org.hyperledger.fabric.protos.common.Consortium;
import org.hyperledger.fabric.protos.common.HashingAlgorithm;
import org.hyperledger.fabric.protos.common.OrdererAddresses;
import org.hyperledger.fabric.protos.common.Orderers;
import org.hyperledger.fabric.protos.msp.MSPConfig;
import org.hyperledger.fabric.protos.orderer.BatchSize;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;
import org.hyperledger.fabric.protos.orderer.ChannelRestrictions;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.hyperledger.fabric.protos.peer.ACLs;
import org.hyperledger.fabric.protos.peer.AnchorPeers;

/**
 * What a configuration must satisfy before the service orders with it. A peer stops at a
 * configuration that it cannot load, and no later block can repair that.
 *
 * <p>These rules also judge snapshots and replayed commands, so they must never get stricter. A new
 * rule belongs in {@link PeerRules}.
 */
final class ConfigRules {
  private static final Map<String, Message> CHANNEL_VALUES =
      Map.of(
          "HashingAlgorithm", HashingAlgorithm.getDefaultInstance(),
          "BlockDataHashingStructure", BlockDataHashingStructure.getDefaultInstance(),
          "OrdererAddresses", OrdererAddresses.getDefaultInstance(),
          "Consortium", Consortium.getDefaultInstance(),
          "Capabilities", Capabilities.getDefaultInstance());
  private static final Map<String, Message> ORDERER_VALUES =
      Map.of(
          "ConsensusType", ConsensusType.getDefaultInstance(),
          "BatchSize", BatchSize.getDefaultInstance(),
          "BatchTimeout", BatchTimeout.getDefaultInstance(),
          // Left over in channels that began on Kafka. It is a list of addresses, too.
          "KafkaBrokers", OrdererAddresses.getDefaultInstance(),
          "ChannelRestrictions", ChannelRestrictions.getDefaultInstance(),
          "Orderers", Orderers.getDefaultInstance(),
          "Capabilities", Capabilities.getDefaultInstance());
  private static final Map<String, Message> APPLICATION_VALUES =
      Map.of("ACLs", ACLs.getDefaultInstance(), "Capabilities", Capabilities.getDefaultInstance());

  private static final List<String> CHANNEL_CAPABILITIES =
      List.of("V1_1", "V1_3", "V1_4_2", "V1_4_3", "V2_0", "V3_0");
  private static final List<String> ORDERER_CAPABILITIES = List.of("V1_1", "V1_4_2", "V2_0");
  private static final List<String> APPLICATION_CAPABILITIES =
      List.of(
          "V1_1",
          "V1_2",
          "V1_3",
          "V1_4_2",
          "V2_0",
          "V2_5",
          "V1_1_PVTDATA_EXPERIMENTAL",
          "V1_1_RESOURCETREE_EXPERIMENTAL");

  private ConfigRules() {}

  static void check(ChannelConfig config) throws Refusal {
    checkChannel(config);
    checkOrderer(config);
    checkApplication(config);
    for (String policy :
        List.of("/Channel/Readers", "/Channel/Writers", ChannelConfig.BLOCK_VALIDATION)) {
      require(config.policies.has(policy), "the configuration has no policy " + policy);
    }
    if (config.maintenance()) {
      for (String policy : List.of("/Channel/Orderer/Readers", "/Channel/Orderer/Writers")) {
        require(config.policies.has(policy), "maintenance mode needs the policy " + policy);
      }
    }
    if (config.bft()) {
      checkConsenters(config);
    }
  }

  private static void checkChannel(ChannelConfig config) throws Refusal {
    ConfigTree root = config.root;
    root.checkValues(CHANNEL_VALUES);
    require(root.has("Application"), "the configuration has no group /Channel/Application");
    require(
        root.group().getGroupsCount() == 2,
        "peers know no other groups in /Channel than Application and Orderer");
    require(
        root.value("HashingAlgorithm", HashingAlgorithm.getDefaultInstance())
            .getName()
            .equals("SHA256"),
        "HashingAlgorithm must be SHA256");
    require(
        root.value("BlockDataHashingStructure", BlockDataHashingStructure.getDefaultInstance())
                .getWidth()
            == 0xffff_ffff,
        "the width of BlockDataHashingStructure must be 4294967295");
    checkCapabilities(root, CHANNEL_CAPABILITIES);
    // Earlier capabilities select other rules for MSPs.
    require(
        !Collections.disjoint(config.capabilities(), Set.of("V1_4_3", "V2_0", "V3_0")),
        "the channel needs one of the capabilities V1_4_3, V2_0 and V3_0");
    require(
        !config.capabilities().contains("V3_0")
            || ChannelConfig.addresses(root, "OrdererAddresses").isEmpty(),
        "the capability V3_0 forbids /Channel/OrdererAddresses; use the organisations' Endpoints");
  }

  private static void checkOrderer(ChannelConfig config) throws Refusal {
    ConfigTree orderer = config.root.below("Orderer");
    orderer.checkValues(ORDERER_VALUES);
    require(
        orderer.group().containsValues("Capabilities"),
        "the channel has capabilities, so /Channel/Orderer must have some too");
    checkCapabilities(orderer, ORDERER_CAPABILITIES);
    require(
        config.bft() || config.consensusType().equals("etcdraft"),
        "peers fetch blocks only with the consensus type etcdraft or BFT, not '"
            + config.consensusType()
            + "'");
    require(
        config.consensus.getState() != ConsensusType.State.UNRECOGNIZED,
        "the state in ConsensusType is unknown");
    require(config.maxMessageCount() > 0, "MaxMessageCount must be positive");
    require(config.preferredMaxBytes() > 0, "PreferredMaxBytes must be positive");
    require(
        config.preferredMaxBytes() <= config.absoluteMaxBytes(),
        "PreferredMaxBytes must not exceed AbsoluteMaxBytes");
    require(!orderer.groups().isEmpty(), "/Channel/Orderer has no organisation");
    for (ConfigTree organization : orderer.groups()) {
      checkOrganization(config, organization, "Endpoints", OrdererAddresses.getDefaultInstance());
      int endpoints = ChannelConfig.addresses(organization, "Endpoints").size();
      // Orderers connect to each endpoint, and one organisation alone chooses its own.
      require(endpoints <= 100, organization.path() + " has more than 100 Endpoints");
      require(
          endpoints > 0 || !config.capabilities().contains("V3_0"),
          "the capability V3_0 demands Endpoints in " + organization.path());
    }
    require(!config.endpoints().isEmpty(), "no organisation of orderers has Endpoints");
  }

  private static void checkApplication(ChannelConfig config) throws Refusal {
    ConfigTree application = config.root.below("Application");
    application.checkValues(APPLICATION_VALUES);
    checkCapabilities(application, APPLICATION_CAPABILITIES);
    require(
        !application.group().containsValues("ACLs")
            || application.capabilities().stream().anyMatch(name -> !name.startsWith("V1_1")),
        "ACLs need the application capability V1_2 or a later one");
    for (ConfigTree organization : application.groups()) {
      checkOrganization(config, organization, "AnchorPeers", AnchorPeers.getDefaultInstance());
    }
  }

  private static void checkOrganization(
      ChannelConfig config, ConfigTree organization, String value, Message type) throws Refusal {
    organization.checkValues(Map.of("MSP", MSPConfig.getDefaultInstance(), value, type));
    require(
        config.mspIds.containsKey(organization.path()),
        "the MSP of " + organization.path() + " is not of X.509; Idemix is not supported");
  }

  private static void checkCapabilities(ConfigTree group, List<String> known) throws Refusal {
    for (String name : group.capabilities()) {
      require(
          known.contains(name), group.path() + " demands the unknown capability '" + name + "'");
    }
  }

  private static void checkConsenters(ChannelConfig config) throws Refusal {
    require(config.capabilities().contains("V3_0"), "a BFT channel needs the capability V3_0");
    require(!config.consenters().isEmpty(), "a BFT channel needs /Channel/Orderer/Orderers");
    Set<Integer> identifiers = new HashSet<>();
    String unusable = "";
    for (Consenter consenter : config.consenters()) {
      String id = Integer.toUnsignedString(consenter.getId());
      require(identifiers.add(consenter.getId()), "two consenters have the identifier " + id);
      try {
        var identity = config.identity(ChannelConfig.serialized(consenter));
        unusable = identity.isValid() ? unusable : "; consenter " + id + " is " + identity;
      } catch (Refusal e) {
        unusable = "; consenter " + id + ": " + e.getMessage();
      }
    }
    require(
        BlockSignatures.suffice(config, config.consenterIdentities.values()),
        "all consenters together do not satisfy " + ChannelConfig.BLOCK_VALIDATION + unusable);
  }

  /** Checks the step from one valid configuration to the next. */
  static void checkStep(ChannelConfig current, ChannelConfig next, ConfigGroup writeSet)
      throws Refusal {
    for (var organization : new TreeMap<>(current.mspIds).entrySet()) {
      String id = organization.getValue();
      require(
          next.mspIds.getOrDefault(organization.getKey(), id).equals(id),
          "the organisation " + organization.getKey() + " must keep the MSP id '" + id + "'");
    }
    boolean stateChanges = current.maintenance() != next.maintenance();
    boolean typeChanges = !current.consensusType().equals(next.consensusType());
    require(
        !(stateChanges || typeChanges)
            || !Collections.disjoint(
                current.root.below("Orderer").capabilities(), Set.of("V1_4_2", "V2_0")),
        "maintenance mode needs the orderer capability V1_4_2 or V2_0");
    if (stateChanges) {
      ConfigGroup orderer = ConfigTree.root(writeSet).below("Orderer").group();
      require(
          writeSet.getValuesCount() == 0
              && writeSet.getGroupsCount() == 1
              && orderer.getGroupsCount() == 0
              && orderer.getValuesCount() == 1
              && !typeChanges
              && current.consensus.getMetadata().equals(next.consensus.getMetadata()),
          "an update that enters or leaves maintenance mode must change nothing else");
    } else if (typeChanges) {
      require(current.maintenance(), "the consensus type can change only in maintenance mode");
      require(next.bft(), "the consensus type can change only from etcdraft to BFT");
    }
  }
}
