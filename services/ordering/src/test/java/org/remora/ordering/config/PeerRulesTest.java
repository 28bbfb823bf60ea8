package org.remora.ordering.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.ordering.config.Channels.BFT;
import static org.remora.ordering.config.Channels.NOW;
import static org.remora.ordering.config.Channels.ORDERER;
import static org.remora.ordering.config.Channels.ORDERER_ADMIN;
import static org.remora.ordering.config.Channels.RAFT;
import static org.remora.ordering.config.Channels.USER;
import static org.remora.ordering.config.Channels.after;
import static org.remora.ordering.config.Channels.assertBad;
import static org.remora.ordering.config.Channels.edit;
import static org.remora.ordering.config.Channels.envelope;
import static org.remora.ordering.config.Channels.set;
import static org.remora.ordering.config.Channels.update;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.OrdererAddresses;
import org.hyperledger.fabric.protos.common.Orderers;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.MSPConfig;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;
import org.hyperledger.fabric.protos.orderer.etcdraft.ConfigMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.ordering.generated.Roots;

/** The rules that loading a configuration at a peer does not show. */
class PeerRulesTest {
  private static final String OWN = "Orderer/Orderer";

  @ParameterizedTest
  @EnumSource(names = {"ENDORSER_TRANSACTION", "MESSAGE", "CHAINCODE_PACKAGE"})
  void anEnvelopeNeedsAnEndorsedAction(HeaderType type) throws Exception {
    for (ChannelConfig config : List.of(RAFT, BFT)) {
      assertBad("has no action", () -> admit(config, type, ""));
      assertBad("has no action", () -> admit(config, type, "7a0100"));
      assertBad("no endorsed action", () -> admit(config, type, "0a00"));
      // Peers skip a group and read many fields, so they would find no action here.
      assertBad("wire type 3", () -> admit(config, type, "7b7c"));
      assertBad("more than 262144 fields", () -> admit(config, type, "7800".repeat(300_000)));
      assertThat(admit(config, type, "0a0412021200").type()).isEqualTo(type.getNumber());
    }
  }

  @Test
  void dataThatPeersCannotParseIsRefusedOnlyAsATransaction() throws Exception {
    for (ChannelConfig config : List.of(RAFT, BFT)) {
      assertThat(admit(config, HeaderType.MESSAGE, "00").size()).isPositive();
      assertBad("malformed", () -> admit(config, HeaderType.ENDORSER_TRANSACTION, "00"));
    }
  }

  private static ParsedEnvelope admit(ChannelConfig config, HeaderType type, String hex)
      throws Refusal {
    ParsedEnvelope sent = envelope(USER, type, ByteString.copyFrom(HexFormat.of().parseHex(hex)));
    if (sent.size() > config.absoluteMaxBytes()) {
      PeerRules.check(config, sent, config);
    }
    return Admission.admit(config, sent, ORDERER, NOW);
  }

  @Test
  void theOrderersTlsAuthorityStaysWhileConsentersNeedIt() throws Exception {
    ByteString next = Roots.with("ordinary");
    for (ChannelConfig config : List.of(RAFT, BFT)) {
      var replaced = msp(config, msp -> msp.clearTlsRootCerts().addTlsRootCerts(next));
      assertBad(
          "no TLS authority", () -> after(config, update(config, OWN, replaced), ORDERER_ADMIN));
      assertBad("no TLS authority", () -> PeerRules.checkJoin(with(config, OWN, replaced)));
      var added = msp(config, msp -> msp.addTlsRootCerts(next));
      assertThat(after(config, update(config, OWN, added), ORDERER_ADMIN).ordererTlsRoots())
          .hasSize(2);
    }
  }

  @Test
  void anEndpointNeedsTheTlsAuthorityOfItsOwnOrganisation() throws Exception {
    ConfigGroup.Builder other = BFT.root.below("Application").below("Org").group().toBuilder();
    set("Endpoints", OrdererAddresses.newBuilder().addAddresses("o3.test:7050")).accept(other);
    ChannelConfig shared = with(BFT, "Orderer", group -> group.putGroups("Org", other.build()));
    PeerRules.checkJoin(shared);
    var fewer = set("Endpoints", OrdererAddresses.newBuilder().addAddresses("o1.test:7050"));
    assertBad(
        "would not trust the consenter o3", () -> PeerRules.checkJoin(with(shared, OWN, fewer)));
  }

  @Test
  void anUpdateLeavesConsentersThatTheChannelKnows() throws Exception {
    ConfigMetadata.Builder raft =
        ConfigMetadata.parseFrom(RAFT.consensus.getMetadata()).toBuilder();
    raft.addConsenters(raft.getConsenters(0));
    assertBad("certificate of another one", () -> setMetadata(raft.build().toByteString()));
    assertBad("leaves no consenter", () -> setMetadata(ByteString.EMPTY));
    assertBad("leaves no consenter", () -> setMetadata(ByteString.copyFromUtf8("junk")));
    Orderers.Builder bft = Orderers.newBuilder().addAllConsenterMapping(BFT.consenters());
    bft.getConsenterMappingBuilder(2).setIdentity(USER.certificatePem());
    assertBad(
        "ignore the signatures of the consenter o3",
        () -> after(BFT, update(BFT, "Orderer", set("Orderers", bft)), ORDERER_ADMIN));
  }

  @Test
  void anUpdateMayKeepAFaultOfTheEarlierReleaseButAddsNone() throws Exception {
    ByteString fatal = Roots.with("extension=UUID");
    ByteString worse = Roots.with("extension=UUID usage");
    ChannelConfig old =
        with(RAFT, OWN, msp(RAFT, msp -> msp.clearTlsRootCerts().addTlsRootCerts(fatal)));
    var slower = set("BatchTimeout", BatchTimeout.newBuilder().setTimeout("3s"));
    assertThat(after(old, update(old, "Orderer", slower), ORDERER_ADMIN).sequence()).isOne();
    var more = msp(old, msp -> msp.addTlsRootCerts(worse));
    assertBad("more than 31 bits", () -> after(old, update(old, OWN, more), ORDERER_ADMIN));
    PeerRules.checkJoin(after(old, update(old, OWN, msp(RAFT, msp -> {})), ORDERER_ADMIN));
  }

  @Test
  void aTimeoutAtTheEndsOfTheRangeIsRefused() {
    for (String time : List.of("1ns", "2562047h")) {
      var change = set("BatchTimeout", BatchTimeout.newBuilder().setTimeout(time));
      assertBad(
          "must be between", () -> after(RAFT, update(RAFT, "Orderer", change), ORDERER_ADMIN));
    }
  }

  private static void setMetadata(ByteString metadata) throws Refusal {
    var change = set("ConsensusType", RAFT.consensus.toBuilder().setMetadata(metadata));
    after(RAFT, update(RAFT, "Orderer", change), ORDERER_ADMIN);
  }

  private static ChannelConfig with(
      ChannelConfig config, String path, Consumer<ConfigGroup.Builder> change) throws Refusal {
    ConfigGroup root = edit(config.root.group(), path, change);
    return ChannelConfig.of("c", config.proto().toBuilder().setChannelGroup(root).build());
  }

  private static Consumer<ConfigGroup.Builder> msp(
      ChannelConfig config, Consumer<FabricMSPConfig.Builder> change) throws Exception {
    MSPConfig old =
        config.root.below("Orderer").below("Orderer").value("MSP", MSPConfig.getDefaultInstance());
    FabricMSPConfig.Builder msp = FabricMSPConfig.parseFrom(old.getConfig()).toBuilder();
    change.accept(msp);
    return set("MSP", old.toBuilder().setConfig(msp.build().toByteString()));
  }
}
