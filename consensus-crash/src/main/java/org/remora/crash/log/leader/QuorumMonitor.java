package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.AdaptiveTimeout;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.memory.ProcessSet;
import org.remora.memory.internal.Forgettable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks which memories do not answer, while this replica leads or tries to lead. If a majority of
 * the memories has been silent for a while, the replica is cut off, and asks the leader detector to
 * prefer another leader. Otherwise the detector could keep this replica as the leader for ever: the
 * replica writes its heartbeats to the memories, and one reachable memory can be enough to make it
 * look alive. An idle leader sends reads for these checks ({@link MemoryReplicator#checkIfIdle}).
 * This class also checks whether a memory has restarted without its contents. The checks only speed
 * up failover and inform operators; safety never depends on them.
 */
public final class QuorumMonitor {
  /** The part that owns this one. */
  interface Owner {
    /** This replica's term, if there is one. */
    @Nullable LeaderTerm term();

    /** Whether the next term waits for an answer of this memory. */
    default boolean awaits(int memory) {
      return false;
    }

    /** Notifies Ω again whether this replica is fit to lead. */
    void updateCandidacy();

    /** A check has ended, and {@link #isCutOff} is up to date. */
    void checked();

    /** Continues a resize, or the recovery after a loss. To be called regularly. */
    void continueChanges();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /**
   * How many checks in a row must find a memory silent before that is reported, and at least a
   * majority before the replica is cut off. Disks have pauses, and a leader that yields for each
   * would help nobody.
   */
  public static final int LOOKS = 25;

  private final LogContext core;
  private final Owner owner;
  private final Memories memories;
  private final Replicators replicators;

  /** For how many checks in a row each memory was silent. */
  private int[] silentLooks;

  /** How long a majority may be silent. On a thin link, one large entry takes that long. */
  private final AdaptiveTimeout timeout;

  private long silentNanos;
  private boolean cutOff;
  private boolean set;

  /** Whether it was logged that the log waits for memories. */
  @Forgettable private boolean told;

  QuorumMonitor(LogContext core, Owner owner, Memories memories, Replicators replicators) {
    this.core = core;
    this.owner = owner;
    this.memories = memories;
    this.replicators = replicators;
    timeout = new AdaptiveTimeout(core, LOOKS, 64 * LOOKS);
    silentLooks = new int[core.process().memories() + 1];
  }

  /** Starts the checks, unless they are running. */
  void begin() {
    if (!set) {
      set = true;
      core.after(core.settings().timing().silenceNanos(), this::look);
    }
  }

  private void look() {
    set = false;
    boolean wasCutOff = isCutOff();
    memories.look();
    ProcessSet members = core.configuration().deciding();
    // After the loss of a majority, the log goes on with the emptied memories (see
    // QuorumLossRecovery).
    // Otherwise they cannot help this replica, but another one may reach more memories.
    ProcessSet emptied = memories.isMajorityLost() ? ProcessSet.none() : memories.emptied();
    int answering = memories.reachable(core.configuration()).size();
    boolean waits = false;
    for (int m = 1; m < silentLooks.length; m++) {
      MemoryReplicator replicator = replicators.orNull(m);
      boolean member = members.contains(m);
      // An incarnation that has lost its contents owes no answers any more.
      boolean silent =
          member && replicator != null && !replicator.isLost() && replicator.isSilent();
      silent |= member && owner.awaits(m);
      answering -= silent || emptied.contains(m) ? 1 : 0;
      waits |= silent;
      if (member) {
        tell(m, silent);
        if (replicator != null) {
          replicator.checkIfIdle();
        }
      } else {
        silentLooks[m] = 0;
      }
    }
    if (answering >= core.rules().quorum(members.size())) {
      timeout.measured(silentNanos);
      silentNanos = 0;
    } else {
      silentNanos += core.settings().timing().silenceNanos();
    }
    cutOff = silentNanos >= timeout.nanos();
    tellWhatIsMissing(emptied);
    if (isCutOff() != wasCutOff) {
      owner.updateCandidacy();
    }
    owner.checked();
    owner.continueChanges();
    LeaderTerm term = owner.term();
    if (term != null) {
      term.mend();
    }
    if (waits || owner.term() != null || isCutOff()) {
      begin();
    }
  }

  private void tellWhatIsMissing(ProcessSet emptied) {
    if (!isCutOff()) {
      told = false;
    } else if (!told && !emptied.isEmpty() && !silent().isEmpty()) {
      told = true;
      LOG.warn(
          "replica {}: memories {} have lost their contents, and memories {} do not answer."
              + " The log can make progress only if this replica or another one can reach the"
              + " unresponsive memories. If one of them is permanently lost,"
              + " start an empty memory in its place",
          core.process().self(),
          emptied.stream().boxed().toList(),
          silent());
    }
  }

  private void tell(int memory, boolean silent) {
    int looks = silentLooks[memory];
    silentLooks[memory] = silent ? Math.min(looks + 1, LOOKS) : 0;
    if (silent && looks == LOOKS - 1) {
      LeaderTerm term = owner.term();
      if (term != null && term.awaitsAllMemories()) {
        core.listener().memoryAwaited(memory);
      } else {
        core.listener().memorySilent(memory);
      }
    } else if (!silent && looks == LOOKS) {
      core.listener().memoryAnswers(memory);
    }
  }

  /** Whether a majority of the memories has been silent for a while. */
  public boolean isCutOff() {
    return cutOff;
  }

  /** The memories that have been silent for long. */
  public List<Integer> silent() {
    List<Integer> silent = new ArrayList<>();
    for (int m = 1; m < silentLooks.length; m++) {
      if (silentLooks[m] == LOOKS) {
        silent.add(m);
      }
    }
    return silent;
  }

  /** Makes room for the machines that were added. */
  void grow() {
    silentLooks = Arrays.copyOf(silentLooks, core.process().memories() + 1);
  }
}
