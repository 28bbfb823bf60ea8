package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.remora.memory.ProcessSet;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Detectors whose processes claim the lead whenever they are named, as replicas do. */
class ElectionTest {
  private static final long PERIOD = 100_000_000;
  private static final HeartbeatOmega.Settings PLAIN =
      HeartbeatOmega.Settings.DEFAULT.withPeriod(PERIOD);
  private static final HeartbeatOmega.Settings ADAPTIVE = PLAIN.calm(10 * PERIOD);

  private static HeartbeatOmega start(SimWorld world, int self, HeartbeatOmega.Settings settings) {
    if (self == 1) {
      world.defineEverywhere(HeartbeatOmega.region(world.processes()));
    }
    HeartbeatOmega omega = HeartbeatOmega.start(world.process(self), settings);
    omega.onChange(() -> claim(omega, self));
    world.process(self).execute(() -> claim(omega, self));
    return omega;
  }

  private static void claim(Omega omega, int self) {
    if (omega.leader() == self) {
      omega.claim(ProcessSet.all(3), () -> claim(omega, self));
    }
  }

  private static List<HeartbeatOmega> startAll(SimWorld world) {
    return IntStream.rangeClosed(1, world.processes())
        .mapToObj(p -> start(world, p, ADAPTIVE))
        .toList();
  }

  private static void run(SimWorld world, int periods) {
    long until = world.now() + periods * PERIOD;
    world.run(() -> world.now() >= until, 10_000_000);
  }

  private static void yieldFor(SimWorld world, Omega omega, int self, int periods) {
    world.process(self).execute(() -> omega.standBack(true));
    run(world, periods);
    world.process(self).execute(() -> omega.standBack(false));
    run(world, 20);
  }

  @Test
  void processesThatStartTogetherBeginWithTheLowest() {
    SimWorld world = SimWorld.of(3, 3).build();
    List<HeartbeatOmega> omegas = startAll(world);
    yieldFor(world, omegas.get(0), 1, 50);
    assertThat(omegas).allMatch(omega -> omega.leader() == 1);
    yieldFor(world, omegas.get(0), 1, 10);
    assertThat(omegas).allMatch(omega -> omega.leader() == 2);
  }

  /** Replicas yield while they fetch, and may ask each other for entries again and again. */
  @Test
  void yieldsThatNoHeartbeatReportsLeaveALeader() {
    SimWorld world = SimWorld.of(3, 3).build();
    List<HeartbeatOmega> omegas = startAll(world);
    run(world, 50);
    for (int round = 0; round < 20; round++) {
      for (Omega omega : omegas) {
        omega.standBack(true);
        omega.standBack(false);
      }
      run(world, 1);
      assertThat(omegas).allMatch(omega -> omega.leader() == 1);
    }
  }

  @Test
  void aDetectorThatDoesNotAdaptRespectsClaims() {
    SimWorld world = SimWorld.of(3, 3).build();
    List<HeartbeatOmega> omegas =
        List.of(start(world, 1, ADAPTIVE), start(world, 2, ADAPTIVE), start(world, 3, PLAIN));
    run(world, 20);
    assertThat(omegas).allMatch(omega -> omega.leader() == 1);
    run(world, 100);
    yieldFor(world, omegas.get(0), 1, 10);
    assertThat(omegas).allMatch(omega -> omega.leader() == 2);
  }

  @Test
  void leadersThatYieldAreNoReasonForLongerHeartbeats() {
    SimWorld world = SimWorld.of(3, 3).build();
    List<HeartbeatOmega> omegas = startAll(world);
    List<Integer> warnings = new ArrayList<>();
    omegas.forEach(omega -> omega.onUnrest((changes, period) -> warnings.add(changes)));
    run(world, 60);
    for (int i = 0; i < 12; i++) {
      int leader = omegas.get(2).leader();
      yieldFor(world, omegas.get(leader - 1), leader, 30);
      assertThat(omegas).noneMatch(omega -> omega.leader() == leader);
    }
    assertThat(warnings).isEmpty();
  }

  @Property(tries = 30, edgeCases = EdgeCasesMode.NONE)
  void allSettleAfterAnyUnrest(@ForAll long seed) {
    Random random = new Random(seed);
    int dead = 1 + random.nextInt(4);
    List<Fault> faults =
        new ArrayList<>(List.of(new Fault.ProcessCrash(dead, random.nextLong(150 * PERIOD))));
    for (int memory = 1; memory <= 3; memory++) {
      faults.add(
          new Fault.SlowMemory(
              memory,
              random.nextLong(100 * PERIOD),
              150 * PERIOD,
              1 + random.nextLong(20 * PERIOD)));
    }
    SimWorld world = SimWorld.of(4, 3).seed(seed).faults(faults).build();
    List<HeartbeatOmega> omegas = new ArrayList<>(startAll(world));
    for (int i = 0; i < 7; i++) {
      int p = 1 + random.nextInt(4);
      yieldFor(world, omegas.get(p - 1), p, random.nextInt(10));
    }
    run(world, 250);
    omegas.remove(dead - 1);
    int leader = omegas.get(0).leader();
    List<Integer> changes = new ArrayList<>();
    omegas.forEach(omega -> omega.onChange(() -> changes.add(omega.leader())));
    run(world, 50);
    assertThat(leader).isNotEqualTo(dead);
    assertThat(omegas).allMatch(omega -> omega.leader() == leader);
    assertThat(changes).isEmpty();
  }
}
