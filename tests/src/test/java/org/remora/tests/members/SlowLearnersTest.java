package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.admin.HostedService;
import org.remora.admin.ServiceHost;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.config.ByzantineGroup;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.store.KeyValueStore;
import org.remora.store.StoreCommand;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Seeds;

/** Three new learners of four Byzantine machines, in the simulator. */
@OneThread
class SlowLearnersTest {
  private static final int REPLICAS = 4;
  private static final int LEARNERS = 3;

  private final SimCluster cluster = new SimCluster(Seeds.SEED);
  private final List<Member> replicas = new ArrayList<>();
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

  private Path install(SimMachine machine) throws IOException {
    StringBuilder memories = new StringBuilder("memories:\n");
    StringBuilder processes = new StringBuilder("replicas:\n");
    for (int number = 1; number <= REPLICAS; number++) {
      String host = cluster.machine(number).host();
      memories.append("  - listen: tcp:" + host + ":7100\n");
      processes.append("  - listen: tcp:" + host + ":7200\n");
    }
    ByzantineGroup.createKeys(machine.disk().path("/keys"), REPLICAS, LEARNERS, new Random(1));
    Files.writeString(machine.disk().path("/group.key"), "5e".repeat(32));
    return Files.writeString(
        machine.disk().path("/group.yaml"),
        """
        directory: data
        key-file: group.key
        byzantine: {members: keys/members, keys: keys, run: first, lying-memories: 1}
        """
            + memories
            + processes);
  }

  private void startReplicas() throws IOException {
    for (int number = 1; number <= REPLICAS; number++) {
      int self = number;
      Path file = install(cluster.machine(self));
      replicas.add(
          cluster
              .machine(self)
              .run(() -> Group.read(file).member(self).start(new KeyValueStore())));
    }
  }

  /** All learners share one machine. */
  private SimMachine startLearners() throws IOException {
    SimMachine machine = cluster.machine(REPLICAS + 1);
    Path file = install(machine);
    for (int number = 1; number <= LEARNERS; number++) {
      int client = number;
      learners.add(
          machine.run(
              () ->
                  ServiceHost.start(Group.read(file).learner(client), "l" + client, new Store())));
    }
    return machine;
  }

  private boolean allServe() {
    return learners.stream().allMatch(ServiceHost::isServing);
  }

  private long applied() throws Exception {
    return replicas.get(0).log().summary().get(1, TimeUnit.MINUTES).applied();
  }

  /**
   * Every request takes longer than the four timeouts of 200 ms that a health check has at first.
   */
  @ParameterizedTest(name = "latency {0} ms, pauses of {1} ms, also at the replicas: {2}")
  @CsvSource({"500, 0, false", "1500, 0, false", "1, 1500, false", "1, 700, true"})
  void theyOpenOnASlowMachine(int latency, int pause, boolean everywhere) throws Exception {
    startReplicas();
    Value put = StoreCommand.set("k", Value.of("v")).encode();
    replicas.get(0).log().append(put).get(1, TimeUnit.MINUTES);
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
      assertThat(member.log().readStale(Value.of("k")).get(1, TimeUnit.MINUTES).asText())
          .endsWith("v");
      LogStatus status = member.log().summary().get(1, TimeUnit.MINUTES);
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
    assertThatThrownBy(() -> learners.get(1).awaitReady(Duration.ZERO))
        .hasMessageContainingAll("learner l2 is not ready", "replica 4 does not answer");

    startReplicas();
    assertThat(cluster.runUntil(this::allServe, Duration.ofMinutes(1))).isTrue();
    assertThat(said).filteredOn(line -> line.contains("has caught up")).hasSize(LEARNERS);
  }

  @Test
  void theyAreNotCalledReplicas() throws Exception {
    Path file = install(cluster.machine(REPLICAS + 1));
    Member learner =
        cluster
            .machine(REPLICAS + 1)
            .run(() -> Group.read(file).learner(3).start(new KeyValueStore()));

    assertThatThrownBy(() -> learner.awaitReady(Duration.ofSeconds(3)))
        .hasMessageStartingWith("learner 3 is not ready");
  }
}
