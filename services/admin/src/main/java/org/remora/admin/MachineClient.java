package org.remora.admin;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.remora.admin.http.FailureText;
import org.remora.admin.signed.Succession;
import org.remora.admin.text.Json;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Seat;
import org.remora.group.config.Successions;
import org.remora.memory.ProcessSet;

/**
 * Changes the {@link Machines} of a group through its admin ports, for any service. Each change may
 * be repeated. Not thread-safe.
 *
 * <p>On the Byzantine log it needs the administrator's key, and writes the keys of a new machine
 * beside that. It throws a {@link GroupException} for a change that the group cannot have.
 */
public final class MachineClient {
  private final MachineSteps steps;

  /** Uses a client of this group. */
  public MachineClient(Group group, AdminClient admin) {
    steps = MachineSteps.of(group, admin);
  }

  /** Names the TLS keys that a Byzantine group is to refuse after a machine has left. */
  @FunctionalInterface
  public interface Revoker {
    /** The hashes of all TLS keys of a machine, as {@code TlsSecurity.keyHash} gives them. */
    Set<String> keysOf(Group group, int machine);

    /** The same for a machine with only a memory; by default from the group's directory. */
    default Set<String> keysOfMemory(Group group, int memory) {
      return Successions.certificatesOf(group, Succession.seat(group, Seat.nameOfMemory(memory)));
    }
  }

  /** Uses a revoker, in place of the certificates that the group's directory has for a machine. */
  public MachineClient revoking(Revoker other) {
    steps.revoker = other;
    return this;
  }

  /** The group, with all changes that the client has heard of. It asks only if it lacks one. */
  public Group group() throws AdminException, InterruptedException {
    return steps.admin.ports().version() > GroupFile.of(steps.group).machineList().version()
        ? refresh()
        : steps.group;
  }

  /** Asks a replica for the machines. */
  public Group refresh() throws AdminException, InterruptedException {
    return steps.refresh();
  }

  /** As {@link Machines#add}. */
  public int add(Location location) throws AdminException, InterruptedException {
    return steps.add(false, location);
  }

  /** As {@link Machines#addMemory}. */
  public int addMemory(Location location) throws AdminException, InterruptedException {
    return steps.add(true, location);
  }

  /** As {@link Machines#admit}. A Byzantine group needs no such step. */
  public void admit(int number) throws AdminException, InterruptedException {
    admit(Integer.toString(number));
  }

  /** The same for a number, or a name such as {@code memory-2}. */
  public void admit(String machine) throws AdminException, InterruptedException {
    steps.admit(checked(machine));
  }

  /** As {@link Machines#replace}. */
  public void replace(int number, Location location) throws AdminException, InterruptedException {
    replace(Integer.toString(number), location);
  }

  /**
   * As {@link Machines#replace} for a number, and as {@link Machines#replaceMemory} for a name such
   * as {@code memory-2}.
   */
  public void replace(String machine, Location location)
      throws AdminException, InterruptedException {
    steps.replace(checked(machine), location);
  }

  private static String checked(String machine) {
    if (!machine.matches("(memory-)?-?[0-9]+")) {
      throw new IllegalArgumentException("a machine is named NUMBER or memory-NUMBER");
    }
    return machine;
  }

  /** As {@link Machines#move}. */
  public void move(int number, Location location) throws AdminException, InterruptedException {
    steps.move(number, location);
  }

  /** As {@link Machines#remove}. */
  public void remove(int number) throws AdminException, InterruptedException {
    remove(Integer.toString(number));
  }

  /** The same for a number, or a name such as {@code memory-2}. */
  public void remove(String machine) throws AdminException, InterruptedException {
    steps.remove(checked(machine));
  }

  /**
   * Makes a replica the leader, on either log; false if it led already.
   *
   * @throws AdminException if it does not answer, or does not become the leader
   */
  public boolean lead(int replica) throws AdminException, InterruptedException {
    Group group = refresh();
    group.number("the number of the replica", replica, group.replicas().size());
    return steps.lead(replica);
  }

  /**
   * Switches a typed service to the version that its replicas' programs have, also with {@code
   * hold-upgrades: true}. That is final. On the Byzantine log it needs the administrator's key.
   *
   * @param without the replicas that are dead or lie, and that the switch does not wait for
   * @return false if the group ran that program already
   * @throws AdminException if another replica is silent or has another version, or if the migration
   *     fails
   */
  public boolean upgrade(int version, int... without) throws AdminException, InterruptedException {
    Group group = refresh();
    for (int replica : without) {
      group.number("the number of the replica", replica, group.replicas().size());
    }
    return new ServiceOrders(steps).upgrade(version, ProcessSet.of(without));
  }

  /**
   * Calls {@link org.remora.group.Member#resetTime} at all replicas. On the Byzantine log it needs
   * the administrator's key.
   *
   * @return false if the agreed time was not ahead
   * @throws AdminException unless a majority answers, with clocks within a minute of this machine's
   */
  public boolean resetTime() throws AdminException, InterruptedException {
    refresh();
    return new ServiceOrders(steps).resetTime();
  }

  /**
   * Whether a machine answers.
   *
   * @throws AdminException if another replica answers at its admin port
   */
  public boolean answers(int number) throws AdminException, InterruptedException {
    return isOf(number, Json.fields(steps.admin.status(number)));
  }

  private static boolean isOf(int number, Map<String, Object> status) throws AdminException {
    if (!status.isEmpty() && Json.number(status, "replica") != number) {
      throw new AdminException(
          "replica " + status.get("replica") + " answers at the admin port of machine " + number);
    }
    return !status.isEmpty();
  }

  /**
   * Says what a new machine still lacks, on either log; empty once it can stand in for any other.
   * Call it repeatedly, for one machine. On the Byzantine log this is the machine's own claim.
   */
  public Optional<String> lack(int number) throws AdminException, InterruptedException {
    List<Map<String, Object>> all = steps.statuses();
    Map<String, Object> own = number <= all.size() ? all.get(number - 1) : Map.of();
    long leads = Json.number(own, "leader");
    Map<String, Object> leader =
        leads >= 1 && leads <= all.size() ? all.get((int) leads - 1) : Map.of();
    String health = String.valueOf(own.get("health"));
    if (!isOf(number, own)) {
      return Optional.of("does not answer: " + steps.admin.silence(number).orElse("it is unknown"));
    }
    String progress =
        "has entry "
            + Json.number(own, "applied")
            + (leader.isEmpty() ? "" : " of " + Json.number(leader, "applied"));
    if (leader.isEmpty() || !MachineSteps.serves(own)) {
      return Optional.of(
          FailureText.line(
              progress + ", and is " + health + ": " + own.getOrDefault("detail", "")));
    }
    boolean hasMemory = Succession.seats(steps.group).get(number - 1).hasMemory();
    return Optional.ofNullable(steps.lack(number, hasMemory, own, leader)).map(progress::concat);
  }

  /** As {@link #lack}, for a machine with only a memory. On the crash log it writes one entry. */
  public Optional<String> lackOfMemory(int number) throws AdminException, InterruptedException {
    return steps.hasMemory(number)
        ? Optional.empty()
        : Optional.of("does not answer, or does not count yet");
  }
}
