package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Tests checkpoints, the discarding of old entries, and state transfer between replicas. */
class CheckpointsTest {
  private static final int EVENTS_MAX = 300_000;

  private final List<Journal> journals = new ArrayList<>();
  private final List<ByzantineReplica> replicas = new ArrayList<>();

  private final InvariantChecker invariants = new InvariantChecker();

  private static ByzantineLog log(int processes) {
    return ByzantineLog.of(0, processes)
        .withRing(4)
        .withPatienceNanos(100 * Clock.DELAY_NANOS)
        .withCheckpoints(5, 10)
        .withChunkBytes(16);
  }

  /** All processes speak as the script says. */
  private SimWorld world(
      ByzantineLog log,
      ByzantineLogRules rules,
      MessageInterceptor.Script script,
      Fault... faults) {
    SimWorld world = SimWorld.of(log.processes(), 3).faults(List.of(faults)).build();
    world.defineEverywhere(log.region());
    for (int p = 1; p <= log.processes(); p++) {
      journals.add(new Journal());
      replicas.add(
          invariants.watch(
              log.join(
                  new MessageInterceptor(world.process(p), script), journals.get(p - 1), rules)));
    }
    world.onRestart(again -> {
      int place = again.self() - 1;
      journals.set(place, new Journal());
      replicas.set(
          place,
          invariants.watch(
              log.join(new MessageInterceptor(again, script), journals.get(place), rules)));
    });
    return world;
  }

  /** Appends commands one after the other, and runs until they are answered, if they ever are. */
  private boolean append(SimWorld world, int replica, int commands) {
    for (int i = 0; i < commands; i++) {
      CompletableFuture<Value> answer =
          replicas.get(replica - 1).append(Value.of("command" + journals.get(0).applied.size()));
      invariants.run(world, answer::isDone, EVENTS_MAX / 10);
      if (!answer.isDone()) {
        return false;
      }
    }
    return true;
  }

  private long decided(int replica) {
    return replicas.get(replica - 1).core.history.decided().index;
  }

  @Test
  void memoryDoesNotGrowWithTheLog() {
    ByzantineLog log = log(3);
    SimWorld world = world(log, ByzantineLogRules.KEPT, (from, to, message, send) -> message);
    assertThat(append(world, 1, 300)).isTrue();
    assertThat(decided(1)).isEqualTo(300);
    for (ByzantineReplica replica : replicas) {
      assertThat(replica.core.history.size()).isLessThanOrEqualTo(2 * log.entriesMax() + 1);
      assertThat(replica.core.checkpoints.size())
          .isLessThanOrEqualTo(log.config().checkpointsMax() + 1);
    }
  }

  @Test
  void aFalseChunkIsRefusedAndTheNextReplicaAsked() {
    assertThat(stateAfterFalseChunks(ByzantineLogRules.KEPT)).isEqualTo(journals.get(0).applied);
    assertThat(journals.get(4).restored).isPositive();
    assertThat(replicas.get(4).core.peers.findings())
        .extracting(Finding::process)
        .containsExactly(1);
  }

  @Test
  void elseItBecomesTheState() {
    assertThat(stateAfterFalseChunks(BrokenRule.TAKE_ANY_CHUNK.rules()))
        .isNotEqualTo(journals.get(0).applied);
    assertThat(replicas.get(4).core.status.failure()).isNotNull();
  }

  /**
   * What replica 5 has applied when it has started again without its state, and caught up. It asks
   * process 1 first, which changes a byte of each chunk.
   */
  private List<String> stateAfterFalseChunks(ByzantineLogRules rules) {
    long restart = 2_000;
    SimWorld world =
        world(
            log(5),
            rules,
            (from, to, message, send) ->
                from == 1 && message.kind() == Kind.CHUNK ? changed(message) : message,
            new Fault.ProcessRestart(5, restart * Clock.DELAY_NANOS, 0));
    assertThat(append(world, 1, 33)).isTrue();
    assertThat(world.delays()).isLessThan((double) restart);
    invariants.run(
        world,
        () ->
            world.delays() > restart
                && (decided(5) >= 33 || replicas.get(4).core.status.failure() != null),
        EVENTS_MAX);
    return journals.get(4).applied;
  }

  private static Message changed(Message message) {
    byte[] bytes = message.body().toBytes();
    if (bytes.length > 6) {
      bytes[6] ^= 1; // After the chunk's length and its first byte.
    }
    return new Message(
        message.kind(),
        message.epoch(),
        message.index(),
        message.hash(),
        Value.of(bytes),
        message.signature());
  }

  @Test
  void whatAnotherReplicaMayMissIsKeptUntilACheckpointIsStable() {
    assertThat(replica3CatchesUp(ByzantineLogRules.KEPT)).isTrue();
  }

  @Test
  void elseNobodyHasIt() {
    assertThat(replica3CatchesUp(BrokenRule.FORGET_BEFORE_STABLE.rules())).isFalse();
  }

  /**
   * Process 1 leads and lies: it signs no checkpoint and ignores those of others, and replica 3
   * gets no entry of it. So only replica 2 can help.
   */
  private boolean replica3CatchesUp(ByzantineLogRules rules) {
    Set<Kind> unsaid =
        EnumSet.of(Kind.CHECKPOINT, Kind.STABLE, Kind.HISTORY, Kind.CHUNK, Kind.OUTCOMES);
    SimWorld world =
        world(
            log(3),
            rules,
            (from, to, message, send) ->
                (from == 1
                            && (unsaid.contains(message.kind())
                                || (to == 3 && message.kind() == Kind.PROPOSE)))
                        || (to == 1 && message.kind() == Kind.CHECKPOINT)
                    ? null
                    : message);
    assertThat(append(world, 1, 7)).isTrue();
    invariants.run(world, () -> decided(3) >= 7, EVENTS_MAX);
    return decided(3) >= 7;
  }

  @Test
  void nobodySignsFarBeyondTheLastCheckpoint() {
    assertThat(decidedWithoutCheckpoints(ByzantineLogRules.KEPT)).isEqualTo(10);
  }

  @Test
  void elseTheLogGrowsWithoutBounds() {
    assertThat(decidedWithoutCheckpoints(BrokenRule.SIGN_WITHOUT_LIMIT.rules())).isEqualTo(30);
  }

  /** How far the log comes while all that is said about checkpoints is on its way. */
  private long decidedWithoutCheckpoints(ByzantineLogRules rules) {
    Set<Kind> slow = EnumSet.of(Kind.CHECKPOINT, Kind.STABLE);
    List<Runnable> late = new ArrayList<>();
    SimWorld world =
        world(
            log(3),
            rules,
            (from, to, message, send) -> {
              if (slow.contains(message.kind())) {
                late.add(send);
                return null;
              }
              return message;
            });
    append(world, 1, 30);
    long decided = decided(1);
    slow.clear();
    late.forEach(Runnable::run);
    assertThat(append(world, 1, 1)).isTrue();
    return decided;
  }
}
