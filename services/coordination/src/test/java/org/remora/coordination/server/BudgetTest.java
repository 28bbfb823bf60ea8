package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.remora.coordination.server.Budget.Account;
import org.remora.memory.platform.PortBudget;

/** Which connections wait, and which are evicted. */
class BudgetTest {
  private static final int MB = 1 << 20;
  private static final long SECOND = 1_000_000_000L;

  private long now;
  private final Budget budget = new Budget(new PortBudget(6), 9 * MB, MB, () -> now);
  private final List<String> evicted = new ArrayList<>();

  @AfterEach
  void close() {
    budget.port.close();
  }

  /** The first letter of the name is the host. */
  private Account connect(String name) {
    Account account = budget.new Account(name.charAt(0), 0, why -> evicted.add(name));
    account.open();
    return account;
  }

  private Account session(String name) {
    Account account = connect(name);
    account.arrived(0);
    return account;
  }

  @Test
  void sharedBytesCountOnceUntilTheirLastReaderHasThem() {
    Object node = new Object();
    Account first = session("a");
    Account second = session("b");
    first.share(node, MB);
    first.share(node, MB);
    second.share(node, MB);
    second.share(new Object(), MB); // a later version
    assertThat(budget.bytes()).isEqualTo(2 * MB);
    second.close();
    first.unshare(node);
    assertThat(budget.bytes()).isEqualTo(MB);
    first.unshare(node);
    assertThat(budget.bytes()).isZero();
  }

  @Test
  void aSlowReaderGoesBeforeALargerOneThatKeepsPace() {
    Account fast = session("fast");
    fast.output(5 * MB);
    session("slow").output(3 * MB);
    assertThat(budget.isTight()).isTrue();
    now += 2 * SECOND;
    fast.moved(MB);
    session("new").output(2 * MB);
    assertThat(evicted).containsExactly("slow");
    session("other").output(3 * MB);
    assertThat(evicted).containsExactly("slow", "fast");
  }

  @Test
  void longRequestsWaitAndHostsTakeTurns() {
    Account holder = session("holder");
    holder.arrived(4 * MB); // it waits for the log, so it is not slow
    List<Account> waiting = List.of(session("a1"), session("a2"), session("b"));
    waiting.forEach(each -> each.arriving(MB, 100));
    now += 60 * SECOND;
    assertThat(budget.nextTurns()).isEmpty();
    assertThat(waiting).allMatch(Account::waits);
    holder.input(-2 * MB);
    assertThat(budget.nextTurns()).containsExactly(waiting.get(0), waiting.get(2));
    assertThat(evicted).isEmpty();

    now += SECOND;
    waiting.get(2).moved(MB / 2);
    assertThat(budget.nextTurns()).as("before the evicted bytes are freed").isEmpty();
    assertThat(evicted).containsExactly("a1");
    waiting.get(0).discarded();
    assertThat(budget.nextTurns()).containsExactly(waiting.get(1));
  }

  @Test
  void theHostWithTheMostWatchesLosesThem() {
    session("a").keep(3 * MB);
    session("b1").keep(MB);
    Account largest = session("b2");
    largest.keep(2 * MB);
    assertThat(budget.trimWatches()).isEmpty();
    session("b3").keep(MB);
    assertThat(budget.trimWatches()).containsExactly(largest);
    assertThat(budget.bytes()).isEqualTo(5 * MB);
  }

  @Test
  void aFullPortTakesProbesAndClientsOfOtherHosts() {
    List.of("a1", "a2", "a3", "b1", "b2", "c1").forEach(this::session);
    Account probe = connect("p");
    assertThat(evicted).isEmpty();
    session("b3");
    session("d1");
    session("e1");
    session("f1");
    session("g1");
    assertThat(evicted).containsExactly("b3", "a1", "a2", "b1", "g1");
    for (int number = 0; number < 100; number++) {
      connect("z" + number);
    }
    assertThat(probe.isClosed()).isFalse();
    assertThat(budget.port.open()).isEqualTo(6 + PortBudget.SPARE);
  }

  @Test
  void aSilentConnectionGivesWayAndAnIdleSessionDoesNot() {
    List.of("a1", "a2", "a3", "a4", "a5").forEach(this::session);
    connect("a-silent");
    now += SECOND;
    session("a6");
    now += 60 * SECOND;
    session("a7");
    assertThat(evicted).containsExactly("a-silent", "a7");
    assertThat(budget.port.refusals())
        .containsEntry(Budget.DROPPED, 1L)
        .containsEntry(Budget.REJECTED, 1L);
  }
}
