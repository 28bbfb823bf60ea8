package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Memories;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.byzantine.TamperedProcess;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.checking.liars.SkippedWrites;
import org.remora.checking.liars.Twin;
import org.remora.memory.Clock;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.LyingProcess;

/** Memories restart without their contents. Each rule of the roster is shown to be needed. */
class EmptiedMemoriesTest {
  private static final ByzantineLogRules KEPT = ByzantineLogRules.KEPT;
  private static final MessageInterceptor.Script IN_TIME = (from, to, message, send) -> message;
  private static final Delays.Script PROMPT = new Delays.Script() {};

  private static Fault emptied(int memory, int delays, int... unaware) {
    return new Fault.MemoryRebirth(memory, delays * Clock.DELAY_NANOS, ProcessSet.of(unaware));
  }

  private static Fault restart(int process, int delays) {
    return new Fault.ProcessRestart(process, delays * Clock.DELAY_NANOS, 0);
  }

  private static Scene scene(
      IntFunction<Delays.Script> scripts,
      MessageInterceptor.Script messages,
      IntFunction<ByzantineLogRules> rules,
      Fault... faults) {
    return new Scene(
        Scene.LOG,
        SimWorld.of(3, 3).faults(List.of(faults)).build(),
        process ->
            new Delays(new MessageInterceptor(process, messages), scripts.apply(process.self())),
        rules);
  }

  private static Memories memories(Scene scene, int replica) {
    return scene.replica(replica).core.context.memories();
  }

  private static long answer(Scene scene, CompletableFuture<Value> asked) {
    scene.run(asked::isDone, 50_000);
    assertThat(asked).isCompleted();
    return asked.join().word();
  }

  /** An idle log has to notice the restarts, too. */
  @ParameterizedTest(name = "replica {0} has crashed")
  @ValueSource(ints = {0, 1, 3})
  void allMemoriesAreEmptiedOneAfterTheOther(int crashed) {
    Scene scene =
        scene(
            p -> PROMPT, IN_TIME, p -> KEPT, emptied(1, 1000), emptied(2, 4000), emptied(3, 7000));
    assertThat(answer(scene, scene.append(2, "before"))).isEqualTo(1);
    if (crashed > 0) {
      scene.world.crashProcess(crashed);
    }
    for (int memory = 1; memory <= 3; memory++) {
      scene.passUntil(3000 * memory - 1970);
      assertThat(memories(scene, 2).emptied()).containsExactly(memory);
      scene.run(() -> memories(scene, 2).emptied().isEmpty(), 50_000);
      assertThat(memories(scene, 2).counts(memory)).isTrue();
    }
    long epoch = scene.replica(2).core.status.epoch();
    assertThat(scene.replica(2).core.timeoutNanos())
        .as("the timeout after epochs without a decision")
        .isLessThanOrEqualTo(4 * Scene.LOG.patienceNanos());
    scene.world.crashMemory(1);
    assertThat(answer(scene, scene.append(2, "after"))).isEqualTo(2);
    scene.passUntil(12_000);
    assertThat(scene.replica(2).core.status.epoch())
        .as("the epochs stop changing")
        .isEqualTo(epoch);
  }

  @Test
  void aReplicaThatStartsLaterFindsTheRoster() {
    Scene scene =
        scene(
            p -> PROMPT,
            IN_TIME,
            p -> KEPT,
            emptied(1, 100),
            emptied(2, 600),
            emptied(3, 1100),
            restart(3, 1600));
    assertThat(answer(scene, scene.append(2, "before"))).isEqualTo(1);
    scene.passUntil(1601);
    assertThat(answer(scene, scene.replica(3).read(Value.EMPTY))).isEqualTo(1);
    assertThat(memories(scene, 3).loss()).isNull();
  }

  @Test
  void anEmptiedMajorityStopsTheLog() {
    Scene scene = scene(p -> PROMPT, IN_TIME, p -> KEPT, emptied(1, 100), emptied(2, 100));
    assertThat(answer(scene, scene.append(2, "before"))).isEqualTo(1);
    scene.passUntil(101);
    var after = scene.append(1, "after");
    scene.passUntil(2000);
    assertThat(after).isNotDone();
    assertThat(memories(scene, 1).loss()).startsWith("memories [1, 2] have lost their contents");
  }

  /** The hosts have lost their records, too, so each memory claims to be the first. */
  @Test
  void aReplicaWithDecidedEntriesCountsNoMemoryWithoutACertificate() {
    SimWorld world = SimWorld.of(3, 3).faults(List.of(emptied(1, 100))).build();
    History history = new History(Statement.digest(Value.EMPTY));
    Memories memories =
        Context.of(Scene.LOG.config(), world.process(1), KEPT, history, why -> {}).memories();
    assertThat(memories.counts(1)).isTrue();
    history.decide(history.extend(history.root(), Value.of("from the store")));
    assertThat(memories.counts(1)).isFalse();
  }

  /** A memory answers a wish in any epoch, and that shows nothing of its contents. */
  @Test
  void memoriesThatWereNotReadAreNotReportedAsLost() {
    SimWorld world = SimWorld.of(3, 3).faults(List.of(emptied(1, 100))).build();
    world.defineEverywhere(Scene.LOG.region());
    History history = new History(Statement.digest(Value.EMPTY));
    history.decide(history.extend(history.root(), Value.of("from the store")));
    Context context = Context.of(Scene.LOG.config(), world.process(1), KEPT, history, why -> {});
    for (int memory = 1; memory <= 3; memory++) {
      context.memories().get(memory).wish(context.region(), 1, (outcome, epoch) -> {});
    }
    world.run(() -> world.delays() > 10, 1000);
    assertThat(context.memories().loss()).isNull();
  }

  /** A power cut: memories and replicas have lost everything. */
  private static Scene afterTotalLoss(ByzantineLogRules rules) {
    Scene scene =
        scene(
            p -> PROMPT,
            IN_TIME,
            p -> rules,
            emptied(1, 100),
            emptied(2, 100),
            emptied(3, 100),
            restart(1, 101),
            restart(2, 101),
            restart(3, 101));
    assertThat(answer(scene, scene.append(2, "before"))).isEqualTo(1);
    scene.run(() -> scene.world.delays() > 101, 10_000);
    var _ = scene.append(2, "after");
    scene.passUntil(1000);
    return scene;
  }

  @Test
  void aLogNeverBeginsAnewOnEmptiedMemories() {
    Scene scene = afterTotalLoss(KEPT);
    assertThat(scene.journals.get(1).applied).isEmpty();
    assertThat(memories(scene, 2).loss()).startsWith("memories [1, 2, 3] have lost");
    assertThat(afterTotalLoss(BrokenRule.BEGIN_ON_THE_EMPTIED.rules()).journals.get(1).applied)
        .containsExactly("after");
  }

  /** Only the leader can decide in epoch 1, and without memory 3. Epoch 2 cannot read memory 2. */
  static final class NarrowMajorities implements Delays.Script {
    @Override
    public boolean delaysWrite(int memory, long epoch, int register, Value value) {
      return epoch == 1
          && (Scene.isMark(register)
              ? CertificateRecord.decode(value, 3).head().index() > 0
              : memory == 3);
    }

    @Override
    public boolean delaysRead(int memory, long epoch, int first) {
      return epoch == 2 && memory == 2;
    }
  }

  /** Ends epoch 1, and returns whether replicas 1 and 3 then decide the same first entry. */
  static boolean agreeAfterwards(Scene scene) {
    scene.replica(2).core.votes.leave();
    scene.replica(3).core.votes.leave();
    scene.pass(5);
    scene.processes.forEach(process -> process.releaseWrites(0));
    answer(scene, scene.append(3, "second"));
    scene.run(() -> !scene.decided(1, 1).isBottom(), 20_000);
    return scene.decided(1, 1).equals(scene.decided(3, 1));
  }

  private static boolean agreeIfEmptiedAfterTheWrite(ByzantineLogRules rules) {
    Scene scene = scene(p -> new NarrowMajorities(), IN_TIME, p -> rules, emptied(1, 30));
    answer(scene, scene.append(1, "first"));
    scene.passUntil(60);
    return agreeAfterwards(scene);
  }

  @Test
  void aReadDoesNotCountAnEmptiedMemory() {
    assertThat(agreeIfEmptiedAfterTheWrite(KEPT)).isTrue();
    assertThat(agreeIfEmptiedAfterTheWrite(BrokenRule.READ_THE_EMPTIED.rules())).isFalse();
  }

  /** Replicas 2 and 3 still reach the old incarnation. */
  private static boolean agreeIfEmptiedBeforeTheWrite(ByzantineLogRules rules) {
    Scene scene = scene(p -> new NarrowMajorities(), IN_TIME, p -> rules, emptied(1, 30, 2, 3));
    scene.passUntil(60);
    scene.world.process(2).memory(1, 2).wish(Scene.LOG.region(), 1, (outcome, epoch) -> {});
    scene.pass(5);
    var _ = scene.append(1, "first");
    scene.pass(10);
    return agreeAfterwards(scene);
  }

  @Test
  void aWriteDoesNotCountAnEmptiedMemory() {
    assertThat(agreeIfEmptiedBeforeTheWrite(KEPT)).isTrue();
    assertThat(agreeIfEmptiedBeforeTheWrite(BrokenRule.WRITE_TO_THE_EMPTIED.rules())).isFalse();
  }

  /**
   * From epoch 4 on, replicas 1 and 2 write to the new memory 1 and to memory 2 only. Replica 3
   * reads the old memory 1 and memory 3 only. Returns whether it reports less than was answered.
   * With one more report, of a liar, the next epoch would then drop the command.
   */
  private static boolean aReportMissesAnAnswer(IntFunction<ByzantineLogRules> rules) {
    List<Long> reported = new ArrayList<>();
    Scene scene =
        scene(
            p ->
                new Delays.Script() {
                  @Override
                  public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                    return epoch >= 4 && memory == 3;
                  }

                  @Override
                  public boolean delaysRead(int memory, long epoch, int first) {
                    return epoch >= 4 && memory == 2 && p == 3;
                  }
                },
            (from, to, message, send) -> {
              if (from == 3 && message.kind() == Kind.INPUT) {
                reported.add(EpochReport.decode(message.body(), 3).get(0).last().index());
              }
              boolean late = message.epoch() >= 4 || message.kind() == Kind.DECIDED;
              return to == 3 && late && message.kind() != Kind.WISH ? null : message;
            },
            rules,
            emptied(1, 30, 3));
    // A liar's wish lets the old incarnation follow replica 3 into later epochs.
    scene.world.process(1).memory(1).wish(Scene.LOG.region(), 100, (outcome, epoch) -> {});
    scene.run(() -> scene.replica(2).core.status.epoch() == 4, 50_000);
    assertThat(scene.replica(2).core.status.epoch()).isEqualTo(4);
    var command = scene.append(2, "first");
    scene.pass(30);
    if (!command.isDone()) { // The same actives get another epoch.
      scene.replica(1).core.votes.want(7);
      scene.replica(2).core.votes.want(7);
    }
    scene.run(() -> command.isDone() || scene.replica(2).core.status.epoch() > 10, 50_000);
    reported.clear();
    scene.replica(1).core.votes.leave();
    scene.replica(2).core.votes.leave();
    scene.pass(20);
    return command.isDone() && reported.contains(0L);
  }

  @ParameterizedTest
  @EnumSource(names = {"ADMIT_UNANNOUNCED", "ADMIT_UNCOMMITTED"})
  void anIncarnationIsAdmittedOnlyAfterAMajorityHasItsAnnouncement(BrokenRule rule) {
    assertThat(aReportMissesAnAnswer(p -> KEPT)).isFalse();
    assertThat(aReportMissesAnAnswer(p -> rule.rules())).isTrue();
  }

  @Test
  void aLyingLeaderCannotAdmitAnIncarnation() {
    ByzantineLogRules liar = BrokenRule.ADMIT_UNANNOUNCED.rules();
    assertThat(aReportMissesAnAnswer(p -> p == 1 ? liar : KEPT)).isFalse();
    assertThat(
            aReportMissesAnAnswer(
                p -> p == 1 ? liar : p == 2 ? BrokenRule.SIGN_ANY_ROSTER.rules() : KEPT))
        .isTrue();
  }

  /** Replica 2 signs in epoch 2 and restarts. It asks the emptied memory 1, and 3, which lags. */
  private static boolean maySignAgain(ByzantineLogRules rules) {
    boolean[] slow = {true, false};
    Delays.Script script =
        new Delays.Script() {
          @Override
          public boolean delaysWish(int memory, long epoch) {
            return epoch == 0 ? slow[1] && memory == 2 : slow[0] && memory == 3;
          }
        };
    Scene scene = scene(p -> script, IN_TIME, p -> rules, emptied(1, 50), restart(2, 51));
    scene.pass(15);
    scene.replica(2).core.votes.leave();
    scene.replica(3).core.votes.leave();
    answer(scene, scene.append(2, "first"));
    slow[1] = true;
    scene.run(() -> scene.world.delays() > 55, 10_000);
    slow[0] = false;
    scene.processes.forEach(process -> process.releaseWrites(0));
    scene.run(() -> scene.replica(2).core.status.hasReadMemories(), 10_000);
    assertThat(IntStream.of(1, 2).mapToLong(p -> scene.replica(p).core.status.epoch()))
        .containsOnly(2L);
    return scene.replica(2).core.status.maySignIn(2);
  }

  @Test
  void aRestartedReplicaDoesNotBelieveTheEpochOfAnEmptiedMemory() {
    assertThat(maySignAgain(KEPT)).isFalse();
    assertThat(maySignAgain(BrokenRule.BELIEVE_AN_EMPTIED_EPOCH.rules())).isTrue();
  }

  @Test
  void liarsLieToARestartedMemoryToo() {
    SimWorld world = SimWorld.of(1, 1).firstIncarnation(1).build();
    ProcessContext process = world.process(1);
    List<Memory> lying =
        Stream.of(
                new SkippedWrites(process, memory -> true),
                new Twin(process, new Twin.Shared()),
                new TamperedProcess(process, new TamperedProcess.Tampering() {}),
                new LyingProcess(process, new LyingProcess.Lie() {}))
            .map(liar -> liar.memory(1))
            .toList();
    assertThat(lying).allMatch(memory -> memory.successor() == null);
    world.emptyMemory(1);
    assertThat(lying)
        .allSatisfy(memory -> assertThat(memory.at(1).successor()).hasSameClassAs(memory));
  }
}
