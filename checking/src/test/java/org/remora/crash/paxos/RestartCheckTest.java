package org.remora.crash.paxos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.crash.Mutation;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Process 1 decides red, restarts and proposes blue. The backend does not report the restart. */
class RestartCheckTest {
  private static final Instance INSTANCE = Instance.of(1);
  private static final long RESTART = 2 * RestartCheck.WAIT_NANOS;
  private static final long SECOND = 1_000_000_000;

  private final List<String> decided = new ArrayList<>();

  /** Whether every run of a process flips the same coins. */
  private boolean sameSeed;

  /** Process 3 knows nothing of the first run, and answers long before process 2. */
  @ParameterizedTest
  @CsvSource({", red", "VOTE_AGAIN, blue"})
  void aSlowProcessRevealsTheRestart(Mutation mutation, String second) {
    SimWorld world =
        world(
            3,
            0,
            new Fault.SlowLink(1, 3, 0, RESTART - 1, 2 * RESTART),
            new Fault.SlowLink(2, 1, RESTART, 2 * RESTART, SECOND));
    run(world, CrashAlgorithm.PAXOS, mutation);
    assertThat(decided).containsExactly("red", second);
  }

  /** Only memory 1 has red, and memory 2 answers the second run long before it. */
  @ParameterizedTest
  @CsvSource({", red", "VOTE_AGAIN, blue"})
  void aSlowMemoryRevealsTheRestart(Mutation mutation, String second) {
    SimWorld world =
        world(
            1,
            2,
            new Fault.SlowMemory(2, 0, RESTART - 1, 2 * RESTART),
            new Fault.SlowMemory(1, RESTART, 2 * RESTART, SECOND));
    run(world, CrashAlgorithm.ALIGNED_PAXOS, mutation);
    assertThat(decided).containsExactly("red", second);
  }

  /**
   * Process 2 decides red with process 1 and memory 1, and crashes. Process 1 restarts, and process
   * 3 starts late. Memory 1 answers their checks, but is slow during their attempt.
   */
  @ParameterizedTest
  @CsvSource({", red", "VOTE_AGAIN, blue"})
  void theMemoriesRevealAVoteForASilentProposer(Mutation mutation, String second) {
    CrashAlgorithm algorithm = CrashAlgorithm.ALIGNED_PAXOS;
    long check = RestartCheck.WAIT_NANOS;
    SimWorld world =
        SimWorld.of(3, 2)
            .faults(
                List.of(
                    new Fault.SlowLink(1, 3, 0, RESTART - 1, 10 * RESTART),
                    new Fault.SlowLink(2, 3, 0, RESTART, 10 * RESTART),
                    new Fault.SlowMemory(2, check - SECOND, RESTART - 1, 10 * RESTART),
                    new Fault.ProcessCrash(2, RESTART - 1),
                    new Fault.ProcessRestart(1, RESTART, 0),
                    new Fault.SlowMemory(1, 2 * RESTART - SECOND, 3 * RESTART, SECOND / 100)))
            .build();
    algorithm.region(INSTANCE, 3).ifPresent(world::defineEverywhere);
    var _ = join(algorithm, world.process(1), mutation, 2);
    propose(join(algorithm, world.process(2), mutation, 2), "red");
    world.onRestart(process -> {
      Consensus unusedLate = join(algorithm, world.process(3), mutation);
      Consensus again = join(algorithm, process, mutation);
      process.execute(() -> process.clock().after(RESTART, () -> propose(again, "blue")));
    });
    world.run(() -> decided.size() == 2, 100_000);
    assertThat(decided).containsExactly("red", second);
  }

  /**
   * Each live agent is needed, so the processes compete for the permission to leave their marks.
   */
  @ParameterizedTest
  @CsvSource({"3, 2, 2, 1", "3, 3, 3, 1", "2, 3, 2, 1", "5, 4, 3, 2"})
  void aBareMajorityOfProcessesAndMemoriesDecides(
      int processes, int memories, int running, int serving) {
    CrashAlgorithm algorithm = CrashAlgorithm.ALIGNED_PAXOS;
    List<Fault> faults = new ArrayList<>();
    for (int memory = serving + 1; memory <= memories; memory++) {
      faults.add(new Fault.MemoryCrash(memory, 0));
    }
    for (int seed = 0; seed < 20; seed++) {
      SimWorld world =
          SimWorld.of(processes, memories).seed(seed).adversarial(300).faults(faults).build();
      algorithm.region(INSTANCE, processes).ifPresent(world::defineEverywhere);
      for (int p = 2; p <= running; p++) {
        Consensus part = join(algorithm, world.process(p), null);
        if (seed % 2 == 0) {
          part.close(); // It still votes.
        }
      }
      decided.clear();
      propose(join(algorithm, world.process(1), null), "red");
      assertThat(world.run(() -> false, 100_000)).isEqualTo(SimWorld.End.QUIESCENT);
      assertThat(decided).as("seed %d", seed).containsExactly("red");
    }
  }

  @Test
  void aProcessWithoutAnswersFromAMajorityDoesNotVote() {
    long late = 10 * RESTART;
    List<Fault> faults = new ArrayList<>();
    for (int other = 3; other <= 5; other++) {
      faults.add(new Fault.SlowLink(other, 1, 0, late, late));
    }
    faults.add(new Fault.ProcessCrash(4, 0));
    faults.add(new Fault.ProcessCrash(5, 0));
    SimWorld world = SimWorld.of(5, 0).faults(faults).build();
    for (int p : new int[] {1, 3}) {
      var _ = join(CrashAlgorithm.PAXOS, world.process(p), null, 2);
    }
    propose(join(CrashAlgorithm.PAXOS, world.process(2), null, 2), "red");

    // Only process 2 knows process 1. A restart of process 1 could hide a vote given now.
    world.run(() -> world.now() >= late - SECOND, 1_000_000);
    assertThat(decided).isEmpty();
    world.run(() -> !decided.isEmpty(), 1_000_000);
    assertThat(decided).containsExactly("red");
  }

  @ParameterizedTest
  @CsvSource({"PAXOS, 3, 0", "PAXOS, 4, 0", "PAXOS, 5, 0", "ALIGNED_PAXOS, 3, 2"})
  void aFirstStartWithAMinorityDownDecides(CrashAlgorithm algorithm, int processes, int memories) {
    SimWorld world = SimWorld.of(processes, memories).build();
    algorithm.region(INSTANCE, processes).ifPresent(world::defineEverywhere);
    for (int p = 2; p <= processes - (processes + memories - 1) / 2; p++) {
      var _ = join(algorithm, world.process(p), null);
    }
    propose(join(algorithm, world.process(1), null), "red");
    world.run(() -> !decided.isEmpty(), 100_000);
    assertThat(decided).containsExactly("red");
  }

  /** After the first round of restarts, only runs that began after the decision are left. */
  @Test
  void restartsOneAfterTheOtherAreAllDetected() {
    List<Fault> faults = new ArrayList<>();
    for (int restart = 0; restart < 7; restart++) {
      faults.add(new Fault.ProcessRestart(1 + restart % 3, (restart + 1) * SECOND, 0));
    }
    SimWorld world = SimWorld.of(3, 0).faults(faults).build();
    for (int p = 1; p <= 3; p++) {
      propose(join(CrashAlgorithm.PAXOS, world.process(p), null), "red");
    }
    world.onRestart(process -> propose(join(CrashAlgorithm.PAXOS, process, null), "blue"));
    world.run(() -> world.now() > 12 * SECOND, 1_000_000);
    assertThat(world.now()).isGreaterThan(12 * SECOND);
    assertThat(decided).containsOnly("red");
  }

  /** Process 2 would take an equal Hello for a repetition, and not report the first run. */
  @Test
  void aRestartWithTheSameSeedIsDetected() {
    SimWorld world =
        world(
            3,
            0,
            new Fault.SlowLink(1, 3, 0, RESTART - 1, 2 * RESTART),
            new Fault.SlowLink(2, 1, RESTART, 2 * RESTART, SECOND));
    sameSeed = true;
    run(world, CrashAlgorithm.PAXOS, null);
    assertThat(decided).containsExactly("red", "red");
  }

  @Test
  void aCompleteGroupDoesNotWaitForTheTimeout() {
    SimWorld world = SimWorld.of(3, 0).build();
    run(world, CrashAlgorithm.PAXOS, null);
    assertThat(decided).containsExactly("red");
    assertThat(world.process(1).clock().now()).isLessThan(20 * Clock.DELAY_NANOS);
  }

  private static SimWorld world(int processes, int memories, Fault before, Fault after) {
    return SimWorld.of(processes, memories)
        .faults(List.of(before, new Fault.ProcessRestart(1, RESTART, 0), after))
        .build();
  }

  private void run(SimWorld world, CrashAlgorithm algorithm, Mutation mutation) {
    algorithm.region(INSTANCE, world.processes()).ifPresent(world::defineEverywhere);
    for (int p = 2; p <= world.processes(); p++) {
      var _ = join(algorithm, world.process(p), mutation);
    }
    propose(join(algorithm, world.process(1), mutation), "red");
    world.onRestart(process -> propose(join(algorithm, process, mutation), "blue"));
    world.run(() -> decided.size() == 2, 100_000);
  }

  private void propose(Consensus part, String value) {
    part.propose(Value.of(value)).thenAccept(decision -> decided.add(decision.asText()));
  }

  private static Coin seeded(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return new Coin() {
      @Override
      public boolean flip() {
        return random.nextBoolean();
      }

      @Override
      public long below(long bound) {
        return random.nextLong(bound);
      }
    };
  }

  private Consensus join(CrashAlgorithm algorithm, ProcessContext real, Mutation mutation) {
    return join(algorithm, real, mutation, 1);
  }

  private Consensus join(
      CrashAlgorithm algorithm, ProcessContext real, Mutation mutation, int leader) {
    Coin coin = sameSeed ? seeded(real.self()) : real.coin();
    ProcessContext process =
        new ForwardingProcess(real) {
          @Override
          public EarlierRuns earlierRuns() {
            return EarlierRuns.UNKNOWN;
          }

          @Override
          public Coin coin() {
            return coin;
          }
        };
    Omega omega = ScriptedOmega.start(process, leader, List.of());
    return mutation == null
        ? algorithm.join(process, omega, INSTANCE)
        : mutation.join(algorithm, process, omega, INSTANCE);
  }
}
