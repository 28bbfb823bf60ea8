package org.remora.tests.fabric;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigPolicy;
import org.hyperledger.fabric.protos.common.ConfigUpdate;
import org.hyperledger.fabric.protos.common.ConfigUpdateEnvelope;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.MSPPrincipal;
import org.hyperledger.fabric.protos.common.MSPRole;
import org.hyperledger.fabric.protos.common.OrdererAddresses;
import org.hyperledger.fabric.protos.common.Orderers;
import org.hyperledger.fabric.protos.common.SignaturePolicyEnvelope;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.FabricNodeOUs;
import org.hyperledger.fabric.protos.msp.MSPConfig;
import org.hyperledger.fabric.protos.msp.SerializedIdentity;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.hyperledger.fabric.protos.orderer.etcdraft.ConfigMetadata;

/** The update by which a channel of {@code init} follows a change of machines. */
final class Seating {
  static final int PORT = 7050;

  /** An orderer, with the folders that its {@code orderer-N.yaml} names. */
  record Seat(int number, String host, String mspId, Path msp, Path tls, ByteString signer) {
    static Seat read(Path home, int number, String host) throws IOException {
      String yaml = Files.readString(home.resolve("orderer-" + number + ".yaml"));
      Matcher found =
          Pattern.compile("(?s)LocalMSPID: (\\S+).*?LocalMSPDir: (\\S+).*?(\\S+)/server.crt")
              .matcher(yaml);
      if (!found.find()) {
        throw new IOException("unexpected settings: " + yaml);
      }
      Path msp = home.resolve(found.group(2));
      return new Seat(
          number, host, found.group(1), msp, home.resolve(found.group(3)), only(msp, "signcerts"));
    }

    String organisation() {
      return mspId.replace("MSP", "");
    }
  }

  private Seating() {}

  private static ByteString only(Path msp, String folder) throws IOException {
    return ByteString.copyFrom(Files.readAllBytes(Identity.onlyFile(msp.resolve(folder))));
  }

  /** Lists exactly these orderers. All administrators of orderers sign it. */
  static Envelope update(Path home, String channel, Config config, Collection<Seat> seats)
      throws IOException, GeneralSecurityException {
    ConfigGroup old = Messages.ordererGroup(config);
    ConfigGroup.Builder next = old.toBuilder().clearGroups();
    for (String name : seats.stream().map(Seat::organisation).distinct().toList()) {
      List<Seat> own = seats.stream().filter(seat -> seat.organisation().equals(name)).toList();
      OrdererAddresses.Builder endpoints = OrdererAddresses.newBuilder();
      own.forEach(seat -> endpoints.addAddresses(seat.host() + ":" + PORT));
      boolean exists = old.containsGroups(name);
      ConfigGroup.Builder group =
          exists ? old.getGroupsOrThrow(name).toBuilder() : organisation(old, own.get(0));
      put(group, "Endpoints", endpoints.build(), exists);
      next.putGroups(name, group.build());
    }
    if (!next.getGroupsMap().keySet().equals(old.getGroupsMap().keySet())) {
      next.setVersion(old.getVersion() + 1);
    }
    if (old.containsValues("Orderers")) {
      bft(next, seats);
    } else {
      raft(next, seats);
    }
    ConfigGroup root = config.getChannelGroup();
    ByteString update =
        ConfigUpdate.newBuilder()
            .setChannelId(channel)
            .setReadSet(root)
            .setWriteSet(root.toBuilder().putGroups("Orderer", next.build()))
            .build()
            .toByteString();
    ConfigUpdateEnvelope.Builder signed = ConfigUpdateEnvelope.newBuilder().setConfigUpdate(update);
    List<Identity> admins = admins(home);
    for (Identity admin : admins) {
      ByteString header = admin.header().toByteString();
      signed
          .addSignaturesBuilder()
          .setSignatureHeader(header)
          .setSignature(admin.sign(header.concat(update)));
    }
    return Messages.envelope(
        admins.get(0), HeaderType.CONFIG_UPDATE, channel, signed.build().toByteString(), h -> {});
  }

  private static List<Identity> admins(Path home) throws IOException, GeneralSecurityException {
    List<Identity> admins = new ArrayList<>();
    try (Stream<Path> all = Files.list(home.resolve("crypto/ordererOrganizations"))) {
      for (Path folder : all.sorted().toList()) {
        String domain = folder.getFileName().toString();
        String mspId = "O" + domain.substring(1).replace(".test", "MSP");
        admins.add(Identity.read(mspId, folder.resolve("users/Admin@" + domain + "/msp")));
      }
    }
    return admins;
  }

  private static void put(ConfigGroup.Builder group, String key, Message value, boolean exists) {
    ConfigValue.Builder next = group.getValuesOrThrow(key).toBuilder();
    next.setVersion(exists ? next.getVersion() + 1 : 0).setValue(value.toByteString());
    group.putValues(key, next.build());
  }

  /** A new organisation, like the first one. */
  private static ConfigGroup.Builder organisation(ConfigGroup orderer, Seat seat)
      throws IOException {
    ConfigGroup model = orderer.getGroupsOrThrow("Orderer1");
    ConfigGroup.Builder group = model.toBuilder();
    MSPConfig outer = MSPConfig.parseFrom(model.getValuesOrThrow("MSP").getValue());
    FabricMSPConfig.Builder msp = FabricMSPConfig.parseFrom(outer.getConfig()).toBuilder();
    msp.setName(seat.mspId())
        .setRootCerts(0, only(seat.msp(), "cacerts"))
        .setTlsRootCerts(0, only(seat.msp(), "tlscacerts"));
    FabricNodeOUs.Builder units = msp.getFabricNodeOusBuilder();
    Stream.of(
            units.getClientOuIdentifierBuilder(),
            units.getPeerOuIdentifierBuilder(),
            units.getAdminOuIdentifierBuilder(),
            units.getOrdererOuIdentifierBuilder())
        .forEach(unit -> unit.setCertificate(msp.getRootCerts(0)));
    put(group, "MSP", outer.toBuilder().setConfig(msp.build().toByteString()).build(), false);
    for (String name : model.getPoliciesMap().keySet()) {
      ConfigPolicy.Builder policy = model.getPoliciesOrThrow(name).toBuilder();
      SignaturePolicyEnvelope.Builder rule =
          SignaturePolicyEnvelope.parseFrom(policy.getPolicy().getValue()).toBuilder();
      MSPRole.Builder role = MSPRole.parseFrom(rule.getIdentities(0).getPrincipal()).toBuilder();
      rule.getIdentitiesBuilder(0)
          .setPrincipal(role.setMspIdentifier(seat.mspId()).build().toByteString());
      policy.getPolicyBuilder().setValue(rule.build().toByteString());
      group.putPolicies(name, policy.build());
    }
    return group;
  }

  private static ByteString tls(Seat seat) throws IOException {
    return ByteString.copyFrom(Files.readAllBytes(seat.tls().resolve("server.crt")));
  }

  private static void raft(ConfigGroup.Builder orderer, Collection<Seat> seats) throws IOException {
    ConsensusType type = ConsensusType.parseFrom(orderer.getValuesOrThrow("ConsensusType").getValue());
    ConfigMetadata.Builder metadata =
        ConfigMetadata.parseFrom(type.getMetadata()).toBuilder().clearConsenters();
    for (Seat seat : seats) {
      metadata
          .addConsentersBuilder()
          .setHost(seat.host())
          .setPort(PORT)
          .setClientTlsCert(tls(seat))
          .setServerTlsCert(tls(seat));
    }
    put(orderer, "ConsensusType", type.toBuilder().setMetadata(metadata.build().toByteString()).build(), true);
  }

  /** The policy demands Fabric's own quorum. */
  private static void bft(ConfigGroup.Builder orderer, Collection<Seat> seats) throws IOException {
    Orderers.Builder mapping = Orderers.newBuilder();
    SignaturePolicyEnvelope.Builder rule = SignaturePolicyEnvelope.newBuilder();
    rule.getRuleBuilder().getNOutOfBuilder().setN((seats.size() + (seats.size() - 1) / 3 + 2) / 2);
    for (Seat seat : seats) {
      mapping
          .addConsenterMappingBuilder()
          .setId(seat.number())
          .setHost(seat.host())
          .setPort(PORT)
          .setMspId(seat.mspId())
          .setIdentity(seat.signer())
          .setClientTlsCert(tls(seat))
          .setServerTlsCert(tls(seat));
      rule.getRuleBuilder().getNOutOfBuilder().addRulesBuilder().setSignedBy(rule.getIdentitiesCount());
      rule.addIdentitiesBuilder()
          .setPrincipalClassification(MSPPrincipal.Classification.IDENTITY)
          .setPrincipal(
              SerializedIdentity.newBuilder()
                  .setMspid(seat.mspId())
                  .setIdBytes(seat.signer())
                  .build()
                  .toByteString());
    }
    put(orderer, "Orderers", mapping.build(), true);
    ConfigPolicy.Builder policy = orderer.getPoliciesOrThrow("BlockValidation").toBuilder();
    policy.setVersion(policy.getVersion() + 1).getPolicyBuilder().setValue(rule.build().toByteString());
    orderer.putPolicies("BlockValidation", policy.build());
  }
}
