package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CommandFailedException;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/** Agreed time, random numbers, ids and timers, on both logs. */
@ParameterizedClass(name = "byzantine: {0}")
@ValueSource(booleans = {false, true})
class ContextTest {
  private static final Service<Alarms> ALARMS =
      Service.of(Alarms::new, Draw.class, Arm.class, Disarm.class, Ring.class, Rung.class);

  @Parameter boolean byzantine;

  private <S> TestGroup<Replicated<S>> start(Service<S> service) throws Exception {
    return Tills.seeded(TestGroup.of(3, service), byzantine).start();
  }

  static final class Alarms {
    final List<String> rung = new ArrayList<>();
  }

  record Drawn(Instant now, long random, UUID id, UUID other, long position) {}

  record Draw() implements Command.InContext<Alarms, Drawn> {
    @Override
    public Drawn applyTo(Alarms alarms, Context c) {
      return new Drawn(c.now(), c.random().nextLong(), c.newId(), c.newId(), c.position());
    }
  }

  /** Throws after it has set the timer, if the time is negative. */
  record Arm(String key, long seconds, int times) implements Command.InContext<Alarms, Void> {
    @Override
    public Void applyTo(Alarms alarms, Context c) {
      Instant due = c.now().plusSeconds(seconds);
      c.schedule(key, due, new Ring(this, due));
      if (seconds < 0) {
        throw new IllegalArgumentException("in the past");
      }
      return null;
    }
  }

  record Disarm(String key) implements Command.InContext<Alarms, Boolean> {
    @Override
    public Boolean applyTo(Alarms alarms, Context c) {
      return c.cancel(key);
    }
  }

  record Ring(Arm arm, Instant due) implements Command.InContext<Alarms, Void> {
    @Override
    public Void applyTo(Alarms alarms, Context c) {
      if (arm.times == 0) {
        throw new AssertionError("a bug");
      }
      alarms.rung.add(c.now().isBefore(due) ? "early" : arm.key);
      return arm.times > 1 ? new Arm(arm.key, arm.seconds, arm.times - 1).applyTo(alarms, c) : null;
    }
  }

  record Rung() implements Query<Alarms, List<String>> {
    @Override
    public List<String> answer(Alarms alarms) {
      return alarms.rung;
    }
  }

  @Search
  @Test
  void commandsOfOneEntryGetDifferentValues() throws Exception {
    try (var group = start(ALARMS)) {
      var sent = Stream.generate(() -> group.any().submit(new Draw())).limit(60).toList();
      List<Drawn> drawn =
          sent.stream()
              .map(CompletableFuture::join)
              .sorted(Comparator.comparingLong(Drawn::position))
              .toList();
      assertThat(
              drawn.stream()
                  .flatMap(each -> Stream.of(each.random, each.id, each.other, each.position)))
          .doesNotHaveDuplicates();
      assertThat(drawn).extracting(Drawn::now).isSorted();
      assertThat(drawn).allMatch(each -> each.id.version() == 4 && each.id.variant() == 2);
    }
  }

  @Search
  @Test
  void oneWrongClockNeitherMovesNorStopsTheTime() throws Exception {
    try (var group = start(ALARMS)) {
      for (int days : List.of(400, -400)) {
        group.simulation().machine(1).clockError(Duration.ofDays(days));
        group.simulation().runFor(Duration.ofSeconds(10));
        assertRecent(group);
      }
    }
  }

  @Search
  @Test
  void aCommandThatWaitsThroughAnOutageSeesTheTimeOfItsCall() throws Exception {
    try (var group = start(ALARMS)) {
      group.member(1).submit(new Draw()).get();
      group.kill(2);
      group.kill(3);
      group.simulation().runFor(Duration.ofSeconds(20));
      Instant called = group.simulation().machine(1).wallClock();
      CompletableFuture<Drawn> waiting = group.member(1).submit(new Draw());
      group.simulation().runFor(Duration.ofSeconds(8));
      group.restart(2);
      group.restart(3);

      assertThat(waiting.get().now).isAfter(called.minusSeconds(2));
    }
  }

  @Search
  @Test
  void commandsGoOnAfterMostClocksWereSetBack() throws Exception {
    try (var group = start(ALARMS)) {
      Instant before = group.member(1).submit(new Draw()).get().now;
      group.simulation().machine(2).clockError(Duration.ofDays(-1));
      group.simulation().machine(3).clockError(Duration.ofDays(-1));
      group.simulation().runFor(Duration.ofSeconds(4));

      CompletableFuture<Drawn> held = group.member(1).submit(new Draw());
      group.simulation().runFor(Duration.ofSeconds(7));

      assertThat(held).isCompletedWithValueMatching(drawn -> !drawn.now.isBefore(before));
    }
  }

  private static void assertRecent(TestGroup<Replicated<Alarms>> group) throws Exception {
    Instant agreed = group.member(1).submit(new Draw()).get().now;
    Instant real = group.simulation().machine(2).wallClock();
    assertThat(agreed).isBetween(real.minusSeconds(2), real);
  }

  @Search
  @Test
  void aWrongClockDoesNotSetTheFirstTimeInAnUpgrade() throws Exception {
    try (var group = start(Service.of(Alarms::new, Rung.class))) {
      group.simulation().machine(3).clockError(Duration.ofDays(400));
      group.simulation().runFor(Duration.ofSeconds(35));
      assertRecent(group.upgradeAll(ALARMS.version(2)));
    }
  }

  @Test
  void timersFireOnceInOrderOverRestartsAndLeaders() throws Exception {
    try (var group = start(ALARMS)) {
      for (Arm arm :
          List.of(
              new Arm("b", 1000, 1),
              new Arm("b", 20, 1),
              new Arm("a\ud83d", 10, 1),
              new Arm("fails", 5, 0),
              new Arm("off", 15, 1),
              new Arm("c", 7200, 1))) {
        group.any().submit(arm).get();
      }
      assertThat(group.any().submit(new Disarm("off")).get()).isTrue();
      assertThat(group.any().submit(new Disarm("off")).get()).isFalse();
      assertThatThrownBy(group.any().submit(new Arm("c", -1, 1))::get)
          .hasCauseInstanceOf(CommandFailedException.class);
      group.restartAll();
      group.kill(group.leader().number());
      group.simulation().runFor(Duration.ofSeconds(25));
      assertThat(group.any().read(new Rung()).get()).containsExactly("a\ud83d", "b");

      List.of(1, 2, 3).forEach(group::kill);
      group.simulation().runFor(Duration.ofHours(3));
      group.restartAll();
      assertRecent(group);
      assertThat(group.any().read(new Rung()).get()).containsExactly("a\ud83d", "b", "c");
    }
  }

  @Test
  void aCommandGetsARecentTimeInAQuietGroup() throws Exception {
    try (var group = start(ALARMS.withClockPeriod(Duration.ofHours(1)))) {
      group.simulation().runFor(Duration.ofSeconds(5));
      long applied = group.member(1).log().summary().get().applied();
      group.simulation().runFor(Duration.ofSeconds(20));
      assertThat(group.member(1).log().summary().get().applied()).isEqualTo(applied);
      assertRecent(group);
    }
  }

  @Search
  @Test
  @Slow
  void theTicksOfAnIdleGroupCauseNoSnapshot() throws Exception {
    var ticking = ALARMS.withClockPeriod(Duration.ofSeconds(1));
    try (var group = Tills.seeded(TestGroup.of(3, ticking), byzantine).productionSizes().start()) {
      group.any().submit(new Draw()).get();
      group.simulation().runFor(Duration.ofSeconds(6));
      List<String> files = new ArrayList<>();
      group.simulation().machine(1).onDisk((operation, path) -> files.add(path.toString()));
      group.simulation().runFor(Duration.ofSeconds(10));
      assertThat(files).isNotEmpty().noneMatch(file -> file.contains("snapshot"));
    }
  }

  @Test
  void aTestAdvancesFromTimerToTimer() throws Exception {
    try (var group = start(ALARMS.withClockPeriod(Duration.ofHours(1)))) {
      group.any().submit(new Arm("daily", 86_400, 100)).get();
      group.advance(Duration.ofMinutes(1));
      assertThat(group.any().read(new Rung()).get()).isEmpty();
      group.advance(Duration.ofDays(7));
      assertThat(group.any().read(new Rung()).get()).isEqualTo(Collections.nCopies(7, "daily"));
    }
  }

  @Search
  @Test
  @Slow
  void aMigrationSetsMoreTimersThanOneReportFires() throws Exception {
    try (var group = start(Service.of(Alarms::new, Rung.class))) {
      group.upgradeAll(
          ALARMS.version(
              2,
              (alarms, c) ->
                  IntStream.range(0, 1100)
                      .forEach(i -> new Arm("k" + i, 60, 1).applyTo(alarms, c))));
      group.advance(Duration.ofSeconds(50));
      assertThat(group.any().read(new Rung()).get()).isEmpty();
      group.advance(Duration.ofSeconds(10));
      assertThat(group.any().read(new Rung()).get()).hasSize(1100).doesNotHaveDuplicates();
    }
  }

  @Search
  @Test
  void aBackupBringsItsStateAndTimersOnce(@TempDir Path directory) throws Exception {
    Path backup = directory.resolve("backup");
    long position;
    try (var group = start(ALARMS)) {
      // Together they need several parts.
      for (String key : List.of("a", "b", "c")) {
        group.any().submit(new Arm(key.repeat(20_000), 3600, 1)).get();
      }
      position = group.any().submit(new Draw()).get().position;
      group.any().backup(backup);
    }
    Service<Alarms> next = ALARMS.version(2, alarms -> alarms.rung.add("migrated"));
    try (var group = Tills.seeded(TestGroup.of(3, next), byzantine).restoreFrom(backup).start()) {
      assertThat(group.any().submit(new Draw()).get().position).isGreaterThan(position);
      Files.delete(backup);
      group.restartAll();
      group.advance(Duration.ofHours(2));
      assertThat(group.any().read(new Rung()).get()).hasSize(4).startsWith("migrated");
    }
  }
}
