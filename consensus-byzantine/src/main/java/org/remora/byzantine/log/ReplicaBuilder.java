package org.remora.byzantine.log;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;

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

  ReplicaBuilder rules(ByzantineLogRules newRules) {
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
}
