package org.remora.crash.log;

import java.util.List;
import java.util.Objects;
import org.remora.crash.log.format.Membership;
import org.remora.memory.Memory;
import org.remora.memory.ProcessSet;

/**
 * The replicas and the memories of a log. The memories whose acknowledgements count towards a
 * majority are called its member memories.
 *
 * <p>A memory that restarts without its contents is a new {@linkplain Memory#incarnation
 * incarnation}, and is not a member until an entry of the log adds it. A single entry, the
 * <em>change entry</em>, both removes the lost incarnation and adds the new one. A majority of the
 * old members need not overlap with a majority of the new members.
 *
 * <p>The change is safe anyway. The old members decide the change entry, and no later entry is
 * proposed before that decision. There are two cases for a leader:
 *
 * <ul>
 *   <li>A leader that uses the new members knows the log up to the change entry. So it needs
 *       nothing that the lost memory held.
 *   <li>A new leader that does not know of the change yet acquires the write permission at a
 *       majority of the old members, and reads their entries. There it finds the change entry. It
 *       then acquires the permission and reads again, this time at the new members.
 * </ul>
 *
 * @param index the index of the entry that set this configuration; 0 for the initial configuration.
 *     The configuration applies to all entries after this index
 * @param replicas the processes that replicate the state machine and may lead
 * @param memories all memories of the log, whether they are members or not. Only the members count
 *     towards a majority ({@link #deciding})
 * @param incarnations for each memory, starting with memory 1, the incarnation that is a member, or
 *     0 if none is. Empty if memories never restart. Also empty before the log's first entry, which
 *     records the initial incarnations
 */
public record Configuration(
    long index, ProcessSet replicas, ProcessSet memories, List<Long> incarnations) {

  /** Checks that nothing is missing. */
  public Configuration {
    Objects.requireNonNull(replicas);
    Objects.requireNonNull(memories);
    incarnations = List.copyOf(incarnations);
    if (index < 0) {
      throw new IllegalArgumentException("the log index of a configuration must not be negative");
    }
  }

  /** A configuration without known incarnations. */
  public Configuration(long index, ProcessSet replicas, ProcessSet memories) {
    this(index, replicas, memories, List.of());
  }

  /** The memories whose majority decides: all except those that have not joined yet. */
  public ProcessSet deciding() {
    return Membership.isNamed(this)
        ? ProcessSet.of(
            memories.stream().filter(m -> Membership.incarnation(this, m) != 0).toArray())
        : memories;
  }

  /**
   * A single change of the membership, requested by an operator.
   *
   * @param kind the kind of change
   * @param number the number of the process or memory
   */
  public record Change(Kind kind, int number) {
    /** The kinds of changes. */
    public enum Kind {
      /** A process becomes a replica. */
      ADD_REPLICA,
      /** A replica leaves. */
      REMOVE_REPLICA,
      /** A memory joins. It must be empty, or have been used for this log only. */
      ADD_MEMORY,
      /** A memory is no longer used. */
      REMOVE_MEMORY
    }

    /** Checks that nothing is missing. */
    public Change {
      Objects.requireNonNull(kind);
    }
  }
}
