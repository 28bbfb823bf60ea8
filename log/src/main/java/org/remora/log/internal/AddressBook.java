package org.remora.log.internal;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.remora.log.Log;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * The {@linkplain Log#feature feature} of keeping the members' addresses in the crash log. The log
 * orders their versions, and does not interpret them. Programs normally use {@code
 * Member.machines}, which stands on this.
 */
public interface AddressBook {
  /** Applies the addresses to the process of a replica. Called on the event loop. */
  interface Follower {
    /**
     * Gets each decided version before any later entry is proposed here, also in a replay. It may
     * {@linkplain org.remora.memory.Node#relocate add machines}.
     *
     * @return the reason why the replica must stop; empty to go on
     */
    String follow(Value addresses);

    /** The numbers that no machine has at present. */
    ProcessSet removed();

    /**
     * Called each second while the replica is no member, is behind, or knows no leader. The log no
     * longer reaches a removed machine, so the follower may ask the others.
     */
    default void inquire() {}

    /** Gets the means to stop the replica with a reason, before any other call. */
    default void stopsBy(Consumer<String> stop) {}
  }

  /** Completes once this replica has every change that was answered before this call. */
  CompletableFuture<Long> catchUp();

  /**
   * Appends a version. It has no effect if the log has this one or a higher one by then.
   *
   * @param leaving the memory that leaves its address; 0 for none. The future fails with an {@link
   *     IllegalArgumentException} unless a majority answers without it
   * @return whether it took effect; completes as {@link Log#append} does
   */
  CompletableFuture<Boolean> publish(long version, Value addresses, int leaving);
}
