package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.admin.HostedService;
import org.remora.admin.ServiceHost;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Three new learners of four Byzantine machines, in the simulator. */
@OneThread
class SlowLearnersTest {
  private static final int REPLICAS = 4;
  private static final int LEARNERS = 3;

  private final CampaignRun run;
  private final SimCluster cluster;
  private final List<ServiceHost> learners = new ArrayList<>();
  private final List<String> said = new ArrayList<>();

  private final class Store implements HostedService {
    @Override
    public StateMachine machine(Group group) {
      return new KeyValueStore();
    }

    @Override
    public void report(String line) {
      said.add(line);
    }
  }

  SlowLearnersTest() throws IOException {
    Plan plan = Subjects.fixed(Seeds.SEED, Subjects.STORE, Layout.BYZANTINE_FOUR, Feature.BRISK);
    run = new CampaignRun(plan, file -> file);
    cluster = run.group.cluster;
  }

  /** All learners share one machine. Key 1 is the administrator's. */
  private SimMachine startLearners() throws IOException {
    SimMachine machine = run.group.spare();
    for (int key : List.of(2, 3, 4)) {
      Group group = Deployment.groupAt(machine);
      learners.add(
          machine.run(() -> ServiceHost.start(group.learner(key), "l" + key, new Store())));
    }
    return machine;
  }

  private boolean allServe() {
    return learners.stream().allMatch(ServiceHost::isServing);
  }

  private <T> T get(CompletableFuture<T> answer) {
    assertThat(cluster.runUntil(answer::isDone, Duration.ofMinutes(1))).isTrue();
    return answer.join();
  }

  private long applied() {
    return get(run.group.machines.get(0).member().orElseThrow().log().summary()).applied();
  }

  /**
   * Every request takes longer than the four timeouts of 200 ms that a health check has at first.
   */
  @Search
  @ParameterizedTest(name = "latency {0} ms, pauses of {1} ms, also at the replicas: {2}")
  @CsvSource({"500, 0, false", "1500, 0, false", "1, 1500, false", "1, 700, true"})
  @Slow
  void theyOpenOnASlowMachine(int latency, int pause, boolean everywhere) {
    assertThat(run.play(() -> open(latency, pause, everywhere))).isEmpty();
  }

  private void open(int latency, int pause, boolean everywhere) throws IOException {
    Value put = StoreCommand.set("k", Value.of("v")).encode();
    get(run.group.machines.get(0).member().orElseThrow().log().append(put));
    long before = applied();
    SimMachine slow = startLearners();
    slow.links(2_500_000, Duration.ofMillis(latency));

    Random random = new Random(Seeds.SEED);
    while (!allServe() && cluster.elapsed().toSeconds() < 120) {
      slow.pause(Duration.ofMillis(pause));
      for (int number = 1; everywhere && number <= REPLICAS; number++) {
        cluster.machine(number).pause(Duration.ofMillis(pause + random.nextInt(-50, 50)));
      }
      cluster.runFor(Duration.ofMillis(pause + (pause == 0 || everywhere ? 50 : 1)));
    }

    assertThat(allServe()).as("%s", said).isTrue();
    assertThat(applied() - before).isLessThan(20L * LEARNERS);
    for (ServiceHost learner : learners) {
      Member member = learner.member().orElseThrow();
      assertThat(get(member.log().readStale(Value.of("k"))).asText()).endsWith("v");
      LogStatus status = get(member.log().summary());
      assertThat(status.health().serves()).as("%s", status).isTrue();
    }

    long entries = applied();
    long bytes = slow.bytesReceived();
    cluster.runFor(Duration.ofSeconds(20));
    assertThat(applied() - entries)
        .as("the entries of idle learners")
        .isLessThanOrEqualTo(LEARNERS);
    assertThat((slow.bytesReceived() - bytes) / 20).as("their bytes a second").isLessThan(10_000);
  }

  @Test
  void theySayWhatTheyWaitFor() throws Exception {
    startLearners();
    cluster.runFor(Duration.ofSeconds(100));

    assertThat(said.stream().filter(line -> line.startsWith("learner l2 ")))
        .hasSize(2) // after five seconds, and then once a minute
        .allMatch(line -> line.contains("has not opened") && line.contains("replica 4 does not"));
    assertThatThrownBy(() -> learners.get(0).awaitReady(Duration.ZERO))
        .hasMessageContainingAll("learner l2 is not ready", "replica 4 does not answer");

    run.group.machines.forEach(Machine::start); // The learners must open without any command.
    assertThat(cluster.runUntil(this::allServe, Duration.ofMinutes(1))).isTrue();
    assertThat(said).filteredOn(line -> line.contains("has caught up")).hasSize(LEARNERS);
    assertThat(run.play()).isEmpty();
  }

  @Test
  void theyAreNotCalledReplicas() throws Exception {
    SimMachine host = run.group.spare();
    Group group = Deployment.groupAt(host);
    Member learner = host.run(() -> group.learner(3).start(new KeyValueStore()));

    assertThatThrownBy(() -> learner.awaitReady(Duration.ofSeconds(3)))
        .hasMessageStartingWith("learner 3 is not ready");
  }
}
