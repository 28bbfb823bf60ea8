package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.ordering.chain.Samples.BFT;
import static org.remora.ordering.chain.Samples.ORDERERS;
import static org.remora.ordering.chain.Samples.join;
import static org.remora.ordering.chain.Samples.must;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.Status;
import org.junit.jupiter.api.Test;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.Seat;
import org.remora.memory.Value;
import org.remora.ordering.Updates;
import org.remora.ordering.chain.Outcome.Code;
import org.remora.ordering.config.Admission;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.msp.SigningIdentity;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Updates and successors, judged by the orderers that the group really has. */
class ChannelSignersTest {
  private static final SigningIdentity X = Samples.newOrderer("x");
  private static final SigningIdentity Y = Samples.newOrderer("y");
  private static final Set<Integer> ALL = Set.of(1, 2, 3);

  /** A new Byzantine group of three, with a channel that demands two signatures. */
  private static TestReplica group(Set<Rule> rules) {
    return started(new TestReplica(keys("a", "b", "c"), rules));
  }

  private static TestReplica started(TestReplica replica) {
    for (int sender = 1; sender <= 3; sender++) {
      assertThat(replica.introduce(sender)).isEqualTo(Code.DONE);
      replica.send(sender, join(BFT));
    }
    return replica;
  }

  /** The settings of replica 1 among replicas with these keys. An empty key is a removed one. */
  private static Chains.Settings keys(String... all) {
    SortedMap<Integer, ByteString> keys = new TreeMap<>();
    IntStream.range(0, all.length)
        .filter(i -> !all[i].isEmpty())
        .forEach(i -> keys.put(i + 1, ByteString.copyFromUtf8(all[i])));
    return new Chains.Settings(1, keys, (keys.size() - 1) / 2, true, false, true);
  }

  private static TestReplica successor(TestReplica ended, Set<Rule> rules, String... keys) {
    TestReplica next = new TestReplica(keys(keys), rules);
    next.machine.restore(ended.machine.snapshot());
    return next;
  }

  private static ByteString envelope(TestReplica replica, Consumer<ConfigGroup.Builder> change) {
    return Samples.admitted(replica.config(), Samples.update(replica.config(), change));
  }

  /** Replica 3 orders an update, without the check at its door. */
  private static Code order(TestReplica replica, int needed, SigningIdentity... consenters) {
    ByteString update =
        envelope(
            replica,
            orderer -> {
              Updates.consenters(orderer, List.of(consenters), needed);
              Updates.endpoints(orderer, "Orderer", List.of("a:1", "b:1", "c:1", "d:1", "e:1"));
            });
    return replica.send(3, replica.reconfigure(update));
  }

  private static ChannelSigners after(TestReplica replica, Consumer<ConfigGroup.Builder> change) {
    ChannelConfig next =
        must(() ->
            Admission.check(
                replica.config(), Machine.parse(envelope(replica, change), true), null));
    return replica.machine.crew(next, ALL, Set.of());
  }

  private static SigningIdentity orderer(int number) {
    return ORDERERS.get(number - 1);
  }

  static void liarOrdersUpdateThatNobodyCanSign(Set<Rule> rules) {
    TestReplica replica = group(rules);
    assertThat(order(replica, 4, orderer(1), orderer(2), orderer(3), X, Y)).isEqualTo(Code.INVALID);
    // The orderers are replaced one by one, but only in the channel.
    assertThat(order(replica, 2, orderer(1), orderer(2), X)).isEqualTo(Code.DONE);
    assertThat(order(replica, 2, orderer(1), Y, X)).isEqualTo(Code.INVALID);
    replica.introduce(3, X, X);
    assertThat(order(replica, 2, orderer(1), Y, X)).isEqualTo(Code.DONE);
  }

  static void liarPosesAsConsenter(Set<Rule> rules) {
    TestReplica replica = group(rules);
    replica.introduce(3, X, orderer(3));
    assertThat(order(replica, 2, orderer(1), Y, X)).isEqualTo(Code.INVALID);
  }

  static void logHasRefusedIntroductions(Set<Rule> rules) {
    for (boolean liars : List.of(false, true)) {
      TestReplica replica = TestReplica.joined(liars, rules);
      assertThat(replica.replayIntroduction(1)).isEqualTo(Code.INVALID);
      assertThat(replica.replayIntroduction(2)).isEqualTo(Code.INVALID);
      assertThat(replica.machine.snapshot().toBytes()[0]).as("the format").isEqualTo((byte) 1);
      if (liars) {
        assertThat(order(replica, 2, orderer(1), X, Y)).isEqualTo(Code.DONE);
        replica.replayIntroduction(1);
      }
      assertThat(replica.replayIntroduction(3)).isEqualTo(Code.DONE);
      assertThat(replica.machine.snapshot().toBytes()[0]).as("the format").isEqualTo((byte) 2);
    }
  }

  static void replacedLiarHasVoted(Set<Rule> rules) {
    TestReplica ended = group(rules);
    ended.send(1, ended.order(Samples.message(1)));
    ended.vote(3, 1);
    ByteString invented =
        Commands.join("invented", ByteString.copyFrom(new byte[32]), ByteString.EMPTY);
    ended.send(3, invented);
    TestReplica next = successor(ended, rules, "a", "b", "new");
    next.vote(2, 1);
    assertThat(next.blocks).isEmpty();
    assertThat(next.directory.waitingOf(3)).isEmpty();
    assertThat(next.machine.introductions()).containsOnlyKeys(1, 2);
    assertThat(next.chain().members).containsExactly(1, 2, 3);
    assertThat(next.flush()).hasSize(1);
  }

  @Test
  void aRemovedNumberBeginsEmpty() {
    TestReplica four = successor(group(Chains.RULES), Chains.RULES, "a", "b", "c", "d");
    four.send(4, join(BFT));
    four.send(2, Commands.leave(Samples.NAME));
    TestReplica three = successor(four, Chains.RULES, "a", "", "", "d", "e");
    assertThat(three.chain().members).containsExactly(1, 4);
    assertThat(three.chain().ledgerSerial(2)).isEqualTo(three.chain().serial);
    assertThat(IntStream.range(0, 50).mapToObj(n -> Fingerprint.of(n, ByteString.EMPTY)))
        .map(three.settings::replicaFor)
        .containsOnly(1, 4, 5);
    Value state = three.machine.snapshot();
    assertThat(successor(three, Chains.RULES, "a", "", "", "d", "e").machine.snapshot())
        .isEqualTo(state);
  }

  @Test
  void theTimeOutlivesAllKeys() {
    TestReplica ended = group(Chains.RULES);
    TestReplica next = successor(ended, Chains.RULES, "d", "e", "f");
    next.millis = 0;
    next.vote(3, 0);
    assertThat(next.machine.millis()).isEqualTo(ended.machine.millis()).isPositive();
  }

  @Test
  void theProofOfAReplacedMachineIsWorthless() {
    TestReplica ended = group(Chains.RULES);
    TestReplica next = successor(ended, Chains.RULES, "a", "b", "new");
    next.send(3, Commands.introduce(ended.machine.introductions().get(3)));
    assertThat(order(next, 2, orderer(1), X, orderer(3))).isEqualTo(Code.INVALID);
  }

  /** Good updates need no signature of the liar, and bad ones fail even with its true one. */
  @Search
  @Test
  void aLiarNeitherBlocksGoodUpdatesNorForcesBadOnes() {
    Random random = new Random(Seeds.SEED);
    TestReplica replica = group(Chains.RULES);
    for (int round = 0; round < 60; round++) {
      List<SigningIdentity> listed = new ArrayList<>(List.of(orderer(2), orderer(3), X, Y));
      Collections.shuffle(listed, random);
      SigningIdentity claimed = listed.get(random.nextInt(4));
      switch (random.nextInt(4)) {
        case 0 -> replica.introduce(3, claimed, orderer(3));
        case 1 -> replica.send(3, Commands.introduce(replica.machine.introductions().get(2)));
        case 2 -> replica.send(3, Commands.leave(Samples.NAME));
        default -> replica.send(3, join(BFT));
      }
      listed.subList(1 + random.nextInt(4), 4).clear();
      listed.add(orderer(1));
      int needed = 2 + random.nextInt(Math.min(2, listed.size() - 1));
      int correct = listed.contains(orderer(2)) ? 2 : 1;
      int real = correct + (listed.contains(orderer(3)) ? 1 : 0);
      Code code = order(replica, needed, listed.toArray(SigningIdentity[]::new));
      if (correct >= needed || real < needed) {
        assertThat(code).as("round " + round).isEqualTo(real < needed ? Code.INVALID : Code.DONE);
      }
    }
  }

  @Test
  void theDoorNamesTheLack() {
    TestReplica replica = group(Chains.RULES);
    assertThatThrownBy(
            after(replica, o -> Updates.endpoints(o, "Orderer", List.of("a:1")))::require)
        .hasMessageContaining("more orderers than its 1 Endpoints");
    List<SigningIdentity> admin = List.of(Samples.ADMIN);
    assertThatThrownBy(after(replica, o -> Updates.policy(o, "Writers", admin, 1))::require)
        .hasMessageContaining("none could take the next update");
    assertThatThrownBy(after(replica, o -> Updates.policy(o, "Readers", admin, 1))::require)
        .hasMessageContaining("none could collect signatures");
  }

  @Test
  void aRaftChannelMustKeepOneRealConsenter() throws Refusal {
    TestReplica replica = new TestReplica(false, Chains.RULES);
    ChannelConfig config = ChannelConfig.ofBlock(Samples.RAFT);
    ByteString stranger = ByteString.copyFromUtf8(Samples.NETWORK.peer().tlsCertificate());
    for (int sender : ALL) {
      Introduction own =
          Introduction.of(
              TestReplica.oneOfThree(sender, false, false), orderer(sender), List.of(stranger));
      replica.send(sender, Commands.introduce(own));
    }
    assertThatThrownBy(replica.machine.crew(config, ALL, Set.of())::require)
        .hasMessageContaining("none could take the next update");
    List<ByteString> listed = List.of(config.consenters().get(0).getServerTlsCert());
    replica.send(1, Commands.introduce(Introduction.of(replica.settings, orderer(1), listed)));
    replica.machine.crew(config, ALL, Set.of()).require();
    assertThat(replica.machine.crew(config, ALL, Set.of()).needed()).containsExactly(1);
  }

  @Test
  void aMemberThatHasNotRunCountsForAJoinButNotForAnUpdate() throws Refusal {
    TestReplica replica = new TestReplica(keys("a", "b", "c"), Chains.RULES);
    replica.introduce(1);
    ChannelSigners crew = replica.machine.crew(ChannelConfig.ofBlock(BFT), ALL, Set.of());
    crew.requirePossible();
    assertThatThrownBy(crew::require)
        .hasMessageContaining("[2, 3] have not run")
        .isInstanceOfSatisfying(
            Refusal.class, e -> assertThat(e.status()).isEqualTo(Status.SERVICE_UNAVAILABLE));
    replica.introduce(2, X, X);
    replica.introduce(3, Y, Y);
    assertThatThrownBy(
            replica.machine.crew(ChannelConfig.ofBlock(BFT), ALL, Set.of())::requirePossible)
        .hasMessageContaining("the signatures of [1]");
  }

  @Test
  void anOrdererIsNeededOnceNoOtherCanStandIn() {
    TestReplica replica = group(Chains.RULES);
    assertThat(replica.machine.crew(replica.config(), ALL, Set.of()).needed()).isEmpty();
    assertThat(replica.machine.crew(replica.config(), ALL, Set.of(1)).needed())
        .containsExactly(2, 3);
    replica.introduce(2, X, X);
    assertThat(replica.machine.crew(replica.config(), ALL, Set.of()).needed())
        .containsExactly(1, 3);
  }

  @Test
  void theCheckOfAMoveNamesTheRemainingOrderers() {
    GroupBuilder two = Group.builder().key(new byte[32]);
    for (int i = 1; i <= 2; i++) {
      two.member(Endpoint.tcp("127.0.0.1", 7200 + i), Endpoint.tcp("127.0.0.1", 7100 + i));
    }
    GroupFile file = GroupFile.of(two.build());
    Seat removed =
        new Seat(
            1, 0, 0, true, Map.of("listen", "tcp:127.0.0.1:7201", "memory", "tcp:127.0.0.1:7101"));
    Group rest = file.with(new MachineList(file.machineList().group(), 1, null, List.of(removed)));
    assertThatThrownBy(() -> FirstBlocks.check(BFT, rest)).hasMessageContaining("perhaps of [2]");
  }
}
