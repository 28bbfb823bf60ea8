package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Command;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.sim.SlowArchive;

/** Replicas start from stores that belong to another log, or hold another history. */
class HistoryTest {
  private static final long DELAY = LogWorld.DELAY;
  private static final long RESTART = 5_000 * DELAY;
  private static final int COMMANDS = 20;
  private static final LogSettings SETTINGS =
      LogSettings.of(1)
          .withRing(16, 4)
          .withEntryBytes(64)
          .withTransfer(2_048, 1_024)
          .withTiming(
              new LogSettings.Timing(
                  4 * DELAY,
                  20 * DELAY,
                  3 * DELAY,
                  4 * DELAY,
                  60 * DELAY,
                  100 * DELAY,
                  100 * DELAY,
                  5 * DELAY));

  /** Adds up its commands. */
  private static final class Total implements StateMachine {
    long total;

    @Override
    public Value apply(long index, Value command) {
      total += command.word();
      return snapshot();
    }

    @Override
    public Value query(Value question) {
      return snapshot();
    }

    @Override
    public Value snapshot() {
      return Value.ofWord(total);
    }

    @Override
    public void restore(Value snapshot) {
      total = snapshot.word();
    }
  }

  /** A disk that writes at once, and asks for no snapshot. */
  private static final class Disk extends SlowArchive {
    /** The last entries of the histories that it was asked to keep. */
    final List<Long> keptAside = new ArrayList<>();

    Disk() {
      super(bound -> bound == 4 ? 1 : 0);
    }

    @Override
    public String keepReplaced() {
      keptAside.add(kept());
      return "aside";
    }
  }

  /** Three replicas under leader 1. Some restart at {@link #RESTART}, from {@link #disks}. */
  private static final class Group {
    final SimWorld world;
    final Map<Integer, SlowArchive> disks = new TreeMap<>();
    final Map<Integer, Replica> replicas = new TreeMap<>();
    final Map<Integer, Total> states = new TreeMap<>();
    final Map<Integer, String> ended = new TreeMap<>();
    private final @Nullable LogMutation mutation;

    Group(long incarnation, @Nullable LogMutation mutation, int... restarting) {
      this.mutation = mutation;
      List<Fault> faults = new ArrayList<>();
      for (int p : restarting) {
        faults.add(new Fault.ProcessRestart(p, RESTART, 0));
      }
      world = SimWorld.of(3, 3).firstIncarnation(incarnation).faults(faults).build();
      world.defineEverywhere(ReplicatedLog.region(SETTINGS, 3));
      world.onRestart(process -> join(process.self()));
    }

    Group start() {
      List.of(1, 2, 3).forEach(this::join);
      return this;
    }

    List<Long> keptAside(int p) {
      return ((Disk) stored(p)).keptAside;
    }

    private void join(int p) {
      states.put(p, new Total());
      ReplicaListener listener =
          new ReplicaListener() {
            @Override
            public void ended(String why) {
              ended.put(p, why);
            }
          };
      var omega = ScriptedOmega.start(world.process(p), 1, List.of());
      Configuration all = ReplicatedLog.everybody(3, 3);
      Archive disk = disks.computeIfAbsent(p, _ -> new Disk());
      replicas.put(
          p,
          mutation == null
              ? ReplicatedLog.join(world.process(p), omega, state(p), SETTINGS, all, listener, disk)
              : mutation.join(world.process(p), omega, state(p), SETTINGS, all, listener, disk));
    }

    Total state(int p) {
      return states.getOrDefault(p, new Total());
    }

    Replica replica(int p) {
      return replicas.values().stream().toList().get(p - 1);
    }

    SlowArchive stored(int p) {
      return disks.getOrDefault(p, new Disk());
    }

    <T> T await(CompletableFuture<T> future) {
      assertThat(world.run(future::isDone, 1_000_000)).isEqualTo(SimWorld.End.DONE);
      return future.join();
    }

    Group append(int commands, long number) {
      for (int i = 0; i < commands; i++) {
        await(replica(1).append(Value.ofWord(number)));
      }
      return runTo(world.now() + 400 * DELAY);
    }

    Group runTo(long nanos) {
      world.after(nanos - world.now(), () -> {});
      world.run(() -> world.now() >= nanos, 1_000_000);
      return this;
    }

    Group restart() {
      return runTo(RESTART + 2_000 * DELAY);
    }

    ReplicaStatus status(int p) {
      return await(replica(p).status());
    }
  }

  /** A copy of a disk, with changed records. */
  private static SlowArchive copy(SlowArchive original, BiFunction<Long, Value, Value> change) {
    SlowArchive copy = new Disk();
    original.recover(
        new Archive.Recovery() {
          @Override
          public void snapshot(long number, Iterator<Value> parts) {
            copy.snapshot(number, parts);
          }

          @Override
          public void record(long number, Value record) {
            copy.append(number, change.apply(number, record));
          }
        });
    return copy;
  }

  /** The disk with another number in the command of one entry. */
  private static SlowArchive changedAt(long index, long number, SlowArchive original) {
    return copy(
        original,
        (at, batch) ->
            at != index
                ? batch
                : new ValueWriter()
                    .putBytes(batch.slice(0, batch.length() - Long.BYTES))
                    .putLong(number)
                    .toValue());
  }

  /** The disk as an earlier release would have written it. */
  private static SlowArchive withoutName(SlowArchive original) {
    return copy(
        original,
        (at, batch) ->
            Command.logNamedBy(batch) == 0
                ? batch
                : Command.encodeAll(
                    List.of(
                        new Command(
                            Command.Kind.MEMORIES,
                            0,
                            0,
                            0,
                            Command.decodeAll(batch).get(0).payload()))));
  }

  private static Group afterChangedEntry(int wrong, @Nullable LogMutation mutation) {
    Group group = new Group(1, mutation, wrong).start().append(COMMANDS, 1);
    group.disks.put(wrong, changedAt(9, 1_000, group.stored(wrong)));
    return group.restart();
  }

  @Test
  void replicasOfOneLogNameItAndAgree() {
    Group group = new Group(1, null).start().append(COMMANDS, 1);
    ReplicaStatus leader = group.status(1);

    assertThat(leader.log()).matches("00000000-[0-9a-f]{8}").isEqualTo(group.status(3).log());
    assertThat(leader.agreedUpTo()).containsOnly(leader.applied());
    assertThat(new Group(7, null).start().append(1, 1).status(1).log()).isNotEqualTo(leader.log());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void theReplicaThatDiffersStopsAndNamesTheEntryEvenIfItLeads(int wrong) {
    Group group = afterChangedEntry(wrong, null);

    assertThat(group.ended).containsOnlyKeys(wrong);
    assertThat(group.ended.get(wrong)).contains("history differs").endsWith("from entry 9 on");
  }

  @Test
  void replicasThatAllDifferAllWait() {
    Group group = new Group(1, null, 2, 3).start().append(COMMANDS, 1);
    group.disks.put(2, changedAt(9, 1_000, group.stored(2)));
    group.disks.put(3, changedAt(9, 2_000, group.stored(3)));

    assertThat(group.restart().ended).isEmpty();
    for (int p = 1; p <= 3; p++) {
      assertThat(group.status(p).leads()).isFalse();
      assertThat(group.await(group.replica(p).summary()).detail())
          .contains("from entry 9 on", "no majority agrees");
    }
  }

  /** Without the rule in {@link LogRules#comparesHistories} a read gets a wrong answer. */
  @Test
  void withoutTheComparisonItAnswersWrongly() {
    Group group = afterChangedEntry(3, LogMutation.IGNORE_OTHER_HISTORY);

    assertThat(group.await(group.replica(3).read(Value.EMPTY)).word()).isNotEqualTo(COMMANDS);
    assertThat(group.status(1).agreedUpTo().get(2)).as("the leader's view").isLessThan(9);
  }

  /** Replica 3 misses so many entries that it needs a snapshot. The others keep 128 hashes. */
  private static Group afterAbsence(int missed, boolean differs, @Nullable LogMutation mutation) {
    Group group = new Group(1, mutation, 3).start().append(COMMANDS, 1);
    group.await(group.replica(3).close());
    group.disks.put(3, changedAt(9, differs ? 1_000 : 1, group.stored(3)));
    return group.append(missed, 1).restart();
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 400})
  void noSnapshotReplacesAHistoryThatDiffers(int missed) {
    Group group = afterAbsence(missed, true, null);

    assertThat(group.ended).containsOnlyKeys(3);
    assertThat(group.ended.get(3)).contains("history differs");
    assertThat(group.stored(3).kept()).isLessThan(missed);
    assertThat(group.state(3).total).isEqualTo(COMMANDS - 1 + 1_000);

    Group broken = afterAbsence(missed, true, LogMutation.INSTALL_UNCOMPARED);
    assertThat(broken.state(3).total).isEqualTo(COMMANDS + missed);
    assertThat(broken.keptAside(3)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 400})
  void aReplicaThatIsOnlyBehindCatchesUpAndKeepsNothing(int missed) {
    Group group = afterAbsence(missed, false, null);

    assertThat(group.ended).isEmpty();
    assertThat(group.state(3).total).isEqualTo(COMMANDS + missed);
    assertThat(group.keptAside(3)).isEmpty();
  }

  @Test
  void aHistoryThatCannotBeComparedIsKeptAside() {
    Group group = new Group(1, null, 3).start().append(COMMANDS, 1);
    SlowArchive older = changedAt(9, 1_000, group.stored(3));
    long last = older.kept();
    for (int round = 0; round < 5; round++) {
      group.append(40, 1);
    }
    group.disks.put(3, older);
    group.restart();

    assertThat(group.ended).isEmpty();
    assertThat(group.state(3).total).isEqualTo(COMMANDS + 200);
    assertThat(group.keptAside(3)).containsExactly(last);
  }

  private static Group afterForeignStore(SlowArchive foreign, @Nullable LogMutation mutation) {
    Group group = new Group(1, mutation, 3).start().append(COMMANDS, 1);
    group.disks.put(3, foreign);
    return group.restart();
  }

  @Test
  void aStoreOfAnotherLogIsRefusedAndKept() {
    Group other = new Group(7, null).start().append(COMMANDS / 2, 1_000);
    Group group = afterForeignStore(other.stored(3), null);

    assertThat(group.ended).containsOnlyKeys(3);
    assertThat(group.ended.get(3)).contains(other.status(1).log(), group.status(1).log());
    assertThat(group.stored(3).kept()).isEqualTo(other.status(1).applied());
    assertThat(group.append(1, 1).state(2).total).isEqualTo(COMMANDS + 1);
  }

  @Test
  void withoutTheRefusalTheLogsMix() {
    Group other = new Group(7, null).start().append(COMMANDS / 2, 1_000);
    Group group = afterForeignStore(other.stored(3), LogMutation.MIX_LOGS).append(1, 1);

    assertThat(group.await(group.replica(3).read(Value.EMPTY)).word()).isGreaterThan(10_000);
  }

  @Test
  void aForeignStoreOfAnEarlierReleaseIsRefused() {
    Group other = new Group(7, null).start().append(COMMANDS / 2, 1_000);
    Group group = afterForeignStore(withoutName(other.stored(3)), null);

    assertThat(group.ended).containsOnlyKeys(3);
    assertThat(group.ended.get(3)).endsWith("from entry 1 on");
  }

  @Test
  void aLogOfAnEarlierReleaseGetsOneName() {
    Group group = new Group(1, null, 1, 2, 3).start().append(3 * COMMANDS, 1);
    long before = group.status(1).applied();
    group.disks.replaceAll((p, disk) -> withoutName(disk));
    group.restart().append(1, 1);

    assertThat(group.ended).isEmpty();
    assertThat(group.status(1).log()).isNotEmpty().isEqualTo(group.status(2).log());
    assertThat(group.status(1).agreedUpTo()).allMatch(index -> index > before);
    List<Long> naming = new ArrayList<>();
    copy(
        group.stored(3),
        (at, batch) -> {
          if (Command.logNamedBy(batch) != 0) {
            naming.add(at);
          }
          return batch;
        });
    assertThat(naming).hasSize(1).allMatch(index -> index > before);
  }

  /** The memories and two replicas are empty; only replica 3 has the log. */
  private static CompletableFuture<Value> appendBesideALog(@Nullable LogMutation mutation) {
    Group group = new Group(7, mutation);
    group.disks.put(3, new Group(1, null).start().append(COMMANDS, 1).stored(3));
    CompletableFuture<Value> answer = group.start().replica(1).append(Value.ofWord(1));
    group.runTo(RESTART);
    return answer;
  }

  @Test
  void noSecondLogIsFoundedBesideAKnownOne() {
    assertThat(appendBesideALog(null)).isNotDone();
    assertThat(appendBesideALog(LogMutation.FOUND_AGAIN)).isCompletedWithValue(Value.ofWord(1));
  }
}
