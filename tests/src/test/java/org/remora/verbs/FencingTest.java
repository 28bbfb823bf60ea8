package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.tests.support.SoftRoce;
import org.remora.tests.verbs.Members;

/**
 * Tests over real verbs that a restarted process fences off its previous run, which may still be
 * running.
 */
@SoftRoce
@Timeout(value = 4, unit = TimeUnit.MINUTES)
class FencingTest {
  private static final long SECONDS_MAX = 100;
  private static final long HOUR_MILLIS = 3_600_000;
  private static final int MEMBERS = 4;

  /** Enough to have some in flight at any moment. */
  private static final int WRITES = 32;

  private static final Region SLOTS =
      Region.of(0, "slots", 2, 16_384, Permission.open(1), LegalChange.NEVER);

  private final List<AutoCloseable> opened = new ArrayList<>();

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
    return host(number, 0);
  }

  private MemoryHost host(int number, int group) throws IOException {
    MemoryHost host =
        open(
            MemoryHost.of(number, 1, new InetSocketAddress(AttackScene.address(), 0))
                .authentication(Members.authentication(1 + number, MEMBERS))
                .group(group)
                .start());
    host.define(SLOTS);
    return host;
  }

  private VerbsNode process(MemoryHost... hosts) throws IOException {
    return open(settings(hosts).start());
  }

  private static VerbsNode.Settings settings(MemoryHost... hosts) {
    List<InetSocketAddress> memories = Arrays.stream(hosts).map(MemoryHost::address).toList();
    InetSocketAddress listening = new InetSocketAddress(AttackScene.address(), 0);
    return VerbsNode.of(1, new VerbsNode.Group(List.of(listening), memories))
        .authentication(Members.authentication(1, MEMBERS));
  }

  private static Outcome write(VerbsNode process, int memory, String text) throws Exception {
    CompletableFuture<Outcome> ended = new CompletableFuture<>();
    process.onEnd(ended::completeExceptionally);
    process.execute(() -> process.memory(memory).write(SLOTS, 0, Value.of(text), ended::complete));
    return ended.get(SECONDS_MAX, TimeUnit.SECONDS);
  }

  private static Value read(VerbsNode process) throws Exception {
    CompletableFuture<Value> read = new CompletableFuture<>();
    process.onEnd(read::completeExceptionally);
    process.execute(
        () -> process.memory(1).read(SLOTS, 0, (outcome, value) -> read.complete(value)));
    return read.get(SECONDS_MAX, TimeUnit.SECONDS);
  }

  /** Writes the register again whenever that is done. */
  private static void keepWriting(Memory memory, Value value, AtomicInteger written) {
    memory.write(
        SLOTS,
        0,
        value,
        outcome -> {
          written.incrementAndGet();
          keepWriting(memory, value, written);
        });
  }

  /** Its event loop stands still, but its card goes on with the writes that were posted. */
  @Test
  void aPausedRunThatWakesHasNoEffectAndEnds() throws Exception {
    MemoryHost host = host(1);
    VerbsNode older = process(host);
    AtomicInteger written = new AtomicInteger();
    Value large = Value.of("older".repeat(3_000));
    older.execute(() -> {
      for (int i = 0; i < WRITES; i++) {
        keepWriting(older.memory(1), large, written);
      }
    });
    await("the older run to write").until(() -> written.get(), seen -> seen > WRITES);
    CountDownLatch paused = new CountDownLatch(1);
    CountDownLatch awake = new CountDownLatch(1);
    older.execute(() -> {
      paused.countDown();
      try {
        awake.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
    paused.await();
    VerbsNode newer = process(host);
    assertThat(write(newer, 1, "newer")).isEqualTo(Outcome.ACK);
    for (int i = 0; i < 100; i++) {
      assertThat(read(newer)).isEqualTo(Value.of("newer"));
    }
    awake.countDown();
    await("the end of the older run").until(() -> older.failure().isPresent());
    assertThat(older.failure().orElseThrow()).hasMessage("process 1 was replaced by a newer run");
    assertThat(read(newer)).isEqualTo(Value.of("newer"));
    assertThat(newer.failure()).isEmpty();
    assertThatThrownBy(() -> write(older, 1, "late"))
        .isInstanceOf(ExecutionException.class)
        .hasMessageContaining("was replaced");
  }

  private static LogIdentity identity(long known) {
    return new LogIdentity(known, 1, 1, ProcessSet.of(1));
  }

  /** Starts a process with the group's key, and waits until the memory has refused its log. */
  private void assertRefused(MemoryHost host, long known, long ofMemory) throws Exception {
    long refusals = host.counts().refused();
    LogIdentity identity = identity(known);
    CompletableFuture<String> met = new CompletableFuture<>();
    identity.onChange(() -> met.complete(identity.others()));
    try (VerbsNode foreign = settings(host).identity(identity).start()) {
      assertThat(met.get(SECONDS_MAX, TimeUnit.SECONDS))
          .isEqualTo(
              LogIdentity.isLog(ofMemory)
                  ? "memory 1 belongs to " + LogIdentity.describe(ofMemory)
                  : "");
      assertThat(host.counts().refused()).isGreaterThan(refusals);
      assertThat(foreign.failure()).isEmpty();
    }
  }

  @Test
  void aProcessOfAnotherLogReplacesNoRun() throws Exception {
    long group = LogIdentity.ofGroup(5);
    long log = group | 1;
    MemoryHost host = host(1, 5);
    assertRefused(host, LogIdentity.ofGroup(6) | 1, group);

    // The founder learns its log while it is connected.
    LogIdentity founder = identity(group);
    VerbsNode own = open(settings(host).identity(founder).start());
    assertThat(write(own, 1, "before")).isEqualTo(Outcome.ACK);
    CompletableFuture<Void> joined = new CompletableFuture<>();
    own.execute(() -> {
      var _ = founder.learn(log);
      founder.onChange(() -> joined.complete(null)); // the memory's answer
    });
    joined.get(SECONDS_MAX, TimeUnit.SECONDS);

    assertRefused(host, group | 2, log);
    assertThat(write(own, 1, "own")).isEqualTo(Outcome.ACK);
    assertThat(own.failure()).isEmpty();
    assertThat(host.counts().superseded()).isZero();

    // A restart without a store adopts the memory's log, and then replaces the earlier run.
    LogIdentity restarted = identity(group);
    AtomicLong adopted = new AtomicLong();
    restarted.onChange(() -> adopted.set(restarted.value()));
    VerbsNode newer = open(settings(host).identity(restarted).start());
    assertThat(read(newer)).isEqualTo(Value.of("own"));
    assertThat(adopted).hasValue(log);
    await("the end of the older run").until(() -> own.failure().isPresent());
    assertThat(own.failure().orElseThrow()).hasMessage("process 1 was replaced by a newer run");

    // A process without an identity names no log.
    assertThat(read(process(host))).isEqualTo(Value.of("own"));
  }

  /** The clock was set back since the previous run. */
  @Test
  void aStartAfterTheClockWasSetBackReplacesTheRunBefore() throws Exception {
    Run before = new Run(System.currentTimeMillis() + HOUR_MILLIS, 1);
    MemoryHost[] hosts = {host(1), host(2), host(3)};
    for (int memory = 1; memory <= 2; memory++) {
      try (RawPeer peer = RawPeer.connect(hosts[memory - 1].address(), 1, memory, before)) {
        peer.prove(Members.authentication(1, MEMBERS));
      }
    }
    VerbsNode process = process(hosts);
    for (int memory = 1; memory <= 3; memory++) {
      assertThat(write(process, memory, "after")).isEqualTo(Outcome.ACK);
      assertThat(answer(hosts[memory - 1], memory, before)).isEqualTo(Handshake.REPLACED);
    }
    assertThat(process.failure()).isEmpty();
  }

  /** The kind of the host's answer to the proof of a run. */
  private static byte answer(MemoryHost host, int memory, Run run) throws IOException {
    try (RawPeer peer = RawPeer.connect(host.address(), 1, memory, run)) {
      Value proof = Members.authentication(1, MEMBERS).prove(peer.transcript(true));
      peer.send(RawPeer.message(Handshake.PROVE, proof));
      return peer.receive()[0];
    }
  }

  @Test
  void ofRunsStartedAtOnceExactlyOneStays() throws Exception {
    MemoryHost[] hosts = {host(1), host(2), host(3)};
    List<VerbsNode> runs = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      runs.add(process(hosts));
    }
    await("the end of two")
        .until(() -> runs.stream().filter(r -> r.failure().isPresent()).count() == 2);
    VerbsNode left = runs.stream().filter(run -> run.failure().isEmpty()).findFirst().orElseThrow();
    for (int memory = 1; memory <= 3; memory++) {
      assertThat(write(left, memory, "left")).isEqualTo(Outcome.ACK);
    }
    assertThat(left.failure()).isEmpty();
  }
}
