package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.LegalChange;
import org.remora.memory.Links;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.socket.wire.Wire;
import org.remora.tests.support.Integration;

/** Tests processes that restart while their previous run may still be active. */
@Integration
final class FencingTest {
  private static final PreSharedKeys KEYS = MemoryHostTest.KEYS;
  private static final Endpoint ANYWHERE = Endpoint.tcp("127.0.0.1", 0);
  private static final long HOUR_MILLIS = 3_600_000;

  /** By then an answer would have arrived: connections are tried again much sooner. */
  private static final long ANSWER_MILLIS = 300;

  private static final Region SLOTS =
      Region.of(0, "slots", 64, 1_024, Permission.open(3), LegalChange.NEVER);

  private final List<AutoCloseable> opened = new ArrayList<>();

  @TempDir Path directory;

  @AfterEach
  void closeAll() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }

  private MemoryHost host(int number) throws IOException {
    MemoryHost host = open(MemoryHost.of(number, ANYWHERE, KEYS).start());
    host.define(SLOTS);
    return host;
  }

  private SocketProcess process(Endpoint... memories) throws IOException {
    return open(
        SocketProcess.of(1, new SocketProcess.Group(List.of(ANYWHERE), List.of(memories)), KEYS)
            .start());
  }

  private static CompletableFuture<Outcome> write(SocketProcess process, int memory, String text) {
    CompletableFuture<Outcome> ended = new CompletableFuture<>();
    process.onEnd(ended::completeExceptionally);
    process.execute(() -> process.memory(memory).write(SLOTS, 0, Value.of(text), ended::complete));
    return ended;
  }

  private static Outcome outcome(CompletableFuture<Outcome> ended) throws Exception {
    return ended.get(30, TimeUnit.SECONDS);
  }

  /** A host that is started again with its contents would otherwise take the older run back. */
  @Test
  void aHostKeepsWhichRunsWereReplacedWithItsContents() throws Exception {
    Durability kept = new Durability(directory.resolve("journal"), Durability.Policy.NONE);
    Run older = new Run(5, 9);
    Run newer = new Run(6, 2);
    for (int start = 0; start < 3; start++) {
      try (MemoryHost host = MemoryHost.of(1, ANYWHERE, KEYS).durable(kept).start()) {
        if (start == 0) {
          RawClient.ready(host, 1, KEYS, older).close();
          RawClient.ready(host, 1, KEYS, newer).close();
        }
        assertThatThrownBy(() -> RawClient.ready(host, 1, KEYS, older))
            .hasMessageContaining("type=" + Wire.REFUSED);
        RawClient.ready(host, 1, KEYS, newer).close();
        RawClient.ready(host, 2, KEYS, older).close();
      }
    }
  }

  /** The clock was set back, and the first host to answer has lost its contents and the run. */
  @Test
  void aStartAfterTheClockWasSetBackReplacesTheRunBefore() throws Exception {
    Run before = new Run(System.currentTimeMillis() + HOUR_MILLIS, 1);
    MemoryHost one = host(1);
    MemoryHost two = host(2);
    MemoryHost forgetful = host(3);
    RawClient.ready(one, 1, KEYS, before).close();
    RawClient.ready(two, 1, KEYS, before).close();
    Proxy slowOne = open(new Proxy(one.endpoint(), 1));
    Proxy slowTwo = open(new Proxy(two.endpoint(), 1));
    slowOne.stall(true);
    slowTwo.stall(true);
    SocketProcess process = process(slowOne.endpoint(), slowTwo.endpoint(), forgetful.endpoint());
    CompletableFuture<Outcome> first = write(process, 3, "on the third");
    await("the third").until(() -> forgetful.counts().admitted(), seen -> seen > 0);
    slowOne.stall(false);
    slowTwo.stall(false);
    assertThat(outcome(write(process, 1, "on the first"))).isEqualTo(Outcome.ACK);
    assertThat(outcome(write(process, 2, "on the second"))).isEqualTo(Outcome.ACK);
    assertThat(outcome(first)).isEqualTo(Outcome.ACK);
    for (MemoryHost host : List.of(one, two, forgetful)) {
      assertThatThrownBy(() -> RawClient.ready(host, 1, KEYS, before))
          .hasMessageContaining("type=" + Wire.REFUSED);
    }
    assertThat(process.failure()).isEmpty();
  }

  /** Its address still leads to the older run, which does not know yet that it was replaced. */
  @Test
  void answersToTheNewestRunDoNotReachAnOlderOne() throws Exception {
    Endpoint address = Endpoint.unix(directory.resolve("one"));
    SocketProcess.Group group = new SocketProcess.Group(List.of(address, ANYWHERE), List.of());
    SocketProcess echo = open(SocketProcess.of(2, group, KEYS).start());
    echo.execute(() -> {
      Links links = echo.links(0, Value::toString);
      links.onReceive(links::send);
    });
    Proxy proxy = open(new Proxy(echo.endpoint(), 1));
    SocketProcess older =
        open(
            SocketProcess.of(
                    1, new SocketProcess.Group(List.of(address, proxy.endpoint()), List.of()), KEYS)
                .start());
    List<String> answers = new java.util.concurrent.CopyOnWriteArrayList<>();
    older.execute(() ->
        older
            .links(0, Value::toString)
            .onReceive((from, message) -> answers.add(message.asText())));
    send(older, "older");
    await("the first answer").until(() -> answers.contains("older"));
    proxy.stall(true);
    await("another millisecond").until(new LaterMillis());
    send(sender(echo.endpoint()), "newer");
    Thread.sleep(ANSWER_MILLIS);
    assertThat(older.failure()).isEmpty();
    assertThat(answers).containsExactly("older");
  }

  /** Without memories to ask, the wall clock alone orders two starts. */
  private static final class LaterMillis implements Callable<Boolean> {
    private final long begun = System.currentTimeMillis();

    @Override
    public Boolean call() {
      return System.currentTimeMillis() > begun;
    }
  }

  private SocketProcess sender(Endpoint receiver) throws IOException {
    return open(
        SocketProcess.of(1, new SocketProcess.Group(List.of(ANYWHERE, receiver), List.of()), KEYS)
            .start());
  }

  private static void send(SocketProcess process, String text) {
    process.execute(() -> process.links(0, Value::toString).send(2, Value.of(text)));
  }
}
