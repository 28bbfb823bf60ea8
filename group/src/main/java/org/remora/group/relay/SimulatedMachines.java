package org.remora.group.relay;

import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.GroupException;
import org.remora.group.config.ByzantineGroup;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;
import org.remora.socket.Endpoint;

/** Runs the members of a test group in the simulator, which is an optional dependency. */
public record SimulatedMachines(
    int replicas, int size, SimCluster cluster, long seed, boolean byzantine)
    implements TestMachines {
  /** So many machines, of which the first ones have a replica. */
  public static TestMachines of(int replicas, int size, long seed, boolean byzantine)
      throws IOException {
    SimCluster cluster;
    try {
      cluster = new SimCluster(seed);
    } catch (NoClassDefFoundError | IllegalAccessError absent) {
      throw new GroupException(
          "a test group with a seed needs the test dependency org.remora:remora-sim-backend;"
              + " on the module path, also require org.remora.sim");
    }
    for (int number = 1; byzantine && number <= size; number++) {
      SimDisk disk = cluster.machine(number).disk();
      ByzantineGroup.createKeys(disk.path("/data/keys"), replicas, 1, new Random(seed));
      disk.sync();
    }
    return new SimulatedMachines(replicas, size, cluster, seed, byzantine);
  }

  @Override
  public <M> M start(int number, Start<M> start) throws IOException {
    GroupBuilder group = Group.builder().set("id", "5eeded01");
    for (int other = 1; other <= size; other++) {
      String host = cluster.machine(other).name();
      if (other <= replicas) {
        group.replica(Endpoint.tcp(host, 7200));
      }
      group.memory(Endpoint.tcp(host, 7100));
    }
    SimMachine machine = cluster.machine(number);
    if (byzantine && number > size) { // the machine of the clients
      ByzantineGroup.createKeys(machine.disk().path("/data/keys"), replicas, 1, new Random(seed));
    }
    return machine.run(() -> start.with(group, machine.disk().path("/")));
  }

  @Override
  public void kill(int number) {
    cluster.machine(number).kill();
  }

  @Override
  public boolean hasCrashed(int number) {
    return !cluster.machine(number).isRunning();
  }

  @Override
  public void isolate(Set<Integer> members) {
    for (int number = 1; number <= size; number++) {
      cluster.machine(number).isolate(members.contains(number));
    }
  }

  @Override
  public long nanoTime() {
    return cluster.elapsed().toNanos();
  }

  @Override
  public void sleep(Duration time) {
    cluster.runFor(time);
  }

  @Override
  public void close() {}
}
