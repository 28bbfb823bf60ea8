package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

/** A state machine that wraps a typed service has all its abilities, or does not start. */
final class WrappedServiceTest {
  static final class Sum {
    long total;
  }

  record Add(long amount) implements Command<Sum, Long> {
    @Override
    public Long applyTo(Sum sum) {
      sum.total += amount;
      return sum.total;
    }
  }

  record AddLater(long amount) implements Command.InContext<Sum, Instant> {
    @Override
    public Instant applyTo(Sum sum, Context context) {
      context.schedule("later", context.now().plusSeconds(2), new Add(amount));
      return context.now();
    }
  }

  record Total() implements Query<Sum, Long> {
    @Override
    public Long answer(Sum sum) {
      return sum.total;
    }
  }

  private static final Service<Sum> PLAIN = Service.of(Sum::new, Add.class, Total.class);
  private static final Service<Sum> SECOND = PLAIN.version(2, sum -> sum.total *= 100);
  private static final Service<Sum> TIMED =
      Service.of(Sum::new, Add.class, AddLater.class, Total.class);

  private final AtomicInteger applied = new AtomicInteger();

  /** Forwards only the methods that have no default. */
  private static class Partial implements StateMachine {
    final StateMachine inner;

    Partial(StateMachine inner) {
      this.inner = inner;
    }

    @Override
    public Value apply(long index, Value command) {
      return inner.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      return inner.query(question);
    }

    @Override
    public Value snapshot() {
      return inner.snapshot();
    }

    @Override
    public void restore(Value snapshot) {
      inner.restore(snapshot);
    }
  }

  private StateMachine counting(StateMachine inner) {
    return (StateMachine)
        Proxy.newProxyInstance(
            StateMachine.class.getClassLoader(),
            new Class<?>[] {StateMachine.class},
            (proxy, method, arguments) -> {
              applied.addAndGet(method.getName().equals("apply") ? 1 : 0);
              try {
                return method.invoke(inner, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private static TestGroup<Member> start(boolean byzantine, Supplier<StateMachine> machines)
      throws Exception {
    TestGroup.Builder<Member> group = TestGroup.of(byzantine ? 4 : 3, machines).seed(1);
    return (byzantine ? group.byzantine() : group).start();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void timeAndTimersWorkThroughAWrapper(boolean byzantine) throws Exception {
    try (var group = start(byzantine, () -> counting(TIMED.machine()))) {
      Instant now = Replicated.of(group.any(), TIMED).submit(new AddLater(7)).get();
      assertThat(now).isAfter(Instant.parse("2000-01-01T00:00:00Z"));
      group.restartAll();
      group.simulation().runFor(Duration.ofSeconds(10));
      assertThat(Replicated.of(group.any(), TIMED).read(new Total()).get()).isEqualTo(7);
      assertThat(applied).hasPositiveValue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUpgradedMemberDoesNotMigrateAlone(boolean byzantine) throws Exception {
    var program = new Service<?>[] {PLAIN};
    try (var group = start(byzantine, () -> counting(program[0].machine()))) {
      Replicated.of(group.any(), PLAIN).submit(new Add(21)).get();
      program[0] = SECOND;
      List<Integer> numbers = byzantine ? List.of(1, 2, 3, 4) : List.of(1, 2, 3);
      for (int upgraded : numbers) {
        for (int number : numbers) {
          Service<Sum> service = number < upgraded ? SECOND : PLAIN;
          assertThat(Replicated.of(group.member(number), service).read(new Total()).get())
              .isEqualTo(21);
        }
        group.stop(upgraded);
        group.restart(upgraded);
      }
      Replicated<Sum> member = Replicated.of(group.any(), SECOND);
      member.upgraded().get();
      assertThat(member.read(new Total()).get()).isEqualTo(2100);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWrapperThatHidesAServiceIsRefused(boolean byzantine) {
    for (Service<Sum> service :
        List.of(
            PLAIN,
            SECOND,
            TIMED,
            PLAIN.withUndo(),
            PLAIN.withDecisions(sum -> new DecisionTable()))) {
      assertThatThrownBy(() -> start(byzantine, () -> new Partial(service.machine())).close())
          .hasMessageContainingAll("Partial wraps a state machine", "feature(Class)");
    }
  }

  /** Also hides the service from the member's question, so that it writes stores as 0.5 could. */
  private static StateMachine unnoticed() {
    return new Partial(PLAIN.machine()) {
      @Override
      public Value query(Value question) {
        return question.asText().startsWith("Remora:") ? Value.EMPTY : super.query(question);
      }
    };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHiddenServiceDoesNotStartEmptyWithoutItsWrapper(boolean isKilled) throws Exception {
    AtomicBoolean isHidden = new AtomicBoolean(true);
    try (var group =
        TestGroup.of(3, () -> isHidden.get() ? unnoticed() : PLAIN.machine())
            .seed(1)
            .byzantine()
            .productionSizes()
            .start()) {
      addSevenAtEach(group);
      group.simulation().runFor(Duration.ofSeconds(1));
      List.of(1, 2, 3).forEach(isKilled ? group::kill : group::stop);
      isHidden.set(false);
      for (int attempt = 1; attempt <= 2; attempt++) { // The first must leave no state behind.
        assertThatThrownBy(group::restartAll)
            .hasMessageContainingAll("a wrapper that hid the service", "OfflineBackup.write");
        List.of(1, 2, 3).forEach(group::stop);
      }
    }
  }

  private static void addSevenAtEach(TestGroup<Member> group) throws Exception {
    for (int number = 1; number <= 3; number++) {
      Replicated.of(group.member(number), PLAIN).submit(new Add(7)).get();
    }
    for (int number = 1; number <= 3; number++) {
      assertThat(Replicated.of(group.member(number), PLAIN).read(new Total()).get()).isEqualTo(21);
    }
  }

  @Integration
  @Test
  void theStoresOfAHiddenServiceMoveToANewGroup(@TempDir Path directory) throws Exception {
    Group file;
    try (var group =
        TestGroup.of(3, WrappedServiceTest::unnoticed)
            .byzantine()
            .directory(directory.resolve("stores"))
            .productionSizes()
            .start()) {
      addSevenAtEach(group);
      file = group.any().group();
    }
    assertThatThrownBy(() ->
            OfflineBackup.write(file, PLAIN.machine(), List.of(), OutputStream.nullOutputStream()))
        .hasMessageContaining("the backup would be empty");

    Path backup = directory.resolve("backup");
    try (OutputStream out = Files.newOutputStream(backup)) {
      var made = OfflineBackup.write(file, new Partial(PLAIN.machine()), List.of(), out);
      assertThat(made.unread()).isZero();
    }
    try (var group = TestGroup.of(3, PLAIN).seed(1).byzantine().restoreFrom(backup).start()) {
      assertThat(group.any().read(new Total()).get()).isEqualTo(21);
    }
  }

  @Test
  void aWrapperThatForwardsTheFeaturesMustForwardTheSender() {
    Supplier<StateMachine> machines =
        () ->
            new Partial(PLAIN.machine()) {
              @Override
              public <T> Optional<T> feature(Class<T> kind) {
                return inner.feature(kind);
              }
            };
    assertThatThrownBy(() -> start(true, machines).close())
        .hasMessageContainingAll("apply(Origin, long, Value)", "capture()", "restore(Iterator)")
        .hasMessageNotContaining("feature(");
  }
}
