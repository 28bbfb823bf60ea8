package org.remora.admin;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.Json;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.config.Seat;
import org.remora.group.config.Successions;

/**
 * The steps of {@link MachineClient} and {@link Backup#restore} on one kind of log. Not
 * thread-safe.
 */
abstract class MachineSteps {
  AdminClient admin;
  Group group;
  MachineClient.Revoker revoker =
      (of, number) -> Successions.certificatesOf(of, Succession.seat(of, Integer.toString(number)));

  MachineSteps(Group group, AdminClient admin) {
    this.group = group;
    this.admin = admin;
  }

  static MachineSteps of(Group group, AdminClient admin) {
    return group.toleratesLies()
        ? new ByzantineMachineSteps(group, admin)
        : new CrashMachineSteps(group, admin);
  }

  abstract Group refresh() throws AdminException, InterruptedException;

  abstract int add(boolean isMemory, Location location) throws AdminException, InterruptedException;

  abstract void admit(String machine) throws AdminException, InterruptedException;

  abstract void replace(String machine, Location location)
      throws AdminException, InterruptedException;

  abstract void move(int number, Location location) throws AdminException, InterruptedException;

  abstract void remove(String machine) throws AdminException, InterruptedException;

  abstract boolean lead(int replica) throws AdminException, InterruptedException;

  /** The most replicas that may lie. */
  abstract int liars();

  /** The headers with which a replica accepts the order at a path of {@link ServiceRoutes}. */
  abstract Map<String, String> authorize(String path, int replica);

  /** Sends a backup to the replicas that need it. Returns a line for people. */
  abstract String restore(RestoreClient backup)
      throws IOException, AdminException, InterruptedException;

  /**
   * What a new replica that serves still lacks, as an addition to its progress; null for nothing.
   */
  abstract @Nullable String lack(
      int number, boolean hasMemory, Map<String, Object> own, Map<String, Object> leader);

  /** Whether a new memory without a replica counts. */
  abstract boolean hasMemory(int number) throws AdminException, InterruptedException;

  final List<Map<String, Object>> statuses() throws AdminException, InterruptedException {
    return admin.statuses().stream().map(Json::fields).toList();
  }

  final boolean isWhole() {
    return Seat.areWhole(Succession.seats(group));
  }

  static boolean serves(Map<String, Object> status) {
    return List.of("UP", "DEGRADED").contains(String.valueOf(status.get("health")));
  }

  static boolean counts(Map<String, Object> status, long memory) {
    return !Json.numbers(status, "emptiedMemories").contains(memory)
        && !Json.numbers(status, "silentMemories").contains(memory);
  }
}
