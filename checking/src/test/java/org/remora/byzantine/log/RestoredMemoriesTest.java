package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.byzantine.log.context.Memories;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.sim.Fault;
import org.remora.testing.Plan;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Memories restart from older copies of their contents. */
class RestoredMemoriesTest {
  private static final ByzantineLogRules KEPT = ByzantineLogRules.KEPT;
  private static final MessageInterceptor.Script IN_TIME = (from, to, message, send) -> message;

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("remora.test.runs", 15)).map(run -> Seeds.SEED + run);
  }

  private static Fault restored(int memory, int delays, int copied) {
    return new Fault.MemoryRollback(memory, delays * Clock.DELAY_NANOS, copied * Clock.DELAY_NANOS);
  }

  private static Memories memories(Scene scene, int replica) {
    return scene.replica(replica).core.context.memories();
  }

  private static long append(Scene scene, int replica, String command) {
    var asked = scene.append(replica, command);
    scene.run(asked::isDone, 100_000);
    assertThat(asked).isCompleted();
    return asked.join().word();
  }

  /** The leader decides alone at memories 1 and 2. Then 1 goes back, and epoch 2 cannot read 2. */
  private static boolean agree(ByzantineLogRules rules) {
    Scene scene =
        new Scene(
            Scene.LOG,
            new EmptiedMemoriesTest.NarrowMajorities(),
            IN_TIME,
            rules,
            restored(1, 30, 6));
    append(scene, 1, "first");
    scene.passUntil(60);
    return EmptiedMemoriesTest.agreeAfterwards(scene);
  }

  @Test
  void aMemoryThatWentBackHidesNoDecision() {
    assertThat(agree(KEPT)).isTrue();
    assertThat(agree(BrokenRule.COUNT_THE_RESTORED.rules())).isFalse();
  }

  @Test
  void aSingleWitnessAvoidsTheMemoryUntilItIsEmptied() throws Exception {
    Scene scene =
        new Scene(
            Scene.LOG,
            new EmptiedMemoriesTest.NarrowMajorities(),
            IN_TIME,
            KEPT,
            restored(1, 60, 40));
    scene.passUntil(50);
    append(scene, 1, "first");
    scene.passUntil(100);
    assertThat(memories(scene, 1).counts(1)).isFalse();
    assertThat(scene.world.incarnation(1)).as("the witness might lie").isEqualTo(1);
    var status = scene.replica(1).asLog().summary();
    scene.run(status::isDone, 10_000);
    assertThat(status.get().detail()).contains("memories [1] went back");
    scene.processes.forEach(process -> process.releaseWrites(0));
    scene.world.emptyMemory(1);
    scene.run(
        () -> {
          scene.processes.forEach(process -> process.releaseWrites(0));
          return memories(scene, 1).counts(1);
        },
        100_000);
    assertThat(memories(scene, 1).counts(1)).isTrue();
  }

  /** Each copy is older than a command, and so lacks the marks of f + 1 replicas. */
  @ParameterizedTest
  @MethodSource("seeds")
  void everyMemoryGoesBackInTurnAndIsTakenUpAgain(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Fault[] faults = new Fault[3];
    Arrays.setAll(
        faults,
        i -> restored(i + 1, 2_000 * i + random.nextInt(400, 500), random.nextInt(2_000 * i + 50)));
    Scene scene = new Scene(Scene.LOG, IN_TIME, faults);
    int commands = 0;
    for (int memory = 1; memory <= 3; memory++) {
      scene.passUntil(2_000 * memory - 1_950);
      for (int left = random.nextInt(1, 30); left > 0; left--) {
        assertThat(append(scene, random.nextInt(1, 4), "command " + commands))
            .isEqualTo(++commands);
        if (random.nextInt(8) == 0) {
          scene.replicas.forEach(replica -> replica.core.votes.leave());
        }
        scene.pass(random.nextInt(40));
      }
      scene.passUntil(2_000 * memory);
      assertThat(scene.world.incarnation(memory)).isEqualTo(2);
      for (int replica = 1; replica <= 3; replica++) {
        assertThat(memories(scene, replica).emptied()).isEmpty();
      }
    }
    assertThat(scene.journals)
        .allMatch(journal -> journal.applied.equals(scene.journals.get(0).applied));
  }

  /** A false alarm at two memories would stop the log. */
  @Search
  @ParameterizedTest
  @MethodSource("seeds")
  void restartsThatLoseNothingDoNoHarmAmongLiarsAndFaults(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Plan plan = new Executions(3, KEPT).draw(seed);
    List<Fault> faults = new ArrayList<>(plan.faults());
    for (int i = 0; i < 12; i++) {
      int at = random.nextInt(400);
      faults.add(restored(1 + random.nextInt(plan.memories()), at, at));
    }
    assertThat(
            ReplicasProgram.trial(3, KEPT, Executions.LIARS)
                .counterexample(plan.withFaults(faults)))
        .isEmpty();
  }
}
