package org.remora.group;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Changes the machines of a running group, through one of its members. A machine is a replica and
 * the memory with its number, or one of them if they have different hosts. No other member
 * restarts. Thread-safe; programs do not implement it.
 *
 * <pre>{@code
 * member.machines().replace(2, Location.of("d.example")).join();
 * String text = member.machines().text();
 * group.withMachines(text).member(2).start(service); // on d.example
 * }</pre>
 *
 * <p>Each change may be repeated, also at another member. A refusal fails its future with an {@link
 * IllegalArgumentException}.
 *
 * <p>On the Byzantine log a change ends the log, and each {@code ServiceHost} starts its member
 * again in the successor. This object outlives that. It signs with the administrator's key, which
 * must be among the group's keys on this machine: so the group trusts this machine. It writes the
 * new machine's keys there too, and revokes the old machine's certificates, which it must find
 * beside its own. {@code MachineClient} does the same on a machine that is no member. If too few
 * machines answer, the future fails with its {@code AdminException}.
 */
public interface Machines {
  /** The changes that this member knows, for {@link Group#withMachines}. It has no secrets. */
  String text();

  /** The group with these changes. It may look up names, so do not call it on the event loop. */
  Group group();

  /** Runs a listener now and after each change, but never on the event loop for a change. */
  void watch(Consumer<Group> listener);

  /**
   * Gives a further machine the lowest free number, which is the result. Start it, and then {@link
   * #admit} it. Until then it does not count; on the Byzantine log it counts at once. In a group
   * with separate memories it has only a replica, unless it takes the number of a whole machine.
   */
  CompletableFuture<Integer> add(Location location);

  /** As {@link #add}, for a machine with only a memory, in a group that has such machines. */
  default CompletableFuture<Integer> addMemory(Location location) {
    throw noMemoriesApart();
  }

  /** As {@link #admit}, after {@link #addMemory}. */
  default CompletableFuture<Boolean> admitMemory(int number) {
    throw noMemoriesApart();
  }

  /** Makes an added machine a member; false if it was one. Its memory counts once it is filled. */
  CompletableFuture<Boolean> admit(int number);

  /**
   * Gives another member's number to a new, empty machine; false if the member has that address
   * already. The old machine stops. A majority must answer without them.
   */
  CompletableFuture<Boolean> replace(int number, Location location);

  /**
   * As {@link #replace}, for a machine that holds only this memory. The old one runs until you stop
   * it, and the new one must start empty.
   */
  default CompletableFuture<Boolean> replaceMemory(int number, Location location) {
    throw noMemoriesApart();
  }

  /**
   * As {@link #replace}, but the new machine may have the stores that the old one leaves at that
   * stop. On the Byzantine log it starts empty.
   */
  CompletableFuture<Boolean> move(int number, Location location);

  /** Removes another member; false if it was removed. Most of the remaining ones must answer. */
  CompletableFuture<Boolean> remove(int number);

  /** As {@link #remove}, for a machine with only this memory. It runs until you stop it. */
  default CompletableFuture<Boolean> removeMemory(int number) {
    throw noMemoriesApart();
  }

  private static UnsupportedOperationException noMemoriesApart() {
    return new UnsupportedOperationException("these machines have no memories apart");
  }
}
