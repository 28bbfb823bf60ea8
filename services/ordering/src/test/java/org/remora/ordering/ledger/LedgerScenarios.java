package org.remora.ordering.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.ordering.config.Blocks.header;
import static org.remora.ordering.ledger.TestOrderers.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.BlockData;
import org.hyperledger.fabric.protos.common.Metadata;
import org.remora.ordering.ledger.LedgerStatus.State;
import org.remora.ordering.ledger.TestOrderers.Node;

/** Runs that a correct ledger passes, and that each fail with one broken rule. */
final class LedgerScenarios {
  private LedgerScenarios() {}

  static void powerFails(TestOrderers orderers) throws Exception {
    orderers.decide(5);
    Node node = orderers.node(1).start().apply().durable();
    List<ByteString> shown = node.showsTheChain();
    for (int cut = 0; cut < 20; cut++) { // a single one may spare unforced records
      assertThat(LedgerCheck.of(node.disk.copyAfterPowerCut().path("/orderer")))
          .extracting(LedgerCheck::height)
          .containsExactly(6L);
    }
    node.disk.powerCut();
    node.start().restore();
    await(
        "the files", () -> !node.ledger.status().equals(new LedgerStatus(State.ONBOARDING, 0, "")));
    assertThat(node.ledger.status().height()).isEqualTo(6);
    assertThat(node.showsTheChain()).isEqualTo(shown);
  }

  static void theLogHasAnotherHistory(TestOrderers orderers) throws Exception {
    orderers.decide(3);
    Node node = orderers.node(1).start().apply().durable();
    byte[] before = Files.readAllBytes(node.file());
    orderers.chain.set(3, withOtherData(orderers.chain.get(3)));
    node.start().apply();
    var durable = node.ledgers.durable();
    await("a verdict", () -> durable.isDone() || node.ledger.status().state() == State.FAILED);
    assertThat(durable).isNotDone();
    assertThat(node.ledger.refusal().orElseThrow()).contains("block 3", "move the channel's");
    assertThat(node.file()).hasBinaryContent(before);
  }

  /** Only the liar answers at first. Then a correct orderer starts. */
  static void aSourceLies(TestOrderers orderers, UnaryOperator<Block> lie, String cause)
      throws Exception {
    orderers.decide(4);
    orderers.node(1).start().apply().showsTheChain();
    orderers.node(1).lie = lie;
    Node node = orderers.node(3).start().restore();
    await(
        "a verdict",
        () -> node.ledger.status().cause().contains(cause) || node.ledger.status().height() > 2);
    assertThat(node.ledger.status().state()).isEqualTo(State.ONBOARDING);
    assertThat(node.ledger.refusal().orElse("")).contains("fetching blocks");
    orderers.node(2).start().apply();
    node.showsTheChain();
  }

  /** Orderer 1 has the forged signatures of orderer 2 before any of orderer 3. */
  static void signaturesAreForged(TestOrderers orderers) throws Exception {
    orderers.decide(3);
    orderers.node(2).lie = LedgerScenarios::withForgedSignatures;
    orderers.node(2).start().apply().durable();
    Node node = orderers.node(1).start().apply().durable();
    await(
        "a verdict",
        () ->
            node.ledger.status().cause().contains("are invalid")
                || node.ledger.status().height() > 1);
    assertThat(node.ledger.status().height()).isEqualTo(1);
    assertThat(node.ledger.status().cause()).contains("block 1 has too few signatures");
    orderers.node(3).start().apply().showsTheChain();
    node.showsTheChain();
  }

  /** A block that is right in itself, with its envelopes in another order. */
  static Block withOtherData(Block block) {
    if (block.getData().getDataCount() != 2) {
      return block;
    }
    List<ByteString> data = List.of(block.getData().getData(1), block.getData().getData(0));
    return block.toBuilder()
        .setHeader(header(block.getHeader().getNumber(), block.getHeader().getPreviousHash(), data))
        .setData(BlockData.newBuilder().addAllData(data))
        .build();
  }

  static Block withOtherDataOnly(Block block) {
    return withOtherData(block).toBuilder().setHeader(block.getHeader()).build();
  }

  static Block withForgedSignatures(Block block) {
    try {
      Metadata.Builder metadata =
          Metadata.parseFrom(block.getMetadata().getMetadata(0)).toBuilder();
      for (var signature : metadata.getSignaturesBuilderList()) {
        byte[] bytes = signature.getSignature().toByteArray();
        bytes[10] ^= 1;
        signature.setSignature(ByteString.copyFrom(bytes));
      }
      Block.Builder forged = block.toBuilder();
      forged.getMetadataBuilder().setMetadata(0, metadata.build().toByteString());
      return forged.build();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}
