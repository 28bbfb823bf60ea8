package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.ordering.chain.Samples.BFT;
import static org.remora.ordering.chain.Samples.NAME;
import static org.remora.ordering.chain.Samples.OTHER;
import static org.remora.ordering.chain.Samples.RAFT;
import static org.remora.ordering.chain.Samples.join;
import static org.remora.ordering.chain.Samples.message;
import static org.remora.ordering.chain.TestReplica.joined;
import static org.remora.ordering.chain.TestReplica.whole;

import com.google.protobuf.ByteString;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.Envelope;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Cut;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.network.ChannelProfile;
import org.remora.tests.support.Search;

/** For each rule, a scenario that passes with all rules and fails without that one. */
class RuleTest {
  @Search
  @ParameterizedTest
  @EnumSource
  void holdsAndIsNeeded(Rule rule) {
    scenario(rule).accept(Chains.RULES);
    assertThatThrownBy(() -> scenario(rule).accept(EnumSet.complementOf(EnumSet.of(rule))))
        .isInstanceOf(AssertionError.class);
  }

  private static Consumer<Set<Rule>> scenario(Rule rule) {
    return switch (rule) {
      case AUTHENTIC_SENDER -> RuleTest::liarVotesForOthers;
      case IN_ORDER -> RuleTest::logReordersCommands;
      case STOP_AT_REFUSAL -> RuleTest::commandFollowsRefusal;
      case BOUND_PIECES -> RuleTest::liarNeverEndsAnItem;
      case BOUND_JOINS -> RuleTest::liarJoinsEndlessNames;
      case JOIN_BY_QUORUM -> RuleTest::liarJoinsAlone;
      case JOIN_BY_EQUAL_BYTES -> RuleTest::liarJoinsWithOtherSignatures;
      case KEEP_NAME -> RuleTest::operatorJoinsAnotherBlock;
      case END_WHEN_ALL_LEFT -> RuleTest::liarLeaves;
      case CHECK_ENVELOPES -> RuleTest::liarOrdersBadEnvelopes;
      case CHECK_FOR_PEERS -> MistakesTest::liarOrdersMistakes;
      case CURRENT_CONFIG -> RuleTest::updateOvertakesEnvelope;
      case VERDICTS_EXPIRE -> RuleTest::certificateExpiresAfterTheDoor;
      case NEEDS_CORRECT_SIGNER -> RuleTest::oneSignatureWouldSuffice;
      case MEMBERS_CAN_SIGN -> ChannelSignersTest::liarOrdersUpdateThatNobodyCanSign;
      case PROVEN_IDENTITY -> ChannelSignersTest::liarPosesAsConsenter;
      case REPLAY_REFUSALS -> ChannelSignersTest::logHasRefusedIntroductions;
      case FORGET_REPLACED -> ChannelSignersTest::replacedLiarHasVoted;
      case ORDER_ONCE -> RuleTest::gatewaySendsToAll;
      case TIME_BY_QUORUM -> RuleTest::liarMovesTime;
      case CUT_BY_QUORUM -> RuleTest::liarCuts;
      case CUT_NAMED_BLOCK -> RuleTest::voteComesLate;
      case BLOCKS_BEFORE_SNAPSHOT -> RuleTest::storeTakesSnapshot;
    };
  }

  private static void liarVotesForOthers(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    replica.send(1, replica.order(message(1)));
    for (int claimed = 1; claimed <= 3; claimed++) {
      replica.apply(3, Commands.cuts(replica.stamp(claimed), List.of(new Cut(1, 1))));
    }
    assertThat(replica.blocks).isEmpty();
    Value vote = Commands.cuts(replica.stamp(2), List.of(new Cut(1, 1)));
    assertThatThrownBy(() -> replica.machine.apply(Origin.client(2), 1, vote))
        .hasMessage("only orderers may send commands, not client 2");
  }

  private static void logReordersCommands(Set<Rule> rules) {
    TestReplica replica = joined(false, rules);
    List<ByteString> sent = List.of(message(1), message(2), message(3));
    replica.frames(1, 0, whole(replica.order(sent.get(0))));
    Outcome early = replica.frames(1, 2, whole(replica.order(sent.get(2))));
    replica.frames(1, 1, whole(replica.order(sent.get(1))));
    assertThat(replica.flush()).isEqualTo(sent.subList(0, 2));
    assertThat(early).isEqualTo(new Outcome(Code.OUT_OF_ORDER, 0));
  }

  private static void commandFollowsRefusal(Set<Rule> rules) {
    TestReplica replica = joined(false, rules);
    ByteString first = message(1);
    Frame stale = whole(Commands.order(1, 99, false, message(2)));
    assertThat(replica.frames(1, 0, whole(replica.order(first)), stale, stale))
        .isEqualTo(new Outcome(Code.STALE, 1));
    replica.frames(1, 1, whole(replica.order(message(3))));
    assertThat(replica.flush()).containsExactly(first);
  }

  private static void liarNeverEndsAnItem(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    Frame piece = new Frame(ByteString.copyFrom(new byte[1 << 20]), true);
    for (int number = 0; number <= Machine.BODY_BYTES_AMONG_LIARS >> 20; number++) {
      replica.frames(3, number, piece);
    }
    assertThat(replica.machine.snapshot().length()).isLessThan(1 << 20);
  }

  private static void liarJoinsEndlessNames(Set<Rule> rules) {
    TestReplica replica = new TestReplica(true, rules);
    ByteString hash = ByteString.copyFrom(new byte[32]);
    for (int i = 0; i <= Directory.WAITING_JOINS_MAX; i++) {
      replica.send(3, Commands.join("name" + i, hash, ByteString.EMPTY));
    }
    assertThat(replica.directory.waitingOf(3).size()).isEqualTo(Directory.WAITING_JOINS_MAX);
    replica.send(1, join(BFT));
    replica.send(2, join(BFT));
    assertThat(replica.chain().members).containsExactly(1, 2);
  }

  private static void liarJoinsAlone(Set<Rule> rules) {
    TestReplica replica = new TestReplica(true, rules);
    replica.send(3, join(OTHER));
    replica.send(3, join(OTHER));
    replica.send(1, join(BFT));
    assertThat(replica.firstBlocks.size()).isZero();
    replica.send(2, join(BFT));
    assertThat(replica.firstBlocks).containsExactly(BFT);
  }

  private static void liarJoinsWithOtherSignatures(Set<Rule> rules) {
    TestReplica replica = new TestReplica(true, rules);
    Block.Builder forged = BFT.toBuilder();
    forged.getMetadataBuilder().setMetadata(4, ByteString.copyFromUtf8("forged"));
    replica.send(1, join(BFT));
    replica.send(3, join(forged.build()));
    replica.send(2, join(BFT));
    assertThat(replica.firstBlocks.equals(List.of(BFT))).isTrue();
  }

  private static void operatorJoinsAnotherBlock(Set<Rule> rules) {
    TestReplica replica = new TestReplica(false, rules);
    replica.send(1, join(RAFT));
    assertThat(replica.send(2, join(OTHER))).isEqualTo(Code.NAME_TAKEN);
  }

  private static void liarLeaves(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    replica.send(3, Commands.leave(NAME));
    replica.send(1, Commands.leave(NAME));
    assertThat(replica.chain().members).containsExactly(2);
    replica.send(2, Commands.leave(NAME));
    assertThat(replica.directory.chains()).isEmpty();
  }

  private static void liarOrdersBadEnvelopes(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    Envelope valid = Samples.envelope(Samples.USER, 1);
    ByteString otherSignature = Samples.envelope(Samples.USER, 2).getSignature();
    Envelope update = Samples.retime(replica.config(), "1s");
    for (ByteString bad :
        List.of(
            valid.toBuilder().setSignature(otherSignature).build().toByteString(),
            valid.toByteString().concat(valid.toByteString()),
            Samples.envelope(Samples.PEER, 1).toByteString(),
            Samples.envelope(Samples.USER, "elsewhere", 1).toByteString(),
            message(Samples.ABSOLUTE),
            update.toByteString(),
            Samples.admitted(replica.config(), update),
            ByteString.EMPTY)) {
      assertThat(replica.send(3, replica.order(bad))).isEqualTo(Code.INVALID);
    }
    assertThat(replica.send(3, replica.reconfigure(valid.toByteString()))).isEqualTo(Code.INVALID);
    // The twin with a wrong signature has not displaced the original.
    replica.send(1, replica.order(valid.toByteString()));
    assertThat(replica.flush()).containsExactly(valid.toByteString());
  }

  private static void updateOvertakesEnvelope(Set<Rule> rules) {
    int ordered = 0;
    for (boolean liars : List.of(false, true)) {
      TestReplica replica = joined(liars, rules);
      ByteString large = message(20_000);
      replica.passDoor(large);
      ByteString item = replica.order(large);
      Envelope update = Samples.resize(replica.config(), size -> size.setAbsoluteMaxBytes(19_000));
      replica.send(2, replica.reconfigure(Samples.admitted(replica.config(), update)));
      ordered += replica.send(1, item) == Code.DONE ? 1 : 0;
    }
    // Without the rule, both logs must show the damage.
    if (ordered == 1) {
      throw new IllegalStateException("the two logs differ");
    }
    assertThat(ordered).isZero();
  }

  private static void certificateExpiresAfterTheDoor(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    ByteString envelope = Samples.envelope(Samples.BRIEF, 1).toByteString();
    replica.passDoor(envelope);
    replica.millis = Samples.EXPIRY.toEpochMilli() + 1_000;
    replica.vote(2, 0);
    assertThat(replica.send(1, replica.order(envelope))).isEqualTo(Code.INVALID);
  }

  private static void oneSignatureWouldSuffice(Set<Rule> rules) {
    for (Block weak : List.of(Samples.genesis(ChannelProfile.bft(NAME).withSignatures(1)), RAFT)) {
      TestReplica replica = new TestReplica(true, rules);
      replica.send(1, join(weak));
      assertThat(replica.send(2, join(weak))).isEqualTo(Code.INVALID);
    }
  }

  private static void gatewaySendsToAll(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    ByteString envelope = message(1);
    for (int sender = 1; sender <= 3; sender++) {
      assertThat(replica.send(sender, replica.order(envelope))).isEqualTo(Code.DONE);
    }
    assertThat(replica.flush()).containsExactly(envelope);
    assertThat(replica.verdicts.checks()).isOne();
  }

  private static void liarMovesTime(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    replica.millis = Long.MAX_VALUE;
    ByteString valid = Samples.envelope(Samples.BRIEF, 1).toByteString();
    assertThat(replica.send(3, replica.order(valid))).isEqualTo(Code.DONE);
    replica.millis = Samples.EXPIRY.toEpochMilli() + 1_000;
    replica.vote(1, 0);
    replica.vote(2, 0);
    replica.millis = Long.MIN_VALUE;
    ByteString expired = Samples.envelope(Samples.BRIEF, 2).toByteString();
    assertThat(replica.send(3, replica.order(expired))).isEqualTo(Code.INVALID);
  }

  private static void liarCuts(Set<Rule> rules) {
    TestReplica replica = joined(true, rules);
    replica.send(1, replica.order(message(1)));
    replica.cutsEarly = true;
    replica.send(3);
    replica.vote(3, 1);
    replica.vote(3, 1);
    assertThat(replica.blocks).isEmpty();
    replica.send(2);
    assertThat(replica.counts()).containsExactly(1);
  }

  private static void voteComesLate(Set<Rule> rules) {
    TestReplica replica = joined(false, rules);
    replica.send(1, replica.order(message(1)));
    replica.vote(1, 1);
    replica.send(1, replica.order(message(2)));
    replica.vote(2, 1);
    assertThat(replica.counts()).containsExactly(1);
  }

  private static void storeTakesSnapshot(Set<Rule> rules) {
    TestReplica replica = joined(false, rules);
    AtomicInteger waits = new AtomicInteger();
    replica.barrier = waits::incrementAndGet;
    replica.machine.capture().next();
    assertThat(waits).as("waits for another replica's snapshot").hasValue(1);
    Iterator<Value> parts = replica.machine.capture();
    CompletableFuture.supplyAsync(parts::next).join();
    assertThat(waits).hasValue(2);
  }
}
