package org.remora.group.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.group.Client;
import org.remora.group.Command;
import org.remora.group.Context;
import org.remora.group.Group;
import org.remora.group.Service;
import org.remora.group.TestGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.service.Events;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketGuest;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Seeds;

/** A replica that lies to a client, and a client that sends bad calls, in the simulator. */
class CallsTest {
  static final class Sum {
    long total;
  }

  record Added(long total) {}

  record Add() implements Command.InContext<Sum, Long> {
    @Override
    public Long applyTo(Sum sum, Context context) {
      context.emit(new Added(++sum.total));
      return sum.total;
    }
  }

  private static final Service<Sum> SERVICE =
      Service.of(Sum::new, Add.class).withEvents(Added.class);

  private static Value answer(ValueWriter body) {
    return Calls.answer(Calls.ANSWER, body.toValue());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, Long.MAX_VALUE})
  void aLiarCanNeitherForgeNorHideEvents(long claimedPosition) throws Exception {
    try (var group = TestGroup.of(3, SERVICE).seed(Seeds.SEED).byzantine().start()) {
      Group file = group.member(3).group();
      group.kill(3);
      List<Value> calls = new ArrayList<>();
      Value gap = new ValueWriter().putLong(1_000).putLong(1_000).toValue();
      Value emptyShape = new ValueWriter().putValue(Value.of("FIELDS")).putInt(0).toValue();
      var settings =
          SocketProcess.of(
              3, GroupFile.of(file).group(), PreSharedKeys.ofGroup(file.key().orElseThrow()));
      SocketProcess liar = group.simulation().machine(3).run(settings::start);
      liar.serveGuests(
          1 << 20,
          call -> {
            calls.add(call);
            return CompletableFuture.completedFuture(
                switch (call.byteAt(Integer.BYTES)) {
                  case Calls.AWAIT -> answer(new ValueWriter().putLong(claimedPosition));
                  case Calls.DESCRIBE -> answer(new ValueWriter().putInt(9).putValue(emptyShape));
                  default ->
                      calls.size() % 4 == 0
                          ? Calls.answer(Calls.MOVED, gap)
                          : answer(new ValueWriter().putByte(1).putValue(gap));
                });
          });
      Client<Sum> client = group.client(SERVICE);
      List<Long> heard = new ArrayList<>();
      client.subscribe(Added.class, 0, (at, event) -> heard.add(event.total()));
      for (long total = 1; total <= 3; total++) {
        assertThat(client.submit(new Add()).get()).isEqualTo(total);
      }
      group.await("the events", () -> heard.size() >= 3);
      calls.clear();
      group.simulation().runFor(Duration.ofSeconds(3));
      assertThat(heard).containsExactly(1L, 2L, 3L);
      assertThat(calls)
          .as("an idle client neither spins nor reads")
          .hasSizeLessThan(16)
          .allMatch(call ->
              call.byteAt(Integer.BYTES) == Calls.AWAIT
                  || call.byteAt(Integer.BYTES) == Calls.MARK_POSITION);
    }
  }

  private static SocketGuest guest(TestGroup<?> group, int machine) throws Exception {
    Group file = group.any().group();
    var keys = PreSharedKeys.ofClient(PreSharedKeys.clientSecret(file.key().orElseThrow()));
    return group
        .simulation()
        .machine(machine)
        .run(() -> SocketGuest.start(file.replicas(), keys, null, false));
  }

  private static ValueReader call(
      TestGroup<?> group, SocketGuest guest, int to, int kind, Value body)
      throws InterruptedException {
    CompletableFuture<Value> answer = new CompletableFuture<>();
    guest.execute(() -> guest.ask(to, Calls.call(kind, 0, body), answer::complete));
    group.await("an answer", answer::isDone);
    return new ValueReader(Calls.body(Calls.ANSWER, answer.join()));
  }

  @Test
  void aDeadlineDoesNotBlameAnOldRefusal() throws Exception {
    try (var group = TestGroup.of(3, SERVICE).seed(Seeds.SEED).byzantine().start()) {
      Group file = group.member(3).group();
      Client<Sum> client = group.client(SERVICE).withTimeout(Duration.ofSeconds(2));
      client.submit(new Add()).get();
      group.kill(2);
      group.kill(3);
      var keys = PreSharedKeys.ofGroup(file.key().orElseThrow());
      var settings = SocketProcess.of(3, GroupFile.of(file).group(), keys);
      SocketProcess third = group.simulation().machine(3).run(settings::start);
      AtomicBoolean refuses = new AtomicBoolean(true);
      Value denial = Calls.answer(Calls.DENIED, Value.of("not now"));
      third.serveGuests(
          1 << 20,
          call -> refuses.get() ? CompletableFuture.completedFuture(denial) : Reception.noAnswer());
      for (int i = 0; i < 10; i++) {
        assertThatThrownBy(client.submit(new Add())::get).hasMessageContaining("not now");
      }
      refuses.set(false);
      group.simulation().runFor(Duration.ofSeconds(6));
      assertThatThrownBy(client.submit(new Add())::get)
          .hasMessageContaining("no answer within")
          .hasMessageNotContaining("not now");
    }
  }

  @Test
  void aClientOfTheCrashLogCannotGiveTheCommandOfAMember() throws Exception {
    try (var group = TestGroup.of(3, SERVICE).seed(Seeds.SEED).start()) {
      SocketGuest guest = guest(group, 4);
      long key = call(group, guest, 1, Calls.OPEN, Value.ofWord(1)).takeLong();
      Value withdrawsVote = Value.of(new byte[] {(byte) 0x83, 2, 2, 0, 0, 0, 1});
      Value body = new ValueWriter().putLong(key).putLong(1).putValue(withdrawsVote).toValue();
      ValueReader outcome = call(group, guest, 1, Calls.APPEND, body);
      outcome.takeByte();
      assertThat(outcome.takeByte()).isEqualTo(Calls.INVALID);
      assertThat(outcome.takeValue().asText()).isEqualTo("only members may give this command");
    }
  }

  @Test
  void aReplicaThatIsBehindDoesNotReportANewSessionAsEnded() throws Exception {
    try (var group = TestGroup.of(3, SERVICE).seed(Seeds.SEED).start()) {
      var sessions = group.leader().log().feature(ClientSessions.class).orElseThrow();
      int behind = group.leader().number() % 3 + 1;
      SocketGuest guest = guest(group, behind);
      call(group, guest, behind, Calls.DESCRIBE, Value.EMPTY);
      group.simulation().machine(behind).links(1L << 27, Duration.ofMillis(30));
      long key = sessions.openOrderedSession().get();
      Value body =
          new ValueWriter().putLong(key).putLong(1).putValue(SERVICE.encode(new Add())).toValue();
      ValueReader outcome = call(group, guest, behind, Calls.APPEND, body);
      outcome.takeByte();
      assertThat(outcome.takeByte()).isEqualTo(Calls.RESULT);
    }
  }

  record Nothing() implements Command<Sum, Void> {
    @Override
    public Void applyTo(Sum sum) {
      return null;
    }
  }

  /** Its outcome is replicated, and a replica of an earlier release refuses it. */
  @Test
  void aQuestionForEventsInTheLogFailsUnlessTheGroupHasEvents() {
    var machine = (CheckedMachine) Service.of(Sum::new, Nothing.class).machine();
    assertThatThrownBy(() -> machine.queryInLog(Events.NEWEST))
        .isExactlyInstanceOf(IllegalArgumentException.class);
    var withEvents = (CheckedMachine) SERVICE.machine();
    withEvents.apply(1, SERVICE.encode(new Add()));
    assertThat(Events.Page.decode(withEvents.queryInLog(Events.NEWEST)).end()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void malformedCallsStopNoMember(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, SERVICE).seed(Seeds.SEED);
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      group.any().submit(new Add()).get();
      SocketGuest guest = guest(group, 4);
      Random random = new Random(Seeds.SEED);
      long[] edges = {Long.MIN_VALUE, -1, 0, 1, Long.MAX_VALUE};
      for (int i = 0; i < 400; i++) {
        byte[] junk = new byte[random.nextInt(3) * 8];
        random.nextBytes(junk);
        long one = edges[random.nextInt(edges.length)];
        long other = edges[random.nextInt(edges.length)];
        Value[] bodies = {
          Value.of(junk),
          Events.question(one, other),
          new ValueWriter().putLong(one).putLong(other).putValue(Value.BOTTOM).toValue()
        };
        Value call = Calls.call(random.nextInt(8), random.nextInt(5) / 4, bodies[i % 3]);
        Value sent = i % 10 == 0 ? call.slice(0, random.nextInt(10)) : call;
        guest.execute(() -> guest.ask(1, sent, any -> {}));
      }
      call(group, guest, 1, Calls.DESCRIBE, Value.EMPTY);
      assertThat(group.member(1).submit(new Add()).get()).isEqualTo(2);
    }
  }
}
