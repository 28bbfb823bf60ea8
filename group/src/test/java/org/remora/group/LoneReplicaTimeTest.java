package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.WrongClocksTest.IsHeld;
import org.remora.group.WrongClocksTest.Lease;
import org.remora.group.WrongClocksTest.Take;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Seeds;

/** The agreed time of a crash log whose memories go on while most of its replicas are down. */
@OneThread
class LoneReplicaTimeTest {
  private final Site site = new Site(Seeds.SEED);

  /** Replica N runs on machine N, and memory N on machine N + 3. */
  private Group group(int machine) {
    Path volume = site.path(machine, "volume");
    GroupBuilder group = Group.builder().key(new byte[32]).directory(volume);
    for (int n = 1; n <= 3; n++) {
      group.replica(site.address(n, 7200)).memory(site.address(n + 3, 7100));
    }
    return group.set("kept-by", "leader").build(volume.getFileSystem());
  }

  private SimMachine machine(int number) {
    return site.cluster.machine(number);
  }

  private Replicated<Lease> start(int number) throws IOException {
    return machine(number).run(() -> group(number).member(number).start(WrongClocksTest.LEASE));
  }

  @OneThread
  @BeforeEach
  void takeALeaseAndKillAllReplicas() throws Exception {
    for (int n = 1; n <= 3; n++) {
      int number = n;
      machine(n + 3).run(() -> group(number + 3).startMemory(number));
    }
    Replicated<Lease> first = start(1);
    start(2);
    start(3);
    Site.get(first.submit(new Take()));
    for (int n = 1; n <= 3; n++) {
      machine(n).kill();
    }
  }

  private void assertRecent(Replicated<Lease> member) throws Exception {
    Instant called = machine(4).wallClock();
    assertThat(member.submit(new Take()).get(20, TimeUnit.SECONDS))
        .isBetween(called.minusSeconds(3), machine(4).wallClock());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4, 3600})
  void theOutageCountsAtAReplicaThatReturnsAlone(int seconds) throws Exception {
    site.cluster.runFor(Duration.ofSeconds(seconds));
    Replicated<Lease> alone = start(2);
    assertRecent(alone);
    site.cluster.runFor(Duration.ofSeconds(32));
    assertThat(Site.get(alone.read(new IsHeld()))).isFalse();
    assertRecent(alone);
  }

  @Test
  void aClockThatJumpsLaterDoesNotCountAlone() throws Exception {
    site.cluster.runFor(Duration.ofMinutes(1));
    Replicated<Lease> alone = start(2);
    assertRecent(alone);
    machine(2).clockError(Duration.ofDays(1));
    site.cluster.runFor(Duration.ofMinutes(1));
    assertRecent(alone);
  }

  @Test
  void aFastClockDoesNotCountIfAnotherReplicaReturnsSoon() throws Exception {
    machine(2).clockError(Duration.ofDays(1));
    Replicated<Lease> fast = start(2);
    site.cluster.runFor(Duration.ofSeconds(8));
    start(3);
    assertRecent(fast);
    site.cluster.runFor(Duration.ofMinutes(1));
    assertRecent(fast);
  }

  @Test
  void anOutageOfTheMemoriesDoesNotCountAsTheAbsenceOfReplicas() throws Exception {
    machine(2).clockError(Duration.ofDays(1));
    Replicated<Lease> fast = start(2);
    site.cluster.runFor(Duration.ofSeconds(4));
    machine(2).isolate(true);
    site.cluster.runFor(Duration.ofMinutes(1));
    machine(2).isolate(false);
    Site.get(fast.read(new IsHeld()));
    site.cluster.runFor(Duration.ofSeconds(2));
    start(3);
    assertRecent(fast);
  }
}
