package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

/** Tests the links between processes: broken connections, crashes and bounded queues. */
@Integration
final class SocketLinksTest extends SocketScene {
  @Test
  void linksLoseNothingAndRepeatNothingOverBrokenConnections() throws Exception {
    Endpoint second = freePort();
    Proxy proxy = open(new Proxy(second, 1));
    SocketProcess sender =
        open(
            SocketProcess.of(
                    1,
                    new SocketProcess.Group(List.of(ANYWHERE, proxy.endpoint()), List.of()),
                    KEYS)
                .start());
    SocketProcess receiver =
        open(
            SocketProcess.of(
                    2, new SocketProcess.Group(List.of(sender.endpoint(), second), List.of()), KEYS)
                .start());
    int messages = 20_000;
    ConcurrentLinkedQueue<Long> received = new ConcurrentLinkedQueue<>();
    receiver.execute(
        () ->
            receiver
                .links(3, Value::toString)
                .onReceive(
                    (from, message) -> {
                      assertThat(from).isEqualTo(1);
                      received.add(message.word());
                    }));
    Thread feeder =
        new Thread(
            () -> {
              for (int i = 0; i < messages; i++) {
                long number = i;
                sender.execute(
                    () -> sender.links(3, Value::toString).send(2, Value.ofWord(number)));
                if (i % 1_000 == 0) {
                  LockSupport.parkNanos(1_000_000);
                }
              }
            });
    feeder.start();
    for (int cut = 0; cut < 20; cut++) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
      proxy.cut();
    }
    feeder.join();
    await("the messages", () -> received.size() >= messages);
    aWhile();
    List<Long> expected = new ArrayList<>();
    for (long i = 0; i < messages; i++) {
      expected.add(i);
    }
    assertThat(new ArrayList<>(received)).isEqualTo(expected);
  }

  /** Once, when its connection has ended. */
  @Test
  void itIsToldThatAProcessMayHaveCrashed() throws Exception {
    Endpoint second = freePort();
    SocketProcess crashing =
        open(
            SocketProcess.of(1, new SocketProcess.Group(List.of(ANYWHERE, second), List.of()), KEYS)
                .start());
    SocketProcess other =
        open(
            SocketProcess.of(
                    2,
                    new SocketProcess.Group(List.of(crashing.endpoint(), second), List.of()),
                    KEYS)
                .start());
    ConcurrentLinkedQueue<Integer> broken = new ConcurrentLinkedQueue<>();
    AtomicInteger received = new AtomicInteger();
    other.execute(
        () -> {
          other.links(1, Value::toString).onBreak(broken::add);
          other.links(1, Value::toString).onReceive((from, message) -> received.incrementAndGet());
        });
    crashing.execute(() -> crashing.links(1, Value::toString).send(2, Value.EMPTY));
    await("a message", () -> received.get() == 1);
    assertThat(broken).isEmpty();
    crashing.close();
    await("the news", () -> !broken.isEmpty());
    assertThat(broken).containsExactly(1);
  }

  /** However many channels a flooder names: what waits for a receiver is bounded over all. */
  @Test
  void whatNobodyReceivesIsBoundedOverAllChannels() throws Exception {
    Endpoint second = freePort();
    SocketProcess flooder =
        open(
            SocketProcess.of(1, new SocketProcess.Group(List.of(ANYWHERE, second), List.of()), KEYS)
                .start());
    SocketProcess receiver =
        open(
            SocketProcess.of(
                    2,
                    new SocketProcess.Group(List.of(flooder.endpoint(), second), List.of()),
                    KEYS)
                .linkBytesMax(100_000)
                .start());
    AtomicInteger last = new AtomicInteger();
    receiver.execute(
        () ->
            receiver
                .links(1, Value::toString)
                .onReceive((from, message) -> last.incrementAndGet()));
    flooder.execute(
        () -> {
          for (int channel = 10; channel < 1_010; channel++) {
            flooder.links(channel, Value::toString).send(2, Value.of(new byte[1_000]));
          }
          flooder.links(1, Value::toString).send(2, Value.EMPTY);
        });
    await("the last", () -> last.get() == 1);
    AtomicInteger kept = new AtomicInteger();
    receiver.execute(
        () -> {
          for (int channel = 10; channel < 1_010; channel++) {
            receiver
                .links(channel, Value::toString)
                .onReceive((from, message) -> kept.incrementAndGet());
          }
          receiver.links(1, Value::toString).send(2, Value.EMPTY);
        });
    await("what is behind them", () -> last.get() == 2);
    assertThat(kept.get()).isBetween(50, 100);
    // There is room again.
    AtomicInteger late = new AtomicInteger();
    flooder.execute(() -> flooder.links(5, Value::toString).send(2, Value.EMPTY));
    flooder.execute(() -> flooder.links(1, Value::toString).send(2, Value.EMPTY));
    await("what is behind it", () -> last.get() == 3);
    receiver.execute(
        () ->
            receiver
                .links(5, Value::toString)
                .onReceive((from, message) -> late.incrementAndGet()));
    await("the late one", () -> late.get() == 1);
  }
}
