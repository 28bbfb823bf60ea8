package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.remora.campaign.Feature.STOP;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.SignedClient;
import org.remora.admin.signed.Succession;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.Replicated;
import org.remora.group.TestGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MemoryProbe;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** The entrance of a program, with its admin port and its successors, in the simulator. */
@Slow
class HostUnderSeedTest {
  private static final Jobs.Submit JOB = new Jobs.Submit("job", Instant.EPOCH);

  private static CampaignRun begin(Layout layout) throws IOException {
    return new CampaignRun(
        Subjects.fixed(Seeds.SEED, Subjects.LEDGER, layout, Feature.BRISK), file -> file);
  }

  private static <T> T operate(CampaignRun run, Deployment.Action<T> action) throws IOException {
    return run.await(run.deadline(), Oracle.RECOVERS, "a command", run.group.operate(action));
  }

  @Test
  void aSlowGroupAnswersASignedRequestBeforeTheClientRepeatsIt() throws IOException {
    CampaignRun run =
        new CampaignRun(
            Subjects.fixed(Seeds.SEED, Subjects.LEDGER, Layout.BYZANTINE_FOUR),
            file -> file.replace("byzantine:\n", "byzantine:\n  timeout-millis: 20000\n"));
    try (Deployment group = run.group) {
      run.recover();
      group.machines.forEach(machine -> machine.host.hangDisk(Duration.ofSeconds(5)));
      Duration start = run.now();
      get(
          group,
          group.operate((client, admin) -> {
            try (SignedClient signed = SignedClient.of(client.group(), 1, Duration.ofMinutes(1))) {
              signed.removeClient(3);
              return true;
            }
          }));
      assertThat(run.now().minus(start)).isBetween(Duration.ofSeconds(5), Duration.ofSeconds(6));
    }
  }

  private static List<String> play(Layout layout) throws IOException {
    List<String> trace = new ArrayList<>();
    CampaignRun run = begin(layout);
    run.group.cluster.trace(trace::add);
    Deployment.Edit steps =
        () -> {
          Optional<Member> first = run.group.machines.get(0).member();
          Machine last = run.group.machines.get(layout.machines - 1);
          run.faults.hold(Feature.POWER_CUT, last);
          run.operator.replace(last, false);
          run.recover();
          operate(run, (client, admin) -> client.lead(2));
          run.serve(run.callers.get(0), "under the new leader");
          assertThat(run.group.machines.get(0).member()).isEqualTo(first);
          assertThat(operate(run, (client, admin) -> admin.status(2)).orElseThrow())
              .contains("\"leads\":true");
        };
    assertThat(run.play(steps)).isEmpty();
    return trace;
  }

  @Search
  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"ONE", "BYZANTINE_SIX", "BYZANTINE_SEVEN", "BYZANTINE_FIVE_OF_SEVEN"})
  void aMemberOutlivesAReplacementAndEachRunIsTheSame(Layout layout) throws IOException {
    assertIterableEquals(play(layout), play(layout));
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupFillsASuccessorOnlyIfItIsEmpty(boolean wasRestored, @TempDir Path folder)
      throws Exception {
    Path backup = backupOfOneJob(folder);
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    try (Deployment group = run.group) {
      List<Replicated<Jobs>> members =
          restart(group, Optional.of(backup).filter(file -> wasRestored));
      int jobs = 1;
      if (wasRestored) {
        assertThat(get(group, members.get(0).submit(JOB))).isEqualTo(++jobs);
      }
      replaceLast(run);
      members = restart(group, Optional.of(backup));
      for (Replicated<Jobs> member : members) {
        assertThat(get(group, member.submit(JOB))).isEqualTo(++jobs);
      }
      Files.delete(backup);
      replaceLast(run);
      assertThat(get(group, members.get(0).submit(JOB))).isEqualTo(jobs + 1);
    }
  }

  @Search
  @Test
  void anUnfinishedRestoreContinuesInASuccessor(@TempDir Path folder) throws Exception {
    Path backup = backupOfOneJob(folder);
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    try (Deployment group = run.group) {
      restart(group, Optional.empty());
      replaceLast(run);
      restart(group, Optional.empty());
      Replicated<Jobs> first = offer(group, 1, backup, 1); // The restore needs a second vote.
      endLog(group);
      offer(group, 2, backup, 1);
      assertThat(get(group, first.submit(JOB))).isEqualTo(2);
    }
  }

  @Search
  @Test
  void aFirstLogMayEndBeforeItsRestore(@TempDir Path folder) throws Exception {
    Path backup = backupOfOneJob(folder);
    try (Deployment group = begin(Layout.BYZANTINE_FOUR).group) {
      group.machines.forEach(machine -> machine.host.kill());
      // No two programs are equal, so the first log is never founded.
      group.machines.forEach(machine -> offer(group, machine.number, backup, machine.number));
      endLog(group);
      assertThat(get(group, offer(group, 2, backup, 1).submit(JOB))).isEqualTo(2);
      assertThat(get(group, offer(group, 1, backup, 1).submit(JOB))).isEqualTo(3);
    }
  }

  private static void endLog(Deployment group) throws IOException {
    // 'machine replace' would wait until member 1 serves, because this group cannot spare it.
    var place = group.locationOf(group.spare());
    get(
        group,
        group.operate((client, admin) ->
            Succession.end(
                client.group(),
                Succession.replacement(client.group(), "4", place).orElseThrow(),
                Duration.ofMinutes(1))));
    group.cluster.runFor(Duration.ofSeconds(2));
  }

  private static Replicated<Jobs> offer(Deployment group, int number, Path backup, int version) {
    var service = version == 1 ? Jobs.SERVICE : Jobs.SERVICE.version(version);
    SimMachine host = group.machines.get(number - 1).host;
    host.kill();
    return get(
        group,
        Deployment.spawn(
            host,
            () -> Deployment.groupAt(host).member(number).restoreFrom(backup).start(service)));
  }

  private static Path backupOfOneJob(Path folder) throws Exception {
    Path backup = folder.resolve("backup");
    try (var old = TestGroup.of(1, Jobs.SERVICE).seed(Seeds.SEED).start()) {
      old.member(1).submit(JOB).get();
      old.member(1).backup(backup);
    }
    return backup;
  }

  private static List<Replicated<Jobs>> restart(Deployment group, Optional<Path> backup) {
    group.machines.forEach(machine -> machine.host.kill());
    List<CompletableFuture<Replicated<Jobs>>> starts = new ArrayList<>();
    for (Machine machine : group.machines) {
      starts.add(
          Deployment.spawn(
              machine.host,
              () -> {
                MemberStarter starter = Deployment.groupAt(machine.host).member(machine.number);
                Replicated<Jobs> member =
                    backup.map(starter::restoreFrom).orElse(starter).start(Jobs.SERVICE);
                member.awaitReady(Duration.ofMinutes(1));
                return member;
              }));
    }
    return starts.stream().map(start -> get(group, start)).toList();
  }

  private static void replaceLast(CampaignRun run) throws IOException {
    Machine last = run.group.machines.get(3);
    SimMachine former = last.host;
    run.operator.replace(last, false);
    for (int seconds = 0; run.operator.isBusy(); seconds++) {
      assertThat(seconds).isLessThan(60);
      run.group.cluster.runFor(Duration.ofSeconds(1));
      run.operator.poll();
    }
    former.kill();
  }

  private static <T> T get(Deployment group, CompletableFuture<T> future) {
    assertThat(group.cluster.runUntil(future::isDone, Duration.ofMinutes(2))).isTrue();
    return future.join();
  }

  @Search
  @ParameterizedTest
  @CsvSource({"THREE", "MEMORIES_APART", "BYZANTINE_FOUR"})
  void aMemberThatHasLostItsDiskAndItsClockWaitsForLateMemories(Layout layout) throws IOException {
    CampaignRun run = begin(layout);
    Deployment.Edit steps =
        () -> {
          Machine lost = run.group.machines.get(1);
          Duration outage = Duration.ofSeconds(10);
          for (String files : List.of(".*", "nothing")) {
            run.faults.inject(Feature.POWER_CUT, lost, Duration.ofSeconds(1), run.random);
            lost.wipe(files);
            lost.host.clockError(Duration.ofDays(-1));
            run.faults.inject(Feature.ISOLATION, lost, outage, run.random);
            run.pause(outage.multipliedBy(2));
          }
          lost.host.clockError(Duration.ZERO);
        };
    assertThat(run.play(steps)).isEmpty();
  }

  @Search
  @Test
  @SuppressWarnings("try") // The log only has to be open.
  void aMemberWarnsIfItCannotKeepTheNotesBesideItsGroupFile() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    SimMachine first = run.group.machines.get(0).host;
    Deployment.DiskHook usual = run.group.onDisk;
    run.group.onDisk =
        (host, operation, path) -> {
          boolean isCopy = !path.startsWith("/data") && path.toString().contains("successions");
          if (host.equals(first) && isCopy && operation != SimDisk.Operation.READ) {
            throw new FileSystemException(path.toString(), null, "Read-only file system");
          }
          usual.before(host, operation, path);
        };
    try (MemberLog log = new MemberLog(run::note)) {
      assertThat(run.play(() -> run.operator.replace(run.group.machines.get(2), false))).isEmpty();
    }
    assertThat(run.story)
        .anyMatch(line -> line.contains("Read-only file system. Copy the .note files of /data/"));
  }

  @Search
  @Test
  void aMemberThatHasLostItsDiskFindsItsGroupAfterAllOthersWereReplaced() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    Deployment.Edit steps =
        () -> {
          for (Machine other : List.copyOf(run.group.machines.subList(1, 4))) {
            run.operator.replace(other, false);
            run.recover();
          }
          Machine first = run.group.machines.get(0);
          run.faults.inject(Feature.POWER_CUT, first, Duration.ofSeconds(1), run.random);
          first.loseDisk();
        };
    assertThat(run.play(steps)).isEmpty();
  }

  @Search
  @Test
  void aRunWhoseClockWasAheadLocksNoLaterRunOutOfTheSuccessor() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    Deployment.Edit steps =
        () -> {
          for (Machine machine : run.group.machines) {
            run.faults.inject(Feature.CLOCK_SLIP, machine, Duration.ofSeconds(1), run.random);
            run.faults.inject(Feature.KILL, machine, Duration.ZERO, run.random);
          }
          run.recover();
          // This member follows late, so its former run reaches the successor's memories.
          run.group.machines.get(3).host.forceTime(Duration.ofMillis(20));
          run.operator.replace(run.group.machines.get(2), false);
        };
    assertNoRunIsRefused(run, steps);
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProbeWhoseClockWasAheadLocksNoLaterRunOutOfTheSuccessor(boolean isKilled)
      throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    String probes = "process 1 cannot reach memory 3 at tcp:192.0.2.5"; // the new machine
    Deployment.Edit steps =
        () -> {
          SimMachine host = run.group.machines.get(0).host;
          host.clockError(Duration.ofSeconds(1));
          run.operator.replace(run.group.machines.get(2), false);
          assertThat(
                  run.group.cluster.runUntil(
                      () -> run.story.stream().anyMatch(line -> line.contains(probes)),
                      Duration.ofSeconds(10)))
              .isTrue();
          host.clockError(Duration.ZERO);
          if (isKilled) {
            run.faults.inject(Feature.KILL, run.group.machines.get(0), Duration.ZERO, run.random);
          }
        };
    assertNoRunIsRefused(run, steps);
  }

  @Search
  @Test
  void aProbeIsNewerThanTheRunOfALostStore() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    assertNoRunIsRefused(
        run,
        () -> {
          run.operator.replace(run.group.machines.get(2), false);
          run.recover();
          Machine first = run.group.machines.get(0);
          run.faults.inject(Feature.POWER_CUT, first, Duration.ofSeconds(1), run.random);
          first.wipe("replica.*");
        });
  }

  /** A probe stands for any run of the old machine that reaches the memories before a replica. */
  @Test
  void aReplacedMachineThatStartsDoesNotOutbidTheNewOne() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_FOUR);
    Deployment.Edit steps =
        () -> {
          Machine machine = run.group.machines.get(0);
          SimMachine old = machine.host;
          run.faults.hold(Feature.POWER_CUT, machine);
          run.operator.replace(machine, false);
          run.recover();
          GroupFile former = GroupFile.of(Deployment.groupAt(old));
          var _ = Deployment.spawn(old, () -> MemoryProbe.haveFollowed(former, 1, 1, false));
          run.work(Duration.ofSeconds(5));
          old.kill();
        };
    assertThat(run.play(steps)).isEmpty();
  }

  /** A run that only a few memories refuse takes them for liars, and cannot use them. */
  @SuppressWarnings("try") // The log only has to be open.
  private static void assertNoRunIsRefused(CampaignRun run, Deployment.Edit steps)
      throws IOException {
    try (MemberLog log = new MemberLog(run::note)) {
      assertThat(run.play(steps)).isEmpty();
    }
    assertThat(run.story).noneMatch(line -> line.contains("a newer instance"));
  }

  /** The timeout grows 32 times while two of three stores hang. */
  @Search
  @ParameterizedTest
  @CsvSource({"0, 25600", "260, 5000"})
  void aFailedLeaderCostsMoreOnlyForMinutesAfterAStall(long calmSeconds, long boundMillis)
      throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_TRIAL);
    Duration minute = Duration.ofMinutes(1);
    Deployment.Edit steps =
        () -> {
          run.recover();
          for (Machine each : run.group.machines.subList(1, 3)) {
            run.faults.inject(Feature.HANGING_STORE, each, minute, run.random);
          }
          run.recover();
          run.pause(Duration.ofSeconds(calmSeconds));
          List<Machine> leader = List.of(run.leader().orElseThrow());
          Duration bound = GrownTimeout.bound(run, leader, Duration.ofSeconds(5));
          assertThat(bound).hasMillis(boundMillis);
          run.faults.inject(Feature.ISOLATION, leader.get(0), minute, run.random);
          run.serveBeside(leader, minute, bound);
        };
    assertThat(run.play(steps)).isEmpty();
  }

  /** A killed member replays what the former program has refused. */
  @Search
  @ParameterizedTest
  @EnumSource(names = {"BRISK", "SMALL_RING"})
  void aNewProgramMayThrowOtherExceptionsOnceTheRulesAreOn(Feature feature) throws IOException {
    var run =
        new CampaignRun(
            Subjects.fixed(
                Seeds.SEED,
                Subjects.LEDGER,
                Layout.BYZANTINE_FOUR,
                Feature.NO_FIRST_FEATURES,
                Feature.REFUSALS,
                feature),
            file -> file);
    Deployment.Edit steps =
        () -> {
          run.work(Duration.ofSeconds(10));
          for (Machine each : run.group.replicas()) {
            each.version = 2;
            run.faults.inject(Feature.KILL, each, Duration.ZERO, run.random);
            run.recover();
          }
        };
    assertThat(run.play(steps)).isEmpty();
  }

  @Test
  @SuppressWarnings("try") // The log only has to be open.
  void aReplicaThatHasMissedAChangeWaitsForTheOthers() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_TRUSTED_MEMORIES);
    Deployment.Edit steps =
        () -> {
          Machine late = run.group.machines.get(1);
          run.faults.hold(STOP, late);
          run.operator.replace(run.group.machines.get(5), false);
          run.pause(Duration.ofSeconds(10)); // The memories follow too.
          for (int other : List.of(0, 2)) {
            run.faults.hold(Feature.POWER_CUT, run.group.machines.get(other));
          }
          run.faults.held.remove(late);
          run.pause(Duration.ofMinutes(1));
          assertThat(late.member().orElseThrow().failure()).isEmpty();
          run.faults.held.clear();
        };
    try (MemberLog log = new MemberLog(run::note)) {
      assertThat(run.play(steps)).isEmpty();
    }
    assertThat(run.story)
        .filteredOn(line -> line.contains("waits for the other replicas"))
        .hasSize(1);
  }

  @Test
  void aReplicaWithWrongSettingsStopsOnceTheOthersHaveAnswered() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_TRUSTED_MEMORIES);
    Deployment.Edit steps =
        () -> {
          Machine wrong = run.group.machines.get(1);
          run.faults.hold(STOP, wrong);
          run.await("the stop", () -> !wrong.host.isRunning());
          wrong.loseDisk();
          Path file = wrong.host.disk().path("/group.yaml");
          String right = Files.readString(file);
          Files.writeString(file, run.plan.layout().log().withRing(right, 32, 4));
          run.faults.expectStop(
              wrong,
              "the memories belong to another log",
              () -> {
                wrong.loseDisk(); // The new store names the wrong log.
                Files.writeString(wrong.host.disk().path("/group.yaml"), right);
              });
          run.faults.held.clear();
        };
    assertThat(run.play(steps)).isEmpty();
    assertThat(run.story).filteredOn(line -> line.contains("2 has stopped")).hasSize(1);
  }

  @Search
  @Test
  void aReplicaThatLagsInTheFormerLogIsNotTakenForALiar() throws IOException {
    CampaignRun run = begin(Layout.BYZANTINE_TRUSTED_MEMORIES);
    Deployment.Edit steps =
        () -> {
          run.faults.inject(
              Feature.ISOLATION, run.group.machines.get(0), Duration.ofSeconds(30), run.random);
          var _ = run.callers.get(0).requests().read();
          run.operator.replace(run.group.machines.get(5), false);
        };
    assertThat(run.play(steps)).isEmpty();
  }

  @Search
  @ParameterizedTest
  @CsvSource({
    "BYZANTINE_FOUR, 200",
    "BYZANTINE_LONE_MEMORY, 1000",
    "BYZANTINE_TRUSTED_MEMORIES, 1000"
  })
  void aReplacementDelaysNoCommandForLong(Layout layout, long millisMax) throws IOException {
    CampaignRun run = begin(layout);
    Deployment.Edit steps =
        () -> {
          run.latencies.clear();
          run.operator.replace(run.group.machines.get(2), false);
          run.work(Duration.ofSeconds(2));
        };
    assertThat(run.play(steps)).isEmpty();
    assertThat(Collections.max(run.latencies)).isLessThan(Duration.ofMillis(millisMax));
  }
}
