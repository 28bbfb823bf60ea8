package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.Counter.SERVICE;
import static org.remora.group.Counter.count;
import static org.remora.group.Counter.joined;
import static org.remora.group.Counter.numbers;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.group.Counter.Counted;
import org.remora.group.Counter.Event;
import org.remora.group.Counter.Next;
import org.remora.group.Counter.Say;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Events and subscriptions, under a seed. */
class EventsTest {
  /** Notes the positions that it gets, and those that it misses. */
  private static class Notes implements Subscription.Listener<Object> {
    final List<Long> heard = new ArrayList<>();
    final List<Long> all = new ArrayList<>();

    @Override
    public void onEvent(long position, Object event) {
      heard.add(position);
      all.add(position);
    }

    @Override
    public void onGap(long first, long last) {
      all.addAll(numbers(first, last));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSlowSubscriberLearnsWhatItHasMissedAndDelaysNobody(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, SERVICE).seed(Seeds.SEED).productionSizes().withoutReplay();
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      Client<Counter> client = group.client(SERVICE);
      Notes quick = new Notes();
      Notes slow =
          new Notes() {
            @Override
            public void onEvent(long position, Object event) {
              super.onEvent(position, event);
              group.simulation().spend(Duration.ofSeconds(position == 1 ? 5 : 0));
            }
          };
      client.subscribe(Event.class, 0, quick);
      Subscription behind = client.subscribe(Event.class, 0, slow);
      for (int i = 1; i <= 40; i++) {
        assertThat(client.submit(new Say(65_000)).get()).isEqualTo(i);
      }
      group.await("the quick one", () -> quick.all.size() == 40);
      assertThat(quick.heard).isEqualTo(numbers(1, 40));
      assertThat(slow.heard).hasSizeLessThan(4);
      group.await("the slow one", () -> behind.position() == 40);
      assertThat(slow.all).isEqualTo(numbers(1, 40));
      assertThat(slow.heard).contains(1L, 9L, 40L).doesNotContain(8L);

      assertThatThrownBy(group.any().subscribe(Event.class, 7, (at, event) -> {}).ended()::get)
          .hasMessageContaining("no longer has the events 8 to 8");
      assertThatThrownBy(client.submit(new Say(66_000))::get)
          .hasCauseInstanceOf(CommandFailedException.class);
    }
  }

  record Burst(int events) implements Command.InContext<Counter, Long> {
    @Override
    public Long applyTo(Counter counter, Context context) {
      long last = 0;
      for (int i = 0; i < events; i++) {
        last = context.emit(new Filler("x".repeat(10_000)));
      }
      return last;
    }
  }

  record Filler(String text) {}

  private static final Service<Counter> BURSTS =
      Service.of(Counter::new, Burst.class).withEvents(Filler.class).withEventBytes(128 << 10);

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Slow
  void writersWaitForASubscriberOnAThinLink(boolean byzantine) throws Exception {
    try (var group =
        Tills.seeded(TestGroup.of(3, BURSTS), byzantine)
            .productionSizes()
            .withoutReplay()
            .start()) {
      Notes atClient = new Notes();
      Notes atMember = new Notes();
      Client<Counter> client = group.client(BURSTS);
      client.subscribe(Filler.class, 0, atClient);
      group.member(3).subscribe(Filler.class, 0, atMember);
      client.submit(new Burst(1)).get();
      group.simulation().runFor(Duration.ofSeconds(1));
      group.simulation().machine(4).links(10_000_000, Duration.ofMillis(2));

      // That is more than a replica keeps for its subscribers.
      long last = 0;
      for (int i = 0; i < 400; i++) {
        last = (i < 380 ? group.member(1) : client).submit(new Burst(12)).get();
      }
      long all = last;
      group.await("the events", () -> atClient.all.size() == all && atMember.all.size() == all);
      assertThat(atClient.heard).hasSize(4801);
      assertThat(atMember.heard).hasSize(4801);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneCommandCannotOverflowTheKeptEvents(boolean byzantine) throws Exception {
    try (var group = Tills.seeded(TestGroup.of(3, BURSTS), byzantine).start()) {
      assertThat(group.any().submit(new Burst(13)).get()).isEqualTo(13);
      assertThatThrownBy(group.any().submit(new Burst(14))::get)
          .hasMessageContainingAll("at most 131072 bytes", "withEventBytes");
      assertThat(
              group.upgradeAll(BURSTS.withEventBytes(256 << 10)).any().submit(new Burst(14)).get())
          .isEqualTo(27);
      group.restartAll();
      Notes notes = new Notes();
      group.any().subscribe(Filler.class, 0, notes);
      group.await("the events", () -> notes.all.size() == 27);
      assertThat(notes.heard).isEqualTo(numbers(2, 27));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Search
  void anIdleSubscriptionWritesNothing(boolean byzantine) throws Exception {
    try (var group = Counter.group(byzantine, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE);
      Notes notes = new Notes();
      client.subscribe(Counted.class, 0, notes);
      Subscription atMember = group.any().subscribe(Counted.class, 0, (at, event) -> {});
      client.submit(new Next(1)).get();
      group.simulation().runFor(Duration.ofSeconds(10)); // The members compare their states.
      List<String> writes = new ArrayList<>();
      for (int member = 1; member <= 3; member++) {
        group.simulation().machine(member).onDisk((what, path) -> writes.add(what + " " + path));
      }
      long applied = group.member(1).log().summary().get().applied();
      long received = group.simulation().machine(4).bytesReceived();
      group.simulation().runFor(Duration.ofSeconds(5));
      // The crash log's heartbeats go to the memories in any case.
      assertThat(writes).allMatch(write -> !byzantine && write.contains("/memory"));
      assertThat(group.member(1).log().summary().get().applied()).isEqualTo(applied);
      assertThat(group.simulation().machine(4).bytesReceived() - received).isLessThan(1_000);

      // It is notified, and does not poll.
      group.any().submit(new Say(1)).get();
      group.any().submit(new Next(2)).get();
      group.simulation().runFor(Duration.ofMillis(50));
      assertThat(notes.heard).containsExactly(1L, 3L);
      assertThat(atMember.position()).isEqualTo(3);
    }
  }

  @Test
  void aSubscriptionSaysWhyItHasEnded() throws Exception {
    try (var group = Counter.group(false, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE);
      joined(count(client, 1, 3));
      assertThatThrownBy(() -> client.subscribe(String.class, 0, new Notes()))
          .hasMessageContaining("pass its class to Service.withEvents");
      assertThatThrownBy(client.subscribe(Event.class, 4, new Notes()).ended()::get)
          .hasMessageContaining("the group's last event has 3");
      Subscription failing =
          client.subscribe(Counted.class, 1, (at, event) -> List.of(0, 1, 2).set(0, 1));
      assertThatThrownBy(failing.ended()::get)
          .hasCauseInstanceOf(UnsupportedOperationException.class);
      assertThat(failing.position()).isEqualTo(1);

      Notes notes = new Notes();
      Subscription closed = client.subscribe(Event.class, 3, notes);
      Subscription atClient = client.subscribe(Event.class, 3, new Notes());
      Subscription atMember = group.member(2).subscribe(Event.class, 3, new Notes());
      closed.close();
      closed.ended().get();
      client.submit(new Next(4)).get();
      group.await("the event", () -> atClient.position() == 4);
      assertThat(notes.all).isEmpty();
      client.close();
      group.stop(2);
      group.await("their ends", () -> atClient.ended().isDone() && atMember.ended().isDone());
      assertThatThrownBy(atClient.ended()::get).hasCauseInstanceOf(ClosedReplicaException.class);
      assertThatThrownBy(atMember.ended()::get).hasCauseInstanceOf(ClosedReplicaException.class);
    }
  }

  @Test
  void aBackupHasTheEvents(@TempDir Path folder) throws Exception {
    Path backup = folder.resolve("backup");
    try (var group = Counter.group(false, Seeds.SEED)) {
      joined(count(group.client(SERVICE), 1, 3));
      group.any().backup(backup);
    }
    try (var group = TestGroup.of(3, SERVICE).seed(Seeds.SEED).restoreFrom(backup).start()) {
      Notes notes = new Notes();
      group.member(2).subscribe(Event.class, 1, notes);
      group.any().submit(new Next(4)).get();
      group.await("the events", () -> notes.all.size() == 3);
      assertThat(notes.heard).containsExactly(2L, 3L, 4L);
    }
  }

  @Test
  void aRestoreEndsARunningSubscriptionThatIsAheadOfIt(@TempDir Path folder) throws Exception {
    Path backup = folder.resolve("backup");
    try (var group = Counter.group(false, Seeds.SEED)) {
      Client<Counter> client = group.client(SERVICE);
      Subscription ahead = client.subscribe(Event.class, 0, new Notes());
      joined(count(client, 1, 4));
      group.any().backup(backup);
      joined(count(client, 5, 10));
      group.await("the events", () -> ahead.position() == 10);
      group.simulation().runFor(Duration.ofSeconds(1));
      Group file = group.any().group();
      List.of(1, 2, 3).forEach(group::kill);
      List<Replicated<Counter>> restored = new ArrayList<>();
      for (int number = 1; number <= 3; number++) {
        var machine = group.simulation().machine(number);
        var starter = file.member(number).withMemory(true).directory(machine.disk().path("/new"));
        restored.add(machine.run(() -> starter.restoreFrom(backup).start(SERVICE)));
      }
      restored.get(2).awaitReady(Duration.ofMinutes(1));
      group.kill(3); // Its last report to the client must not count for ever.
      group.await("its end", ahead.ended()::isDone);
      assertThatThrownBy(ahead.ended()::get).hasMessageContaining("the group's last event has 4");

      Notes notes = new Notes();
      client.subscribe(Event.class, 4, notes);
      restored.get(0).submit(new Next(5)).get();
      group.await("the new event", () -> notes.heard.contains(5L));
      List.of(1, 2).forEach(group::kill);
    }
  }

  /** Emits one event, and one more for each unit of the count. */
  record Echo() implements Command.InContext<Counter, Long> {
    @Override
    public Long applyTo(Counter counter, Context context) {
      for (long left = counter.count; left > 0; left--) {
        context.emit(new Counted(left));
      }
      return context.emit(new Counted(0));
    }
  }

  /** A bug: it changes the state of one member. */
  record Spoil() implements Query<Counter, Long> {
    @Override
    public Long answer(Counter counter) {
      counter.count += 9;
      return counter.count;
    }
  }

  @Test
  void aSubscriptionEndsIfItsLearnerGetsAStateWithFewerEvents() throws Exception {
    var service = Service.of(Counter::new, Echo.class, Spoil.class).withEvents(Event.class);
    try (var group = TestGroup.of(3, service).seed(Seeds.SEED).byzantine().start()) {
      LearnerStarter starter = group.any().group().learner(1);
      try (var learner = group.simulation().machine(1).run(() -> starter.start(service))) {
        Subscription ahead = learner.subscribe(Event.class, 0, new Notes());
        learner.submit(new Echo()).get();
        learner.readStale(new Spoil()).get();
        group.any().submit(new Echo()).get();
        group.await("the wrong events", () -> ahead.position() == 11);
        group.await("its end", ahead.ended()::isDone);
        assertThatThrownBy(ahead.ended()::get).hasMessageContaining("the group's last event has 2");
      }
    }
  }

  @EncodedAs("Next")
  record QuietNext(long number, String padding) implements Command<Counter, Long> {
    @Override
    public Long applyTo(Counter counter) {
      return ++counter.count;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newCommandsAndEventsBeginWithTheSwitch(boolean byzantine) throws Exception {
    Service<Counter> former = Service.of(Counter::new, QuietNext.class);
    Service<Counter> newer = SERVICE.version(2);
    var builder = TestGroup.of(3, former).seed(Seeds.SEED);
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      Client<Counter> old = group.client(former);
      Client<Counter> client = group.client(newer);
      List<Event> events = new ArrayList<>();
      client.subscribe(Event.class, 0, (at, event) -> events.add(event));
      group.upgrade(1, newer).awaitReady(Duration.ofMinutes(1));
      group.upgrade(2, newer).awaitReady(Duration.ofMinutes(1));
      var early = client.submit(new Say(1));
      assertThat(client.submit(new Next(1)).get()).isEqualTo(1);
      assertThatThrownBy(early::get)
          .hasCauseInstanceOf(UpgradePendingException.class)
          .hasMessageContaining("Say is not available yet: the group runs version 1");
      assertThat(client.lastEvent().get()).isZero();

      group.upgrade(3, newer).upgraded().get();
      assertThat(client.submit(new Say(1)).get()).isEqualTo(1);
      assertThat(old.submit(new QuietNext(2, "")).get()).isEqualTo(2);
      group.await("the events", () -> events.size() == 2);
      assertThat(events).containsExactly(new Counter.Said("x"), new Counted(2));
    }
  }

  record Unsteady() implements Command.InContext<Counter, Void> {
    static final AtomicLong CALLS = new AtomicLong();

    @Override
    public Void applyTo(Counter counter, Context context) {
      context.emit(new Counted(CALLS.incrementAndGet()));
      return null;
    }
  }

  @Test
  void aTestGroupFindsAnEventThatIsNotDeterministic() throws Exception {
    var service = Service.of(Counter::new, Unsteady.class).withEvents(Counted.class);
    var group = TestGroup.of(1, service).seed(Seeds.SEED).start();
    group.any().submit(new Unsteady()).get();
    assertThatThrownBy(group::close).hasMessageContaining("an event differs");
  }
}
