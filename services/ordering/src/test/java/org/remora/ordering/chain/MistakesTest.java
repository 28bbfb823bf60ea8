package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.ordering.chain.Samples.NAME;
import static org.remora.ordering.chain.Samples.must;

import com.google.protobuf.ByteString;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockData;
import org.hyperledger.fabric.protos.common.Config;
import org.hyperledger.fabric.protos.common.ConfigEnvelope;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.ConfigUpdate;
import org.hyperledger.fabric.protos.common.ConfigUpdateEnvelope;
import org.hyperledger.fabric.protos.common.ConfigValue;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.SignatureHeader;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.msp.FabricMSPConfig;
import org.hyperledger.fabric.protos.msp.MSPConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.log.Log;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.generated.Roots;
import org.remora.ordering.ledger.Credentials;
import org.remora.ordering.ledger.Ledgers;
import org.remora.ordering.msp.SigningIdentity;
import org.remora.ordering.msp.TlsCertificates;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;

/** Where the rules of peers apply. They begin with the first introduction. */
@OneThread
class MistakesTest {
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final int PIECE_BYTES = TestLog.COMMAND_BYTES / 2;
  private static final ByteString RARE = must(() -> Roots.with("name=BMP"));
  private static final ByteString FATAL = must(() -> Roots.with("extension=UUID"));

  @TempDir Path directory;

  private final TestClock clock = new TestClock();
  private final List<Chains> orderers = new ArrayList<>();
  private final List<Ledgers> disks = new ArrayList<>();
  private TestLog log;
  private boolean liars;

  @AfterEach
  void stop() throws IOException {
    orderers.forEach(Chains::close);
    for (Ledgers disk : disks) {
      disk.close();
    }
  }

  /** The scenario of {@link Rule#CHECK_FOR_PEERS}. */
  static void liarOrdersMistakes(Set<Rule> rules) {
    TestReplica replica = TestReplica.joined(true, rules);
    List.of(1, 2, 3).forEach(replica::introduce);
    TestReplica restored = new TestReplica(true, rules);
    restored.machine.restore(replica.machine.snapshot());
    for (TestReplica each : List.of(replica, restored)) {
      assertThat(each.send(3, each.order(withoutAction()))).isEqualTo(Code.INVALID);
      assertThat(each.send(3, reconfigure(each, FATAL))).isEqualTo(Code.INVALID);
      assertThat(each.send(3, reconfigure(each, RARE))).isEqualTo(Code.DONE);
    }
  }

  @Test
  void storedCommandsBeforeTheFirstIntroductionKeepTheirResults() {
    TestReplica replica = TestReplica.joined(true, Chains.RULES);
    List.of(1, 2).forEach(replica::replayIntroduction);
    assertThat(replica.send(3, replica.order(withoutAction()))).isEqualTo(Code.DONE);
    assertThat(replica.send(3, reconfigure(replica, RARE))).isEqualTo(Code.INVALID);
    assertThat(replica.send(3, reconfigure(replica, FATAL))).isEqualTo(Code.DONE);
    TestReplica restored = new TestReplica(true, Chains.RULES);
    restored.machine.restore(replica.machine.snapshot());
    assertThat(restored.config().proto()).isEqualTo(replica.config().proto());
  }

  @Test
  void theCrashLogAppliesWhatAnOldOrdererHasAccepted() {
    TestReplica replica = TestReplica.joined(false, Chains.RULES);
    List.of(1, 2).forEach(replica::replayIntroduction);
    assertThat(replica.send(3, replica.order(withoutAction()))).isEqualTo(Code.DONE);
    assertThat(replica.send(3, reconfigure(replica, FATAL))).isEqualTo(Code.DONE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewGroupHasTheNewRulesWithoutItsLastOrderer(boolean amongLiars) {
    createLog(amongLiars);
    Chains first = start(1);
    start(2);
    assertThatThrownBy(() -> clock.await(first.join(genesis(NAME, FATAL).toByteString())))
        .cause()
        .hasMessageContaining("more than 31 bits")
        .extracting(e -> ((Refusal) e).status())
        .isEqualTo(Status.BAD_REQUEST);
    assertThat(clock.await(first.join(genesis(NAME, RARE).toByteString())).name()).isEqualTo(NAME);
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoredGroupHasTheNewRulesWithoutItsLastOrderer(boolean amongLiars) {
    createOldGroup(amongLiars, Samples.genesis(amongLiars));
    Chains first = start(1);
    start(2);
    assertThat(first.machine.introductions()).containsOnlyKeys(1, 2);
    Envelope update = update(first.channel(NAME).orElseThrow().config(), RARE);
    Answer answer = clock.await(first.broadcast().submit(update));
    assertThat(answer.status()).as(answer.info()).isEqualTo(Status.SUCCESS);
  }

  @Test
  void aStartMayRepeatAJoinThatOnlyTheEarlierReleaseAccepts() {
    Block block = genesis(NAME, FATAL);
    createOldGroup(false, block);
    assertThatThrownBy(() -> clock.await(start(1).join(block.toByteString())))
        .cause()
        .matches(e -> ((ChannelExistsException) e).isSameBlock());
  }

  private void createLog(boolean amongLiars) {
    liars = amongLiars;
    log = new TestLog(liars, clock);
  }

  private void createOldGroup(boolean amongLiars, Block genesis) {
    createLog(amongLiars);
    for (int n = 1; n <= 3; n++) {
      TestReplica old = new TestReplica(liars, Chains.RULES);
      Log own = log.add(n, old.machine);
      ByteString join = Samples.join(genesis);
      for (int at = 0; at < join.size(); at += PIECE_BYTES) {
        int end = Math.min(join.size(), at + PIECE_BYTES);
        var piece = List.of(new Commands.Frame(join.substring(at, end), end < join.size()));
        clock.await(own.append(Commands.frames(old.stamp(n), 7, at / PIECE_BYTES, false, piece)));
      }
    }
  }

  private Chains start(int self) {
    Credentials credentials =
        new Credentials(
            () -> Samples.ORDERERS.get(self - 1),
            roots -> InsecureChannelCredentials.create(),
            () -> ByteString.EMPTY,
            List.of());
    Ledgers disk = must(() -> Ledgers.open(directory.resolve("o" + self), "test", 0, credentials));
    disks.add(disk);
    Chains.Settings settings = TestReplica.oneOfThree(self, liars, false);
    Chains chains =
        new Chains(
            settings,
            disk,
            credentials.signer(),
            (channel, nanos) -> {},
            Long.MAX_VALUE / 2,
            clock);
    orderers.add(chains);
    chains.start(log.add(self, chains.machine()));
    // A running orderer repeats its introduction until the log has taken it.
    for (int round = 0; round < 2; round++) {
      orderers.forEach(each -> each.introduce(Set.of(1, 2, 3), List.of(tls(each.settings.self()))));
      clock.advance(SETTLE_NANOS);
    }
    return chains;
  }

  private static ByteString tls(int orderer) {
    ByteString pem = ByteString.copyFromUtf8(Samples.NETWORK.orderer(orderer).tlsCertificate());
    return must(() -> ByteString.copyFrom(TlsCertificates.decode(pem).get(0).getEncoded()));
  }

  private static ByteString withoutAction() {
    return sign(Samples.USER, HeaderType.ENDORSER_TRANSACTION, ByteString.EMPTY).toByteString();
  }

  private static Envelope sign(SigningIdentity signer, HeaderType type, ByteString data) {
    return ParsedEnvelope.sign(signer, type, NAME, data, Samples.NOW, ByteString.EMPTY);
  }

  /** The group with one more TLS root in the orderers' MSP, which gets its next version. */
  private static ConfigGroup withRoot(ChannelConfig config, ByteString pem) {
    ConfigGroup root = config.proto().getChannelGroup();
    ConfigGroup section = root.getGroupsOrThrow("Orderer");
    ConfigGroup own = section.getGroupsOrThrow("Orderer");
    ConfigValue old = own.getValuesOrThrow("MSP");
    FabricMSPConfig msp =
        must(() -> FabricMSPConfig.parseFrom(MSPConfig.parseFrom(old.getValue()).getConfig()));
    ByteString bytes = msp.toBuilder().addTlsRootCerts(pem).build().toByteString();
    ConfigValue value =
        old.toBuilder()
            .setVersion(old.getVersion() + 1)
            .setValue(MSPConfig.newBuilder().setConfig(bytes).build().toByteString())
            .build();
    own = own.toBuilder().putValues("MSP", value).build();
    section = section.toBuilder().putGroups("Orderer", own).build();
    return root.toBuilder().putGroups("Orderer", section).build();
  }

  private static Envelope update(ChannelConfig config, ByteString pem) {
    ByteString update =
        ConfigUpdate.newBuilder()
            .setChannelId(NAME)
            .setReadSet(config.proto().getChannelGroup())
            .setWriteSet(withRoot(config, pem))
            .build()
            .toByteString();
    ByteString header =
        SignatureHeader.newBuilder().setCreator(Samples.ADMIN.serialized()).build().toByteString();
    ConfigUpdateEnvelope.Builder signed = ConfigUpdateEnvelope.newBuilder().setConfigUpdate(update);
    signed
        .addSignaturesBuilder()
        .setSignatureHeader(header)
        .setSignature(Samples.ADMIN.sign(header.concat(update)));
    return sign(Samples.ADMIN, HeaderType.CONFIG_UPDATE, signed.build().toByteString());
  }

  /** The item that orderer 3 makes of an update without checking it. */
  private static ByteString reconfigure(TestReplica replica, ByteString pem) {
    ChannelConfig config = replica.config();
    Config.Builder next =
        Config.newBuilder()
            .setSequence(config.sequence() + 1)
            .setChannelGroup(withRoot(config, pem));
    ByteString data =
        ConfigEnvelope.newBuilder()
            .setConfig(next)
            .setLastUpdate(update(config, pem))
            .build()
            .toByteString();
    return replica.reconfigure(
        sign(Samples.ORDERERS.get(2), HeaderType.CONFIG, data).toByteString());
  }

  private Block genesis(String name, ByteString pem) {
    Block ordinary = Samples.genesis(liars);
    ConfigGroup root = withRoot(must(() -> ChannelConfig.ofBlock(ordinary)), pem);
    ByteString data =
        ConfigEnvelope.newBuilder()
            .setConfig(Config.newBuilder().setChannelGroup(root))
            .build()
            .toByteString();
    List<ByteString> all =
        List.of(
            ParsedEnvelope.sign(
                    Samples.ADMIN, HeaderType.CONFIG, name, data, Samples.NOW, ByteString.EMPTY)
                .toByteString());
    return ordinary.toBuilder()
        .setHeader(Blocks.header(0, ByteString.EMPTY, all))
        .setData(BlockData.newBuilder().addAllData(all))
        .build();
  }
}
