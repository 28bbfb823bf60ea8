package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Seeds;

/**
 * Simulated machines for tests that assemble processes, memories and stores by hand. Each process
 * and each memory has a machine of its own. A wait fails after ten simulated seconds.
 */
public final class Simulation {
  /** The name of {@link #seeds}, for {@code MethodSource}. */
  public static final String SEEDS = "org.remora.tests.members.Simulation#seeds";

  public static final PreSharedKeys KEYS = PreSharedKeys.ofGroup(new byte[32]);
  private static final Membership MEMBERS =
      new Membership(IntStream.rangeClosed(1, 3).mapToObj(p -> key(p).publicKey()).toList());
  private static final Duration LIMIT = Duration.ofSeconds(10);

  private final SimCluster cluster;

  public Simulation(long seed) {
    cluster = new SimCluster(seed);
  }

  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("remora.test.runs", 2)).map(run -> Seeds.SEED + run);
  }

  /** The machine of a process. */
  public SimMachine process(int number) {
    return cluster.machine(2 * number - 1);
  }

  /** The machine of a memory. */
  public SimMachine memory(int number) {
    return cluster.machine(2 * number);
  }

  public static Endpoint address(SimMachine machine) {
    return Endpoint.tcp(machine.host(), 7000);
  }

  public SocketProcess.Group group(int processes, int memories) {
    return new SocketProcess.Group(
        IntStream.rangeClosed(1, processes).mapToObj(p -> address(process(p))).toList(),
        IntStream.rangeClosed(1, memories).mapToObj(m -> address(memory(m))).toList());
  }

  public MemoryHost startMemory(int number) throws IOException {
    return startMemory(number, settings -> settings);
  }

  public MemoryHost startMemory(int number, UnaryOperator<MemoryHost.Settings> settings)
      throws IOException {
    SimMachine machine = memory(number);
    return machine.run(() -> settings.apply(MemoryHost.of(number, address(machine), KEYS)).start());
  }

  /** The signer of one of three replicas. The keys are fixed, so that runs repeat. */
  public static Ed25519Signer signer(int replica) {
    return new Ed25519Signer(Ed25519.best(), replica, key(replica), MEMBERS);
  }

  private static PrivateKey key(int replica) {
    byte[] seed = new byte[32];
    seed[0] = (byte) replica;
    return PrivateKey.ofSeed(seed);
  }

  public void runFor(Duration time) {
    cluster.runFor(time);
  }

  public <T> T get(Future<T> future) throws Exception {
    assertThat(cluster.runUntil(future::isDone, LIMIT)).as("an answer in %s", LIMIT).isTrue();
    return future.get();
  }

  /** Runs until a condition holds, and returns the time that this took, to within 10 ms. */
  public Duration await(String what, Callable<Boolean> condition) throws Exception {
    Duration start = cluster.elapsed();
    while (!condition.call()) {
      assertThat(cluster.elapsed().minus(start)).as("waiting for " + what).isLessThan(LIMIT);
      cluster.runFor(Duration.ofMillis(10));
    }
    return cluster.elapsed().minus(start);
  }
}
