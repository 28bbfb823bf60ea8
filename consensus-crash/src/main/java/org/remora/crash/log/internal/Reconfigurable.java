package org.remora.crash.log.internal;

import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicatedLog;
import org.remora.log.Log;

/** The {@linkplain Log#feature feature} of changing the members and the size of a running log. */
public interface Reconfigurable {
  /** The members, as of the last entry that this replica has applied. */
  CompletableFuture<Configuration> members();

  /**
   * Changes the membership, one replica or memory at a time. A replica that is added must be
   * running. One that is removed may be closed afterwards, and must not restart under its number
   * unless it is added again. A new member can be added only at a replica that knows its address. A
   * process that has no place in the log yet gets one first, as by {@link #resize}.
   *
   * <p>The replica first asks the members that would remain. It refuses the change unless a
   * majority of these memories, or one of these replicas, answers within 20 {@code silenceNanos}.
   * The changes of one replica are checked in turn. A change is checked again if one of another
   * replica comes first, unless commands are limited to less than 13 bytes. A memory that is added
   * counts only once the leader has filled it ({@link Configuration#deciding}).
   *
   * @return whether anything changed; completes as {@link Log#append} does, or exceptionally with
   *     an {@link IllegalArgumentException} that gives the reason for a refusal
   */
  CompletableFuture<Boolean> change(Configuration.Change change);

  /**
   * As {@link #change(Configuration.Change)}, but without effect if any change of the members has
   * come after {@code expected}. So a change that reaches the log late cannot undo a later one.
   *
   * @param expected a result of {@link #members}
   */
  CompletableFuture<Boolean> change(Configuration.Change change, Configuration expected);

  /**
   * Gives the running log another ring, another window, larger entries or places for more
   * processes. Later entries are stored in a new region of the memories. The old region stays
   * there, and uses its space, until a memory is replaced.
   *
   * <p>Replicas are still started with the settings that the log began with, and learn the change
   * from the log. On a machine whose processes cannot define regions, {@link
   * ReplicatedLog#regionAfter} has to be defined first.
   *
   * @param change computes the new settings from the present ones. Only the ring, the window, the
   *     size of the entries and the number of processes count. Called on the event loop
   * @return whether anything changed; completes as {@link Log#append} does, or exceptionally with
   *     an {@link IllegalArgumentException} if the log or the memories refuse the change
   */
  CompletableFuture<Boolean> resize(UnaryOperator<LogSettings> change);
}
