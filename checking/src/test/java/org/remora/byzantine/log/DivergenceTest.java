package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.CheckedScene.Quirky;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.tools.SharedHistory;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.log.LogStatus.Health;
import org.remora.memory.Archive.Resolution;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/** Replicas that differ, from each other or from their stores. A boolean breaks the test's rule. */
class DivergenceTest {
  private CheckedScene scene = new CheckedScene();

  private void breakIf(boolean broken, BrokenRule rule) {
    scene = new CheckedScene(CheckedScene.LOG, broken ? rule.rules() : ByzantineLogRules.KEPT);
  }

  private void use(ByzantineLog log, int... restarted) {
    scene = new CheckedScene(log, ByzantineLogRules.KEPT, restarted);
  }

  private void allGoOnWith(long kept) {
    assertThat(List.of(1, 2, 3)).map(scene::failure).containsOnly("");
    assertThat(scene.append("add", 20)).isEqualTo(20);
    assertThat(List.of(1, 2, 3)).map(p -> scene.status(p).health()).containsOnly(Health.UP);
    assertThat(scene.machines.values()).map(each -> each.kept).containsOnly(kept);
    assertThat(scene.machines.values())
        .map(each -> each.count)
        .containsOnly(scene.machines.get(1).count);
    assertThat(scene.disks.values()).allMatch(disk -> disk.resolution == null);
  }

  private void allTake(Resolution chosen) {
    scene.disks.values().forEach(disk -> disk.resolution = chosen);
    scene.restartAll();
  }

  @Test
  void anOutcomeIsComparedWithoutACheckpoint() {
    scene.machines.get(3).quirk = 1;
    scene.replicas.get(1).append(Value.of("add"));
    scene.append("ask", 1);
    assertThat(scene.failure(3)).contains("outcome of 'ask'", "[1, 2] agree", "Resolve it");
    assertThat(scene.disks.get(3).barred).contains("'ask'");
    assertThat(scene.append("add", 20)).isEqualTo(20);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 9})
  void theMinorityStopsAndFollows(int before) {
    scene.append("add", before);
    scene.machines.get(2).quirk = 2;
    scene.append("keep", 1);
    scene.append("add", 4);
    assertThat(scene.failure(2)).contains("in the field kept", "[1, 3] agree");
    scene.closeAll();
    scene.allDiffer();
    scene.disks.get(2).resolution = new Resolution.Follow();
    scene.restartAll();
    assertThat(scene.machines.get(2).applied).isZero();
    assertThat(scene.machines.get(2).count).as("in an idle log").isEqualTo(before + 5);
    scene.restartAll();
    allGoOnWith(0);
  }

  @Test
  void aFollowerWaitsWithItsEntries() {
    scene.append("add", 2);
    Value signed = scene.replicas.get(2).core.history.decided().hash;
    allTake(new Resolution.Follow());
    scene.closeAll();
    scene.restartAll();
    assertThat(scene.status(2).detail()).contains("waits for a stable state from entry 3");
    var replica = scene.replicas.get(2);
    var reads = List.of(replica.readStale(Value.EMPTY), replica.asLog().readStale(Value.EMPTY));
    scene.pass(10);
    assertThat(reads).allMatch(read -> read.isCompletedExceptionally());
    assertThat(scene.replicas.get(2).core.history.find(signed)).isNotNull();
    assertThat(scene.machines.get(2).applied).isZero();
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "2, 3", "9, 1", "9, 2", "11, 3"})
  void withoutAMajorityAllTakeOneState(int before, int chosen) {
    Quirky learner = scene.learner();
    scene.append("add", before);
    scene.allDiffer();
    scene.append("keep", 1);
    int answered = before + 1 + scene.append("add", 20);
    scene.pass(500);
    for (int p = 1; p <= 3; p++) {
      assertThat(scene.failure(p)).contains("in the field kept", "[1] against [2] against [3]");
      assertThat(scene.disks.get(p).barred).isNotEmpty();
    }
    allTake(scene.disks.get(chosen).saved);
    assertThat(learner.kept).isEqualTo(chosen);
    assertThat(learner.count).isGreaterThanOrEqualTo(answered);
    scene.restartAll();
    allGoOnWith(chosen);
    assertThat(learner.snapshot()).isEqualTo(scene.machines.get(1).snapshot());
  }

  @Test
  void aStateOfAnotherLogOrHistoryOrAnOldOneIsRefused() {
    scene.append("add", 2);
    allTake(savedBy(new CheckedScene(CheckedScene.LOG.withRing(8), ByzantineLogRules.KEPT)));
    assertThat(scene.failure(1)).contains("cannot be taken", "another log");
    Resolution other = savedBy(new CheckedScene());
    allTake(other);
    assertThat(scene.failure(1)).contains("another history");
    allTake(null);
    allGoOnWith(0);
    allTake(other);
    assertThat(scene.failure(1)).contains("agreed on a later state");
  }

  private static Resolution savedBy(CheckedScene other) {
    other.allDiffer();
    other.append("ask", 1);
    return other.disks.get(1).saved;
  }

  @Test
  void oneAgainstOneOnlyExplainsTheStall() {
    scene.loss = (from, to, message) -> from == 3 || to == 3;
    scene.allDiffer();
    assertThat(scene.append("keep", 20)).isEqualTo(8);
    assertThat(scene.status(1).detail()).contains("after entry 4 differs", "Resolve it");
    assertThat(scene.failure(1) + scene.disks.get(1).barred).isEmpty();
    allTake(scene.disks.get(2).saved);
    scene.loss = (from, to, message) -> false;
    allGoOnWith(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLiarStopsNobody(boolean broken) {
    breakIf(broken, BrokenRule.STOP_FOR_FEWER);
    scene.append("add", 5);
    for (long index = -1; index < 9; index++) {
      Value lie = Value.of("a lie");
      var peers = scene.replicas.get(3).core.peers;
      peers.broadcast(
          Message.of(Kind.OUTCOMES, 0, new ValueWriter().putLong(index).putValue(lie).toValue()));
      peers.broadcast(Message.at(Kind.NEEDS_STATE, Long.MAX_VALUE));
      peers.broadcast(
          Message.of(
              Kind.STOPPING,
              0,
              new ValueWriter().putByte(1).putLong(index).putValue(lie).putValue(lie).toValue()));
    }
    scene.pass(1_000);
    assertThat(scene.status(1).health()).isEqualTo(broken ? Health.ENDED : Health.UP);
    assertThat(scene.disks.get(1).saved != null).isEqualTo(broken);
    assertThat(scene.replicas.get(1).core.executor.lastApplied()).isLessThan(16);
  }

  @Test
  void malformedNotesOnlyAccuseTheirSender() {
    for (Kind kind : EnumSet.range(Kind.OUTCOMES, Kind.RESIGNS)) {
      scene
          .replicas
          .get(3)
          .core
          .peers
          .broadcast(Message.of(kind, 0, new ValueWriter().putInt(-1).toValue()));
    }
    ValueWriter bottom = new ValueWriter().putLong(1).putValue(Value.BOTTOM);
    scene.replicas.get(3).core.peers.broadcast(Message.of(Kind.OUTCOMES, 0, bottom.toValue()));
    assertThat(scene.append("add", 9)).isEqualTo(9);
    assertThat(scene.replicas.get(1).core.peers.findings()).map(Finding::process).containsOnly(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstToStopLeavesItsEvidence(boolean broken) {
    breakIf(broken, BrokenRule.STOP_IN_SILENCE);
    scene.allDiffer();
    scene.loss = (from, to, message) -> from == 3 && message.kind() == Kind.OUTCOMES;
    scene.append("ask", 1);
    assertThat(scene.failure(3)).contains("no majority");
    assertThat(scene.failure(1).isEmpty()).isEqualTo(broken);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayWithAnotherOutcomeStops(boolean broken) {
    breakIf(broken, BrokenRule.REPLAY_UNCHECKED);
    scene.append("add", 1);
    scene.append("ask", 1);
    scene.program = (machine, replica) -> machine.quirk = 7;
    scene.restartAll();
    assertThat(scene.failure(1).contains("replay of 'ask' in entry 2")).isEqualTo(!broken);
    if (!broken) {
      assertThat(scene.disks.values())
          .allMatch(disk -> disk.barred.isEmpty() && disk.forces + disk.waiting() == 0);
      scene.program = (machine, replica) -> {};
      scene.restartAll();
      scene.closeAll();
      scene.program = (machine, replica) -> machine.quirk = 7;
      scene.restartAll();
      allGoOnWith(0);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void aReplayWithAnotherStateStopsAndCanBeTaken(int commands) {
    scene.append("add", 5);
    scene.append("keep", commands);
    scene.allDiffer();
    scene.restartAll();
    assertThat(scene.failure(1)).contains("after entry 8 differs in the replay", "Resolve it");
    assertThat(scene.disks.values())
        .allMatch(disk -> disk.barred.isEmpty() && disk.forces + disk.waiting() == 0);
    allTake(scene.disks.get(3).saved);
    allGoOnWith(3);
  }

  @Test
  void theInitialValuesCountUntilTheFirstCommand() {
    scene.closeAll();
    scene.program = (machine, replica) -> machine.kept = 1;
    scene.restartAll();
    scene.append("add", 1);
    scene.program = (machine, replica) -> machine.kept = 2;
    scene.restartAll();
    allGoOnWith(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCleanStopKeepsTheUnstableCheckpoints(boolean broken) {
    breakIf(broken, BrokenRule.DROP_UNSTABLE_STATES);
    scene.append("add", 5);
    scene.loss = (from, to, message) -> message.kind() == Message.Kind.CHECKPOINT;
    scene.append("add", 7);
    scene.closeAll();
    scene.restartAll();
    assertThat(scene.machines.values()).allMatch(each -> each.applied == 0 && each.count == 12);
    scene.loss = (from, to, message) -> false;
    assertThat(scene.append("add", 9)).isEqualTo(broken ? 0 : 9);
  }

  @Test
  void afterACleanStopTheBytesGiveTheSameCheckpoints() {
    ByzantineLog log =
        CheckedScene.LOG.withCheckpoints(64, 128).withEntryBytes(1024).withCheckpointBytes(4096);
    scene = new CheckedScene(log, ByzantineLogRules.KEPT);
    scene.append("x".repeat(500), 11);
    scene.replicas.get(1).asLog().close();
    scene.restartAll();
    scene.replicas.get(3).asLog().close();
    assertThat(scene.append("x".repeat(500), 30)).isEqualTo(30);
  }

  @Test
  void afterACleanStopTheOthersGetTheStateAndTheEntries() {
    scene.loss = (from, to, message) -> from == 3 || to == 3;
    scene.append("add", 21);
    scene.closeAll();
    scene.pass(100);
    scene.loss = (from, to, message) -> false;
    scene.restartAll();
    assertThat(scene.status(3).health()).isEqualTo(Health.UP);
    assertThat(scene.machines.get(3).count).isEqualTo(21);
  }

  @Test
  void theMachineIsHeard() {
    Quirky learner = scene.learner();
    scene.append("switch", 1);
    assertThat(List.of(scene.machines.get(1).replicas, learner.replicas)).containsOnly(3);
    assertThat(scene.replicas.get(2).core.checkpoints.index()).isEqualTo(1);
    scene.machines.get(1).trouble = "mend me";
    assertThat(scene.status(1).health()).isEqualTo(Health.DEGRADED);
    assertThat(scene.status(1).detail()).isEqualTo("mend me");
  }

  @Test
  void toolsReadStoresWithOwnStates() {
    scene.append("add", 5);
    scene.loss = (from, to, message) -> message.kind() == Message.Kind.CHECKPOINT;
    scene.append("add", 5);
    scene.closeAll();
    scene.pass(100);
    SharedHistory shared = new SharedHistory(CheckedScene.LOG, scene.world.process(1).signer());
    for (LateDisk disk : scene.disks.values()) {
      assertThat(ByzantineLog.lastEntryIn(disk::recover)).isEqualTo(10);
      shared.add(disk::recover);
    }
    Quirky copy = new Quirky();
    assertThat(shared.applyTo(copy, null).entry()).isEqualTo(10);
    assertThat(copy.count).isEqualTo(10);
    assertThat(copy.replicas).isEqualTo(3);
  }

  @Test
  void anOwnStateMayBeUnencodable() {
    use(CheckedScene.LOG.withCheckpoints(64, 128));
    scene.append("add", 1);
    scene.program = (machine, replica) -> machine.quirk = -1;
    scene.restartAll();
    scene.append("keep", 1);
    var closed = scene.replicas.get(1).asLog().close();
    scene.pass(10);
    assertThat(closed).isCompleted();
    assertThat(scene.failure(1)).isEmpty();
    scene.restartAll();
    scene.machines.values().forEach(each -> each.quirk = 5);
    scene.append("keep", 1);
    allGoOnWith(5);
    scene.machines.get(3).kept = -1;
    scene.append("switch", 1);
    assertThat(scene.failure(3)).as("at a checkpoint").contains("failed to make a snapshot");
  }

  @Test
  void aReplicaThatCatchesUpIsCompared() {
    use(CheckedScene.LOG.withCheckpoints(64, 128));
    scene.append("add", 2);
    scene.replicas.get(3).asLog().close();
    scene.pass(200);
    scene.append("ask", 1);
    scene.closeAll();
    scene.allDiffer();
    scene.restartAll();
    assertThat(scene.failure(3)).contains("outcome of 'ask'", "[1, 2] agree");
    assertThat(scene.failure(1) + scene.failure(2)).isEmpty();
  }

  @Test
  void outcomesAreComparedBeforeCheckpointsDiscardThem() {
    use(CheckedScene.LOG.withCheckpoints(64, 128).withEntryBytes(1024).withCheckpointBytes(2048));
    scene.append("add", 1);
    scene.allDiffer();
    scene.replicas.get(1).append(Value.of("ask"));
    scene.append("x".repeat(700), 20);
    scene.pass(500);
    assertThat(List.of(1, 2, 3)).map(scene::failure).allMatch(why -> why.contains("'ask'"));
  }

  @Test
  void aReplicaThatCannotSaveItsStateCanBeResolved() {
    scene.append("add", 1);
    scene.machines.get(3).quirk = 1;
    scene.machines.get(3).kept = -1;
    scene.append("ask", 1);
    assertThat(scene.failure(3)).contains("'ask'", "unencodable", "Resolve it without this state");
  }

  @Test
  void aReplicaFollowsInAnEndedLog() {
    use(CheckedScene.LOG.withAdministrator(1));
    scene.append("add", 5);
    scene.machines.get(3).kept = 3;
    scene.end();
    assertThat(scene.failure(3)).contains("[1, 2] agree");
    for (int run = 0; run < 2; run++) { // The second run has the final state in its store.
      scene.disks.get(3).resolution = new Resolution.Follow();
      scene.restartAll();
      assertThat(scene.failure(3)).isEmpty();
      assertThat(scene.machines.get(3).snapshot()).isEqualTo(scene.machines.get(1).snapshot());
      assertThat(scene.disks.get(3).resolution).isNull();
    }
  }

  @Test
  void aLiarCannotEndTheWaitOfAFollower() {
    scene.append("add", 5);
    allTake(new Resolution.Follow());
    scene.replicas.get(3).core.peers.broadcast(Message.at(Kind.ENDED, 4));
    assertThat(scene.status(2).detail()).contains("from entry 6");
  }

  @Test
  void oneAgainstOneAtTheEndIsExplained() {
    use(CheckedScene.LOG.withAdministrator(1));
    scene.append("add", 5);
    scene.loss = (from, to, message) -> from == 3 || to == 3;
    scene.machines.get(2).kept = 2;
    scene.end();
    assertThat(scene.status(1).detail()).contains("after entry 6 differs", "Resolve it");
    allTake(scene.disks.get(2).saved);
    assertThat(scene.replicas.get(1).core.checkpoints.finalPart(0).length()).isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closingWaitsOnlyForAWorkingDisk(boolean hangs) {
    scene.append("add", 2);
    LateDisk disk = scene.disks.get(1);
    disk.runsJobs = false;
    var closed = scene.replicas.get(1).asLog().close();
    scene.pass(500);
    assertThat(closed).isNotDone();
    disk.hang = hangs ? "it hangs" : "";
    disk.trouble = hangs ? "" : "it is full";
    scene.pass(101);
    assertThat(closed).isCompleted();
  }

  @Test
  void aLiarFillsTheLogEverMoreRarely() {
    for (int i = 0; i < 64; i++) {
      scene.replicas.get(3).core.peers.send(1, Message.at(Kind.NEEDS_STATE, 999));
      scene.pass(100);
    }
    assertThat(scene.replicas.get(1).core.executor.lastApplied()).isBetween(8L, 48L);
  }

  @Test
  void aResolvedReplicaIsNoLongerReported() {
    use(CheckedScene.LOG, 2);
    scene.machines.get(2).kept = 2;
    scene.disks.get(3).runsJobs = false; // So the signature of replica 2 comes first.
    scene.append("add", 4);
    scene.disks.get(3).runsJobs = true;
    scene.pass(500);
    var peers = scene.replicas.get(1).core.peers;
    assertThat(peers.findings()).map(Finding::process).containsExactly(2);
    var others = scene.replicas.get(3).core.peers;
    others.guilty(2, Finding.Guilt.FALSE_STEP);
    scene.disks.get(2).resolution = new Resolution.Follow();
    scene.awaitLoneRestart();
    assertThat(peers.findings()).isEmpty();
    assertThat(others.findings()).as("other guilt").hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"switch, 1", "add, 3", "add, 5", "add, 30"})
  void aLearnerThatDiffersFetchesTheState(String command, int times) {
    Quirky learner = scene.learner();
    scene.append("add", 1);
    int idle = idlePolls();
    learner.kept = 7;
    scene.append(command, times);
    assertThat(learner.snapshot()).isEqualTo(scene.machines.get(1).snapshot());
    assertThat(idlePolls()).isEqualTo(idle);
    var repaired = scene.learner.summary();
    scene.pass(100);
    assertThat(repaired.getNow(null).detail().contains("differed")).isEqualTo(times < 30);
    scene.append("switch", 1);
    var agreeing = scene.learner.summary();
    scene.pass(100);
    assertThat(agreeing.getNow(null).health()).isEqualTo(Health.UP);
  }

  @Test
  void aLearnerAnswersNothingFromAStateThatDiffers() {
    Quirky learner = scene.learner();
    learner.kept = 7;
    scene.losesChunkPolls = true;
    scene.append("add", 5);
    var stale = scene.learner.readStale(Value.EMPTY);
    var read = scene.learner.read(Value.EMPTY);
    scene.append("add", 20); // The replicas discard the state that it fetches.
    assertThat(stale).isCompletedExceptionally();
    assertThat(read).isNotDone();
    scene.losesChunkPolls = false;
    scene.pass(5_000);
    assertThat(read).isCompleted();
    assertThat(learner.snapshot()).isEqualTo(scene.machines.get(1).snapshot());
  }

  private int idlePolls() {
    scene.polls = 0;
    scene.pass(1_000);
    return scene.polls;
  }
}
