package org.remora.campaign;

import java.io.IOException;
import java.util.List;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.ReplicaListener;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.group.member.MachineChanges;
import org.remora.memory.ProcessSet;
import org.remora.memory.disk.StoreCheck;
import org.remora.sim.cluster.SimMachine;

/** A layout on the crash log. */
record CrashKind(Layout layout) implements LogKind {
  @Override
  public int tolerated() {
    return (layout.replicas - 1) / 2;
  }

  @Override
  public String withSettings(String lines) {
    return "kept-by: majority\n" + lines + "id: \"5eeded01\"\n";
  }

  @Override
  public String withRing(String file, int ring, int window) {
    return file + "log:\n  ring: " + ring + "\n  window: " + window + "\n";
  }

  @Override
  public Group newest(Group known) {
    return known;
  }

  @Override
  public Copies.Stored read(StoreCheck check) {
    return new Copies.Stored(check.last(), "");
  }

  @Override
  public void saveList(Group next) throws IOException {
    MachineListFiles.save(MachineList.of(next), MachineListFiles.beside(next).orElseThrow());
  }

  @Override
  public void updateList(Deployment group, SimMachine host) throws IOException {
    group.byHand(host, () -> group.handOut("group.machines", host));
  }

  @Override
  public void moveData(CampaignRun run, SimMachine from, SimMachine to) throws IOException {
    from.kill();
    Deployment.Edit copy =
        () -> Deployment.copy(from.disk().path("/data"), to.disk().path("/data"));
    run.group.byHand(from, () -> run.group.byHand(to, copy));
    if (run.faults.badDisks.contains(from)) {
      run.faults.badDisks.add(to);
    }
  }

  @Override
  public void watchMembers(Machine machine, MemberStarter starter) {
    starter.listener(
        new ReplicaListener() {
          @Override
          public void configurationChanged(Configuration next) {
            machine.members = next;
          }

          @Override
          public void disputed(String why) {
            machine.dispute = why;
          }

          @Override
          public void restored(long index) {
            machine.fetchedStates++;
          }
        });
  }

  /** The newest replicas, memories and list of machines that any replica knows. */
  @Override
  public List<Object> stage(Deployment group) {
    Configuration members = new Configuration(0, ProcessSet.of(1), ProcessSet.of(1));
    int version = 0;
    for (Machine machine : group.machines) {
      if (machine.members != null && machine.members.index() >= members.index()) {
        members = machine.members;
      }
      if (machine.member().map(Member::machines).orElse(null) instanceof MachineChanges changes) {
        version = Math.max(version, changes.machineList().version());
      }
    }
    return List.of(members.replicas(), members.memories(), version);
  }

  @Override
  public void noteInterruption(CampaignRun run, String change, List<Object> first) {
    List<Object> now = stage(run.group);
    run.situations.add(
        Coverage.interrupted(
            change
                + (now.get(0).equals(first.get(0)) ? "" : " replica")
                + (now.get(1).equals(first.get(1)) ? "" : " memory")
                + (now.get(2).equals(first.get(2)) ? "" : " address")));
  }
}
