package org.remora.crash.log.leader;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Omega;
import org.remora.crash.internal.Proposals;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Addresses;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.format.Shape;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.Sessions;
import org.remora.log.LeadershipListener;
import org.remora.log.LeadershipListener.Reason;
import org.remora.log.internal.LeadershipEvents;
import org.remora.memory.Clock;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;
import org.remora.memory.internal.LogIdentity;

/**
 * Decides when this replica leads, and knows which replica does. It begins a {@link LeaderTerm}
 * when Ω names this process, ends it when Ω names another, and backs off after a rival.
 *
 * <p>The terms that {@link LeadershipListener}s get are fencing tokens: a term that starts after
 * another one was announced, and is announced too, has a higher number. There are three cases:
 *
 * <ul>
 *   <li>Both terms have the same members and region. Their majorities share a memory, where the
 *       later takeover finds the earlier promise.
 *   <li>The later term has older members or an older region. Its takeover finds the decided entry
 *       that replaced them, and a term that has adopted such an entry is not announced.
 *   <li>The later term has newer ones. Each change was decided by a term with a number at least as
 *       high as those announced before it. After a change of members, the next majority shares a
 *       memory with the one that decided it. After a resize, or the loss of a majority, the
 *       memories hold no promises, and {@link #floor} takes their place.
 * </ul>
 */
public final class Leadership
    implements LeaderTerm.Owner, FollowerProgress.Owner, QuorumMonitor.Owner {
  /** The replica, as far as this part needs it. */
  public interface Owner {
    /** Whether enough memories have accepted this replica's settings for it to lead. */
    boolean isAdmitted();

    /** Whether this replica is fetching missing entries. */
    boolean isFetching();

    /** Whether a recovery after a loss waits for the answers of other replicas. */
    boolean isRecoveryWaiting();

    /** As {@link LeaderTerm.Owner#mayBegin}. */
    boolean mayBegin();

    /** Whether {@link #mayBegin} has refused, and the log has not begun since. */
    boolean waitsToBegin();

    /** As {@link LeaderTerm.Owner#nameToGive}. */
    long nameToGive(List<Long> incarnations);

    /** As {@link LeaderTerm.Owner#mayFound}. */
    boolean mayFound(long proposal);

    /** This replica misses entries that it may not find in the memories. */
    void behind();

    /** Continues a resize, or the recovery after a loss. To be called regularly. */
    void continueChanges();

    /** Stops reading entries from the memories. */
    void stopFollowing();

    /** Reads entries from the memories again. */
    void follow();

    /** This replica's term has ended. */
    void termEnded();

    /** Sends all pending requests to the present leader. */
    void pushAll();
  }

  /** The term numbers that {@link #floor} reserves for each entry of the log. */
  private static final long NUMBERS_PER_ENTRY = 100_000;

  /** The longest pause between two terms of a replica without entries, in {@code silenceNanos}. */
  private static final int PAUSE_SILENCES_MAX = 64;

  /** The longest pause of a replica that cannot write to its disk, in {@code silenceNanos}. */
  private static final int STUCK_SILENCES = 20;

  private final LogContext core;
  private final Owner owner;
  private final Omega omega;
  private final ReplicatedState state;
  private final Memories memories;
  private final Replicators replicators;
  private final FollowerProgress progress;
  private final QuorumMonitor monitor;
  private final int self;

  /** Whether the next entry, which may be decided or not, makes this process a replica. */
  private boolean invited;

  /** The highest proposal number seen anywhere, or used. */
  private long highestSeen;

  private @Nullable LeaderTerm term;

  private Clock.@Nullable Timer pause;

  /** Whether the last pause began while this replica could not write to its disk. */
  private boolean pausesForDisk;

  private long attempts;

  /** The last known leader, 0 for none, and its term. */
  private int leader;

  private long leaderProposal;

  /** Whether Ω is being asked to prefer another leader, or no longer to. */
  private boolean stands;

  /** Whether the term holds a majority, but is not reported as leading because it is cut off. */
  private boolean suspended;

  @Forgettable private final LeadershipEvents events = new LeadershipEvents();

  /** A replica that has no term, and knows no leader. */
  public Leadership(
      LogContext core, Owner owner, Omega omega, ReplicatedState state, Memories memories) {
    this.core = core;
    this.owner = owner;
    this.omega = omega;
    this.state = state;
    this.memories = memories;
    self = core.process().self();
    replicators = new Replicators(core, memories, state.region());
    progress = new FollowerProgress(core, this);
    monitor = new QuorumMonitor(core, this, memories, replicators);
    progress.judge();
  }

  /** Acts on Ω's changes from now on. {@code woken} runs when the group is no longer idle. */
  public void start(Runnable woken) {
    omega.onChange(this::leaderNamed);
    omega.allowIdle(woken);
  }

  /** As {@link Omega#busy}. */
  public void busy() {
    omega.busy();
  }

  /** As {@link Omega#isIdle}. */
  public boolean isIdle() {
    return omega.isIdle();
  }

  /** Makes room for the machines that were added. The entry that adds them ends the term. */
  public void grow() {
    omega.grow();
    replicators.grow();
    progress.grow();
    monitor.grow();
  }

  // ---- Knowledge of leaders.

  @Override
  public @Nullable LeaderTerm term() {
    return term;
  }

  @Override
  public boolean hasTerm() {
    return term != null;
  }

  /** Whether entries may be learned from others, because there is no own term. */
  public boolean follows() {
    return term == null && !core.isClosed();
  }

  /** Whether this replica's term holds a majority, and is not cut off from it. */
  public boolean isLeading() {
    return term != null && term.isLeading() && !suspended;
  }

  /** Notifies a listener of this replica's terms from now on. */
  public void watch(LeadershipListener listener) {
    events.add(listener);
  }

  /** The last known leader; 0 for none. */
  public int leader() {
    return leader;
  }

  /** The proposal number of the newest term that is known to have led. */
  public long leaderProposal() {
    return leaderProposal;
  }

  /** The highest proposal number that this replica has seen or used. */
  public long highestSeen() {
    return highestSeen;
  }

  @Override
  public void seen(long proposal) {
    highestSeen = Math.max(highestSeen, proposal);
  }

  /** The process that leads, as far as this one knows; 0 if it is itself, or unknown. */
  public int target() {
    int named = omega.leader();
    int to = named != 0 && named != self ? named : leader;
    return to == self ? 0 : to;
  }

  /** How far the other replicas have applied the log. */
  public FollowerProgress progress() {
    return progress;
  }

  /** Which memories do not answer this replica's terms. */
  public QuorumMonitor monitor() {
    return monitor;
  }

  /** Process {@code from} has led under this proposal number; ignored if a later term is known. */
  public void heard(int from, long proposal) {
    if (proposal >= leaderProposal && (leader != from || proposal > leaderProposal)) {
      leader = from;
      leaderProposal = proposal;
      core.listener().leaderChanged(from, proposal);
      owner.pushAll();
    }
  }

  // ---- Fitness to lead.

  /** Whether this replica is a member that may lead. */
  public boolean mayLead() {
    return owner.isAdmitted() && (invited || core.configuration().replicas().contains(self));
  }

  /**
   * The next entry was found in a memory; it is not known whether it is decided. If it makes this
   * process a replica, this process may lead already, and have the entry decided. That may be
   * necessary: the leader that decided it may have been the last replica, and have crashed before
   * it notified anybody. Safety does not depend on who leads.
   */
  public void found(Value batch) {
    if (!mayLead() && Command.isConfigure(batch)) {
      Value change = Command.decodeAll(batch).get(0).payload();
      invited = state.after(core.decided() + 1, change).replicas().contains(self);
      if (invited) {
        updateCandidacy();
        core.process().execute(this::advance);
      }
    }
  }

  /** The entry that {@link #found} has examined is decided, or a snapshot covers it. */
  public void learned() {
    omega.busy();
    invited = false;
  }

  /**
   * Asks Ω to prefer another leader while this replica cannot or should not lead. It cannot while
   * it is no member. It should not while it is catching up, reaches no majority of the memories, or
   * cannot write to its disk, or may not begin the log: the log goes on better under another
   * leader. Nor should it while it has no entry of an existing log. Its takeover would wait for the
   * log's first memories, and those may be gone.
   */
  @Override
  public void updateCandidacy() {
    stands = true;
    omega.standBack(!unfitness().isEmpty());
    stands = false;
    if (pausesForDisk && pause != null && !state.keeper().isStuck()) {
      pause.cancel();
      pause = null;
      core.process().execute(this::advance);
    }
  }

  /** Why this replica should not lead; empty if it may. */
  public String unfitness() {
    if (!mayLead()) {
      return "it is no member";
    } else if (state.keeper().isStuck()) {
      return "it cannot write to its disk";
    } else if (monitor.isCutOff()) {
      return "it reaches no majority of the memories";
    }
    return owner.isFetching() || owner.waitsToBegin() || lacksLog() || state.keeper().awaitsData()
        ? "it is behind"
        : "";
  }

  private boolean lacksLog() {
    return core.decided() == 0 && LogIdentity.isLog(state.identity().value());
  }

  /**
   * Ω names another leader. It may do so while {@link #updateCandidacy} asks it, in the middle of a
   * group of entries that this replica learns. A term must not begin before the last of them.
   */
  private void leaderNamed() {
    if (stands) {
      core.process().execute(this::advance);
    } else {
      advance();
    }
  }

  // ---- Terms.

  /** Begins a term if Ω names this process, and ends it if Ω names another. */
  public void advance() {
    boolean mine = !core.isClosed() && omega.leader() == self && mayLead();
    LeaderTerm current = term;
    if (!mine) {
      if (current != null) {
        current.end();
        termEnded(current, false, Reason.DEPOSED);
      } else {
        owner.pushAll();
      }
    } else if (current == null
        && pause == null
        && !owner.isFetching()
        && !owner.isRecoveryWaiting()) {
      if (!omega.claim(core.configuration().deciding(), this::advance)) {
        monitor.begin(); // It reports the memories that do not answer.
        return;
      }
      owner.stopFollowing();
      seen(core.rules().raisesTerms() ? floor() : 0);
      highestSeen = Proposals.after(highestSeen, self, core.layout().processes);
      attempts++;
      LeaderTerm next =
          new LeaderTerm(core, this, memories, replicators, progress, state.cache(), highestSeen);
      term = next;
      monitor.begin();
      next.begin();
    }
  }

  /**
   * A number above those of all earlier terms, for memories that may hold none of their promises. A
   * restarted replica knows no earlier term, but it knows the length of the log, which has grown
   * since the last floor was used. The result is too low only if entries were lost since, or if
   * terms have used more than {@link #NUMBERS_PER_ENTRY} numbers for each entry. Only the fencing
   * tokens depend on this, not the safety of the log.
   */
  private long floor() {
    long entries = 0;
    if (memories.isMajorityLost()) {
      entries = core.decided() + 1; // the last term may have decided nothing
    } else if (state.region().shape().generation() > 0) {
      entries = core.decided();
    }
    return Math.min(entries, (1L << 61) / NUMBERS_PER_ENTRY) * NUMBERS_PER_ENTRY;
  }

  @Override
  public void leads(LeaderTerm current) {
    attempts = 0;
    heard(self, current.proposal);
    if (!current.isTransitional() || !core.rules().hidesTransitionalTerms()) {
      events.began(current.proposal);
    }
    progress.judge();
    current.notice(true);
    owner.pushAll();
  }

  @Override
  public void termEnded(LeaderTerm ended, boolean rival) {
    termEnded(ended, rival, rival ? Reason.DEPOSED : Reason.RECONFIGURED);
  }

  private void termEnded(LeaderTerm ended, boolean rival, Reason why) {
    if (term != ended) {
      return;
    }
    term = null;
    suspended = false;
    owner.termEnded();
    reportEnd(monitor.isCutOff() || memories.isMajorityLost() ? Reason.CUT_OFF : why);
    if (core.isClosed()) {
      return;
    }
    owner.follow();
    if (rival) {
      LogSettings.Timing timing = core.settings().timing();
      // If all replicas lack the log, all yield, and Ω names each of them. Only this pause then
      // separates the rivals, so it must be able to outlast a takeover over a slow link.
      long first = lacksLog() ? timing.silenceNanos() : timing.retryNanos();
      long longest = lacksLog() ? PAUSE_SILENCES_MAX * first : timing.retryNanosMax();
      // The same holds if all disks are full. The rival then leads as well as this replica could.
      boolean isStuck = state.keeper().isStuck();
      first = isStuck ? STUCK_SILENCES * timing.silenceNanos() : first;
      rest(Proposals.backoffNanos(core.process().coin(), attempts, first, longest));
      pausesForDisk = isStuck;
    }
    core.process().execute(this::advance);
  }

  /** Notifies the listeners that this replica no longer leads, if they believe that it does. */
  private void reportEnd(Reason why) {
    if (leader == self) {
      leader = 0;
      core.listener().leaderChanged(0, leaderProposal);
    }
    events.ended(why);
  }

  /**
   * Reports the end of the leadership when the leader is cut off, even if Ω names no other process.
   * The term itself goes on: with very slow memories, a new term would never get further than this
   * one. When the memories answer again, a new term follows, because a rival may have led since.
   */
  @Override
  public void checked() {
    LeaderTerm current = term;
    if (current == null || !current.isLeading()) {
      return;
    }
    if (monitor.isCutOff()) {
      suspended = true;
      reportEnd(Reason.CUT_OFF);
    } else if (suspended) {
      current.end();
      termEnded(current, false, Reason.CUT_OFF);
    }
  }

  @Override
  public void rest(long nanos) {
    pausesForDisk = false;
    pause =
        core.after(
            nanos,
            () -> {
              pause = null;
              advance();
            });
  }

  /** Ends this replica's term, if there is one, to let another replica finish something first. */
  public void abandonTerm() {
    owner.stopFollowing();
    LeaderTerm current = term;
    if (current != null) {
      current.end();
      termEnded(current, true);
    }
  }

  /** Whether the term has commands that are not decided yet. */
  public boolean hasUndecided() {
    LeaderTerm current = term;
    return current != null
        && current.isLeading()
        && (!current.queue.isEmpty() || current.next() - 1 > core.decided());
  }

  /**
   * Notifies the others of the last decisions, if this replica leads, and gives up leading for
   * good.
   */
  public void resign() {
    LeaderTerm current = term;
    if (current != null && current.isLeading()) {
      current.notice(false);
    }
    reportEnd(Reason.CLOSED);
    abdicate();
  }

  /** Asks Ω to name this process in place of the present leader. */
  public void bid() {
    if (mayLead() && omega.leader() != self) {
      omega.bid();
    }
  }

  /** Asks Ω never to name this process again. */
  public void abdicate() {
    omega.abdicate();
  }

  /** Ends the term and the wait for the next one, because the replica stops. */
  public void close(Reason why) {
    LeaderTerm current = term;
    if (current != null) {
      current.end();
      term = null;
    }
    if (pause != null) {
      pause.cancel();
    }
    reportEnd(why);
  }

  /** Forgets the term. May be called on any thread, and does not use the process. */
  public void processEnded() {
    term = null;
    reportEnd(Reason.PROCESS_ENDED);
  }

  // ---- Messages.

  /** Another leader reports its decisions. */
  public void received(int from, LogMessage.Notice notice) {
    LeaderTerm current = term;
    if (current != null && notice.proposal() > current.proposal) {
      // A leader that has nothing to write would never get a nak.
      seen(notice.proposal());
      current.giveUp();
    }
    heard(from, notice.proposal());
    if (notice.wantsReport()) {
      core.send(from, new LogMessage.Report(kept()));
      if (core.isKeptByMajority() && kept() < core.decided()) {
        hurry(); // The leader may be waiting for this store.
        progress.tell();
      }
    }
  }

  /** A replica reports its progress, which may free positions of the ring. */
  public void received(int from, LogMessage.Report report) {
    progress.received(from, report);
    if (term != null) {
      term.fill();
    }
  }

  /** A replica sends commands to append. They are dropped unless this replica leads. */
  public void received(int from, LogMessage.Forward forward) {
    LeaderTerm current = term;
    if (current == null || !current.isLeading()) {
      return;
    }
    List<Command> commands;
    try {
      commands = Command.decodeAll(forward.batch());
      for (Command command : commands) {
        switch (command.kind()) {
          case CONFIGURE -> Membership.Request.decode(command.payload());
          case RESIZE -> Shape.decode(command.payload());
          case ADDRESSES -> Addresses.decode(command.payload());
          case MEMORIES, FEATURE -> {
            return; // only a leader creates these commands, and for itself
          }
          default -> {}
        }
      }
    } catch (MalformedValueException notOurs) {
      return;
    }
    for (Command command : commands) {
      if (command.bytes() <= core.settings().entryBytes()) {
        current.enqueue(command, from);
      }
    }
    current.fillSoon();
  }

  // ---- The rest of the replica, for the term and the monitor.

  @Override
  public boolean awaits(int memory) {
    return omega.awaits(memory);
  }

  @Override
  public Sessions sessions() {
    return state.sessions();
  }

  @Override
  public void decide(long index, Value batch, @Nullable List<Command> known) {
    state.decide(index, batch, known);
  }

  @Override
  public long kept() {
    return state.keeper().kept();
  }

  @Override
  public void hurry() {
    state.keeper().hurry();
  }

  @Override
  public boolean mayReuseRing(long next) {
    return state.keeper().mayReuseRing(next) && !state.isBacklogFull();
  }

  @Override
  public void behind() {
    owner.behind();
  }

  @Override
  public boolean mayBegin() {
    return owner.mayBegin();
  }

  @Override
  public long nameToGive(List<Long> incarnations) {
    return owner.nameToGive(incarnations);
  }

  @Override
  public boolean mayFound(long proposal) {
    return owner.mayFound(proposal);
  }

  @Override
  public void continueChanges() {
    owner.continueChanges();
  }
}
