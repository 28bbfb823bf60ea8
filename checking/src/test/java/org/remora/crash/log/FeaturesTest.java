package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Journal;
import org.remora.crash.log.context.LogRules;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.release.Release;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Replicas of different releases, and the entries that switch features on. */
class FeaturesTest {
  private static final long SECOND = 1_000_000_000;

  /** Never starts the exchange, like the releases up to 0.4. */
  private static final Release SILENT = new Release("0.4", List.of());

  private static final Release NEW = new Release("7.0", List.of("a"));
  private static final Release NEWER = new Release("8.0", List.of("a", "b"));

  /** The seconds at which replicas 3 and 2 restart, with the release that they have by then. */
  private static final Map<Integer, Long> RESTARTS = Map.of(3, 60L, 2, 80L);

  private final SimWorld world =
      SimWorld.of(3, 3).faults(List.of(restartOf(3), restartOf(2))).build();
  private final LogSettings settings = LogSettings.of(1).withRing(16, 4).withTiming(slow());
  private final Journal journal = new Journal();
  private final Map<Integer, Release> releases = new TreeMap<>();
  private final Map<Integer, Replica> replicas = new TreeMap<>();
  private final Map<Integer, String> ended = new TreeMap<>();
  private boolean awaitsAll = true;
  private long commands;

  private static Fault restartOf(int p) {
    return new Fault.ProcessRestart(p, RESTARTS.get(p) * SECOND, 0);
  }

  /** Seconds must pass in few events. */
  private static LogSettings.Timing slow() {
    long tick = SECOND / 100;
    return new LogSettings.Timing(
        tick, 5 * tick, tick, tick, 20 * tick, 100 * tick, 20 * tick, 2 * tick);
  }

  private void start(Release... ofReplicas) {
    world.defineEverywhere(ReplicatedLog.region(settings, 3));
    for (int p = 1; p <= 3; p++) {
      releases.put(p, ofReplicas[p - 1]);
      join(p);
    }
    world.onRestart(process -> join(process.self()));
    append();
  }

  private void join(int p) {
    Release release = releases.get(p);
    LogRules rules =
        new LogRules() {
          @Override
          public Release release() {
            return release;
          }

          @Override
          public ProcessSet awaitedForFeatures(ProcessSet all) {
            return awaitsAll ? all : ProcessSet.of(p);
          }
        };
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void ended(String why) {
            ended.put(p, why);
          }
        };
    replicas.put(
        p,
        ReplicatedLog.joinUnder(
            world.process(p),
            LogWorld.scripted(0, 0, 0).at(world, p),
            journal.new Recorder(p),
            settings,
            ReplicatedLog.everybody(3, 3),
            listener,
            Archive.NONE,
            rules,
            false));
    if (!release.features().isEmpty()) {
      world.process(p).clock().after(0, exchange(p)::start);
    }
  }

  private void restart(int p, Release release) {
    releases.put(p, release);
    pass((int) (RESTARTS.get(p) - world.now() / SECOND));
  }

  private void runUntil(BooleanSupplier done) {
    assertThat(world.run(done, 2_000_000)).isEqualTo(SimWorld.End.DONE);
  }

  private <T> T await(CompletableFuture<T> future) {
    runUntil(future::isDone);
    return future.join();
  }

  private void append() {
    Value command = Value.ofWord(++commands);
    journal.append(command);
    await(replicas.get(1).append(command));
  }

  private void pass(int seconds) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    world.process(1).clock().after(seconds * SECOND, () -> over.complete(true));
    await(over);
  }

  private ReleaseExchange exchange(int p) {
    return replicas.get(p).feature(ReleaseExchange.class).orElseThrow();
  }

  private Map<String, Long> featuresAt(int p) {
    return exchange(p).features().since();
  }

  @Test
  void aFeatureGoesOnAfterTheLastUpgradeAtOneEntry() {
    start(NEWER, NEW, SILENT);
    pass(10);
    assertThat(exchange(1).versions()).isEqualTo(Map.of(1, "8.0", 2, "7.0"));
    assertThat(featuresAt(1)).isEmpty();

    restart(3, NEWER);
    pass(10);
    long first = replicas.get(1).core.decided();
    assertThat(featuresAt(1)).as("the first entry is the last").isEqualTo(Map.of("a", first));
    assertThat(List.of(featuresAt(2), featuresAt(3))).containsOnly(featuresAt(1));

    restart(2, NEWER);
    pass(10);
    long second = replicas.get(1).core.decided();
    append();
    assertThat(featuresAt(2)).isEqualTo(Map.of("a", first, "b", second));
    assertThat(ended).isEmpty();
    assertThat(journal.violations()).isEmpty();
  }

  @Test
  void aLeaderThatWaitsForNobodyStopsAnEarlierRelease() {
    awaitsAll = false;
    start(NEW, NEW, SILENT);
    pass(10);
    assertThat(ended).containsOnlyKeys(3);
    assertThat(ended.get(3)).contains("the feature 'a' of a newer release", "Remora 0.4");
  }

  @Test
  void aRemovedReplicaIsNotAwaited() {
    start(NEW, NEW, SILENT);
    pass(30);
    var remove = new Configuration.Change(Configuration.Change.Kind.REMOVE_REPLICA, 3);
    world.crashProcess(3);
    assertThat(await(replicas.get(1).change(remove))).isTrue();
    pass(5);
    assertThat(featuresAt(2)).containsOnlyKeys("a");
  }

  @Test
  void aSnapshotHasTheFeaturesAndAReleaseWithoutOneRefusesIt() {
    start(NEWER, NEWER, NEWER);
    pass(10);
    Map<String, Long> on = featuresAt(1);
    assertThat(on).containsOnlyKeys("a", "b");
    Value snapshot = replicas.get(1).core.state.frame();
    assertThat(replicas.get(2).core.state.decode(snapshot).features().since()).isEqualTo(on);

    restart(2, NEW);
    pass(10);
    assertThatThrownBy(() -> replicas.get(2).core.state.decode(snapshot))
        .isInstanceOf(MalformedValueException.class)
        .hasMessageContaining("the feature 'b' of a newer release");
    assertThat(ended.get(2)).contains("the feature 'b'");
    append();
  }

  @Test
  void anEarlierReleaseGetsFewGreetings() {
    start(NEW, NEW, SILENT);
    int[] greetings = {0};
    world
        .process(3)
        .links(ReleaseExchange.channel(1), Value::toString)
        .onReceive((from, message) -> greetings[0]++);
    pass(59);
    assertThat(greetings[0]).as("of two replicas").isBetween(4, 12);
  }
}
