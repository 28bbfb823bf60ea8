package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.ordering.chain.Samples.BFT;
import static org.remora.ordering.chain.Samples.NAME;
import static org.remora.ordering.chain.Samples.OTHER;
import static org.remora.ordering.chain.Samples.PREFERRED;
import static org.remora.ordering.chain.Samples.RAFT;
import static org.remora.ordering.chain.Samples.join;
import static org.remora.ordering.chain.Samples.message;
import static org.remora.ordering.chain.Samples.messageOfSize;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.hyperledger.fabric.protos.common.Block;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.network.ChannelProfile;
import org.remora.tests.support.Search;

/** How the machine cuts blocks, and how channels begin and end. */
class MachineTest {
  private static TestReplica joined(boolean liars) {
    return TestReplica.joined(liars, Chains.RULES);
  }

  @Test
  void cutsByCountAndSizeAsFabricDoes() {
    TestReplica replica = joined(false);
    int half = PREFERRED / 2;
    for (int size : List.of(1500, 1500, 1500, 1500, half, half, half, half + 1, PREFERRED + 1)) {
      replica.send(1, replica.order(messageOfSize(size)));
    }
    assertThat(replica.counts()).containsExactly(4, 2, 1, 1, 1);
    replica.send(1, replica.order(messageOfSize(PREFERRED)));
    assertThat(replica.chain().hasPending()).isTrue();
  }

  @Search
  @Test
  void aBlockFitsIntoAMessageWhateverSizeTheChannelPrefers() throws Refusal {
    Block first =
        Samples.NETWORK.genesis(ChannelProfile.raft(NAME).withBatch(500, 1 << 30, 1 << 30));
    List<Integer> counts = new ArrayList<>();
    Chain chain =
        Chain.after(
            1,
            first,
            ChannelConfig.ofBlock(first),
            (same, block) -> counts.add(block.getData().getDataCount()));
    ByteString envelope = messageOfSize(1 << 20);
    for (int i = 0; i < 102; i++) {
      chain.add(envelope);
    }
    chain.cut();
    assertThat(counts).containsExactly(64, 38);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ofTwoUpdatesAtOnceTheFirstGetsABlockOfItsOwn(boolean liars) {
    TestReplica replica = joined(liars);
    var config = replica.config();
    ByteString first =
        Samples.admitted(config, Samples.resize(config, size -> size.setMaxMessageCount(2)));
    ByteString second = replica.reconfigure(Samples.admitted(config, Samples.retime(config, "1s")));
    replica.send(1, replica.order(message(1)), replica.reconfigure(first));
    assertThat(replica.send(2, second)).isEqualTo(liars ? Code.INVALID : Code.STALE);
    replica.send(2, replica.order(message(2)), replica.order(message(3)));
    assertThat(replica.counts()).containsExactly(1, 1, 2);
    assertThat(replica.blocks.get(1).getData().getData(0)).isEqualTo(first);
  }

  @Test
  void anEarlyCutWaitsForTheSendersNextCommand() {
    TestReplica replica = joined(false);
    replica.cutsEarly = true;
    var first = List.of(TestReplica.whole(replica.order(message(1))));
    replica.apply(1, Commands.frames(replica.stamp(1), 7, 0, true, first));
    replica.frames(1, 1, TestReplica.whole(replica.order(message(2))));
    assertThat(replica.counts()).containsExactly(2);
  }

  @Test
  void aChainContinuesAfterALaterConfigurationBlock() {
    TestReplica old = joined(false);
    var update = Samples.retime(old.config(), "1s");
    old.send(1, old.order(message(1)), old.reconfigure(Samples.admitted(old.config(), update)));
    Block later = old.blocks.get(1).toBuilder().setMetadata(RAFT.getMetadata()).build();
    old.send(3, Commands.leave(NAME));
    assertThat(old.send(3, join(later))).isEqualTo(Code.DONE);
    assertThat(old.directory.chains()).hasSize(1);

    TestReplica replica = new TestReplica(false, Chains.RULES);
    replica.send(1, join(later));
    replica.send(1, replica.order(message(2)));
    replica.flush();
    assertThat(replica.blocks.get(0).getHeader().getNumber()).isEqualTo(3);
    assertThat(replica.blocks.get(0).getHeader().getPreviousHash())
        .isEqualTo(Blocks.hash(later.getHeader()));
    assertThat(replica.send(2, join(RAFT))).isEqualTo(Code.NAME_TAKEN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNameIsFreeAgainThoughOneOrdererNeverLeaves(boolean liars) {
    TestReplica replica = joined(liars);
    assertThat(replica.send(1, join(Samples.genesis(liars)))).isEqualTo(Code.JOINED_ALREADY);
    assertThat(replica.send(1, join(OTHER))).isEqualTo(Code.JOINED_ANOTHER);
    replica.send(1, Commands.leave(NAME));
    assertThat(replica.send(1, Commands.leave(NAME))).isEqualTo(Code.NO_CHANNEL);
    assertThat(replica.send(1, join(OTHER))).isEqualTo(Code.NAME_TAKEN);
    replica.send(2, Commands.leave(NAME));
    replica.send(1, join(OTHER));
    replica.send(2, join(OTHER));
    assertThat(replica.chain().members).containsExactly(3);
    assertThat(replica.directory.chain(2).members).containsExactly(1, 2);
  }

  @Test
  void aChannelOfTheSameBlockBeginsAnewAndOrdersAnOldEnvelopeAgain() {
    TestReplica replica = joined(true);
    ByteString envelope = message(PREFERRED);
    replica.send(1, replica.order(envelope));
    Stream.of(1, 2, 3).forEach(sender -> replica.send(sender, Commands.leave(NAME)));
    Stream.of(1, 2).forEach(sender -> replica.send(sender, join(BFT)));
    assertThat(replica.send(1, Commands.order(1, 0, false, envelope))).isEqualTo(Code.NO_CHANNEL);
    replica.send(1, Commands.order(2, 0, false, envelope));
    assertThat(replica.blocks).hasSize(2).containsOnly(replica.blocks.get(0));
  }

  @Test
  void anotherCopyOfTheBlockCanBeCorrectedOrJoinsWhenTheChannelBegins() {
    Block.Builder copy = BFT.toBuilder();
    copy.getMetadataBuilder().setMetadata(4, ByteString.copyFromUtf8("copy"));
    for (int last : List.of(2, 3)) {
      TestReplica replica = new TestReplica(true, Chains.RULES);
      replica.send(3, join(copy.build()));
      assertThat(replica.send(3, join(OTHER))).isEqualTo(Code.JOINED_ANOTHER);
      replica.send(1, join(BFT));
      replica.send(last, join(BFT));
      assertThat(replica.firstBlocks).containsExactly(BFT);
      assertThat(replica.chain().members).containsOnly(1, 3, last);
      assertThat(replica.directory.waitingOf(3)).isEmpty();
    }
  }

  @Test
  void anOrdererThatJoinsAgainGetsANewLedger() {
    TestReplica replica = joined(false);
    replica.send(2, Commands.leave(NAME));
    assertThat(replica.chain().ledgerSerial(2)).isZero();
    replica.send(2, join(RAFT));
    assertThat(List.of(1, 2, 3).stream().map(replica.chain()::ledgerSerial))
        .containsExactly(1L, 2L, 1L);
  }

  @Test
  void anEnvelopeIsVerifiedOnceAtTheDoorOrByAHelper() {
    TestReplica replica = new TestReplica(true, Chains.RULES, Runnable::run, 1);
    replica.send(1, join(BFT));
    replica.send(2, join(BFT));
    List<ByteString> envelopes = Stream.generate(() -> message(1)).limit(8).toList();
    replica.passDoor(envelopes.get(3));
    replica.send(1, envelopes.stream().map(replica::order).toArray(ByteString[]::new));
    assertThat(replica.flush()).isEqualTo(envelopes);
    assertThat(replica.verdicts.checks()).isEqualTo(8);
  }

  @Test
  void snapshotsShareAnItemThatALiarNeverEnds() {
    TestReplica replica = joined(true);
    Frame piece = new Frame(ByteString.copyFrom(new byte[1 << 20]), true);
    for (int number = 0; number < Machine.BODY_BYTES_AMONG_LIARS >> 20; number++) {
      assertThat(replica.frames(3, number, piece).code()).isEqualTo(Code.DONE);
    }
    // So many copies would not fit into the heap.
    long count = Runtime.getRuntime().maxMemory() / Machine.BODY_BYTES_AMONG_LIARS + 1;
    var waiting = Stream.generate(replica.machine::capture).limit(count).toList();
    assertThat(waiting.get(0)).toIterable().hasSize(17);
  }

  @Test
  void theWindowOfRepeatsIsBounded() {
    Ordered ordered = new Ordered();
    for (int i = 0; i <= Ordered.WINDOW; i++) {
      ordered.add(new Fingerprint(0, i, 2, 3));
    }
    assertThat(ordered.contains(new Fingerprint(0, 0, 2, 3))).isFalse();
    assertThat(ordered.contains(new Fingerprint(0, 1, 2, 3))).isTrue();
  }

  @Test
  void otherFormatsAndDamagedSnapshotsAreNamed() {
    TestReplica replica = joined(false);
    Value snapshot = replica.machine.snapshot();
    assertThatThrownBy(() -> replica.apply(1, Value.of(new byte[] {2})))
        .hasMessage("upgrade this orderer: it cannot read a command of format 2");
    assertThat(replica.machine.snapshot()).isEqualTo(snapshot);
    assertThatThrownBy(() -> replica.machine.restore(Value.of(new byte[] {3})))
        .hasMessage("upgrade this orderer: it cannot read a snapshot of format 3");
    for (int length : List.of(1, 20, snapshot.length() / 2, snapshot.length() - 1)) {
      assertThatThrownBy(() -> replica.machine.restore(snapshot.slice(0, length)))
          .hasMessageStartingWith("cannot read the snapshot: ");
    }
  }
}
