package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.context.Messenger;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Archive;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.sim.SimWorld;
import org.remora.sim.SlowArchive;

/** The rules for replicas that differ, each with its mutation. */
class DisputeTest {
  private static final long DELAY = LogWorld.DELAY;
  private static final LogSettings SETTINGS =
      LogSettings.of(1)
          .withRing(16, 4)
          .withEntryBytes(64)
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

  private final SimWorld world = SimWorld.of(3, 3).firstIncarnation(1).build();
  private final Replica[] replicas = new Replica[4];
  private final Map<Integer, String> ended = new TreeMap<>();
  private @Nullable LogMutation mutation;
  private LogSettings settings = SETTINGS;

  /** Adds its own step for each command, and throws if that is 0. */
  private static final class Counter implements CheckedMachine {
    final long step;
    long total;

    Counter(long step) {
      this.step = step;
    }

    @Override
    public Value apply(long index, Value command) {
      if (step == 0) {
        throw new IllegalStateException("no step");
      }
      total += step;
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
  private static SlowArchive disk(Archive.@Nullable Resolution decision) {
    return new SlowArchive(bound -> bound == 4 ? 1 : 0) {
      @Override
      public Optional<Resolution> resolution() {
        return Optional.ofNullable(decision);
      }
    };
  }

  DisputeTest() {
    world.defineEverywhere(ReplicatedLog.region(SETTINGS, 3));
  }

  private Counter join(int p, long step, Archive disk) {
    Counter counter = new Counter(step);
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void ended(String why) {
            ended.put(p, why);
          }
        };
    var omega = ScriptedOmega.start(world.process(p), 1, List.of());
    Configuration all = ReplicatedLog.everybody(3, 3);
    replicas[p] =
        mutation == null
            ? ReplicatedLog.join(world.process(p), omega, counter, settings, all, listener, disk)
            : mutation.join(world.process(p), omega, counter, settings, all, listener, disk);
    return counter;
  }

  private void run() {
    long until = world.now() + 3_000 * DELAY;
    world.run(() -> world.now() >= until, 1_000_000);
  }

  private void append() {
    replicas[1].append(Value.EMPTY);
    run();
  }

  @ParameterizedTest
  @CsvSource({", false", "SERVE_IN_DISPUTE, true", "STAY_IF_ALONE, true"})
  void aReplicaInDisputeGivesNoAnswerAndNoState(@Nullable LogMutation broken, boolean gives) {
    mutation = broken;
    join(1, 1, Archive.NONE);
    join(2, 2, Archive.NONE);
    append();
    var read = replicas[1].read(Value.EMPTY);
    run();
    assertThat(read.isDone()).isEqualTo(gives);
    Counter third = join(3, 1, disk(new Archive.Resolution.Follow()));
    run();
    assertThat(third.total > 0).isEqualTo(gives);
  }

  @ParameterizedTest
  @CsvSource({", false", "COUNT_COPIES, true"})
  void aCopyIsNoWitnessForItsSource(@Nullable LogMutation broken, boolean wins) {
    mutation = broken;
    Counter wrong = join(1, 1, Archive.NONE);
    append();
    wrong.total = 7;
    join(3, 1, disk(new Archive.Resolution.Follow()));
    run();
    append();
    join(2, 1, Archive.NONE);
    run();
    var read = replicas[1].read(Value.EMPTY);
    run();
    assertThat(read.isDone()).isEqualTo(wins);
    assertThat(List.copyOf(ended.keySet())).isEqualTo(wins ? List.of(2) : List.of());
  }

  /** The cache has no room, as with large entries. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaKeepsItsEntriesUntilAnotherHasComparedTheirResults(boolean isCompared) {
    settings = SETTINGS.withTransfer(0, SETTINGS.chunkBytes());
    Messenger third = new Messenger(world.process(3), SETTINGS);
    List<LogMessage> answers = new ArrayList<>();
    third.onReceive((from, value) -> answers.add(LogMessage.decode(value)));
    join(1, 1, disk(null));
    if (isCompared) {
      join(2, 1, disk(null));
    }
    append();
    var inquiry = new LogMessage.Inquiry(1);
    world.process(3).execute(() -> third.send(1, inquiry));
    run();
    assertThat(answers.stream().anyMatch(LogMessage.Offer.class::isInstance)).isEqualTo(isCompared);
    assertThat(
            answers.stream()
                .anyMatch(each -> each instanceof LogMessage.Entries got && got.first() == 1))
        .isEqualTo(!isCompared);
  }

  @ParameterizedTest
  @CsvSource({", 1", "FOLLOW_BY_ENTRIES, 7"})
  void aReplicaThatIsToFollowFetchesTheState(@Nullable LogMutation broken, long total) {
    mutation = broken;
    join(1, 1, Archive.NONE);
    append();
    Counter second = join(2, 7, disk(new Archive.Resolution.Follow()));
    run();
    assertThat(second.total).isEqualTo(total);
  }

  @ParameterizedTest
  @CsvSource({", 1", "TRUST_REPLAY, 0"})
  void aReplayMustRepeatTheOutcomes(@Nullable LogMutation broken, int stopped) {
    mutation = broken;
    SlowArchive disk = disk(null);
    join(1, 1, disk);
    append();
    // The crash comes before the next comparison, which would store a snapshot.
    var stored = replicas[1].append(Value.EMPTY).thenCompose(result -> replicas[1].stored());
    world.run(stored::isDone, 1_000_000);
    SlowArchive copy = disk.afterCrash(bound -> 0);
    replicas[1].close();
    run();
    join(2, 7, copy);
    run();
    assertThat(ended.values()).hasSize(stopped).allMatch(why -> why.startsWith("the replay"));
  }

  @Test
  void aChosenStateOfAnotherLogIsRefused() {
    SlowArchive disk = disk(null);
    join(1, 1, disk);
    append();
    List<Value> state = new ArrayList<>();
    long index =
        disk.recover(
            new Archive.Recovery() {
              @Override
              public void snapshot(long number, Iterator<Value> parts) {
                parts.forEachRemaining(state::add);
              }

              @Override
              public void record(long number, Value record) {}
            });
    Counter counter = new Counter(1);
    LogCore core =
        new LogCore(
            world.process(2),
            ScriptedOmega.start(world.process(2), 1, List.of()),
            counter,
            SETTINGS,
            ReplicatedLog.everybody(3, 3),
            new ReplicaListener() {},
            disk(new Archive.Resolution.Take(index, state)),
            LogRules.KEPT);
    world
        .process(2)
        .execute(() -> {
          core.share(new LogIdentity(42, 3, 3, ProcessSet.of(1, 2, 3)));
          core.start();
        });
    run();
    assertThat(core.status().ended()).startsWith("the chosen state belongs to");
    assertThat(counter.total).isZero();
  }
}
