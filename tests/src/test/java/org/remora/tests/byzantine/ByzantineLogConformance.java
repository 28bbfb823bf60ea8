package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.memory.RunningMachine;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.tests.log.Sum;

/** The Byzantine log on real threads, with real signatures, over any backend. */
public abstract class ByzantineLogConformance {
  private static final long SECONDS_MAX = 60;

  /** Starts three processes and three memories. */
  protected abstract RunningMachine machine(IntFunction<Signer> signers) throws IOException;

  /** The settings of the log. */
  protected ByzantineLog log() {
    return ByzantineLog.of(0, 3);
  }

  private static IntFunction<Signer> signers() {
    List<PrivateKey> keys = IntStream.range(0, 3).mapToObj(p -> PrivateKey.generate()).toList();
    Membership membership = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    return p -> new Ed25519Signer(Ed25519.best(), p, keys.get(p - 1), membership);
  }

  @Test
  void everyReplicaAppendsAndAllApplyAll() throws Exception {
    try (RunningMachine machine = machine(signers())) {
      List<ByzantineReplica> replicas = install(machine);
      append(replicas, 50);
      for (ByzantineReplica replica : replicas) {
        awaitSum(replica, 150);
        assertThat(replica.findings().get(SECONDS_MAX, TimeUnit.SECONDS)).isEmpty();
      }
    }
  }

  @Test
  void itGoesOnWithoutItsFirstLeaderAndAMemory() throws Exception {
    try (RunningMachine machine = machine(signers())) {
      List<ByzantineReplica> replicas = install(machine);
      append(replicas, 5);
      machine.crashProcess(1);
      machine.crashMemory(2);
      append(replicas.subList(1, 3), 5);
      awaitSum(replicas.get(1), 25);
      awaitSum(replicas.get(2), 25);
    }
  }

  private List<ByzantineReplica> install(RunningMachine machine) {
    return log().install(machine, List.of(new Sum(), new Sum(), new Sum()));
  }

  private static void append(List<ByzantineReplica> replicas, int each) throws Exception {
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 0; i < each; i++) {
      replicas.forEach(replica -> answers.add(replica.append(Value.ofWord(1))));
    }
    for (CompletableFuture<Value> answer : answers) {
      answer.get(SECONDS_MAX, TimeUnit.SECONDS);
    }
  }

  private static void awaitSum(ByzantineReplica replica, long sum) throws Exception {
    await("the sum " + sum)
        .until(
            () -> replica.readStale(Value.EMPTY).get(SECONDS_MAX, TimeUnit.SECONDS).word(),
            seen -> seen == sum);
  }
}
