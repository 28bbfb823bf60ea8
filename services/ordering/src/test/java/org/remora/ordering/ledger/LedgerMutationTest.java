package org.remora.ordering.ledger;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.Collection;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockHeader;
import org.hyperledger.fabric.protos.common.MetadataSignature;
import org.junit.jupiter.api.Test;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.msp.Identity;
import org.remora.ordering.network.ChannelProfile;
import org.remora.tests.support.Integration;

/** Breaks each rule of {@link LedgerRules}. {@link LedgerTest} passes the same scenarios. */
@Integration
class LedgerMutationTest {

  private interface Scenario {
    void run(TestOrderers orderers) throws Exception;
  }

  private void isCaught(ChannelProfile profile, Scenario scenario, LedgerRules broken)
      throws Exception {
    try (TestOrderers orderers = new TestOrderers(profile)) {
      orderers.rules = broken;
      assertThatThrownBy(() -> scenario.run(orderers)).isInstanceOf(AssertionError.class);
    }
  }

  /** Blocks are shown before they are forced, and the power fails. */
  @Test
  void announceBeforeForcing() throws Exception {
    isCaught(
        TestOrderers.RAFT,
        LedgerScenarios::powerFails,
        new LedgerRules() {
          @Override
          void forceBeforeAnnouncing(BlockStore store) {}
        });
  }

  /** Stored blocks are not compared with decided ones, and the log has another history. */
  @Test
  void skipTheComparison() throws Exception {
    isCaught(
        TestOrderers.RAFT,
        LedgerScenarios::theLogHasAnotherHistory,
        new LedgerRules() {
          @Override
          boolean isSameBlock(ByteString storedHash, ByteString decidedHash) {
            return true;
          }
        });
  }

  /** Fetched headers need not hash to a decided block, and a source lies. */
  @Test
  void trustFetchedHeaders() throws Exception {
    isCaught(
        TestOrderers.RAFT,
        orderers ->
            LedgerScenarios.aSourceLies(
                orderers,
                block ->
                    block.getHeader().getNumber() == 4
                        ? LedgerScenarios.withOtherData(block)
                        : block,
                "not of the decided chain"),
        new LedgerRules() {
          @Override
          boolean isDecided(ByteString fetchedHash, ByteString namedHash) {
            return true;
          }
        });
  }

  /** Fetched envelopes need not fit their header, and a source lies. */
  @Test
  void trustFetchedData() throws Exception {
    isCaught(
        TestOrderers.RAFT,
        orderers ->
            LedgerScenarios.aSourceLies(orderers, LedgerScenarios::withOtherDataOnly, "hash"),
        new LedgerRules() {
          @Override
          void checkData(Block block) {}
        });
  }

  /** Other orderers' signatures are not verified, and one forges them. */
  @Test
  void countForgedSignatures() throws Exception {
    isCaught(
        TestOrderers.BFT,
        LedgerScenarios::signaturesAreForged,
        new LedgerRules() {
          @Override
          Identity signer(
              ChannelConfig config, BlockHeader header, long lastConfig, MetadataSignature forged)
              throws Refusal {
            byte[] right = forged.getSignature().toByteArray();
            right[10] ^= 1;
            return super.signer(
                config,
                header,
                lastConfig,
                forged.toBuilder().setSignature(ByteString.copyFrom(right)).build());
          }
        });
  }

  /** A block of a BFT channel is shown with one signature. */
  @Test
  void showWithOneSignature() throws Exception {
    isCaught(
        TestOrderers.BFT,
        LedgerScenarios::signaturesAreForged,
        new LedgerRules() {
          @Override
          boolean suffice(ChannelConfig config, Collection<Identity> signers) {
            return true;
          }
        });
  }
}
