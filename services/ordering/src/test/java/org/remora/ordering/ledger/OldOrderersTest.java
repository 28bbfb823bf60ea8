package org.remora.ordering.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.ordering.ledger.Witness.Finding.LAST_WITH_LEADER;
import static org.remora.ordering.ledger.Witness.Finding.LATER_BLOCK;
import static org.remora.ordering.ledger.Witness.Finding.OTHER_CHAIN;
import static org.remora.ordering.ledger.Witness.Finding.UNKNOWN;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hyperledger.fabric.protos.common.Block;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.ordering.config.BlockSignatures;
import org.remora.ordering.config.ChannelConfig;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** {@link Witness} and {@link History} at three BFT orderers with six blocks, of which some lie. */
@Integration
@Slow
class OldOrderersTest {
  private static final int CONFIG = 3;

  private TestOrderers old;

  @BeforeEach
  void start() throws Exception {
    old = new TestOrderers(TestOrderers.BFT);
    old.timeoutMillis = 3000;
    old.decide(2);
    old.reconfigure(TestOrderers.BFT);
    old.decide(2);
    show();
  }

  private void show() throws Exception {
    for (TestOrderers.Node node : old.nodes) {
      (node.ledger == null ? node.start() : node).apply();
    }
    for (TestOrderers.Node node : old.nodes) {
      node.showsTheChain();
    }
  }

  @AfterEach
  void stop() throws Exception {
    old.close();
  }

  private void lie(int node, long number, UnaryOperator<Block> change) {
    old.node(node).lie = b -> b.getHeader().getNumber() == number ? change.apply(b) : b;
  }

  private static Block unsigned(Block block) {
    return block.toBuilder().setMetadata(BlockSignatures.metadata(0, List.of())).build();
  }

  private static Block altered(Block block) {
    return block.toBuilder()
        .setHeader(block.getHeader().toBuilder().setPreviousHash(ByteString.EMPTY))
        .build();
  }

  private List<Witness.Finding> findings(int number) throws Exception {
    Block block = old.chain.get(number);
    return old.node(1).ledgers.witnesses(block, ChannelConfig.ofBlock(block)).get().stream()
        .map(Witness::finding)
        .toList();
  }

  private History history() throws Exception {
    return History.check(old.node(1).ledgers.credentials, old.chain.get(CONFIG), (n, all) -> {});
  }

  @Test
  void onlyASignedSuccessorProvesALaterBlock() throws Exception {
    lie(2, CONFIG + 1, OldOrderersTest::unsigned);
    lie(3, CONFIG, OldOrderersTest::altered);
    assertThat(findings(CONFIG)).containsExactly(LATER_BLOCK, UNKNOWN, OTHER_CHAIN);
  }

  @Test
  void silenceConfirmsNothing() throws Exception {
    old.reconfigure(TestOrderers.BFT);
    show();
    lie(2, 6, block -> null);
    old.node(3).server.shutdownNow().awaitTermination();
    assertThat(findings(6)).containsExactly(LAST_WITH_LEADER, UNKNOWN, UNKNOWN);
  }

  @Test
  void aHistoryPassesIfOthersMakeUpForOneLiar() throws Exception {
    lie(1, 4, OldOrderersTest::unsigned);
    History history = history();
    assertThat(history.problems()).isEmpty();
    assertThat(history.notes()).singleElement().asString().contains("at block 4", "signatures");
    assertThat(history.height()).isEqualTo(6);
    assertThat(history.configurations()).isEqualTo(2);
    assertThat(history.newestConfig().orElseThrow().getData())
        .isEqualTo(old.chain.get(CONFIG).getData());

    lie(1, 5, b -> b.toBuilder().setHeader(b.getHeader().toBuilder().setNumber(1 << 30)).build());
    assertThat(history().problems()).isEmpty();
  }

  @Test
  void aBlockThatIsWrongEverywhereIsAProblem() throws Exception {
    lie(1, 5, OldOrderersTest::unsigned);
    lie(2, 5, block -> block.toBuilder().clearData().build());
    lie(3, 5, OldOrderersTest::altered);
    History history = history();
    assertThat(String.join("\n", history.problems()))
        .contains("valid block 5", "signatures", "has no envelope", "does not follow");
    assertThat(history.newestConfig()).isEmpty();
  }

  @Test
  void aHistoryMustContainTheGivenBlock() throws Exception {
    Block other = old.network.genesis(TestOrderers.BFT);
    assertThat(History.check(old.node(1).ledgers.credentials, other, (n, all) -> {}).problems())
        .anyMatch(problem -> problem.contains("not the block in the file"));
  }
}
