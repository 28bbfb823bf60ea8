package org.remora.ordering.generated;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.BlockDataHashingStructure;
import org.hyperledger.fabric.protos.common.Capabilities;
import org.hyperledger.fabric.protos.common.Capability;
import org.hyperledger.fabric.protos.common.CombinedPrincipal;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigPolicy;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.common.Consenter;
import org.hyperledger.fabric.protos.common.HashingAlgorithm;
import org.hyperledger.fabric.protos.common.ImplicitMetaPolicy;
import org.hyperledger.fabric.protos.common.MSPPrincipal;
import org.hyperledger.fabric.protos.common.MSPRole;
import org.hyperledger.fabric.protos.common.OrdererAddresses;
import org.hyperledger.fabric.protos.common.Orderers;
import org.hyperledger.fabric.protos.common.OrganizationUnit;
import org.hyperledger.fabric.protos.common.Policy;
import org.hyperledger.fabric.protos.common.SignaturePolicy;
import org.hyperledger.fabric.protos.common.SignaturePolicyEnvelope;
import org.hyperledger.fabric.protos.msp.MSPConfig;
import org.hyperledger.fabric.protos.orderer.BatchSize;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.hyperledger.fabric.protos.orderer.etcdraft.ConfigMetadata;
import org.hyperledger.fabric.protos.peer.ACLs;
import org.hyperledger.fabric.protos.peer.APIResource;
import org.hyperledger.fabric.protos.peer.AnchorPeer;
import org.hyperledger.fabric.protos.peer.AnchorPeers;

/** The configuration of a channel with the organisation O of orderers, and A of peers. */
final class Tree {
  final Organisation orderers;
  final Organisation peers;
  final ConfigGroup root;

  private final Choices choices;
  private final boolean isBft;

  Tree(Choices choices, boolean isBft) throws GeneralSecurityException, IOException {
    this.choices = choices;
    this.isBft = isBft;
    orderers = new Organisation(choices.ordinary(), "O");
    peers = new Organisation(choices, "A");
    String capability = choices.of("capability", "none", "V1_3", "V1_4_3", "V2_0", "V3_0", "V4_0");
    ConfigGroup.Builder channel = section(capability, isBft ? "V3_0" : "V2_0");
    String hash = or(choices.of("hashing", "SHA3_256", "MD5"), "SHA256");
    put(channel, "HashingAlgorithm", HashingAlgorithm.newBuilder().setName(hash));
    int width = choices.has("width") ? 2 : -1;
    put(
        channel,
        "BlockDataHashingStructure",
        BlockDataHashingStructure.newBuilder().setWidth(width));
    channel
        .putGroups("Orderer", ordering().build())
        .putGroups("Application", application().build());
    switch (choices.of(
        "root",
        "addresses",
        "orderers",
        "unknown value",
        "unknown group",
        "bad name",
        "no writers",
        "no application",
        "no orderer",
        "consortiums")) {
      case "addresses" -> put(channel, "OrdererAddresses", addresses("o1.test:7050"));
      case "orderers" -> put(channel, "Orderers", Orderers.newBuilder());
      case "unknown value" -> put(channel, "Other", Orderers.newBuilder());
      case "unknown group" -> channel.putGroups("Other", group().build());
      case "bad name" -> channel.putPolicies("a_b", meta(0, "Readers"));
      case "no writers" -> channel.removePolicies("Writers");
      case "no application" -> channel.removeGroups("Application");
      case "no orderer" -> channel.removeGroups("Orderer");
      case "consortiums" -> channel.putGroups("Consortiums", group().build());
      default -> {}
    }
    root = channel.build();
  }

  private static String or(String choice, String ordinary) {
    return choice.isEmpty() ? ordinary : choice;
  }

  private static OrdererAddresses.Builder addresses(String address) {
    return OrdererAddresses.newBuilder().addAddresses(address);
  }

  private ConfigGroup.Builder ordering() throws GeneralSecurityException, IOException {
    String capability = choices.of("orderer capability", "none", "V1_1", "V3_0");
    ConfigGroup.Builder group = section(capability, "V2_0");
    ConfigGroup.Builder own = organisation(orderers);
    String endpoint = choices.of("endpoint", "none", "o1.test", "o1.test:99999", "[::1]:7050");
    if (!endpoint.equals("none")) {
      put(own, "Endpoints", addresses(or(endpoint, "o1.test:7050")));
    }
    group.putGroups("O", own.build());
    String second = choices.of("A orders", "too", "encoded otherwise", "defined otherwise");
    if (!second.isEmpty()) {
      ConfigGroup.Builder other = put(organisation(peers), "Endpoints", addresses("a.test:7050"));
      // The field with the name once more, or one that names a hash function.
      byte[] more = Asn1.hex(second.startsWith("encoded") ? "0a0141" : "42081206534841323536");
      ByteString bytes = peers.msp.build().toByteString().concat(ByteString.copyFrom(more));
      if (!second.equals("too")) {
        put(other, "MSP", MSPConfig.newBuilder().setConfig(bytes));
      }
      group.putGroups("A", other.build());
    }
    String size = choices.of("batch", "no count", "no preferred", "above absolute", "largest");
    put(
        group,
        "BatchSize",
        BatchSize.newBuilder()
            .setMaxMessageCount(size.equals("no count") ? 0 : 10)
            .setAbsoluteMaxBytes(size.equals("largest") ? -1 : 1 << 20)
            .setPreferredMaxBytes(
                size.equals("no preferred") ? 0 : 1 << (size.equals("above absolute") ? 21 : 19)));
    String timeout = choices.of("timeout", "0s", "-1s", "2", "1m.5s", "0.5ns", "1d", "2562048h");
    put(group, "BatchTimeout", BatchTimeout.newBuilder().setTimeout(or(timeout, "1s")));
    addConsenters(group);
    if (!choices.has("no BlockValidation")) {
      group.putPolicies("BlockValidation", meta(0, "Writers"));
    }
    return group;
  }

  private void addConsenters(ConfigGroup.Builder group)
      throws GeneralSecurityException, IOException {
    String form =
        choices.of("consenters", "none", "two", "twice", "foreign TLS", "junk TLS", "stranger");
    List<Consenter> all = new ArrayList<>();
    ConfigMetadata.Builder raft = ConfigMetadata.newBuilder();
    for (int n = 1; n <= (form.isEmpty() ? 1 : 2) && !form.equals("none"); n++) {
      String kind = n == 1 ? "" : form;
      int id = kind.equals("twice") ? 1 : n;
      Holder tlsRoot = (kind.equals("foreign TLS") ? peers : orderers).tlsRoot;
      ByteString tls =
          kind.equals("junk TLS")
              ? ByteString.copyFromUtf8("junk")
              : orderers.plain("tls" + id, "orderer", tlsRoot).pem;
      Holder issuer = kind.equals("stranger") ? orderers.tlsRoot : orderers.issuing;
      String host = "o" + n + ".test";
      raft.addConsentersBuilder()
          .setHost(host)
          .setPort(7050)
          .setClientTlsCert(tls)
          .setServerTlsCert(tls);
      all.add(
          Consenter.newBuilder()
              .setId(id)
              .setHost(host)
              .setPort(7050)
              .setMspId("O")
              .setIdentity(orderers.plain("node" + id, "orderer", issuer).pem)
              .setClientTlsCert(tls)
              .setServerTlsCert(tls)
              .build());
    }
    String type = choices.of("consensus", "solo", "BFT", "etcdraft");
    String state = choices.of("state", "1", "7");
    put(
        group,
        "ConsensusType",
        ConsensusType.newBuilder()
            .setType(or(type, isBft ? "BFT" : "etcdraft"))
            .setStateValue(Integer.parseInt(or(state, "0")))
            .setMetadata(isBft ? ByteString.EMPTY : raft.build().toByteString()));
    if (isBft) {
      put(group, "Orderers", Orderers.newBuilder().addAllConsenterMapping(all));
    }
  }

  private ConfigGroup.Builder application() {
    String capability = choices.of("application capability", "none", "V1_1", "V1_4_2", "V3_0");
    ConfigGroup.Builder group = section(capability, "V2_5");
    String acl = choices.of("ACL", "Writers", "/Channel/Readers", "/Channel", "/Other");
    if (!acl.isEmpty()) {
      APIResource resource = APIResource.newBuilder().setPolicyRef(acl).build();
      put(group, "ACLs", ACLs.newBuilder().putAcls("peer/Propose", resource));
    }
    String below =
        choices.of("sub-policy", "None", "/Channel/Application/A", "/Channel/Application/A/Admins");
    String rule = choices.of("rule", "0", "1", "9");
    group.putPolicies("Admins", meta(Integer.parseInt(or(rule, "2")), or(below, "Admins")));
    ConfigGroup.Builder own = organisation(peers).putPolicies("Admins", administrators());
    AnchorPeer.Builder anchor = AnchorPeer.newBuilder().setHost("p.test").setPort(-1);
    switch (choices.of(
        "A", "anchor", "junk anchor", "endpoints", "no MSP", "Idemix", "sub-group")) {
      case "anchor" -> put(own, "AnchorPeers", AnchorPeers.newBuilder().addAnchorPeers(anchor));
      case "junk anchor" -> put(own, "AnchorPeers", addresses("p.test:7051"));
      case "endpoints" -> put(own, "Endpoints", addresses("p.test:7051"));
      case "no MSP" -> own.removeValues("MSP");
      case "Idemix" -> put(own, "MSP", msp(peers).setType(1));
      case "sub-group" -> own.putGroups("B", group().build());
      default -> {}
    }
    return choices.has("no peers") ? group : group.putGroups("A", own.build());
  }

  private ConfigPolicy administrators() {
    MSPPrincipal admin = role("A", 1);
    String kind =
        choices.of(
            "principal",
            "member",
            "peer",
            "role 9",
            "stranger",
            "identity",
            "unit",
            "nominal",
            "anonymous",
            "combined",
            "combined empty",
            "junk",
            "kind 9");
    MSPPrincipal principal =
        switch (kind) {
          case "member" -> role("A", 0);
          case "peer" -> role("A", 3);
          case "role 9" -> role("A", 9);
          case "stranger" -> role("B", 1);
          case "identity" -> principal(2, peers.serialized(peers.signer));
          case "unit" ->
              principal(
                  1,
                  bytes(
                      OrganizationUnit.newBuilder()
                          .setMspIdentifier("A")
                          .setOrganizationalUnitIdentifier("admin")));
          case "nominal" -> principal(3, ByteString.EMPTY);
          case "anonymous" -> principal(3, ByteString.copyFrom(Asn1.hex("0801")));
          case "combined" ->
              principal(
                  4,
                  bytes(
                      CombinedPrincipal.newBuilder()
                          .addPrincipals(admin)
                          .addPrincipals(role("A", 0))));
          case "combined empty" -> principal(4, ByteString.EMPTY);
          case "junk" -> principal(0, ByteString.copyFromUtf8("junk"));
          case "kind 9" -> principal(9, ByteString.EMPTY);
          default -> admin;
        };
    SignaturePolicyEnvelope.Builder policy = signedBy(principal);
    SignaturePolicy one = policy.getRule();
    int type = 1;
    switch (choices.of(
        "policy", "0 of", "-1 of", "2 of", "nested", "index", "empty", "version", "type")) {
      case "0 of" -> policy.setRule(outOf(0));
      case "-1 of" -> policy.setRule(outOf(-1, one));
      case "2 of" -> policy.setRule(outOf(2, one, one));
      case "nested" -> policy.setRule(outOf(1, outOf(2, one, one), outOf(1, one)));
      case "index" -> policy.getRuleBuilder().setSignedBy(1);
      case "empty" -> policy.setRule(outOf(1, one, SignaturePolicy.getDefaultInstance()));
      case "version" -> policy.setVersion(1);
      case "type" -> type = 2;
      default -> {}
    }
    return policy(type, policy);
  }

  private static SignaturePolicy outOf(int needed, SignaturePolicy... rules) {
    return SignaturePolicy.newBuilder()
        .setNOutOf(SignaturePolicy.NOutOf.newBuilder().setN(needed).addAllRules(List.of(rules)))
        .build();
  }

  private static SignaturePolicyEnvelope.Builder signedBy(MSPPrincipal principal) {
    return SignaturePolicyEnvelope.newBuilder()
        .addIdentities(principal)
        .setRule(SignaturePolicy.newBuilder().setSignedBy(0));
  }

  private static MSPPrincipal role(String id, int role) {
    return principal(0, bytes(MSPRole.newBuilder().setMspIdentifier(id).setRoleValue(role)));
  }

  private static MSPPrincipal principal(int kind, ByteString bytes) {
    return MSPPrincipal.newBuilder()
        .setPrincipalClassificationValue(kind)
        .setPrincipal(bytes)
        .build();
  }

  private static MSPConfig.Builder msp(Organisation organisation) {
    return MSPConfig.newBuilder().setConfig(bytes(organisation.msp));
  }

  private static ConfigGroup.Builder organisation(Organisation organisation) {
    String id = organisation.msp.getName();
    return put(group(), "MSP", msp(organisation))
        .putPolicies("Readers", policy(1, signedBy(role(id, 0))))
        .putPolicies("Writers", policy(1, signedBy(role(id, 0))))
        .putPolicies("Admins", policy(1, signedBy(role(id, 1))));
  }

  private static ConfigGroup.Builder section(String choice, String ordinary) {
    ConfigGroup.Builder group = group();
    Stream.of("Readers", "Writers").forEach(name -> group.putPolicies(name, meta(0, name)));
    if (!choice.equals("none")) {
      Capability on = Capability.getDefaultInstance();
      put(
          group,
          "Capabilities",
          Capabilities.newBuilder().putCapabilities(or(choice, ordinary), on));
    }
    return group.putPolicies("Admins", meta(2, "Admins"));
  }

  private static ConfigGroup.Builder group() {
    return ConfigGroup.newBuilder().setModPolicy("Admins");
  }

  private static ConfigPolicy meta(int rule, String below) {
    return policy(3, ImplicitMetaPolicy.newBuilder().setRuleValue(rule).setSubPolicy(below));
  }

  private static ConfigPolicy policy(int type, Message.Builder content) {
    return ConfigPolicy.newBuilder()
        .setModPolicy("Admins")
        .setPolicy(Policy.newBuilder().setType(type).setValue(bytes(content)))
        .build();
  }

  static ConfigGroup.Builder put(ConfigGroup.Builder group, String name, Message.Builder content) {
    return group.putValues(
        name, ConfigValue.newBuilder().setModPolicy("Admins").setValue(bytes(content)).build());
  }

  static ByteString bytes(Message.Builder content) {
    return content.build().toByteString();
  }
}
