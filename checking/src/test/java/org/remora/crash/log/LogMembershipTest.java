package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Journal;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.Configuration.Change;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Only one replica's settings list the memory that is added, as when the group file was changed on
 * one machine. All replicas must still compute the same membership. Otherwise each would decide
 * with its own majority.
 */
class LogMembershipTest {
  private static final long DELAY = LogWorld.DELAY;

  private final SimWorld world = SimWorld.of(3, 4).build();
  private final List<Replica> replicas = new ArrayList<>();
  private final Journal journal = new Journal();

  /** A process whose settings do not list memory 4. */
  private static final class OldSettings extends ForwardingProcess {
    OldSettings(ProcessContext process) {
      super(process);
    }

    @Override
    public int memories() {
      return 3;
    }
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 1_000_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private boolean change(int at, Change.Kind kind, int memory) {
    return await(replicas.get(at - 1).change(new Change(kind, memory)));
  }

  @Test
  void allReplicasComeToTheSameMembership() {
    LogSettings settings = LogWorld.quiet(8, 2);
    world.defineEverywhere(ReplicatedLog.region(settings, 3));
    for (int p = 1; p <= 3; p++) {
      ProcessContext process = world.process(p);
      // Process 1 leads, and then process 2, which does not know all the memories.
      List<ScriptedOmega.Change> omega = List.of(new ScriptedOmega.Change(4_000 * DELAY, 2));
      replicas.add(
          ReplicatedLog.join(
              p == 1 ? process : new OldSettings(process),
              ScriptedOmega.start(process, 1, omega),
              journal.new Recorder(p),
              settings,
              new Configuration(0, ProcessSet.all(3), ProcessSet.all(3)),
              new ReplicaListener() {}));
    }
    journal.append(Value.ofWord(1));
    journal.append(Value.ofWord(2));
    assertThat(await(replicas.get(0).append(Value.ofWord(1))).word()).isZero();
    assertThat(change(2, Change.Kind.ADD_MEMORY, 4)).as("asked where it is unknown").isFalse();
    Configuration first = await(replicas.get(0).members());
    assertThat(change(1, Change.Kind.ADD_MEMORY, 4)).isTrue();
    assertThat(await(replicas.get(0).change(new Change(Change.Kind.REMOVE_MEMORY, 4), first)))
        .as("meant for earlier members")
        .isFalse();
    assertThat(change(1, Change.Kind.ADD_MEMORY, 4)).as("added already").isFalse();
    assertThat(change(1, Change.Kind.REMOVE_MEMORY, 1)).isTrue();
    world.run(() -> world.now() > 5_000 * DELAY, 1_000_000);
    assertThat(await(replicas.get(2).append(Value.ofWord(2))).word()).isEqualTo(1);
    for (Replica replica : replicas) {
      assertThat(await(replica.read(Value.EMPTY)).word()).isEqualTo(2);
      assertThat(await(replica.members()).memories()).isEqualTo(ProcessSet.of(2, 3, 4));
    }
    assertThat(journal.violations()).isEmpty();
    assertThat(await(replicas.get(0).leader())).isEqualTo(2);
    // The leader cannot ask memory 4, and says so.
    assertThat(await(replicas.get(1).status()).acknowledgedAt()).hasSize(3);
  }
}
