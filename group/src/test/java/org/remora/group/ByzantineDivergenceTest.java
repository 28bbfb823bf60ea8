package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.tests.support.Search;

/** Whole members of a Byzantine group that differ, on simulated machines with real stores. */
class ByzantineDivergenceTest {
  private static final Value ADD = Value.of("add");
  private static final Value SLIP = Value.of("slip");

  private final List<Sum> machines = new ArrayList<>();

  /** {@link #SLIP} adds a number that is not replicated. */
  private static class Sum implements StateMachine {
    long local;
    long sum;
    int applied;

    @Override
    public Value apply(long index, Value command) {
      applied++;
      sum += command.equals(SLIP) ? local : 1;
      return Value.EMPTY;
    }

    @Override
    public Value query(Value question) {
      return snapshot();
    }

    @Override
    public Value snapshot() {
      return Value.ofWord(sum);
    }

    @Override
    public void restore(Value snapshot) {
      sum = snapshot.word();
    }
  }

  private static final class CheckedSum extends Sum implements CheckedMachine {}

  private TestGroup<Member> start(long seed, boolean checked) throws Exception {
    return TestGroup.of(
            3,
            () -> {
              machines.add(checked ? new CheckedSum() : new Sum());
              return machines.get(machines.size() - 1);
            })
        .seed(seed)
        .byzantine()
        .productionSizes()
        .set("byzantine.checkpoint-entries", 8)
        .start();
  }

  private static Path store(TestGroup<Member> group, int member) {
    return group.simulation().machine(member).disk().path("/data/member-" + member + "/replica");
  }

  private static void slip(TestGroup<Member> group) {
    for (int i = 0; i < 12; i++) {
      group.member(1).log().append(i == 0 ? SLIP : ADD);
      group.simulation().runFor(Duration.ofMillis(200));
    }
  }

  /** Passes the log's limit, and returns the sum that all members then have. */
  private static long goesOn(TestGroup<Member> group) throws Exception {
    for (int i = 0; i < 36; i++) {
      group.any().log().append(ADD).get();
    }
    Value sum = group.member(1).log().read(ADD).get();
    assertThat(group.member(2).log().read(ADD).get()).isEqualTo(sum);
    assertThat(group.member(3).log().read(ADD).get()).isEqualTo(sum);
    return sum.word();
  }

  @Test
  void theMinorityIsBarredUntilItFollows() throws Exception {
    try (TestGroup<Member> group = start(1, true)) {
      machines.get(2).local = 1000;
      slip(group);
      assertThat(group.member(3).failure().orElseThrow()).contains("[1, 2] agree", "--follow");
      group.stop(3);
      assertThatThrownBy(() -> group.restart(3)).hasMessageContaining("is barred");
      group.simulation().machine(3).run(() -> Divergence.follow(store(group, 3)));
      assertThat(group.restart(3).log().read(ADD).get().word()).isEqualTo(11);
      group.restartAll();
      assertThat(goesOn(group)).isEqualTo(47);
    }
  }

  @Test
  void plainMachinesThatAllDifferSaySoAndTakeOneState() throws Exception {
    try (TestGroup<Member> group = start(1, false)) {
      machines.get(1).local = 1000;
      machines.get(2).local = 2000;
      slip(group);
      for (int member = 1; member <= 3; member++) {
        assertThat(group.member(member).failure().orElseThrow()).contains("differs", "no majority");
        assertThat(group.member(member).log().summary().get().detail()).contains("differs");
        group.stop(member);
      }
      byte[] chosen =
          group
              .simulation()
              .machine(2)
              .run(() -> Files.readAllBytes(Divergence.savedState(store(group, 2))));
      for (int member = 1; member <= 3; member++) {
        Path store = store(group, member);
        group
            .simulation()
            .machine(member)
            .run(() -> Divergence.take(store, Files.write(store.resolveSibling("chosen"), chosen)));
      }
      group.restartAll();
      group.restartAll();
      assertThat(goesOn(group)).isEqualTo(machines.get(1).sum + 36);
    }
  }

  @Search
  @Test
  void stopsAndKillsUnderLoadLoseNothingAndTheLastStopLeavesNoReplay() throws Exception {
    for (int seed = 1; seed <= Integer.getInteger("remora.test.runs", 1); seed++) {
      Random random = new Random(seed);
      try (TestGroup<Member> group = start(seed, true)) {
        AtomicInteger answered = new AtomicInteger();
        for (int step = 0; step < 100; step++) {
          group.any().log().append(ADD).thenRun(answered::incrementAndGet);
          group.simulation().runFor(Duration.ofMillis(random.nextLong(3) * random.nextInt(100)));
          int member = 1 + random.nextInt(24);
          if (member <= 3) {
            if (random.nextBoolean()) {
              group.stop(member);
            }
            group.restart(member);
          }
        }
        long sum = goesOn(group);
        assertThat(sum - 36).as("seed %d", seed).isBetween((long) answered.get(), 100L);
        List.of(1, 2, 3).forEach(group::stop);
        machines.clear();
        group.restartAll();
        assertThat(machines)
            .as("seed %d", seed)
            .allMatch(each -> each.applied == 0 && each.sum == sum);
      }
    }
  }

  static final class One {
    long balance;
    long overdraft;

    record Book(long amount) implements Command<One, Long> {
      @Override
      public Long applyTo(One bank) {
        return bank.balance += bank.balance + amount < -bank.overdraft ? 0 : amount;
      }
    }
  }

  /** Has another initial value, a new field and a new command. */
  static final class Two {
    long balance;
    long overdraft = 1000;
    long bonuses;

    record Book(long amount) implements Command<Two, Long> {
      @Override
      public Long applyTo(Two bank) {
        return bank.balance += bank.balance + amount < -bank.overdraft ? 0 : amount;
      }
    }

    record Bonus() implements Command<Two, Long> {
      @Override
      public Long applyTo(Two bank) {
        return bank.balance += ++bank.bonuses;
      }
    }
  }

  @Test
  void anUpgradeExecutesNothingThatWasRefused() throws Exception {
    Service<Two> two = Service.of(Two::new, Two.Book.class, Two.Bonus.class).version(2);
    try (var group =
        TestGroup.of(3, Service.of(One::new, One.Book.class))
            .seed(1)
            .byzantine()
            .productionSizes()
            .set("byzantine.checkpoint-entries", 8)
            .start()) {
      assertThat(group.any().submit(new One.Book(-500)).get()).isZero();
      assertThatThrownBy(group.any().log().append(two.encode(new Two.Bonus()))::get)
          .hasCauseInstanceOf(CommandFailedException.class);
      for (int i = 0; i < 10; i++) {
        group.any().submit(new One.Book(10)).get();
      }
      for (int member = 1; member <= 3; member++) {
        assertThat(group.upgrade(member, two).submit(new Two.Book(1)).get())
            .isEqualTo(100 + member);
      }
    }
  }
}
