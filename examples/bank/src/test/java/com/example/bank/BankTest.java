package com.example.bank;

import static org.junit.jupiter.api.Assertions.*;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.*;

/** Rehearses the upgrade on both logs, in simulated time. -Dseed=N gives another run. */
class BankTest {
  static final long SEED = Long.getLong("seed", 1);
  static final int FUNDS = 1_000_000;

  /** A command of the load. Its key is its kind and its reference. */
  record Sent(int member, String key, String line, CompletableFuture<?> answer) {}

  final Random random = new Random(SEED);
  final Map<Integer, Teller<?>> tellers = new TreeMap<>();
  final List<Sent> sent = new ArrayList<>();
  TestGroup<Replicated<Bank1>> group;

  void start(String log) throws Exception {
    var builder = TestGroup.of(3, Bank1.SERVICE).seed(SEED);
    group = (log.equals("byzantine") ? builder.byzantine() : builder).start();
    for (int n = 1; n <= 3; n++) tellers.put(n, new Teller<>(group.member(n), Bank1::parse));
  }

  @AfterEach
  void compareTheMembersAndTheirReplays() {
    group.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void upgradesUnderLoadWithAKillInBetween(String log) throws Exception {
    start(log);
    ask(1, "open ann " + FUNDS);
    ask(2, "open bob 0");
    load();
    upgrade(1);
    load();

    int leader = group.leader().number();
    send();
    group.kill(leader);
    var parser = tellers.remove(leader).parser();
    load();
    tellers.put(leader, new Teller<>(group.restart(leader), parser));
    load();

    upgrade(2);
    load();
    assertEquals(1, group.member(2).version());
    Replicated<Bank2> last = upgrade(3);
    loadUntil("version 2", () -> last.version() == 2);
    load();
    group.await("all answers", () -> sent.stream().allMatch(s -> s.answer.isDone()));
    group.advance(Duration.ofMinutes(2));

    // All members have restarted, so only a rebuilt index knows the early references.
    var transfers = sent.stream().filter(s -> s.key.startsWith("transfer")).toList();
    for (Sent transfer : transfers) ask(3, transfer.line);

    Map<String, Entry> ledger = new HashMap<>();
    for (Entry entry : last.read(new Bank2.Ledger(0)).get()) {
      assertNull(ledger.put(entry.kind() + " " + entry.reference(), entry), "booked twice");
    }
    for (Sent s : sent) {
      if (s.answer.isCompletedExceptionally()) failure(ClosedReplicaException.class, s.answer);
      else assertEquals(s.answer.get(), ledger.get(s.key).id(), s.line);
      if (s.key.startsWith("hold")) {
        String expiry = s.key.replace("hold", "expire");
        assertEquals(ledger.containsKey(s.key), ledger.containsKey(expiry), expiry);
      }
    }
    for (int n = 1; n <= 3; n++) {
      assertEquals(FUNDS - 7 * transfers.size() + ", held 0", ask(n, "balance ann"));
      assertEquals(7 * transfers.size() + ", held 0", ask(n, "balance bob"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void theNewRulesBeginAtTheSwitch(String log) throws Exception {
    start(log);
    ask(1, "open ann 500");
    ask(1, "open bob 0");
    UUID hold = group.any().submit(new Bank1.Hold("hotel", "ann", 500, 3600)).get();

    Replicated<Bank2> member = upgrade(1);
    failure(UpgradePendingException.class, member.submit(new Bank2.Capture(hold, "bob")));
    member.submit(new Bank2.Transfer("a", "ann", "bob", 150)).get(); // the bug spends held money
    var tooMuch = new Bank2.Transfer("b", "bob", "ann", 251);
    assertEquals(101, failure(NoFunds.class, member.submit(tooMuch)).missing);

    upgrade(2).awaitReady(Duration.ofMinutes(1));
    upgrade(3).upgraded().get();
    assertEquals(1, failure(NoFunds.class, member.submit(tooMuch)).missing); // the overdraft
    failure(NoFunds.class, member.submit(new Bank2.Transfer("c", "ann", "bob", 1))); // mended
    member.submit(new Bank2.Capture(hold, "bob")).get();
    group.advance(Duration.ofHours(2)); // a captured hold does not expire
    assertEquals("-150, held 0", ask(2, "balance ann"));
    assertEquals("650, held 0", ask(3, "balance bob"));
  }

  Replicated<Bank2> upgrade(int n) throws Exception {
    Replicated<Bank2> member = group.upgrade(n, Bank2.SERVICE);
    tellers.put(n, new Teller<>(member, Bank2::parse));
    return member;
  }

  /** Runs the load until each running member has answered 20 more commands. */
  void load() throws InterruptedException {
    int from = sent.size();
    loadUntil("answers of all members", () -> tellers.keySet().stream().allMatch(n ->
        sent.stream().skip(from).filter(s -> s.member == n && s.answer.isDone()).count() >= 20));
  }

  void loadUntil(String what, BooleanSupplier condition) throws InterruptedException {
    group.await(what, () -> {
      send();
      return condition.getAsBoolean();
    });
  }

  /** Keeps 4 commands unanswered at each member. Some holds expire at once, some after the switch. */
  void send() {
    tellers.forEach((n, teller) -> {
      long open = sent.stream().filter(s -> s.member == n && !s.answer.isDone()).count();
      for (; open < 4; open++) {
        boolean hold = random.nextBoolean();
        String key = (hold ? "hold r" : "transfer r") + sent.size();
        String line = key + (hold ? " ann 5 " + List.of(0, 1, 60).get(random.nextInt(3)) : " ann bob 7");
        sent.add(new Sent(n, key, line, teller.ask(line)));
      }
    });
  }

  Object ask(int n, String line) throws Exception {
    return tellers.get(n).ask(line).get();
  }

  static <E> E failure(Class<E> type, Future<?> answer) {
    return assertInstanceOf(type, assertThrows(ExecutionException.class, answer::get).getCause());
  }
}
