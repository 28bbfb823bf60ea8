package org.remora.tests.crash;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.checking.crash.Mutation;
import org.remora.crash.CrashAlgorithm;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Without any one of the safety rules, random schedules find a disagreement. So the tests notice if
 * a rule is lost. Each search runs the seeds of {@code remora check} from 1 on, and must find a
 * disagreement about as often as its rate says ({@link Seeds#enoughFor}).
 */
@Search
@Slow
class MutationTest {
  /** The rate for the rules of a new algorithm, until they are in {@link #ONE_IN}. */
  private static final int UNMEASURED = 6_000;

  /** For each broken rule, one in so many seeds finds it. */
  private static final Map<String, Integer> ONE_IN =
      Map.ofEntries(
          entry("PAXOS SKIP_PHASE_1", 150),
          entry("PAXOS DECIDE_ON_MINORITY", 50),
          entry("PAXOS KEEP_OWN_VALUE", 100),
          entry("PAXOS VOTE_AGAIN", 6_000),
          entry("DISK_PAXOS SKIP_PHASE_1", 80),
          entry("DISK_PAXOS DECIDE_ON_MINORITY", 150),
          entry("DISK_PAXOS KEEP_OWN_VALUE", 30),
          entry("DISK_PAXOS IGNORE_HIGHER_PROPOSAL", 100),
          entry("DISK_PAXOS SKIP_FINAL_READ", 400),
          entry("DISK_PAXOS SKIP_PHASE_1_AGAIN", 60),
          entry("DISK_PAXOS FORGET_EARLIER_RUNS", 80),
          entry("DISK_PAXOS PROMISE_ALONE", 7_000),
          entry("PROTECTED_MEMORY_PAXOS SKIP_PHASE_1", 600),
          entry("PROTECTED_MEMORY_PAXOS DECIDE_ON_MINORITY", 80),
          entry("PROTECTED_MEMORY_PAXOS KEEP_OWN_VALUE", 40),
          entry("PROTECTED_MEMORY_PAXOS READ_BEFORE_PERMISSION", 1_000),
          entry("PROTECTED_MEMORY_PAXOS ACCEPT_UNPREPARED", 1_500),
          entry("PROTECTED_MEMORY_PAXOS SKIP_PHASE_1_AGAIN", 50),
          entry("PROTECTED_MEMORY_PAXOS FORGET_EARLIER_RUNS", 60),
          entry("PROTECTED_MEMORY_PAXOS PROMISE_ALONE", 3_000),
          entry("ALIGNED_PAXOS SKIP_PHASE_1", 1_000),
          entry("ALIGNED_PAXOS DECIDE_ON_MINORITY", 500),
          entry("ALIGNED_PAXOS KEEP_OWN_VALUE", 50),
          entry("ALIGNED_PAXOS READ_BEFORE_PERMISSION", 4_000),
          entry("ALIGNED_PAXOS ACCEPT_UNPREPARED", 30_000),
          entry("ALIGNED_PAXOS SKIP_PHASE_1_AGAIN", 150),
          entry("ALIGNED_PAXOS FORGET_EARLIER_RUNS", 400),
          entry("ALIGNED_PAXOS PROMISE_ALONE", 7_000),
          entry("ALIGNED_PAXOS VOTE_AGAIN", 15_000));

  /**
   * Rules without which random schedules show no disagreement in this time. Tests below and the
   * explorer's find most of them in worlds that are made for it.
   */
  private static final Set<String> RARE =
      Set.of(
          "PAXOS SKIP_PHASE_1_AGAIN",
          "DISK_PAXOS FORGET_STRAGGLERS",
          "DISK_PAXOS REUSE_PROPOSALS",
          "PROTECTED_MEMORY_PAXOS IGNORE_HIGHER_PROPOSAL",
          "PROTECTED_MEMORY_PAXOS FORGET_STRAGGLERS",
          "PROTECTED_MEMORY_PAXOS REUSE_PROPOSALS",
          "ALIGNED_PAXOS IGNORE_HIGHER_PROPOSAL",
          "ALIGNED_PAXOS FORGET_STRAGGLERS",
          "ALIGNED_PAXOS REUSE_PROPOSALS");

  static List<Arguments> rules() {
    List<Arguments> rules = new ArrayList<>();
    for (CrashAlgorithm algorithm : CrashAlgorithm.values()) {
      for (Mutation mutation : Mutation.of(algorithm)) {
        if (!RARE.contains(algorithm + " " + mutation)) {
          rules.add(Arguments.of(algorithm, mutation));
        }
      }
    }
    return rules;
  }

  /** About one in so many seeds finds a disagreement with each mutation. */
  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("rules")
  void isCaught(CrashAlgorithm algorithm, Mutation mutation) {
    hunt(
        Hunt.of(algorithm.commandName()).breaking(mutation),
        ONE_IN.getOrDefault(algorithm + " " + mutation, UNMEASURED));
  }

  /**
   * The same with memories that ignore permissions. That is the lower bound: no consensus over
   * static permissions is 2-deciding [ABGMZ19, section 6].
   */
  @ParameterizedTest
  @CsvSource({"PROTECTED_MEMORY_PAXOS, 400", "ALIGNED_PAXOS, 1500"})
  void aMemoryThatIgnoresPermissionsIsCaught(CrashAlgorithm algorithm, int oneIn) {
    hunt(Hunt.of(algorithm.commandName()).ignoringPermissions(), oneIn);
  }

  /** Disk Paxos 3x3, 150 adversarial events: a write outlives its attempt. */
  @Test
  void aForgottenStragglerIsCaught() {
    hunt(
        Hunt.of(CrashAlgorithm.DISK_PAXOS.commandName())
            .with(Given.size(3, 3, 150))
            .breaking(Mutation.FORGET_STRAGGLERS),
        20_000);
  }

  /** Disk Paxos with a block in one register loses its promise when the register tears. */
  @Test
  void aBlockOfOneRegisterIsCaught() {
    Hunt hunt = Hunt.of(CrashAlgorithm.DISK_PAXOS.commandName()).givingUpEarly();
    hunt(
        seed ->
            hunt.deceive(
                hunt.plan(seed).withTearing(SimWorld.Tearing.FRAMED), OneRegisterPerSlot::of),
        20_000);
  }

  private static void hunt(Hunt hunt, int oneIn) {
    hunt(seed -> hunt.run(hunt.plan(seed)), oneIn);
  }

  private static void hunt(LongFunction<Execution> execution, int oneIn) {
    long limit = Seeds.enoughFor(oneIn);
    long seed = 1;
    while (seed <= limit && execution.apply(seed).agreement()) {
      seed++;
    }
    assertThat(seed).as("the first seed with a disagreement").isLessThanOrEqualTo(limit);
  }
}
