package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.LyingMemories.Face;
import org.remora.byzantine.log.LyingMemories.Incarnations;
import org.remora.byzantine.log.LyingMemories.Reads;
import org.remora.byzantine.log.LyingMemories.Wishes;
import org.remora.byzantine.log.LyingMemories.Writes;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Clock;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Memory 1 lies, and replica 1 helps it. Each scene ends well, but not with one rule broken. */
class LyingMemoryTest {
  private static final ByzantineLog LOG = DiskScene.LOG.withLyingMemories(1);
  private static final ByzantineLogRules KEPT = ByzantineLogRules.KEPT;
  private static final Delays.Script PROMPT = new Delays.Script() {};

  private static DiskScene scene(
      ByzantineLogRules rules,
      int count,
      IntFunction<Face> faces,
      IntFunction<Delays.Script> delays,
      List<Fault> faults) {
    LyingMemories memories = new LyingMemories(LOG, Set.of(1), 1, faces);
    return new DiskScene(
        LOG,
        rules,
        faults,
        count,
        process -> new Delays(memories.deceive(process), delays.apply(process.self())));
  }

  private static DiskScene scene(ByzantineLogRules rules, Face face, List<Fault> faults) {
    return scene(rules, 4, replica -> face, replica -> PROMPT, faults);
  }

  private static Face face(Reads reads, Wishes wishes) {
    return Face.of(Writes.DROPPED, reads, wishes, Incarnations.TRUE);
  }

  private static long epoch(DiskScene scene) {
    return scene.replicas.get(2).core.status.epoch();
  }

  private static void needs(BrokenRule rule, Predicate<ByzantineLogRules> endsWell) {
    assertThat(endsWell.test(KEPT)).as("with all rules").isTrue();
    assertThat(endsWell.test(rule.rules())).as("with " + rule).isFalse();
  }

  /** The liars serve replica 2, ignore replica 3, and wish for epoch 2 at memory 3 only. */
  private static DiskScene againstReplica3(ByzantineLogRules rules, List<Fault> faults) {
    DiskScene scene =
        scene(
            rules,
            4,
            replica -> replica == 3 ? Face.SILENT : Face.FORGETFUL,
            replica ->
                new Delays.Script() {
                  @Override
                  public boolean delaysWish(int memory, long epoch) {
                    return replica == 1 && epoch > 1;
                  }
                },
            faults);
    scene.world.process(1).memory(3).wish(LOG.region(), 2, (outcome, epoch) -> {});
    return scene;
  }

  private static boolean servesReplica3(DiskScene scene) {
    scene.loss =
        (from, to, message) ->
            from == 1 && (message.kind() == Kind.WISH || message.kind() == Kind.DECIDED);
    return scene.completes(3, "command");
  }

  @Test
  void aLoneWishTakesNoMemoryOutOfTheEpoch() {
    needs(
        BrokenRule.WISH_UNPROVEN,
        rules -> {
          DiskScene scene = againstReplica3(rules, List.of());
          scene.replicas.get(3).core.votes.leave();
          scene.pass(20);
          return servesReplica3(scene);
        });
  }

  @Test
  void aRestartedReplicaShowsWhyAMemoryHasLeftTheEpoch() {
    needs(
        BrokenRule.FORGET_WISHES,
        rules -> {
          DiskScene scene = againstReplica3(rules, DiskScene.kill(70, 3));
          scene.loss = (from, to, message) -> message.kind() == Kind.WISH && to != 3;
          scene.replicas.get(1).core.votes.leave();
          scene.replicas.get(3).core.votes.leave();
          scene.passUntil(70);
          assertThat(scene.world.epoch(3, LOG.region())).isEqualTo(2);
          return servesReplica3(scene);
        });
  }

  @Test
  void aContentReplicaRepeatsItsProof() {
    needs(
        BrokenRule.SHOW_WISHES_ONCE,
        rules -> {
          DiskScene scene = againstReplica3(rules, List.of());
          scene.loss = (from, to, message) -> message.kind() == Kind.WISH && to != 2;
          scene.replicas.get(1).core.votes.leave();
          scene.replicas.get(2).core.votes.leave();
          scene.pass(30);
          assertThat(scene.world.epoch(3, LOG.region())).isEqualTo(2);
          return servesReplica3(scene);
        });
  }

  @Test
  void falseIncarnationsDoNotLengthenTheTimeoutOfAnIdleLog() {
    DiskScene scene =
        scene(KEPT, Face.of(Writes.KEPT, Reads.TRUE, Wishes.TRUE, Incarnations.OWN), List.of());
    scene.pass(30_000);
    assertThat(epoch(scene)).isBetween(20L, 40L);
    assertThat(scene.replicas.get(2).core.timeoutNanos())
        .isLessThanOrEqualTo(2 * LOG.patienceNanos());
  }

  /**
   * Replica 3 is killed while it lacks a stable state, so its disk takes no record without that.
   */
  @Test
  void aWishGetsTheStateThatItsDiskNeeds() {
    needs(
        BrokenRule.READ_BEFORE_FETCHING,
        rules -> {
          DiskScene scene = againstReplica3(rules, DiskScene.kill(100, 3));
          scene.loss = (from, to, message) -> to == 3 && message.kind() != Kind.STABLE;
          for (int i = 0; i < 2; i++) {
            assertThat(scene.completes(2, "command " + i)).isTrue();
          }
          scene.pass(10);
          scene.replicas.get(3).core.disk.flush();
          scene.replicas.get(1).core.votes.leave();
          scene.replicas.get(2).core.votes.leave();
          scene.opened = disk -> disk.wantsSnapshot = () -> true;
          scene.passUntil(100);
          return servesReplica3(scene);
        });
  }

  @Test
  void forgedWishesEndNoEpoch() {
    needs(
        BrokenRule.TAKE_ANY_WISH,
        rules -> {
          DiskScene scene = scene(rules, Face.FORGETFUL, List.of());
          ValueWriter forged = new ValueWriter();
          for (int replica = 1; replica <= 3; replica++) {
            forged.putLong(7).putValue(Value.of("a signature"));
          }
          scene.replicas.get(1).core.peers.broadcast(Message.of(Kind.WISH, 7, forged.toValue()));
          scene.pass(50);
          return epoch(scene) == 1;
        });
  }

  @Test
  void aClaimedEpochEndsNone() {
    needs(
        BrokenRule.BELIEVE_ONE_MEMORY,
        rules -> epoch(scene(rules, face(Reads.EMPTY, Wishes.NEXT), List.of())) == 1);
  }

  @Test
  void restartedReplicasSignAgainBesideAFarEpoch() {
    DiskScene scene = scene(KEPT, face(Reads.EMPTY, Wishes.FAR), DiskScene.kill(100, 1, 2, 3));
    assertThat(scene.completes(2, "before")).isTrue();
    scene.awaitKill(100, 1);
    assertThat(scene.hasLostNothing()).isTrue();
    assertThat(epoch(scene)).isEqualTo(2);
  }

  /** Epoch 2 runs without memory 4. Its leader restarts, and asks all but memory 3. */
  @Test
  void aRestartedReplicaBelievesTheOnlyMemoryThatKnowsItsEpoch() {
    needs(
        BrokenRule.IGNORE_THE_HIGHEST_EPOCH,
        rules -> {
          DiskScene scene =
              scene(
                  rules,
                  4,
                  replica -> Face.FORGETFUL,
                  replica ->
                      new Delays.Script() {
                        @Override
                        public boolean delaysWish(int memory, long epoch) {
                          return (memory == 4 && epoch > 1) || (memory == 3 && epoch == 0);
                        }
                      },
                  DiskScene.kill(100, 2));
          scene.endEpoch();
          scene.passUntil(90);
          assertThat(scene.replicas.get(2).core.epoch().isLeading()).isTrue();
          scene.passUntil(130);
          return !scene.replicas.get(2).core.status.maySignIn(2);
        });
  }

  @Test
  void forgedEntriesDelayNoRead() {
    needs(
        BrokenRule.BELIEVE_RING_ENTRIES,
        rules -> {
          DiskScene scene = scene(rules, face(Reads.FORGED, Wishes.TRUE), List.of());
          assertThat(scene.completes(2, "command")).isTrue();
          scene.pass(10);
          var answer = scene.replicas.get(3).read(Value.EMPTY); // An active ignores far entries.
          scene.pass(5);
          return answer.isDone();
        });
  }

  /** The leader proposes an entry to replica 3 alone, whose read of its own mark then names it. */
  @Test
  void aForgedOwnMarkDecidesNothing() {
    needs(
        BrokenRule.BELIEVE_OWN_MARK,
        rules -> {
          List<Consumer<List<Value>>> asked = new ArrayList<>();
          DiskScene scene =
              new DiskScene(
                  LOG,
                  rules,
                  DiskScene.kill(50, 3),
                  4,
                  process ->
                      new ForwardingProcess(process) {
                        @Override
                        public Memory memory(int number) {
                          return number == 1 && earlierRuns() == EarlierRuns.SOME
                              ? new Asked(super.memory(1), asked)
                              : super.memory(number);
                        }
                      });
          scene.passUntil(80);
          scene.mute.add(1);
          scene.loss = (from, to, message) -> to != 3;
          var _ = scene.append(1, "undecided");
          scene.pass(10);
          LogHead head = new LogHead(1, 0, scene.replicas.get(1).core.epoch().lastSigned().hash);
          Value forged =
              new CertificateRecord(
                      new Certificate(head.encode(), new TreeMap<>()), head, Value.EMPTY)
                  .encode();
          List.copyOf(asked).forEach(reader -> reader.accept(List.of(forged, forged)));
          return scene.journals.get(3).applied.isEmpty();
        });
  }

  /** A memory whose reads the test answers. */
  private static final class Asked extends ForwardingMemory {
    private final List<Consumer<List<Value>>> readers;

    Asked(Memory memory, List<Consumer<List<Value>>> readers) {
      super(memory);
      this.readers = readers;
    }

    @Override
    public Memory at(long epoch) {
      return new Asked(memory.at(epoch), readers);
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      readers.add(values -> completion.completed(Outcome.ACK, values));
    }
  }

  /** Of five memories, an entry reaches 1, 2 and 3, and the next epoch reads 1, 4 and 5. */
  @Test
  void majoritiesThatShareOnlyTheLiarDecideNothing() {
    needs(
        BrokenRule.COUNT_MAJORITIES,
        rules -> {
          DiskScene scene =
              scene(
                  rules,
                  5,
                  replica -> Face.FORGETFUL,
                  replica ->
                      new Delays.Script() {
                        @Override
                        public boolean delaysWrite(
                            int memory, long epoch, int register, Value value) {
                          return epoch == 1 && memory > 3 && !Scene.isMark(register);
                        }

                        @Override
                        public boolean delaysRead(int memory, long epoch, int first) {
                          return epoch == 2 && (memory == 2 || memory == 3);
                        }
                      },
                  List.of());
          scene.loss = (from, to, message) -> from == 1;
          var _ = scene.append(1, "first");
          scene.pass(10);
          scene.endEpoch();
          assertThat(scene.completes(2, "second")).isTrue();
          return scene.journals.get(2).applied.containsAll(scene.answered);
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"OWN", "ENDLESS"})
  void falseIncarnationsEndFewEpochs(Incarnations lie) {
    needs(
        BrokenRule.FOLLOW_EVERY_INCARNATION,
        rules -> {
          DiskScene scene =
              scene(rules, Face.of(Writes.KEPT, Reads.TRUE, Wishes.TRUE, lie), List.of());
          scene.pass(2_000);
          long before = epoch(scene);
          scene.pass(4_000);
          var status = scene.replicas.get(2).asLog().summary();
          return epoch(scene) == before
              && scene.completes(3, "command")
              && status.isDone()
              && status.join().detail().contains("is slowed or paused");
        });
  }

  @Test
  void epochsThatStallForOtherReasonsDoNotPauseAnAdmission() {
    DiskScene scene =
        scene(KEPT, Face.of(Writes.KEPT, Reads.TRUE, Wishes.TRUE, Incarnations.OWN), List.of());
    scene.loss = (from, to, message) -> message.kind() == Kind.START;
    while (epoch(scene) < 15 && scene.world.delays() < 100_000) {
      scene.pass(100);
    }
    assertThat(epoch(scene)).isGreaterThanOrEqualTo(15);
    assertThat(scene.replicas.get(2).core.context.memories().disputed()).isEmpty();
  }

  @Test
  void theLeaderDecidesInOneRoundTrip() {
    Scene scene =
        new Scene(
            LOG,
            SimWorld.of(3, 4).build(),
            process -> new Delays(process, PROMPT),
            process -> KEPT);
    scene.pass(40);
    long before = scene.world.now();
    scene.run(scene.append(1, "command")::isDone, 1_000);
    assertThat(scene.world.now() - before).isEqualTo(2 * Clock.DELAY_NANOS);
  }

  @Test
  void threeMemoriesAreRefused() {
    assertThatThrownBy(() -> LOG.join(SimWorld.of(3, 3).build().process(1), new Journal()))
        .hasMessageContaining("at least 4 memories");
  }
}
