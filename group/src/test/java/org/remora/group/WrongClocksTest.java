package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.log.LogStatus;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/** The agreed time after outages and after the clocks have jumped, on both logs. */
@ParameterizedClass(name = "byzantine: {0}")
@ValueSource(booleans = {false, true})
@Slow
class WrongClocksTest {
  static final Service<Lease> LEASE = Service.of(Lease::new, Take.class, End.class, IsHeld.class);

  @Parameter boolean byzantine;

  static final class Lease {
    boolean isHeld;
  }

  record Take() implements Command.InContext<Lease, Instant> {
    @Override
    public Instant applyTo(Lease lease, Context context) {
      lease.isHeld = true;
      context.schedule("end", context.now().plusSeconds(30), new End());
      return context.now();
    }
  }

  record End() implements Command<Lease, Boolean> {
    @Override
    public Boolean applyTo(Lease lease) {
      lease.isHeld = false;
      return true;
    }
  }

  record IsHeld() implements Query<Lease, Boolean> {
    @Override
    public Boolean answer(Lease lease) {
      return lease.isHeld;
    }
  }

  private TestGroup<Replicated<Lease>> start() throws Exception {
    return Tills.seeded(TestGroup.of(3, LEASE), byzantine).productionSizes().start();
  }

  private static void slip(TestGroup<Replicated<Lease>> group, Duration error) throws Exception {
    for (Duration each : List.of(error, Duration.ZERO)) {
      IntStream.rangeClosed(1, 3).forEach(n -> group.simulation().machine(n).clockError(each));
      group.any().submit(new End()).get();
      group.simulation().runFor(Duration.ofSeconds(2));
    }
  }

  private static void assertEndsIn(int seconds, TestGroup<Replicated<Lease>> group)
      throws Exception {
    group.simulation().runFor(Duration.ofSeconds(seconds - 3));
    assertThat(group.any().read(new IsHeld()).get()).isTrue();
    group.simulation().runFor(Duration.ofSeconds(6));
    assertThat(group.any().read(new IsHeld()).get()).isFalse();
  }

  private static LogStatus status(TestGroup<Replicated<Lease>> group) throws Exception {
    return group.member(1).log().summary().get();
  }

  @Search
  @Test
  void aMemberThatMissedAResetRefreshesTheTime() throws Exception {
    try (var group = start()) {
      slip(group, Duration.ofDays(1));
      group.isolate(3);
      var first = group.member(1).resetTime();
      group.member(2).resetTime().get();
      first.get();
      group.simulation().runFor(Duration.ofSeconds(30));
      Instant called = group.simulation().machine(1).wallClock();
      var seen = group.member(3).submit(new Take());
      group.heal();
      assertThat(seen.get()).isAfter(called.minusSeconds(3));
    }
  }

  @Search
  @Test
  void timersGoOnAfterASlipAndTheOperatorSetsTheTimeBack() throws Exception {
    try (var group = start()) {
      assertThat(group.member(1).resetTime().get()).isFalse();
      slip(group, Duration.ofDays(1));
      group.any().submit(new Take()).get();
      assertEndsIn(30, group);
      group.restartAll();
      assertThat(status(group).health()).isEqualTo(LogStatus.Health.DEGRADED);
      assertThat(status(group).detail()).containsPattern("is 863\\d\\d s ahead.*reset-time");

      assertThatThrownBy(group.member(1).resetTime()::get).hasMessageContaining("a majority");
      group.any().submit(new Take()).get();
      group.simulation().runFor(Duration.ofSeconds(20));
      var first = group.member(1).resetTime();
      assertThat(List.of(group.member(2).resetTime().get(), first.get())).containsOnly(true);
      assertEndsIn(10, group);
      assertThat(status(group).health()).isEqualTo(LogStatus.Health.UP);
      Instant called = group.simulation().machine(1).wallClock();
      assertThat(group.any().submit(new Take()).get())
          .isBetween(called.minusSeconds(3), called.plusSeconds(1));
    }
  }

  @Search
  @Test
  void theClocksCatchUpWithASmallLead() throws Exception {
    try (var group = start()) {
      slip(group, Duration.ofSeconds(7));
      assertThat(status(group).health()).isEqualTo(LogStatus.Health.DEGRADED);
      group.simulation().runFor(Duration.ofMinutes(4));
      assertThat(status(group).health()).isEqualTo(LogStatus.Health.UP);
    }
  }

  @Search
  @Test
  void oneSlowClockNeitherHidesALagNorMovesTheTime() throws Exception {
    try (var group = start()) {
      group.simulation().machine(1).clockError(Duration.ofHours(-1));
      group.member(1).submit(new Take()).get();
      group.simulation().runFor(Duration.ofMinutes(7));
      Instant called = group.simulation().machine(2).wallClock();
      assertThat(group.member(1).submit(new Take()).get())
          .isBetween(called.minusSeconds(3), called.plusSeconds(1));
    }
  }

  @Search
  @Test
  void aCommandWaitsWhileTheLogGoesOnWithoutAMajorityOfClocks() throws Exception {
    try (var group = start()) {
      group.member(1).submit(new Take()).get();
      group.kill(3);
      Instant called = null;
      CompletableFuture<Instant> seen = null;
      // A clock that stands still is never reported, like that of a liar.
      for (int seconds = 2; seconds < 20; seconds++) {
        group.simulation().machine(2).clockError(Duration.ofSeconds(-seconds));
        group.simulation().runFor(Duration.ofSeconds(1));
        if (seconds == 7) {
          called = group.simulation().machine(1).wallClock();
          seen = group.member(1).submit(new Take());
        }
      }
      group.restart(3);
      assertThat(seen.get()).isAfter(called.minusSeconds(3));
    }
  }

  @Search
  @Test
  void aMemberThatStartsWithAFastClockServesAfterItsReports() throws Exception {
    try (var group = start()) {
      group.member(1).submit(new Take()).get();
      group.simulation().machine(1).clockError(Duration.ofHours(1));
      Instant called = group.simulation().machine(2).wallClock();
      group.restart(1);
      assertThat(group.member(1).submit(new Take()).get()).isBetween(called, called.plusSeconds(8));
    }
  }

  @Search
  @Test
  void theLagAtAMembersStartCountsTowardsTheBound() throws Exception {
    try (var group = start()) {
      group.member(1).submit(new Take()).get();
      IntStream.rangeClosed(1, 3).forEach(group::kill);
      group.simulation().runFor(Duration.ofMillis(1300));
      // These two clocks keep the time from catching up, as late reports would.
      IntStream.of(2, 3)
          .forEach(n -> group.simulation().machine(n).clockError(Duration.ofMillis(-1500)));
      group.restartAll();
      group.member(1).submit(new Take()).get();
      IntStream.of(2, 3).forEach(group::isolate);
      IntStream.of(2, 3).forEach(n -> group.simulation().machine(n).clockError(Duration.ZERO));
      List<CompletableFuture<Duration>> lags = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        Instant called = group.simulation().machine(1).wallClock();
        lags.add(
            group.member(1).submit(new Take()).thenApply(seen -> Duration.between(seen, called)));
        group.simulation().runFor(Duration.ofMillis(100));
      }
      group.heal();
      for (CompletableFuture<Duration> lag : lags) {
        group.await("an answer", lag::isDone);
        assertThat(lag.get()).isLessThan(Duration.ofSeconds(3));
      }
    }
  }

  @Search
  @ParameterizedTest(name = "restarts: {0}")
  @ValueSource(booleans = {false, true})
  void aSlowLogIsNotTakenForAWrongClock(boolean restarts) throws Exception {
    try (var group = start()) {
      group.member(1).submit(new Take()).get();
      IntStream.rangeClosed(1, 3)
          .forEach(n -> group.simulation().machine(n).forceTime(Duration.ofSeconds(3)));
      if (restarts) {
        group.restart(1);
      }
      assertRecentFor(Duration.ofMinutes(4), group);
      IntStream.rangeClosed(1, 3)
          .forEach(n -> group.simulation().machine(n).forceTime(Duration.ofMillis(1)));
      assertRecentFor(Duration.ofSeconds(20), group);
    }
  }

  /** Gives member 1 commands at an even pace. All must be answered, and see a recent time. */
  private static void assertRecentFor(Duration time, TestGroup<Replicated<Lease>> group)
      throws Exception {
    Duration pause = Duration.ofMillis(700);
    List<CompletableFuture<Duration>> lags = new ArrayList<>();
    for (long left = time.dividedBy(pause); left > 0; left--) {
      Instant called = group.simulation().machine(1).wallClock();
      lags.add(group.member(1).submit(new Take()).thenApply(at -> Duration.between(at, called)));
      group.simulation().runFor(pause);
    }
    assertThat(lags.get(0)).as("an answer while the commands keep coming").isDone();
    for (CompletableFuture<Duration> lag : lags) {
      group.await("an answer", lag::isDone);
      assertThat(lag.get()).isLessThan(Duration.ofSeconds(3));
    }
  }

  @Test
  void aClientsCommandWaitsForTheTimeAfterAnOutage() throws Exception {
    try (var group = start()) {
      Client<Lease> client = group.client(LEASE);
      client.submit(new Take()).get();
      int leader = group.leader().number();
      List<Integer> others = IntStream.rangeClosed(1, 3).filter(n -> n != leader).boxed().toList();
      others.forEach(group::kill);
      group.simulation().runFor(Duration.ofSeconds(20));
      Instant called = group.simulation().machine(leader).wallClock();
      CompletableFuture<Instant> seen = client.submit(new Take());
      group.simulation().runFor(Duration.ofSeconds(8));
      for (int member : others) {
        group.restart(member);
      }
      assertThat(seen.get()).isAfter(called.minusSeconds(3));
    }
  }
}
