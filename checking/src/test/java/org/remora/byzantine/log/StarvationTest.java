package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToIntBiFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.StarvedRun.Lie;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Tests that beside one liar the median command and read take at most four times their delays. */
class StarvationTest {
  private static final double SLOWDOWN_MAX = 4;
  private static final int NEVER = -1;

  /** The calls of a round overlap, or they rarely do. */
  private static final int TOGETHER = 4;

  private static final int APART = 128;

  /** The seed chooses the position, the layout, the load, and the habits of the liar. */
  private static void check(Liar liar, long seed) {
    List<ByzantineReplica> faces = new ArrayList<>();
    StarvedRun run =
        new StarvedRun(
            seed,
            (int) (seed / 3 & 1),
            ByzantineLogRules.KEPT,
            1 + Math.floorMod(seed, 3),
            (log, process) -> {
              Liar.Running running = liar.run(log, process, StarvedRun.Counter::new);
              faces.addAll(running.replicas());
              return running.answers();
            });
    Map<String, Double> slowdowns =
        run.slowdowns(run.anyLoad(), seed / 6 % 2 == 0 ? APART : TOGETHER);
    assertThat(Collections.max(slowdowns.values()))
        .as(
            "%s, seed %d: %s beside %s",
            liar, seed, slowdowns, faces.stream().map(face -> face.core.context.process()).toList())
        .isLessThanOrEqualTo(SLOWDOWN_MAX);
  }

  @Search
  @Test
  void lastingHabitsStarveNobody() {
    LongStream.range(0, Integer.getInteger("remora.test.runs", 12))
        .forEach(i -> check(Liar.STARVES, Seeds.SEED + i));
  }

  @Search
  @Nightly
  @ParameterizedTest
  @EnumSource(Liar.class)
  void noLiarStarvesAnybody(Liar liar) {
    LongStream.range(0, liar == Liar.STARVES ? 1200 : 12).forEach(i -> check(liar, Seeds.SEED + i));
  }

  /** A liar that helps in no vote. It delays its messages, and after a timeout its answers. */
  private static Lie late(
      ToIntBiFunction<Integer, Kind> messages, int answers, Consumer<Core> more) {
    return (log, process) -> {
      ProcessContext loyal =
          new Delays(
              process,
              new Delays.Script() {
                @Override
                public boolean delaysWish(int memory, long epoch) {
                  return epoch > 1;
                }
              });
      ByzantineReplica replica =
          log.join(
              new MessageInterceptor(
                  loyal,
                  (from, to, message, send) -> {
                    after(
                        process,
                        message.kind() == Kind.WISH
                            ? NEVER
                            : messages.applyAsInt(to, message.kind()),
                        send);
                    return null;
                  }),
              new StarvedRun.Counter());
      process.execute(() -> more.accept(replica.core));
      return request -> {
        int delays = process.clock().now() < log.patienceNanos() ? 0 : answers;
        CompletableFuture<Value> answer = new CompletableFuture<>();
        replica
            .answer(request)
            .thenAccept(reply -> after(process, delays, () -> answer.complete(reply)));
        return answer;
      };
    };
  }

  private static Lie late(ToIntBiFunction<Integer, Kind> messages, int answers) {
    return late(messages, answers, core -> {});
  }

  private static void after(ProcessContext process, int delays, Runnable step) {
    if (delays != NEVER) {
      process.clock().after(delays * Clock.DELAY_NANOS, step);
    }
  }

  /** Keeps an unsigned entry after the last real one. Its index is so much too high. */
  private static void plantJunk(Core liar, long excess) {
    liar.afterEachEntry(() -> writeJunk(liar, excess));
  }

  private static void writeJunk(Core liar, long excess) {
    long next = liar.epoch().lastSigned().index + 1;
    Value junk = new RingEntry(1, next + excess, Value.EMPTY, Value.EMPTY, Value.EMPTY).encode();
    int register = liar.context.config().ringRegister(1, next);
    for (int memory = 1; memory <= 3; memory++) {
      liar.context
          .process()
          .memory(memory)
          .at(1)
          .write(liar.context.region(), register, junk, outcome -> {});
    }
  }

  private static Stream<Arguments> attacks() {
    String reads = "read at client,read at replica 2,read at replica 3";
    return Stream.of(
        arguments(
            BrokenRule.DROP_BARE_CERTIFICATES,
            1,
            "command at client",
            8,
            late((to, kind) -> to == 3 ? NEVER : 0, NEVER)),
        arguments(
            BrokenRule.RELAY_ONLY_OWN,
            2,
            "command at client",
            8,
            late(
                (to, kind) -> to == 3 ? NEVER : kind == Kind.SIGNED ? 8 : 0,
                NEVER,
                StarvationTest::certifyToTheLeader)),
        arguments(
            BrokenRule.FORGET_THE_HELP,
            1,
            "command at client",
            5,
            late((to, kind) -> to == 3 ? 24 : 0, NEVER)),
        arguments(BrokenRule.IGNORE_THE_PACE, 1, "command at client", 8, late((to, kind) -> 24, 0)),
        arguments(
            BrokenRule.IGNORE_THE_PACE, 2, "command at client", 8, late((to, kind) -> 24, NEVER)),
        arguments(
            BrokenRule.FORWARD_ONLY_WHEN_LATE,
            1,
            "command at replica 3",
            8,
            late((to, kind) -> 0, 0, core -> core.requests.ignore(3))),
        arguments(
            BrokenRule.WAIT_FOR_JUNK,
            1,
            reads,
            8,
            late((to, kind) -> 0, 0, core -> plantJunk(core, 1L << 40))),
        arguments(
            BrokenRule.ASK_SLOW_ACTIVES, 2, "command at client", 8, late((to, kind) -> 0, 24)),
        arguments(
            BrokenRule.BEAR_A_FULL_RING,
            2,
            "command at replica 1",
            256,
            late((to, kind) -> kind == Kind.SIGNED || kind == Kind.CERTIFIED ? 240 : 0, 0)));
  }

  private static void certifyToTheLeader(Core liar) {
    liar.afterEachEntry(() -> liar.epoch().received(1, Message.of(Kind.LATE, 1, Value.EMPTY)));
  }

  @Search
  @ParameterizedTest(name = "{0}, replica {1}")
  @MethodSource("attacks")
  @Slow
  void anAttackSucceedsOnlyWithABrokenRule(
      BrokenRule rule, int liar, String load, int rate, Lie lie) {
    assertThat(slowdown(ByzantineLogRules.KEPT, liar, load, rate, lie))
        .isLessThanOrEqualTo(SLOWDOWN_MAX);
    assertThat(slowdown(rule.rules(), liar, load, rate, lie)).isGreaterThan(SLOWDOWN_MAX);
  }

  private static double slowdown(
      ByzantineLogRules rules, int liar, String load, int rate, Lie lie) {
    StarvedRun run = new StarvedRun(1, 0, rules, liar, lie);
    run.callsPerTimeout = rate;
    return Collections.max(run.slowdowns(List.of(load.split(",")), 1).values());
  }

  /**
   * The leader ignores replica 3 and the clients, plants junk, and is as slow as it may be. A read
   * at the other active then takes as long as a command, 10 delays in place of 2, unless it can
   * tell the junk by its index.
   */
  @Search
  @ParameterizedTest
  @CsvSource({
    "command at client, 1000000, 4",
    "command at learner, 1000000, 4",
    "command at replica 2, 1000000, 4",
    "command at replica 3, 1000000, 4",
    "read at replica 3, 1000000, 4",
    "read at client, 1000000, 4",
    "read at replica 2, 1000000, 1",
    "read at replica 2, 0, 5"
  })
  @Slow
  void allAttacksTogetherAreBounded(String call, long excess, double most) {
    assertThat(
            IntStream.of(4, 6, 7, 8, 12)
                .mapToObj(delays ->
                    slowdown(
                        ByzantineLogRules.KEPT,
                        1,
                        call,
                        8,
                        late(
                            (to, kind) -> to == 3 ? NEVER : delays,
                            NEVER,
                            core -> plantJunk(core, excess)))))
        .allMatch(slowdown -> slowdown <= most);
  }

  @Test
  void healthChecksWriteNothingAfterSlowReads() {
    ByzantineLog log =
        ByzantineLog.of(0, 3)
            .withClients(1)
            .withPatienceNanos(StarvedRun.TIMEOUT * Clock.DELAY_NANOS);
    ClientScene scene =
        new ClientScene(log, SimWorld.of(4, 3), ByzantineLogRules.KEPT, ClientScene.HONEST);
    Core leader = scene.replicas.get(0).core;
    ByzantineReplica second = scene.replicas.get(1);
    scene.await(second.append(Value.EMPTY));
    scene.pass(100);
    long before = leader.executor.lastApplied();
    scene.world.process(1).execute(() -> writeJunk(leader, 0));
    scene.pass(100);
    scene.await(second.read(Value.EMPTY));
    assertThat(leader.executor.lastApplied()).as("the slow read").isEqualTo(before + 1);
    scene.pass(100);

    var status = second.asLog().summary();
    scene.pass(100);
    assertThat(status).isCompletedWithValueMatching(now -> now.health().serves());
    assertThat(leader.executor.lastApplied()).isEqualTo(before + 1);
  }

  /** Replica 3 is silent, and replica 2 answers reads from a later state than replica 1. */
  private static double disputedRead(ByzantineLogRules rules) {
    ByzantineLog log =
        ByzantineLog.of(0, 3)
            .withClients(1)
            .withPatienceNanos(StarvedRun.TIMEOUT * Clock.DELAY_NANOS);
    ClientScene scene = new ClientScene(log, SimWorld.of(4, 3), rules, ClientScene.HONEST);
    ProcessContext process = scene.world.process(4);
    ClientLinks links = new ClientLinks(process);
    ByzantineClient.Connections uneven =
        (replica, request, answer) ->
            after(
                process,
                replica == 3 ? NEVER : 5 * (replica - 1),
                () -> links.ask(replica, request, answer));
    ByzantineClient client =
        new ByzantineClient(log, 1, process.signer(), 1, process.clock(), uneven, rules);
    double began = 0;
    for (int read = 1; read <= 2; read++) {
      scene.pass(100);
      began = scene.world.delays();
      CompletableFuture<Value> answer = client.read(Value.EMPTY);
      scene.pass(3);
      scene.replicas.get(0).append(Value.EMPTY);
      assertThat(scene.await(answer).word()).isEqualTo(read);
    }
    return scene.world.delays() - began;
  }

  @Test
  void aDisputedReadDoesNotWaitForASilentReplica() {
    assertThat(disputedRead(ByzantineLogRules.KEPT)).isLessThanOrEqualTo(16);
    assertThat(disputedRead(BrokenRule.AWAIT_ALL_ANSWERS.rules()))
        .isGreaterThan(StarvedRun.TIMEOUT);
  }

  /**
   * The lying memory leaves an early write unanswered, so it gets no later ones that could be
   * timed.
   */
  @Search
  @Test
  void noWriteIsHeldBackForAMemoryThatGetsNone() {
    check(Liar.SILENT, 4);
    check(Liar.CENSORS, 5);
  }

  /**
   * In these runs the help for a late replica or learner once paused for long, or came late. In 454
   * a signer stopped the log; see {@link LateSignerTest}.
   */
  @ParameterizedTest
  @ValueSource(longs = {58, 339, 352, 370, 454, 811})
  void earlierFindingsStayMended(long seed) {
    check(Liar.STARVES, seed);
  }
}
