package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.Counter.SERVICE;
import static org.remora.group.Counter.count;
import static org.remora.group.Counter.joined;
import static org.remora.group.Counter.numbers;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.SessionEndedException;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.Counter.Count;
import org.remora.group.Counter.Next;
import org.remora.memory.Value;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** The requests of a typed client, under a seed. */
class ClientTest {
  private static Throwable failure(CompletableFuture<?> future) {
    return future.handle((result, thrown) -> thrown == null ? null : thrown.getCause()).join();
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRequestThatFailsHoldsUpNoOther(boolean byzantine) throws Exception {
    try (var group = Counter.group(byzantine, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE);
      var refused = client.submit(new Next(2));
      var thrown = client.submit(new Counter.Text(-1));
      var tooLong = client.submit(new Next(1, "x".repeat(100_000)));
      var farTooLong = client.submit(new Next(1, "x".repeat(3 << 20)));
      var longResult = client.submit(new Counter.Text(1 << 20));
      assertThat(client.submit(new Next(1)).get()).isEqualTo(1);
      assertThat(failure(refused))
          .isInstanceOfSatisfying(Counter.OutOfTurn.class, it -> assertThat(it.count).isZero());
      assertThat(failure(thrown))
          .isInstanceOf(CommandFailedException.class)
          .hasMessageStartingWith("java.lang.IllegalArgumentException");
      assertThat(failure(tooLong)).isExactlyInstanceOf(IllegalArgumentException.class);
      assertThat(failure(farTooLong)).isExactlyInstanceOf(IllegalArgumentException.class);
      assertThat(failure(longResult)).hasMessageContaining("was executed");
      assertThat(failure(client.read(new Counter.Share(0))))
          .hasMessageStartingWith("java.lang.ArithmeticException");
      assertThat(client.lastEvent().get()).as("the refused command's event").isEqualTo(1);

      client.close();
      assertThat(failure(client.read(new Count()))).isInstanceOf(ClosedReplicaException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLateCommandHasNoEffectOrComesBeforeTheNextOne(boolean byzantine) throws Exception {
    try (var group = Counter.group(byzantine, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE);
      client.submit(new Next(1)).get();
      List.of(1, 2, 3).forEach(group::kill);
      long sent = 1;
      for (var late : count(client.withTimeout(Duration.ofSeconds(1)), 2, 600)) {
        var deadline = (Client.DeadlineException) failure(late);
        assertThat(deadline).hasMessageContaining("Cannot reach process 1");
        sent += deadline.mayTakeEffect() ? 1 : 0;
      }
      assertThat(sent).isBetween(2L, 599L);
      var next = client.submit(new Next(sent + 1));
      group.restartAll();
      assertThat(next.get()).isEqualTo(sent + 1);

      // This one is lost, and repeated only rarely. The next one must not overtake it.
      List.of(1, 2, 3).forEach(group::kill);
      failure(client.withTimeout(Duration.ofSeconds(7)).submit(new Next(sent + 2)));
      group.restartAll();
      group.simulation().runFor(Duration.ofSeconds(1));
      assertThat(client.submit(new Next(sent + 3)).get()).isEqualTo(sent + 3);
    }
  }

  @Test
  @Search
  void theQueueIsBoundedAndCloseFailsIt() throws Exception {
    try (var group = TestGroup.of(1, SERVICE).seed(Seeds.SEED).build()) {
      Client<Counter> client = group.client(SERVICE);
      var first = client.submit(new Next(1));
      for (int i = 1; i < 65_536; i++) {
        var _ = client.lastEvent();
      }
      assertThat(failure(client.submit(new Next(2)))).isInstanceOf(OverloadedException.class);
      client.close();
      assertThat(failure(first)).isInstanceOf(ClosedReplicaException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSilentMemberIsLeftForAnother(boolean byzantine) throws Exception {
    try (var group = Counter.group(byzantine, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE).withTimeout(Duration.ofSeconds(3));
      client.submit(new Next(1)).get();
      client.read(new Count()).get();
      group.simulation().machine(group.leader().number()).pause(Duration.ofSeconds(5));
      assertThat(joined(count(client, 2, 100))).isEqualTo(numbers(2, 100));
      assertThat(client.read(new Count()).get()).isEqualTo(100);
    }
  }

  @Test
  void aClientFollowsChangesOfTheMembers() throws Exception {
    try (var group =
        TestGroup.of(3, SERVICE).seed(Seeds.SEED).set("replicas.3.spare", true).build()) {
      group.restart(1);
      group.restart(2);
      Reconfigurable spare = group.restart(3).log().feature(Reconfigurable.class).orElseThrow();
      Client<Counter> client = group.client(SERVICE);
      client.submit(new Next(1)).get();
      var results = count(client, 2, 1_000);
      group
          .member(1)
          .log()
          .feature(Reconfigurable.class)
          .orElseThrow()
          .change(new Change(Change.Kind.ADD_REPLICA, 3))
          .get();
      group.member(3).awaitReady(Duration.ofMinutes(1));
      spare.change(new Change(Change.Kind.REMOVE_REPLICA, 1)).get();
      spare.change(new Change(Change.Kind.REMOVE_REPLICA, 2)).get();
      results.addAll(count(client, 1_001, 1_100));
      assertThat(joined(results)).isEqualTo(numbers(2, 1_100));
      group.kill(1);
      group.kill(2);
    }
  }

  @Test
  @Search
  void theCommandsOfAnEndedSessionAreNotRepeatedInTheNext() throws Exception {
    try (var group = TestGroup.of(1, SERVICE).seed(Seeds.SEED).start()) {
      Client<Counter> client = group.client(SERVICE);
      client.submit(new Next(1)).get();
      Runnable evict =
          () -> {
            var sessions = group.any().log().feature(ClientSessions.class).orElseThrow();
            Stream.generate(sessions::openSession)
                .limit(group.any().group().settings().sessions())
                .toList()
                .forEach(CompletableFuture::join);
          };
      evict.run();
      assertThat(failure(client.submit(new Next(2)))).isInstanceOf(SessionEndedException.class);
      assertThat(client.submit(new Next(2)).get()).isEqualTo(2);
      evict.run();
      group.simulation().runFor(Duration.ofSeconds(61));
      assertThat(client.submit(new Next(3)).get()).as("after a long pause").isEqualTo(3);
    }
  }

  @Test
  void aFollowerSendsOrderedCommandsTogether() throws Exception {
    try (var group = Counter.group(false, Seeds.SEED)) {
      Member follower = group.member(group.leader().number() % 3 + 1);
      ClientSessions sessions = follower.log().feature(ClientSessions.class).orElseThrow();
      Counter.Entry command = new Counter.Entry("");
      Value bytes = SERVICE.encode(command);
      long key = sessions.openOrderedSession().get();
      List<Long> entries = new ArrayList<>();
      for (var result : sessions.appendInOrder(key, 1, List.of(bytes, bytes, bytes)).get()) {
        entries.add(SERVICE.result(command, result.get()));
      }
      assertThat(entries).hasSize(3).containsOnly(entries.getFirst());
      assertThatThrownBy(() -> sessions.appendInOrder(key + 1, 4, List.of(bytes)).get())
          .hasCauseInstanceOf(SessionEndedException.class);
    }
  }

  private static ClientSessions sessions(Member member) {
    return member.log().feature(ClientSessions.class).orElseThrow();
  }

  @Test
  void theMemberThatOpensASessionConfirmsNoResultForTheClient() throws Exception {
    try (var group = Counter.group(false, Seeds.SEED)) {
      Member leader = group.leader();
      ClientSessions follower = sessions(group.member(leader.number() % 3 + 1));
      long key = follower.openOrderedSession().get();
      List<Value> batch = numbers(1, 6).stream().map(n -> SERVICE.encode(new Next(n))).toList();
      follower.appendInOrder(key, 1, batch).get().get(2).get();
      assertThat(sessions(leader).appendInOrder(key, 1, batch).get())
          .map(result -> SERVICE.result(new Next(0), result.get()))
          .isEqualTo(numbers(1, 6));
    }
  }

  @Test
  void aClientThatWaitsForAQuorumOpensOneSessionAtAMember() throws Exception {
    try (var group = Counter.group(false, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE);
      client.read(new Count()).get();
      long before = sessions(group.leader()).openSession().get().id();
      List.of(1, 2, 3).forEach(n -> group.simulation().machine(n).hangDisk(Duration.ofSeconds(8)));
      client.submit(new Next(1)).get();
      group.simulation().runFor(Duration.ofSeconds(1));
      assertThat(sessions(group.leader()).openSession().get().id() - before).isLessThan(10);
    }
  }

  @Test
  void decisionsAreAServiceLikeAnyOther() throws Exception {
    for (boolean byzantine : List.of(false, true)) {
      var builder = TestGroup.of(3, Decisions.SERVICE).seed(Seeds.SEED);
      try (var group = (byzantine ? builder.byzantine() : builder).start()) {
        Client<DecisionTable> client = group.client(Decisions.SERVICE);
        var read = new DecisionTable.Read("color");
        assertThat(client.read(read).get()).isEmpty();
        Decision red = client.submit(new DecisionTable.Propose("color", Value.of("red"))).get();
        assertThat(red.value()).isEqualTo(Value.of("red"));
        assertThat(client.submit(new DecisionTable.Propose("color", Value.of("blue"))).get())
            .isEqualTo(red);
        assertThat(group.any().read(read).get()).contains(red);
        var forgotten = client.submit(new DecisionTable.Forget("color", red.id()));
        if (byzantine) {
          assertThat(failure(forgotten)).hasMessageContaining("SecurityException");
          assertThat(client.read(read).get()).contains(red);
        } else {
          assertThat(forgotten.get()).isTrue();
          assertThat(client.read(read).get()).isEmpty();
        }
      }
    }
  }

  @Test
  void aClientOfAGroupWithoutASeedHasThreadsAndSockets() throws Exception {
    try (var group = TestGroup.of(1, SERVICE).start()) {
      Client<Counter> client = group.client(SERVICE);
      CompletableFuture<Long> read = new CompletableFuture<>();
      // A listener may block, also on its own client.
      client.subscribe(
          Counter.Counted.class, 0, (at, event) -> read.complete(client.read(new Count()).get()));
      assertThat(client.submit(new Next(1)).get()).isEqualTo(1);
      assertThat(read.get()).isEqualTo(1);
    }
  }

  static final class Reports {
    int unused;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSlowQueryRunsAtMostOnceAtEachMember(boolean byzantine) throws Exception {
    Service<Reports> service = Service.of(Reports::new, SlowQuery.class);
    try (var group = Tills.seeded(TestGroup.of(3, service), byzantine).productionSizes().start()) {
      AtomicInteger runs = new AtomicInteger();
      SlowQuery.WORK.set(() -> {
        runs.incrementAndGet();
        group.simulation().spend(Duration.ofSeconds(2));
      });
      assertThat(group.client(service).read(new SlowQuery()).get()).isZero();
      group.simulation().runFor(Duration.ofSeconds(10));
      assertThat(runs.get()).isBetween(1, 3);
    } finally {
      SlowQuery.WORK.remove();
    }
  }

  record SlowQuery() implements Query<Reports, Integer> {
    static final InheritableThreadLocal<Runnable> WORK = new InheritableThreadLocal<>();

    @Override
    public Integer answer(Reports reports) {
      WORK.get().run();
      return reports.unused;
    }
  }
}
