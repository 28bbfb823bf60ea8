package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** With the defaults, a command that fails leaves nothing behind. */
class UndoTest {
  static final class Bank {
    final Map<String, Long> balances = new TreeMap<>(Map.of("ann", 100L, "bob", 100L));
    final Map<String, Queue<String>> queues = new TreeMap<>();
    final List<String> notes = new ArrayList<>();
  }

  static final class Overdrawn extends RuntimeException {
    private static final long serialVersionUID = 1;

    Overdrawn() {}
  }

  record Transfer(String from, String to, long amount) implements Command<Bank, Long> {
    @Override
    public Long applyTo(Bank bank) {
      if (bank.balances.get(from) < amount) {
        throw new Overdrawn();
      }
      bank.balances.merge(from, -amount, Long::sum);
      bank.balances.put(to, bank.balances.get(to) + amount);
      return bank.balances.get(from);
    }
  }

  /** Uses each answer of its context. */
  record Note(String key, boolean fails) implements Command.InContext<Bank, String> {
    @Override
    public String applyTo(Bank bank, Context context) {
      String note =
          List.of(
                  context.now(),
                  context.newId(),
                  context.random().nextInt(),
                  context.position(),
                  context.version(),
                  context.origin(),
                  context.cancel(key),
                  context.emit(key))
              .toString();
      context.schedule(key, context.now().plusSeconds(60), new Transfer("ann", key, 1));
      bank.notes.add(note);
      if (fails) {
        throw new Overdrawn();
      }
      return note;
    }
  }

  record Reserve(int seats) implements Command<Bank, Integer> {
    @Override
    public Integer applyTo(Bank bank) {
      bank.notes.add("reserved");
      return new ArrayList<String>(seats).size();
    }
  }

  record Enqueue(String job) implements Command<Bank, Boolean> {
    @Override
    public Boolean applyTo(Bank bank) {
      return bank.queues
          .computeIfAbsent(
              "mail", _ -> new PriorityQueue<>(Comparator.comparingInt(String::length)))
          .add(job);
    }
  }

  record Open(int accounts, String padding) implements Command<Bank, Integer> {
    @Override
    public Integer applyTo(Bank bank) {
      IntStream.range(0, accounts)
          .forEach(n -> bank.balances.putIfAbsent("account number " + n, 0L));
      return padding.length();
    }
  }

  record Show() implements Query<Bank, String> {
    @Override
    public String answer(Bank bank) {
      return "%s %s %s %s"
          .formatted(bank.balances.get("ann"), bank.balances.get("bob"), bank.queues, bank.notes);
    }
  }

  private static final Service<Bank> BANK =
      Service.of(
              Bank::new,
              Transfer.class,
              Note.class,
              Reserve.class,
              Enqueue.class,
              Open.class,
              Show.class)
          .withRefusal(Overdrawn.class)
          .withEvents(String.class);

  private static TestGroup<Replicated<Bank>> start(Service<Bank> service, boolean byzantine)
      throws Exception {
    var builder = TestGroup.of(3, service).seed(Seeds.SEED).productionSizes();
    return (byzantine ? builder.byzantine() : builder).withoutReplay().start();
  }

  private static void assertAtEach(TestGroup<Replicated<Bank>> group, String shown) {
    for (int number = 1; number <= 3; number++) {
      assertThat(group.member(number).read(new Show()).join()).isEqualTo(shown);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachKindOfFailureIsUndone(boolean byzantine) throws Exception {
    try (var group = start(BANK, byzantine)) {
      Replicated<Bank> bank = group.member(1);
      bank.submit(new Transfer("ann", "bob", 10)).join();
      String notes =
          List.of(
                  bank.submit(new Note("eve", false)).join(),
                  bank.submit(new Note("eve", false)).join())
              .toString();

      assertThatThrownBy(bank.submit(new Transfer("ann", "bbo", 30))::join)
          .hasMessageContaining("NullPointerException");
      assertThatThrownBy(bank.submit(new Note("bob", true))::join)
          .hasCauseInstanceOf(Overdrawn.class);
      assertThatThrownBy(bank.submit(new Reserve(Integer.MAX_VALUE))::join)
          .hasMessageContaining("OutOfMemoryError");
      assertThatThrownBy(bank.submit(new Enqueue("job"))::join).hasMessageContaining("Bank.queues");
      group.advance(Duration.ofSeconds(61)); // The timer's transfer to eve fails half way.

      assertAtEach(group, "90 110 {} " + notes);
      assertThat(bank.lastEvent().join()).isEqualTo(2);
      group.restartAll();
      assertAtEach(group, "90 110 {} " + notes);
    }
  }

  @Test
  void aCommandThatThrowsFirstCostsNoRestore() throws Exception {
    AtomicInteger restores = new AtomicInteger();
    try (var group = start(BANK.afterRestore(_ -> restores.incrementAndGet()), false)) {
      group.any().submit(new Transfer("ann", "bob", 1)).join();
      assertAtEach(group, "99 101 {} []");
      restores.set(0);

      assertThatThrownBy(group.any().submit(new Transfer("ann", "bob", 500))::join)
          .hasCauseInstanceOf(Overdrawn.class);
      assertThatThrownBy(group.any().submit(new Transfer("eve", "bob", 1))::join)
          .hasMessageContaining("NullPointerException");
      assertAtEach(group, "99 101 {} []");
      assertThat(restores).hasValue(0);

      assertThatThrownBy(group.any().submit(new Transfer("ann", "eve", 1))::join)
          .hasMessageContaining("NullPointerException");
      assertAtEach(group, "99 101 {} []");
      assertThat(restores).hasValue(3);
    }
  }

  /**
   * 60,000 accounts are a large state. The members restart at different moments, so they undo from
   * different bases.
   */
  @Search
  @ParameterizedTest
  @CsvSource({"false, 0", "false, 60000", "true, 60000"})
  void failuresAreUndoneAtAnySizeBetweenSnapshotsAndRestarts(boolean byzantine, int accounts)
      throws Exception {
    try (var group = start(BANK, byzantine)) {
      group.any().submit(new Open(accounts, "")).join();
      long ann = 100;
      int round = 0;
      for (int commands : new int[] {0, 150, 10, 0}) { // 150 do not fit on the heap.
        for (int i = 0; i < commands; i++) {
          group.member(1).submit(new Open(0, "x".repeat(60_000))).join();
        }
        assertThat(group.member(1).submit(new Transfer("ann", "bob", 1)).join()).isEqualTo(--ann);
        assertThatThrownBy(group.member(1).submit(new Transfer("ann", "bbo", 30))::join)
            .hasMessageContaining("NullPointerException");
        assertAtEach(group, ann + " " + (200 - ann) + " {} []");
        group.restart(2 + round++ % 2);
      }
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSenderThatKeepsFailingHalfWayWaitsAndTheOthersDoNot(boolean isClient) throws Exception {
    try (var group = start(BANK, false);
        var client = group.client(BANK)) {
      group.any().submit(new Open(20_000, "")).join();
      ServiceAccess<Bank> careless = isClient ? client : group.member(1);
      AtomicInteger failures = new AtomicInteger();
      keepFailing(careless, failures);
      for (int i = 0; i < 50; i++) {
        group.member(1).submit(new Transfer("ann", "bob", 1)).join();
        group.simulation().runFor(Duration.ofMillis(20));
      }
      assertThat(failures).hasValueBetween(2, 10);
      failures.set(Integer.MIN_VALUE);
      assertAtEach(group, "50 150 {} []");
    }
  }

  private static void keepFailing(ServiceAccess<Bank> bank, AtomicInteger failures) {
    var _ =
        bank.submit(new Transfer("ann", "bbo", 1))
            .whenComplete((_, _) -> {
              if (failures.incrementAndGet() > 0) {
                keepFailing(bank, failures);
              }
            });
  }

  static final class Counter {
    static long lastId;
    static boolean isVerbose;
    transient long cached;
  }

  record Next() implements Command<Counter, Long> {
    @Override
    public Long applyTo(Counter counter) {
      return ++Counter.lastId;
    }
  }

  record Peek() implements Command<Counter, Boolean> {
    @Override
    public Boolean applyTo(Counter counter) {
      return Counter.isVerbose;
    }
  }

  @Test
  void aFieldThatARestartWouldLoseIsRefusedByName() {
    assertThatThrownBy(Service.of(Counter::new, Peek.class)::machine)
        .hasMessageContaining("Counter.cached is transient");
    assertThatThrownBy(Service.of(Counter::new, Next.class).afterRestore(_ -> {})::machine)
        .hasMessageContaining("Counter.lastId is static");
    assertThat(Service.of(Counter::new, Peek.class).afterRestore(_ -> {}).machine()).isNotNull();
  }
}
