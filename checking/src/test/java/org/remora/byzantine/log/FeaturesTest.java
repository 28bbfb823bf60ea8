package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.FeatureSwitch;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.log.internal.ReleaseExchange;
import org.remora.log.internal.ReleaseExchange.Greeting;
import org.remora.memory.Value;
import org.remora.memory.release.Release;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Replicas of different releases, and a liar that wants a feature on too early. */
class FeaturesTest {
  private static final long SECOND = 1_000_000_000;
  private static final int LIAR = 2;

  /** Replica 3 restarts then, with the release that it has by then. */
  private static final int RESTART_SECOND = 100;

  /** Never starts the exchange, like the releases up to 0.4. */
  private static final Release SILENT = new Release("0.4", List.of());

  /** Has the base features, but never starts the exchange either. */
  private static final Release MUTE = new Release("6.0", Release.BASE);

  private static final Release NEW = new Release("7.0", List.of("a"));

  private boolean checksSignatures = true;
  private Scene scene;

  private void start(Release... releases) {
    scene =
        new Scene(
            Scene.LOG,
            new Delays.Script() {},
            (from, to, message, send) -> message,
            process -> rules(releases, process),
            new Fault.ProcessRestart(3, RESTART_SECOND * SECOND, 0));
    for (int replica = 1; replica <= 3; replica++) {
      greet(replica, releases);
    }
    scene.world.process(1).clock().after(RESTART_SECOND * SECOND + 1, () -> greet(3, releases));
  }

  /** As a member does. */
  private void greet(int replica, Release[] releases) {
    if (!List.of(SILENT, MUTE).contains(releases[replica - 1])) {
      scene.world.process(replica).clock().after(0, scene.replica(replica).core.releases::start);
    }
  }

  private ByzantineLogRules rules(Release[] releases, int process) {
    Release release = releases[process - 1];
    return new ByzantineLogRules() {
      @Override
      public Release release() {
        return release;
      }

      @Override
      public boolean holds(Rule rule) {
        return rule != Rule.CHECKS_FEATURE_SIGNATURES || checksSignatures || release.equals(SILENT);
      }
    };
  }

  private void pass(int seconds) {
    boolean[] over = {false};
    scene.world.process(1).clock().after(seconds * SECOND, () -> over[0] = true);
    assertThat(scene.run(() -> over[0], 1_000_000)).isEqualTo(SimWorld.End.DONE);
  }

  private void passUntilRestart() {
    pass(RESTART_SECOND + 1 - (int) (scene.world.now() / SECOND));
  }

  private RequestExecutor executor(int replica) {
    return scene.replica(replica).core.executor;
  }

  private Map<String, Long> featuresAt(int replica) {
    return executor(replica).features.table().since();
  }

  private List<Value> stateAt(int replica) {
    List<Value> parts = new ArrayList<>();
    executor(replica).capture().forEachRemaining(parts::add);
    return parts;
  }

  private void liarSends(int to, Value greeting) {
    scene.world.process(LIAR).links(ReleaseExchange.channel(0), Value::toString).send(to, greeting);
  }

  private void liarAppends(SortedMap<Integer, Value> signatures) {
    liarAppends("a", signatures);
  }

  private void liarAppends(String feature, SortedMap<Integer, Value> signatures) {
    CompletableFuture<Value> result =
        scene.replica(LIAR).append(FeatureSwitch.command(feature, signatures));
    assertThat(scene.run(result::isDone, 100_000)).isEqualTo(SimWorld.End.DONE);
    pass(1);
  }

  private Value endorsementOf(int replica, String feature) {
    return executor(replica).features.endorse(feature);
  }

  @Test
  void aFeatureGoesOnAfterTheLastUpgradeAtOneEntry() {
    Release[] releases = {NEW, NEW, SILENT};
    start(releases);
    pass(10);
    assertThat(executor(1).lastApplied()).isZero();
    assertThat(scene.replica(1).core.releases.versions()).isEqualTo(Map.of(1, "7.0", 2, "7.0"));

    releases[2] = NEW;
    passUntilRestart();
    pass(10);
    assertThat(featuresAt(1)).isEqualTo(Map.of("a", 1L));
    assertThat(List.of(stateAt(2), stateAt(3))).containsOnly(stateAt(1));
    assertThat(scene.journals.get(0).snapshot()).isEqualTo(new Journal().snapshot());
    long entries = executor(1).lastApplied();
    pass(30);
    assertThat(executor(1).lastApplied()).isEqualTo(entries);
  }

  @Test
  void aLiarCannotKeepTheBaseFeaturesOff() {
    start(Release.CURRENT, MUTE, Release.CURRENT);
    SortedMap<String, Value> forged = new TreeMap<>(Map.of(Release.LIMITS, Value.of("no")));
    liarSends(1, new Greeting(true, SILENT, forged).encode());
    liarSends(3, new Greeting(true, SILENT, forged).encode());
    pass(2);
    assertThat(featuresAt(1)).containsOnlyKeys(Release.BASE);
    assertThat(stateAt(3)).isEqualTo(stateAt(1));
  }

  /** A liar may have stored these commands, and the state machine has got them then. */
  @Test
  void aBaseFeatureNeedsACorrectReplicasSignatureForThisWayOrAllForTheOther() {
    start(MUTE, MUTE, MUTE);
    String feature = Release.LIMITS;
    SortedMap<Integer, Value> ofAll = new TreeMap<>();
    for (int replica = 1; replica <= 3; replica++) {
      Signatures signatures = scene.replica(replica).core.context.proofs().signatures();
      ofAll.put(replica, signatures.sign(Statement.Kind.FEATURE, 0, 0, Value.of(feature)));
    }
    Value own = endorsementOf(LIAR, feature);
    liarAppends(feature, new TreeMap<>(Map.of(LIAR, own)));
    liarAppends(feature, new TreeMap<>(Map.of(1, ofAll.get(1), LIAR, own, 3, ofAll.get(3))));
    liarAppends(feature, ofAll.headMap(3));
    assertThat(featuresAt(1)).isEmpty();
    liarAppends(feature, ofAll);
    assertThat(featuresAt(1)).isEqualTo(Map.of(feature, 4L));
  }

  /** The liar even has a signature of replica 1, and one of replica 3 for something else. */
  private void liarForgesTheSwitch() {
    start(NEW, SILENT, SILENT);
    Value first = endorsementOf(1, "a");
    Value own = endorsementOf(LIAR, "a");
    liarAppends(new TreeMap<>(Map.of(1, first, 2, own)));
    liarAppends(new TreeMap<>(Map.of(1, first, 2, own, 3, own)));
    liarAppends(new TreeMap<>(Map.of(1, first, 2, own, 3, endorsementOf(3, "b"))));
  }

  @Test
  void aForgedSwitchIsAnOrdinaryCommandAtEveryRelease() {
    liarForgesTheSwitch();
    assertThat(executor(1).lastApplied()).isEqualTo(3);
    assertThat(featuresAt(1)).isEmpty();
    assertThat(stateAt(1)).isEqualTo(stateAt(3));
  }

  @Test
  void withoutTheCheckOfSignaturesCorrectReplicasDiffer() {
    checksSignatures = false;
    liarForgesTheSwitch();
    assertThat(stateAt(1)).isNotEqualTo(stateAt(3));
  }

  @Test
  void aLiarsClaimGetsNoSignatureWhileACorrectReplicaLacksTheFeature() {
    start(NEW, SILENT, SILENT);
    List<Greeting> answers = new ArrayList<>();
    scene
        .world
        .process(LIAR)
        .links(ReleaseExchange.channel(0), Value::toString)
        .onReceive((from, bytes) -> answers.add(Greeting.decode(bytes)));
    Value claim =
        new Greeting(true, NEW, new TreeMap<>(Map.of("a", endorsementOf(LIAR, "a")))).encode();
    for (int i = 0; i < 5; i++) {
      liarSends(1, claim);
      pass(2);
    }
    assertThat(answers).hasSizeGreaterThan(4).allMatch(each -> each.endorsed().isEmpty());
    assertThat(executor(1).lastApplied()).isZero();
  }

  @Test
  void falseAndMalformedGreetingsPutNothingIntoTheLog() {
    start(NEW, SILENT, NEW);
    Value forged = new Greeting(true, NEW, new TreeMap<>(Map.of("a", Value.of("no")))).encode();
    for (int length = 0; length <= forged.length(); length++) {
      liarSends(1, forged.slice(0, length));
    }
    liarSends(3, new Greeting(true, NEW, new TreeMap<>(Map.of("a", Value.BOTTOM))).encode());
    pass(10);
    liarSends(3, new Greeting(true, new Release("7\n", List.of()), new TreeMap<>()).encode());
    pass(1);
    assertThat(executor(1).lastApplied()).isZero();
    assertThat(scene.replica(3).core.releases.versions()).containsEntry(LIAR, "7.0");
  }

  @Test
  void aReplicaThatGoesBackStopsAtTheEntryAndRefusesTheState() {
    Release[] releases = {NEW, NEW, NEW};
    start(releases);
    pass(10);
    List<Value> state = stateAt(1);
    executor(2).restore(executor(1).lastApplied(), state.iterator());
    assertThat(featuresAt(2)).containsOnlyKeys("a");

    releases[2] = new Release("6.0", List.of());
    passUntilRestart();
    var _ = scene.append(1, "next");
    pass(10);
    assertThat(scene.replica(3).core.status.failure()).hasStackTraceContaining("the feature 'a'");
    assertThatThrownBy(() -> executor(3).restore(1, state.iterator()))
        .hasMessageContaining("the feature 'a' of a newer release, which Remora 6.0 lacks");
  }
}
