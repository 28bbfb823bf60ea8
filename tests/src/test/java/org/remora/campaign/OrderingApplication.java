package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.MemberStarter;
import org.remora.group.config.ByzantineGroup;
import org.remora.ordering.chain.Beginning;
import org.remora.ordering.chain.OrderingWorkload;
import org.remora.sim.disk.SimDisk;

/** The ordering service's state machine. It begins with its group's backup, as an orderer does. */
final class OrderingApplication extends WorkloadApplication {
  OrderingApplication(CampaignRun run) {
    super(run, new OrderingWorkload(run.plan.layout().replicas, run.plan.layout().byzantine));
  }

  private static Optional<Path> backupOf(Group group) {
    return group.toleratesLies() ? ByzantineGroup.of(group).backup() : Optional.empty();
  }

  @Override
  AutoCloseable start(Machine machine, MemberStarter starter) throws IOException {
    if (backupOf(starter.group()).isPresent()) {
      starter.forRestore();
    }
    return super.start(machine, starter);
  }

  @Override
  void begin(Group group, StateMachine machine) throws IOException {
    if (backupOf(group).isPresent()) {
      Beginning.restore(backupOf(group).orElseThrow(), machine);
    }
  }

  @Override
  void take(Feature kind, Random own) throws IOException {
    run.recover();
    if (!run.operator.hasChanged) { // The new group has the machines of the first file.
      Rescue rescue = new Rescue(this);
      byte[] backup = rescue.backUp(own);
      rescue.begin(Beginning.nameOf(Files.write(new SimDisk(0).path("/backup"), backup)), backup);
      run.situations.add(Coverage.RESCUE);
    }
  }
}
