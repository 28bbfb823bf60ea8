package org.remora.campaign;

import java.io.IOException;
import java.util.List;
import org.remora.group.Group;
import org.remora.group.MemberStarter;
import org.remora.memory.disk.StoreCheck;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/** The files and the operator's steps that differ between the two logs, for one {@link Layout}. */
interface LogKind {
  /** See {@link Layout#tolerated}. */
  int tolerated();

  /** Adds this log's settings to the lines of a group file. */
  String withSettings(String lines);

  /** Gives a group file a small ring. */
  String withRing(String file, int ring, int window);

  /** Writes the keys that the members sign with, if they do. */
  default void installKeys(SimDisk disk, long seed) throws IOException {}

  /** The group after all changes of its machines, given the operator's files. */
  Group newest(Group known) throws InterruptedException;

  Copies.Stored read(StoreCheck check) throws IOException;

  // The crash log changes its machines in several entries, and keeps their list in a file. A
  // Byzantine log gets a successor instead, which needs none of these steps.

  /** Saves the list of machines beside the operator's group file. */
  default void saveList(Group next) throws IOException {}

  /** Gives a host the operator's list of machines. */
  default void updateList(Deployment group, SimMachine host) throws IOException {}

  /** Stops a machine that moves, and copies its data to its next host. */
  default void moveData(CampaignRun run, SimMachine from, SimMachine to) throws IOException {}

  /** Keeps {@link Machine#members} current, for {@link #stage}. */
  default void watchMembers(Machine machine, MemberStarter starter) {}

  /** A value that differs after each entry of a change. */
  default List<Object> stage(Deployment group) {
    return List.of();
  }

  /** Notes for the {@link Coverage} how far a change has come since its first {@link #stage}. */
  default void noteInterruption(CampaignRun run, String change, List<Object> first) {}
}
