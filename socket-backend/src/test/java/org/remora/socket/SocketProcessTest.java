package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.Value;
import org.remora.socket.wire.Frames;
import org.remora.socket.wire.Handshake;
import org.remora.tests.support.Integration;

/** Tests processes whose connections break, and memories that restart without their contents. */
@Integration
final class SocketProcessTest extends SocketScene {
  private static CompletableFuture<Outcome> write(
      SocketProcess process, int register, Value value) {
    CompletableFuture<Outcome> ended = new CompletableFuture<>();
    process.execute(() -> process.memory(1).write(SLOTS, register, value, ended::complete));
    return ended;
  }

  private static Value read(SocketProcess process, int register) throws Exception {
    CompletableFuture<Value> ended = new CompletableFuture<>();
    process.execute(
        () -> process.memory(1).read(SLOTS, register, (outcome, value) -> ended.complete(value)));
    return ended.get(30, TimeUnit.SECONDS);
  }

  private static Outcome outcome(CompletableFuture<Outcome> ended) throws Exception {
    return ended.get(30, TimeUnit.SECONDS);
  }

  @Test
  void anOperationInFlightIsSilentUntilTheNextConnectionStandsAndThenUnknown() throws Exception {
    MemoryHost host = host();
    Proxy proxy = open(new Proxy(host.endpoint(), 1));
    SocketProcess process = process(proxy.endpoint());
    process.define(1, SLOTS);
    assertThat(outcome(write(process, 0, Value.of("first")))).isEqualTo(Outcome.ACK);

    proxy.mute(true);
    CompletableFuture<Outcome> executed = write(process, 0, Value.of("second"));
    await("the effect").until(() -> host.memory.table.peek(0, 0).equals(Value.of("second")));
    proxy.refusing = true;
    proxy.cut();
    // Until the process has noticed the break, it would send the next write into it.
    await("the break")
        .until(() ->
            !CompletableFuture.supplyAsync(process.memory(1)::isReachable, process::execute)
                .join());
    CompletableFuture<Outcome> waits = write(process, 1, Value.of("third"));
    awaitRefusals(proxy);
    assertThat(executed).isNotDone();
    assertThat(waits).isNotDone();

    proxy.mute(false);
    proxy.refusing = false;
    assertThat(outcome(executed)).isEqualTo(Outcome.UNKNOWN);
    // It had not been sent, so there is nothing unknown about it.
    assertThat(outcome(waits)).isEqualTo(Outcome.ACK);
    assertThat(read(process, 0)).isEqualTo(Value.of("second"));
    assertThat(process.failure()).isEmpty();
  }

  @Test
  void aHostOmitsOldValuesFromARange() throws Exception {
    SocketProcess process = process(host().endpoint());
    Region ring = Region.of(1, "ring", 5, 8, Permission.open(1), LegalChange.NEVER);
    Region words = Region.ofWords(2, "words", 1, Permission.open(1), LegalChange.NEVER);
    process.define(1, ring);
    process.define(1, words);
    // Numbers are unsigned: entries of a newer format have a high first byte, and must be seen.
    List<Value> values =
        List.of(Value.ofWord(6), Value.ofWord(7), Value.ofWord(-1), Value.of(new byte[7]));
    CompletableFuture<List<Value>> ofRing = new CompletableFuture<>();
    CompletableFuture<List<Value>> ofWords = new CompletableFuture<>();
    process.execute(() -> {
      Memory memory = process.memory(1);
      for (int i = 0; i < values.size(); i++) {
        memory.write(ring, i, values.get(i), outcome -> {});
      }
      memory.readRangeFrom(7, ring, 0, 5, (outcome, found) -> ofRing.complete(found));
      memory.readRangeFrom(7, words, 0, 1, (outcome, found) -> ofWords.complete(found));
    });
    assertThat(ofRing.get(30, TimeUnit.SECONDS))
        .containsExactly(Value.BOTTOM, values.get(1), values.get(2), values.get(3), Value.BOTTOM);
    assertThat(ofWords.get(30, TimeUnit.SECONDS)).containsExactly(Value.ofWord(0));
  }

  @Test
  void everyKindOfOperationEndsAsUnknown() throws Exception {
    MemoryHost host = host();
    Proxy proxy = open(new Proxy(host.endpoint(), 1));
    SocketProcess process = process(proxy.endpoint());
    Region words = Region.ofWords(1, "words", 1, Permission.open(1), LegalChange.NEVER);
    process.define(1, SLOTS);
    process.defineAt(1, words).get(30, TimeUnit.SECONDS);
    proxy.mute(true);
    ConcurrentLinkedQueue<Object> ended = new ConcurrentLinkedQueue<>();
    process.execute(() -> {
      Memory memory = process.memory(1);
      memory.read(SLOTS, 0, (outcome, value) -> ended.add(List.of(outcome, value)));
      memory.readRange(SLOTS, 0, 2, (outcome, values) -> ended.add(List.of(outcome, values)));
      memory.write(SLOTS, 0, Value.EMPTY, ended::add);
      memory.compareAndSwap(words, 0, 0, 7, (outcome, b) -> ended.add(List.of(outcome, b)));
      memory.changePermission(SLOTS, Permission.open(2), ended::add);
    });
    await("the effects").until(() -> host.memory.table.peek(1, 0).word(), seen -> seen == 7);
    proxy.cut();
    proxy.mute(false);
    await("the ends").until(() -> ended.size(), seen -> seen == 5);
    assertThat(ended)
        .containsExactly(
            List.of(Outcome.UNKNOWN, Value.BOTTOM),
            List.of(Outcome.UNKNOWN, List.of()),
            Outcome.UNKNOWN,
            List.of(Outcome.UNKNOWN, 0L),
            Outcome.UNKNOWN);
  }

  /**
   * Over connections that break all the time, each operation ends once, in its order of submission,
   * and what was acknowledged is there.
   */
  @Test
  void brokenConnectionsLoseNothingThatWasAcknowledged() throws Exception {
    MemoryHost host = host();
    Proxy proxy = open(new Proxy(host.endpoint(), 1));
    SocketProcess process = process(proxy.endpoint());
    process.define(1, SLOTS);
    int operations = 5_000;
    AtomicInteger acknowledged = new AtomicInteger();
    AtomicInteger unknown = new AtomicInteger();
    CompletableFuture<String> done = new CompletableFuture<>();
    process.execute(() -> next(process, 0, operations, acknowledged, unknown, done));
    for (int cut = 0; cut < 15 && !done.isDone(); cut++) {
      int before = acknowledged.get();
      await("writes between two cuts")
          .until(() -> acknowledged.get() > before + 20 || done.isDone());
      proxy.cut();
    }
    assertThat(done.get(60, TimeUnit.SECONDS)).isEqualTo("done");
    assertThat(acknowledged.get() + unknown.get()).isEqualTo(operations);
    assertThat(acknowledged.get()).isPositive();
    assertThat(process.failure()).isEmpty();
  }

  /** Waits until the process has handled a refusal, as its next attempt shows. */
  private static void awaitRefusals(Proxy proxy) {
    int before = proxy.refused.get();
    await("two refused connections").until(proxy.refused::get, count -> count >= before + 2);
  }

  private static void next(
      SocketProcess process,
      int number,
      int operations,
      AtomicInteger acknowledged,
      AtomicInteger unknown,
      CompletableFuture<String> done) {
    if (number == operations) {
      done.complete("done");
      return;
    }
    Value value = Value.ofWord(number);
    process
        .memory(1)
        .write(
            SLOTS,
            5,
            value,
            written ->
                process
                    .memory(1)
                    .read(
                        SLOTS,
                        5,
                        (outcome, read) -> {
                          (written == Outcome.ACK ? acknowledged : unknown).incrementAndGet();
                          if (outcome == Outcome.ACK && written == Outcome.ACK) {
                            assertThat(read).isEqualTo(value);
                          }
                          next(process, number + 1, operations, acknowledged, unknown, done);
                        }));
  }

  /** A host ran without its journal for a while. */
  @Test
  void anIncarnationThatIsBackIsTheSuccessorOfTheOneBetween() throws Exception {
    MemoryHost first = host();
    MemoryHost second = host();
    Proxy proxy = open(new Proxy(first.endpoint(), 1));
    SocketProcess process = process(proxy.endpoint());
    process.defineAt(1, SLOTS).get(30, TimeUnit.SECONDS);
    for (MemoryHost next : List.of(second, first, second, first)) {
      proxy.retarget(next.endpoint());
      proxy.cut();
      CompletableFuture<Void> reached = new CompletableFuture<>();
      process.execute(() -> awaitNewest(process, next.incarnation(), reached));
      reached.get(30, TimeUnit.SECONDS);
    }
    assertThat(process.failure()).isEmpty();
  }

  private static void awaitNewest(
      SocketProcess process, long incarnation, CompletableFuture<Void> reached) {
    Memory newest = process.memory(1);
    int successors = 0;
    for (Memory next = newest.successor(); next != null; next = next.successor()) {
      newest = next;
      assertThat(++successors).isLessThan(10);
    }
    if (newest.incarnation() == incarnation && newest.isReachable()) {
      reached.complete(null);
    } else {
      process.clock().after(1_000_000, () -> awaitNewest(process, incarnation, reached));
    }
  }

  /**
   * And what there was no room for ends, too: who waits for it would never use the memory again.
   */
  @Test
  void whatWaitsForASilentHostIsBounded() throws Exception {
    MemoryHost host = host();
    Proxy proxy = open(new Proxy(host.endpoint(), 1));
    proxy.refusing = true;
    SocketProcess process =
        open(
            SocketProcess.of(
                    1, new SocketProcess.Group(List.of(ANYWHERE), List.of(proxy.endpoint())), KEYS)
                .memoryBytesMax(10_000)
                .start());
    process.define(1, SLOTS);
    List<Outcome> ended = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> submitted = new CompletableFuture<>();
    process.execute(() -> {
      for (int i = 0; i < 1_000; i++) {
        process.memory(1).write(SLOTS, i % 64, Value.of(new byte[1_000]), ended::add);
      }
      submitted.complete(null);
    });
    submitted.get(30, TimeUnit.SECONDS);
    awaitRefusals(proxy);
    assertThat(ended).isEmpty();
    proxy.refusing = false;
    await("all of them").until(() -> ended.size(), seen -> seen == 1_000);
    assertThat(ended.subList(0, 9)).containsOnly(Outcome.ACK);
    assertThat(ended.subList(9, 1_000)).containsOnly(Outcome.UNKNOWN);
    assertThat(host.memory.table.peek(0, 9)).isEqualTo(Value.BOTTOM);
    assertThat(outcome(write(process, 1, Value.of("goes on")))).isEqualTo(Outcome.ACK);
  }

  @Test
  void aDefinitionThatTheHostRefusesIsTold() throws Exception {
    MemoryHost host = host();
    host.define(SLOTS);
    SocketProcess process = process(host.endpoint());
    process.defineAt(1, SLOTS).get(30, TimeUnit.SECONDS);
    Region other = Region.of(0, "other", 1, 1, Permission.open(1), LegalChange.NEVER);
    CompletableFuture<Void> refused = process.defineAt(1, other);
    assertThatThrownBy(() -> refused.get(30, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasMessageContaining("the new definition has other settings");
  }

  /** Regions go by number on the wire: it must not write to the one that the host has. */
  @Test
  void operationsOnARegionThatTheHostRefusedAreNaks() throws Exception {
    MemoryHost host = host();
    host.define(SLOTS);
    SocketProcess process = process(host.endpoint());
    Region other = Region.of(0, "other", 64, 512, Permission.open(1), LegalChange.NEVER);
    process.define(1, other);
    for (int i = 0; i < 3; i++) {
      CompletableFuture<Outcome> each = new CompletableFuture<>();
      process.execute(() -> process.memory(1).write(other, 0, Value.of("other"), each::complete));
      assertThat(outcome(each)).isEqualTo(Outcome.NAK);
    }
    assertThat(host.memory.table.peek(0, 0)).isEqualTo(Value.BOTTOM);
    assertThat(outcome(write(process, 0, Value.of("slots")))).isEqualTo(Outcome.ACK);
  }

  @Test
  void aRegionIsDefinedOnceAMajorityHasIt() throws Exception {
    Region other = Region.of(0, "other", 1, 1, Permission.open(1), LegalChange.NEVER);
    for (int refusing = 0; refusing <= 3; refusing++) {
      try (SocketMachine machine = SocketMachine.of(1, 3).build()) {
        for (int memory = 1; memory <= refusing; memory++) {
          machine.define(memory, other);
        }
        SocketProcess process = (SocketProcess) machine.process(1);
        CompletableFuture<Void> defined = process.defineAtMajority(SLOTS);
        if (refusing < 2) {
          defined.get(30, TimeUnit.SECONDS);
        } else {
          assertThatThrownBy(() -> defined.get(30, TimeUnit.SECONDS))
              .hasCauseInstanceOf(IllegalArgumentException.class)
              .hasMessageContaining("refuses region slots")
              .hasMessageContaining("other of 1 registers of 1 bytes");
        }
      }
    }
  }

  @Test
  void whatWaitsForAClosedProcessEnds() throws Exception {
    MemoryHost host = host();
    host.close();
    SocketProcess process = process(host.endpoint());
    CompletableFuture<Void> defined = process.defineAt(1, SLOTS);
    process.close();
    assertThatThrownBy(() -> defined.get(30, TimeUnit.SECONDS))
        .hasMessageContaining("process 1 was closed or crashed");
    CompletableFuture<Void> late = process.defineAt(1, SLOTS);
    assertThat(late).isCompletedExceptionally();
  }

  /** The host learns of it too: the process answers its challenge with a proof of nothing. */
  @Test
  void anotherKeyIsKnownAtBothEnds() throws Exception {
    MemoryHost host = host();
    SocketProcess process =
        open(
            SocketProcess.of(
                    1,
                    new SocketProcess.Group(List.of(ANYWHERE), List.of(host.endpoint())),
                    PreSharedKeys.ofGroup(new byte[32]))
                .start());
    await("the refusals").until(() -> host.counts().refused(), seen -> seen > 1);
    assertThat(host.counts().admitted()).isZero();
    assertThat(host.counts().malformed()).isZero();
    // Both were logged, once.
    assertThat(host.throttle.isDue("process 1" + "the peer has " + Handshake.mismatch(KEYS)))
        .isFalse();
    assertThat(process.throttle().isDue("key of memory 1 at " + host.endpoint())).isFalse();
  }

  /** A value that no region of the host could hold is a nak, as a region that is not there. */
  @Test
  void aValueLargerThanTheHostsFramesIsANak() throws Exception {
    MemoryHost host = open(MemoryHost.of(1, ANYWHERE, KEYS).frameBytesMax(2_048).start());
    host.define(SLOTS);
    SocketProcess process = process(host.endpoint());
    Region large = Region.of(7, "large", 1, 100_000, Permission.open(1), LegalChange.NEVER);
    CompletableFuture<Outcome> ended = new CompletableFuture<>();
    process.execute(
        () -> process.memory(1).write(large, 0, Value.of(new byte[50_000]), ended::complete));
    assertThat(outcome(ended)).isEqualTo(Outcome.NAK);
    assertThat(outcome(write(process, 0, Value.of("small")))).isEqualTo(Outcome.ACK);
    assertThat(host.counts().malformed()).isZero();
  }

  /** Also if the answer, or one value in it, does not fit into the buffer of a connection. */
  @Test
  void rangesOfAnySizeArriveWhole() throws Exception {
    MemoryHost host = host();
    int kept = Frames.KEPT_BYTES_MAX;
    int[] sizes = {0, 100_000, 100_000, kept - 200_008, 1, kept, kept - 14, kept - 13, 400_000, 3};
    Region large =
        Region.of(7, "large", sizes.length + 1, 400_000, Permission.open(1), LegalChange.NEVER);
    host.define(large);
    SocketProcess process = process(host.endpoint());
    List<Value> written = new ArrayList<>();
    for (int size : sizes) {
      byte[] bytes = new byte[size];
      Arrays.fill(bytes, (byte) (written.size() + 1));
      int register = written.size();
      written.add(Value.of(bytes));
      CompletableFuture<Outcome> ended = new CompletableFuture<>();
      process.execute(
          () -> process.memory(1).write(large, register, written.get(register), ended::complete));
      assertThat(outcome(ended)).isEqualTo(Outcome.ACK);
    }
    written.add(Value.BOTTOM);
    for (int first = 0; first < written.size(); first++) {
      int from = first;
      CompletableFuture<List<Value>> found = new CompletableFuture<>();
      process.execute(() ->
          process
              .memory(1)
              .readRange(
                  large, from, written.size() - from, (outcome, values) -> found.complete(values)));
      assertThat(found.get(30, TimeUnit.SECONDS).equals(written.subList(first, written.size())))
          .as("from register %d on", first)
          .isTrue();
    }
  }

  /** A network that changes bytes: connections break, processes and hosts do not. */
  @Test
  void corruptedBytesBreakConnectionsAlone() throws Exception {
    MemoryHost host = host();
    host.define(SLOTS);
    for (long seed = 1; seed <= 6; seed++) {
      Proxy proxy = new Proxy(host.endpoint(), seed);
      SocketProcess process = process(proxy.endpoint());
      proxy.corruption = 400;
      AtomicInteger ended = new AtomicInteger();
      process.execute(() -> hammer(process.memory(1), ended));
      Thread.sleep(120); // not a count of bytes: a corrupted length stalls the connection
      proxy.corruption = 0;
      proxy.cut();
      int before = ended.get();
      // If a corrupted handshake has claimed another incarnation, its proof was wrong.
      await("operations, with seed " + seed).until(() -> ended.get(), seen -> seen > before + 100);
      assertThat(process.failure()).as("seed " + seed).isEmpty();
      process.close();
      proxy.close();
    }
  }

  private static void hammer(Memory memory, AtomicInteger ended) {
    memory.write(
        SLOTS,
        9,
        Value.of("hammered"),
        written ->
            memory.readRange(
                SLOTS,
                4,
                8,
                (outcome, values) -> {
                  ended.incrementAndGet();
                  hammer(memory, ended);
                }));
  }

  @Test
  void aProcessWithTheWrongKeyIsKeptOut() throws Exception {
    MemoryHost host = host();
    host.define(SLOTS);
    SocketProcess stranger =
        open(
            SocketProcess.of(
                    1,
                    new SocketProcess.Group(List.of(ANYWHERE), List.of(host.endpoint())),
                    PreSharedKeys.ofGroup(new byte[32]))
                .start());
    CompletableFuture<Outcome> written = write(stranger, 0, Value.of("stranger"));
    // It is the host that proves itself first, so the stranger goes away by itself.
    await("its attempts").until(() -> host.counts().accepted(), seen -> seen >= 2);
    assertThat(written).isNotDone();
    assertThat(host.counts().admitted()).isZero();
    assertThat(host.memory.table.peek(0, 0)).isEqualTo(Value.BOTTOM);
  }

  @Test
  void aThreadThatPollsSendsAndReceives() throws Exception {
    SocketProcess process = process(host().endpoint());
    process.define(1, SLOTS);
    assertThat(write(process, 0, Value.of("first")).get(30, TimeUnit.SECONDS))
        .isEqualTo(Outcome.ACK);
    List<Thread> ranOn = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      CompletableFuture<Outcome> ended = write(process, i % 64, Value.of("at " + i));
      var _ = ended.thenRun(() -> ranOn.add(Thread.currentThread()));
      await("the write")
          .until(() -> {
            process.poll(1_000_000);
            return ended.isDone();
          });
    }
    assertThat(ranOn).contains(Thread.currentThread());
    // It polls no more; the process goes on.
    assertThat(write(process, 0, Value.of("last")).get(30, TimeUnit.SECONDS))
        .isEqualTo(Outcome.ACK);
    assertThat(read(process, 0)).isEqualTo(Value.of("last"));
    assertThat(process.failure()).isEmpty();
  }

  @Test
  void aProcessIsClosedWhileAThreadPolls() throws Exception {
    SocketProcess process = process(host().endpoint());
    AtomicInteger polls = new AtomicInteger();
    CompletableFuture<Throwable> ended = new CompletableFuture<>();
    Thread poller =
        new Thread(
            () -> {
              try {
                while (!ended.isDone()) {
                  process.poll(1_000_000);
                  polls.incrementAndGet();
                }
              } catch (Throwable e) { // which it must not
                ended.complete(e);
              }
            },
            "poller");
    poller.start();
    await("it polls").until(() -> polls.get(), seen -> seen > 20);
    process.close();
    int before = polls.get();
    await("it returns at once").until(() -> polls.get(), seen -> seen > before + 20);
    assertThat(ended).isNotDone();
    ended.complete(new IllegalStateException("the end"));
    poller.join(30_000);
    assertThat(poller.isAlive()).isFalse();
  }

  @Test
  void onlyAnotherRegionWithTheSameIdIsAConflict() throws Exception {
    MemoryHost host = open(MemoryHost.of(1, ANYWHERE, KEYS).regionsMax(1).start());
    host.define(SLOTS);
    SocketProcess process = process(host.endpoint());
    Region sameId = Region.of(SLOTS.id(), "other", 1, 8, Permission.open(3), LegalChange.NEVER);
    assertThatThrownBy(() -> process.defineAt(1, sameId).get(30, TimeUnit.SECONDS))
        .hasCauseExactlyInstanceOf(RegionConflictException.class);
    Region tooMany = Region.of(1, "second", 1, 8, Permission.open(3), LegalChange.NEVER);
    assertThatThrownBy(() -> process.defineAt(1, tooMany).get(30, TimeUnit.SECONDS))
        .hasCauseExactlyInstanceOf(IllegalArgumentException.class);
  }
}
