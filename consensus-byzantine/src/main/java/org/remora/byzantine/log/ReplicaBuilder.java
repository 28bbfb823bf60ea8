package org.remora.byzantine.log;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.GroupChecks;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/** Starts one replica of a Byzantine log; see {@link ByzantineLog#replica}. Not thread-safe. */
public final class ReplicaBuilder {
  private final ByzantineLog log;
  private final ProcessContext process;
  private final StateMachine machine;
  private Archive archive = Archive.NONE;
  private @Nullable FinalState beginning;
  private ByzantineLogRules rules = ByzantineLogRules.KEPT;

  ReplicaBuilder(ByzantineLog log, ProcessContext process, StateMachine machine) {
    this.log = log;
    this.process = Objects.requireNonNull(process);
    this.machine = Objects.requireNonNull(machine);
  }

  /**
   * The archive in which the replica keeps its entries and its state; none by default. If all
   * correct replicas have one that forces its writes, and the memories are durable, then no
   * answered command is lost when all members are killed at once.
   *
   * <p>The replica reads the archive on its event loop, before it answers anything. It stops with a
   * {@linkplain ByzantineReplica#failure failure} if the contents are damaged or of another log.
   * Another thread takes the parts of {@link StateMachine#capture}. The caller closes the archive,
   * after the replica.
   */
  public ReplicaBuilder archive(Archive newArchive) {
    archive = Objects.requireNonNull(newArchive);
    return this;
  }

  /** The final state of the log that this one succeeds. A replica needs it at every start. */
  public ReplicaBuilder from(FinalState state) {
    beginning = Objects.requireNonNull(state);
    return this;
  }

  /** For {@code remora-checking}: the safety rules that the replica follows. */
  @SuppressWarnings("exports") // for remora-checking alone
  public ReplicaBuilder rules(ByzantineLogRules newRules) {
    rules = newRules;
    return this;
  }

  /**
   * Starts the replica.
   *
   * @throws IllegalArgumentException as {@link ByzantineLog#join(ProcessContext, StateMachine,
   *     FinalState)}
   * @throws IllegalStateException if the process has no signer
   */
  public ByzantineReplica start() {
    return log.join(process, machine, rules, beginning, archive);
  }

  /** Refuses a process or a state that does not fit the log. */
  static void check(
      ByzantineLog log,
      ProcessContext process,
      ByzantineLogRules rules,
      @Nullable FinalState beginning) {
    GroupChecks.requireReplicas(log.processes(), process);
    ProcessSet memories = ProcessSet.all(process.memories()).without(log.removedMemories());
    if (memories.size() + log.removedMemories().size() > process.memories()) {
      throw new IllegalArgumentException(
          "the group lacks the memories of " + log.removedMemories());
    }
    if (memories.stream().noneMatch(memory -> process.memory(memory).supportsFences())) {
      throw new IllegalArgumentException(
          "a Byzantine log needs shared memories that can fence off (lock out) replaced leaders,"
              + " but this backend provides none");
    }
    if (process.memories() > Roster.MEMORIES_MAX) {
      throw new IllegalArgumentException(
          "a Byzantine log has at most "
              + Roster.MEMORIES_MAX
              + " memories, not "
              + process.memories());
    }
    if (memories.size() <= 3 * log.lyingMemories()) {
      throw new IllegalArgumentException(
          "tolerating b = %d lying memories needs at least %d memories (3b + 1), but the group has only %d"
              .formatted(log.lyingMemories(), 3 * log.lyingMemories() + 1, memories.size()));
    }
    if (log.group().length() > 0 && !log.group().equals(process.signer().group())) {
      throw new IllegalArgumentException(
          "the signer belongs to another group than the one given to withGroup");
    }
    Value before = beginning == null ? Value.EMPTY : beginning.name();
    if (!before.equals(log.predecessor())) {
      throw new IllegalArgumentException(
          log.predecessor().length() == 0
              ? "an initial state was given, but this log has no predecessor log to continue"
              : "this log has a predecessor, and must start from the predecessor's final state");
    }
    if (beginning != null
        && rules.holds(Rule.BEGINS_WHERE_NAMED)
        && !beginning.names(log.name(process.signer().group()))) {
      throw new IllegalArgumentException(
          "cannot start this log from the given state: the old log that produced the state named"
              + " a different log as its successor");
    }
  }
}
