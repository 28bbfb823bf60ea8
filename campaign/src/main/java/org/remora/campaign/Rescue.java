package org.remora.campaign;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.remora.group.OfflineBackup;
import org.remora.sim.cluster.SimMachine;

/** The operator's steps after a Byzantine group has lost all its memories, up to the new group. */
final class Rescue {
  private final CampaignRun run;
  private final Deployment group;
  private final RecordedApplication application;

  Rescue(RecordedApplication application) {
    this.application = application;
    run = application.run;
    group = run.group;
  }

  /** Stops all machines, and makes a backup from their stores. It must have all answers. */
  byte[] backUp(Random own) throws IOException {
    run.losses.haltAll(own);
    List<Machine> kept = new ArrayList<>(group.replicas());
    Collections.shuffle(kept, own);
    kept.subList(0, own.nextInt(group.layout.tolerated() + 1)).clear();
    run.note("all memories are lost; a backup from the stores of " + kept);
    SimMachine desk = group.cluster.machine(Deployment.OPERATOR);
    List<Path> stores = new ArrayList<>();
    for (Machine machine : kept) {
      Path store = desk.disk().path("/stores/" + machine.number);
      group.byHand(machine.host, () -> Deployment.copy(machine.data().resolve("replica"), store));
      stores.add(store);
    }
    History.Replica replay =
        application.history.new Replica(application.machine(), kept.get(0), replica -> {});
    ByteArrayOutputStream backup = new ByteArrayOutputStream();
    run.await(
        run.deadline(),
        Oracle.RECOVERS,
        "the backup",
        Deployment.spawn(
            desk, () -> OfflineBackup.write(Deployment.groupAt(desk), replay, stores, backup)));
    application.saw("the backup", replay.position(), application.answered);
    application.history.cut(replay.position());
    return backup.toByteArray();
  }

  /** Starts a new group on the same machines, which begins with a backup of this name. */
  void begin(String name, byte[] backup) throws IOException {
    group.beginWith(name, backup);
    run.operator.hasChanged = true;
    run.faults.held.clear();
    run.recover();
  }
}
