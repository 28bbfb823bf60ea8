package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.Backups;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.log.internal.PausingMachine;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Both logs with a state machine that pauses for each capture and restore, in simulated time. */
@OneThread
@Slow
class PausesTest {
  private TestGroup<Member> group;
  private Supplier<Duration> length = () -> Duration.ZERO;
  private final List<Counter> machines = new ArrayList<>();
  private final Set<Long> results = new HashSet<>();
  private final List<String> faults = new ArrayList<>();
  private long highest;

  /** The command at which the first run of member 2 fails. */
  private long breaksAt;

  /** How often a log has called a machine during its pause, which would block the event loop. */
  private int blocked;

  /** Counts its commands. */
  private final class Counter implements CheckedMachine, PausingMachine {
    private Archive archive = Archive.NONE;
    private Runnable ended = () -> {};
    private long count;
    private int begun;
    private int over;
    private boolean wantsComparison;

    Counter() {
      machines.add(this);
    }

    private void pause() {
      int number = ++begun;
      Duration time = length.get();
      archive.offload(() -> group.simulation().spend(time));
      archive.offload(() -> {
        over = Math.max(over, number);
        ended.run();
      });
    }

    @Override
    public void awaitPause() {
      blocked += isPaused() ? 1 : 0;
      over = begun;
    }

    @Override
    public Value apply(long index, Value command) {
      awaitPause();
      if (breaksAt == count + 1 && machines.indexOf(this) == 1) {
        throw new OutOfMemoryError("on purpose");
      }
      wantsComparison |= command.length() == 1;
      return Value.ofWord(++count);
    }

    @Override
    public boolean takeSnapshotRequest() {
      boolean was = wantsComparison;
      wantsComparison = false;
      return was;
    }

    @Override
    public Value query(Value question) {
      awaitPause();
      return snapshot();
    }

    @Override
    public Value snapshot() {
      return Value.ofWord(count);
    }

    @Override
    public Iterator<Value> capture() {
      pause();
      return List.of(snapshot().slice(0, 3), snapshot().slice(3, 5)).iterator();
    }

    @Override
    public void restore(Value snapshot) {
      count = snapshot.word();
    }

    @Override
    public void restoreSoon(Iterator<Value> parts) {
      restore(parts);
      pause();
    }

    @Override
    public void allowPauses(Archive store, Runnable afterJob) {
      archive = store;
      ended = afterJob;
    }

    @Override
    public boolean isPaused() {
      return over < begun;
    }

    @Override
    public long pausedBytes() {
      return 100_000_000;
    }
  }

  private TestGroup<Member> start(boolean byzantine, boolean small, long seed) throws Exception {
    var builder = TestGroup.of(3, Counter::new).seed(seed);
    builder = byzantine ? builder.byzantine() : builder;
    group = (small ? builder : builder.productionSizes()).build();
    for (int member = 1; member <= 3; member++) {
      group.restart(member);
    }
    group.member(1).log().append(Value.EMPTY).get();
    runFor(1000);
    return group;
  }

  private void runFor(long millis) {
    group.simulation().runFor(Duration.ofMillis(millis));
  }

  /** Gives a command and a read, and checks both answers against all earlier ones. */
  private CompletableFuture<?> work(int member, int bytes) {
    long before = highest;
    var log = group.member(member).log();
    return CompletableFuture.allOf(
        log.append(Value.of(new byte[bytes]))
            .thenAccept(result -> {
              check(result.word() > before && results.add(result.word()), "command", result);
            }),
        log.read(Value.EMPTY).thenAccept(result -> check(result.word() >= before, "read", result)));
  }

  private void check(boolean holds, String what, Value result) {
    highest = Math.max(highest, result.word());
    if (!holds) {
      faults.add(what + " with the result " + result.word());
    }
  }

  private long term() throws Exception {
    return group.member(2).log().summary().get().term();
  }

  private CompletableFuture<?> capture(int member) {
    return group.member(member).log().feature(Backups.class).orElseThrow().capture();
  }

  @Search
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void onTheCrashLogOnlyTheCallersOfThePausedMemberWait(int member) throws Exception {
    try (var started = start(false, false, Seeds.SEED)) {
      long term = term();
      length = () -> Duration.ofSeconds(20);
      capture(member).get();
      CompletableFuture<?> held = work(member, 0);
      CompletableFuture<Value> stale = started.member(member).log().readStale(Value.EMPTY);
      length = () -> Duration.ZERO;
      // More entries than the ring has, and more bytes than a backlog keeps on the heap.
      for (int i = 0; i < 1200; i++) {
        started.await("an answer", work(3, 10_000)::isDone);
      }
      var late = started.member(member).log().read(Value.EMPTY);
      assertThat(held).isNotDone();
      assertThat(stale).isNotDone();
      assertThat(started.member(member).log().summary().get().health().serves()).isTrue();

      runFor(20_000);
      assertThat(held).isCompleted();
      assertThat(stale).isCompleted();
      assertThat(late).isCompletedWithValue(Value.ofWord(1202));
      assertThat(machines).extracting(machine -> machine.count).containsOnly(1202L);
      assertThat(term()).isEqualTo(term);
      assertThat(blocked).isZero();
      assertThat(faults).isEmpty();
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(strings = {"stop", "failing stop", "snapshot", "change"})
  void aBacklogIsAppliedOnceWhateverEndsIt(String end) throws Exception {
    try (var started = start(false, end.equals("snapshot"), Seeds.SEED)) {
      length = () -> Duration.ofSeconds(20);
      capture(2).get();
      length = () -> Duration.ZERO;
      int commands = end.equals("snapshot") ? 300 : 20;
      for (int i = 0; i < commands; i++) {
        started.await("an answer", work(1, 0)::isDone);
        if (i == 10 && end.equals("snapshot")) {
          started.isolate(2);
        }
      }
      switch (end) {
        case "stop", "failing stop" -> {
          breaksAt = end.equals("stop") ? 0 : 10;
          started.stop(2);
          started.restart(2);
        }
        case "change" -> removeThird();
        default -> started.heal();
      }
      runFor(25_000);
      var read = started.member(2).log().read(Value.EMPTY);
      runFor(1000);
      assertThat(read).isCompletedWithValue(Value.ofWord(commands + 1));
    }
  }

  private void removeThird() throws Exception {
    var members = group.member(1).log().feature(Reconfigurable.class).orElseThrow();
    members.change(new Configuration.Change(Configuration.Change.Kind.REMOVE_REPLICA, 3)).get();
    assertThat(members.members().get().replicas().size()).isEqualTo(2);
  }

  @Test
  void aLeaderHoldsAChangeOfMembersBackUntilItsPauseEnds() throws Exception {
    try (var started = start(false, false, Seeds.SEED)) {
      length = () -> Duration.ofSeconds(2);
      capture(1).get();
      removeThird();
      assertThat(started.member(1).failure()).isEmpty();
      assertThat(blocked).isZero();
    }
  }

  @Search
  @Test
  void theMembersOfACrashLogTakeTheirSnapshotsInTurns() throws Exception {
    try (var started = start(false, false, Seeds.SEED)) {
      length = () -> Duration.ofSeconds(8);
      List<Integer> before = machines.stream().map(machine -> machine.begun).toList();
      // A snapshot is due after 64 MiB of entries.
      for (int i = 0; i < 1150; i++) {
        var _ = work(3, 60_000);
        runFor(2);
        assertThat(machines).filteredOn(Counter::isPaused).hasSizeLessThan(2);
      }
      for (int i = 0; i < 400; i++) {
        runFor(100);
        assertThat(machines).filteredOn(Counter::isPaused).hasSizeLessThan(2);
      }
      for (int i = 0; i < 3; i++) {
        assertThat(machines.get(i).begun).isEqualTo(before.get(i) + 1);
        assertThat(started.member(i + 1).failure()).isEmpty();
      }
    }
  }

  @Test
  void theByzantineLeaderStaysAlthoughItsPausesAreTheLongest() throws Exception {
    try (var started = start(true, true, Seeds.SEED)) {
      long term = term();
      Random random = new Random(Seeds.SEED);
      length = () -> Duration.ofMillis(2000 + random.nextInt(2000));
      int before = machines.get(0).begun;
      while (machines.get(0).begun < before + 4) {
        var answered = CompletableFuture.allOf(work(1, 0), work(2, 0), work(3, 0));
        assertThat(started.member(1).log().summary().get().health().serves()).isTrue();
        started.await("the answers", answered::isDone);
      }
      assertThat(term()).isEqualTo(term);
      assertThat(blocked).isZero();
      assertThat(faults).isEmpty();
    }
  }

  static Stream<Arguments> runs() {
    return Site.seeds()
        .boxed()
        .flatMap(s -> Stream.of(Arguments.of(false, s), Arguments.of(true, s)));
  }

  @Search
  @ParameterizedTest
  @MethodSource("runs")
  void faultsDuringPausesLoseAndRepeatNothing(boolean byzantine, long seed) throws Exception {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    try (var started = start(byzantine, true, seed)) {
      length = () -> Duration.ofMillis(random.nextInt(300));
      int sent = 1;
      for (int round = 0; round < 5; round++) {
        int victim = 1 + random.nextInt(3);
        int fault = random.nextInt(6);
        boolean isDown = false;
        for (int i = 0, at = random.nextInt(20); i < 40; i++) {
          int member = 1 + random.nextInt(3);
          if (member != victim || !isDown) {
            var _ = work(member, random.nextInt(10));
            sent++;
          }
          runFor(random.nextInt(30));
          if (i == at) {
            isDown = fault < 3;
            switch (fault) {
              case 0 -> started.kill(victim);
              case 1 -> started.stop(victim);
              case 2 -> started.simulation().machine(victim).powerCut();
              case 3 -> started.isolate(victim);
              case 4 -> capture(victim);
              default -> started.restartAll();
            }
          }
        }
        started.heal();
        if (isDown) {
          started.restart(victim);
        }
      }
      for (int member = 1; member <= 3; member++) {
        CompletableFuture<?> last = work(member, 0);
        started.await("the last answers", last::isDone);
        assertThat(last).isCompleted();
        assertThat(started.member(member).failure()).isEmpty();
      }
      assertThat(highest).isLessThanOrEqualTo(sent + 3);
      assertThat(faults).isEmpty();
    }
  }
}
