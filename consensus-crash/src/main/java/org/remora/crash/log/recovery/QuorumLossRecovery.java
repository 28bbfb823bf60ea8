package org.remora.crash.log.recovery;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.catchup.CatchUp;
import org.remora.crash.log.client.Appends;
import org.remora.crash.log.context.AdaptiveTimeout;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.state.StatePersister;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.internal.Forgettable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses the replicas' own state to continue the log after a majority of the memories have lost their
 * contents. A memory that restarts empty counts as a different memory, called a new incarnation.
 * The log names the incarnations that may store its entries. These are called its <em>member
 * memories</em>.
 *
 * <p>After such a loss, too few of the old member memories are left to decide anything, and decided
 * entries may be in no memory. But a command is acknowledged to a client only by a replica that has
 * applied it. So all replicas together know every acknowledged command, if none of them has lost
 * its state.
 *
 * <p>A replica that the leader detector names as the leader tries to recover the log. That replica
 * is called the <em>founder</em>, and one run of the steps below is an <em>attempt</em>. The
 * detector may name several replicas at once, so several attempts may compete.
 *
 * <pre>
 * 1. the founder picks a proposal number b, and asks every other replica to join (Gather)
 * 2. a replica joins if it sees the loss too and has not joined under a higher proposal number:
 *      if it is a founder itself, it abandons its own attempt;
 *      it learns no more entries from the memories, and reports its last entry (Gathered)
 * 3. replicas that are behind fetch the missing entries, until all have the same last entry M
 * 4. when all replicas have reported M for b, and none has lost its state:
 *      the founder acquires the write permission at a majority of the present incarnations,
 *      and proposes an entry M + 1 that makes the present incarnations the member memories
 * </pre>
 *
 * <p>No acknowledged command is lost. The old member memories decide nothing more. A replica that
 * has joined gets further entries only from other replicas. So every acknowledged command has an
 * index of at most M. The memories may still hold entries after M, but no replica has applied them,
 * so they may be dropped.
 *
 * <p>If a replica has lost its state, step 4 needs an operator who accepts the loss. Entries after
 * M may then be decided, and say so of each other. A replica that found them in a remaining memory
 * would apply them in place of the new ones. So the founder first skips their indices ({@link
 * RingGap}), and repeats step 3.
 *
 * <p>Two founders cannot continue the log differently at M + 1. A founder reaches step 4 only after
 * every other replica has joined, including any rival founder. By joining, the rival has abandoned
 * its own attempt. The rival may already have written its own entry M + 1 to the memories, but no
 * replica has applied that entry. A replica that had applied it would know newer member memories,
 * and would not have joined. Nor can the rival's entry replace the founder's once that is decided.
 * The founder acquired its majority after the rival did, so its entry has the higher proposal
 * number, and a later leader adopts that one.
 *
 * <p>If the founder crashes after entry M + 1 was decided, the next leader need not repeat these
 * steps. It finds that entry at a majority of the present incarnations, and the entry names the
 * member memories (see {@link LeaderTerm}).
 */
public final class QuorumLossRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /**
   * How long a restarted replica waits for appends of its own callers before it appends an entry
   * itself.
   */
  private static final long WHOLE_NANOS = 1_000_000_000L;

  /**
   * After so many unanswered rounds the memories are read again: another replica may have continued
   * the log.
   */
  private static final int ROUNDS = 8;

  /** The value of {@link #acceptedEntry} while no operator has accepted a loss. */
  private static final long NONE = Long.MAX_VALUE;

  private final LogContext core;
  private final Founding founding;
  private final StatePersister keeper;
  private final Leadership leadership;
  private final CatchUp catchUp;
  private final Memories memories;
  private final Appends appends;
  private final RingGap gap;

  /** Whether this replica knows every command that it has ever answered. */
  private boolean whole;

  /** The time of the start, or of the last attempt to learn those commands. */
  private long since;

  /**
   * An operator accepts that answered commands after this entry may be missing. The log does not go
   * on from an older state.
   */
  private long acceptedEntry = NONE;

  /** The number of this replica's attempt; 0 for none. */
  private long attempt;

  /** The highest number that this replica has asked under, or answered. */
  private long promised;

  /** Whether this replica learns nothing more from the memories. */
  private boolean joined;

  /** The replica that was answered last. */
  private int founder;

  /** Whether an operator lets an empty log begin, whatever was there before. */
  private boolean acceptsBeginning;

  /** The time since which this replica has waited for others to report the log; 0 if it has not. */
  private long leavesSince;

  /** The last reason for which {@link #mayBegin} has refused. */
  @Forgettable private String obstacle = "";

  private boolean looksForNews;

  /** The last entry of each replica that has answered this replica's attempt; −1 for the others. */
  private long[] answered;

  private boolean[] answeredWhole;
  private boolean agreed;
  private int rounds;
  private Clock.@Nullable Timer timer;

  /** Does nothing before {@link #begin}. */
  public QuorumLossRecovery(
      LogContext core,
      Founding founding,
      StatePersister keeper,
      Leadership leadership,
      CatchUp catchUp,
      Memories memories,
      Appends appends,
      RingGap gap) {
    this.core = core;
    timeout = new AdaptiveTimeout(core, 1, ROUNDS);
    this.founding = founding;
    this.keeper = keeper;
    this.leadership = leadership;
    this.catchUp = catchUp;
    this.memories = memories;
    this.appends = appends;
    this.gap = gap;
    answered = new long[core.process().processes() + 1];
    answeredWhole = new boolean[answered.length];
  }

  /** Called at the start; {@code foundEverything} if the previous run has left its whole state. */
  public void begin(boolean foundEverything) {
    whole = foundEverything;
    since = core.process().clock().now();
  }

  /**
   * After a restart without the whole state, appends an entry that opens a session. Once that is
   * applied, this replica knows everything that was decided before the start, and so every command
   * that it has answered. To be called regularly.
   */
  public void look() {
    if (!memories.isMajorityLost()) {
      acceptedEntry = NONE; // a later loss is another one
      if (joined) {
        // The memories have their contents back: their hosts had run without their journals.
        membersChanged();
        core.process().execute(catchUp::contentsAreBack);
      }
    }
    long now = core.process().clock().now();
    if (!whole && now - since >= WHOLE_NANOS) {
      since = now;
      if (leadership.mayLead() && !memories.isMajorityLost()) {
        appends.openOwn();
      }
    }
  }

  /** A session that this run of the replica has asked for was opened. */
  public void sessionOpened() {
    whole = true;
  }

  /**
   * An operator accepts that answered commands after an entry may be missing, or, if that is 0,
   * that an empty log begins.
   */
  public void acceptLoss(long entry) {
    acceptedEntry = memories.isMajorityLost() ? entry : NONE;
    acceptsBeginning = entry == 0 && !Membership.isNamed(core.configuration());
    told = false; // if the log still has to wait, the reason may be another one now
    if (leavesSince != 0) {
      leadership.updateCandidacy();
    }
    judge();
  }

  /** Whether this replica knows every command that it has ever answered. */
  boolean isWhole() {
    return whole;
  }

  /** Whether {@link #mayBegin} keeps this replica from beginning the log. */
  public boolean waitsToBegin() {
    return leavesSince != 0 && !acceptsBeginning && !Membership.isNamed(core.configuration());
  }

  /** The predicate of a sentence on why this replica {@link #waitsToBegin}; otherwise empty. */
  public String refusal() {
    return waitsToBegin() && !obstacle.isEmpty()
        ? "cannot find this group's log, and begins no new log: "
            + obstacle
            + ". Start the members that still have their data on disk, or restore a backup. For a"
            + " new group, or to begin an empty log, run: remora client accept-loss"
        : "";
  }

  /**
   * Whether this replica may begin the log after it has found none in all member memories. If not,
   * it yields the leadership: another replica may have the log, or be allowed to begin it.
   */
  public boolean mayBegin() {
    obstacle = acceptsBeginning ? "" : founding.obstacle();
    if (obstacle.isEmpty()) {
      return true;
    }
    long now = core.process().clock().now();
    if (leavesSince == 0) {
      leavesSince = now;
      core.process().execute(leadership::updateCandidacy);
    } else if (!told && now - leavesSince >= WHOLE_NANOS) {
      told = true;
      LOG.warn("replica {} {}", core.process().self(), refusal());
    }
    return false;
  }

  /** Whether the follower must not learn from the memories. */
  public boolean holdsFollower() {
    return joined && memories.isMajorityLost();
  }

  /** Whether this replica waits for the others' answers before it tries to lead again. */
  public boolean isWaiting() {
    return attempt != 0 && !agreed && memories.isMajorityLost();
  }

  /**
   * Whether a term that has found no new members in a majority of the memories may name them. If
   * not, the others are asked, and another term begins when all agree.
   */
  public boolean mayFound(long proposal) {
    if (agreed || !core.rules().foundsWithAll()) {
      return true;
    }
    attempt = proposal;
    promised = Math.max(promised, proposal);
    Arrays.fill(answered, -1);
    rounds = 0;
    join();
    ask();
    return false;
  }

  private void join() {
    if (!joined) {
      joined = true;
      keeper.mayLackAnswered(!whole);
      LOG.warn(
          "replica {}: of the memories {}, a majority have lost their contents. The log "
              + "will continue from the state that the replicas hold, once replicas {} "
              + "are all running and have caught up with each other",
          core.process().self(),
          core.configuration().deciding(),
          core.configuration().replicas());
    }
  }

  private void ask() {
    if (timer != null) {
      timer.cancel();
    }
    var gather = new LogMessage.Gather(attempt, core.decided(), core.configuration().index());
    others().stream().filter(p -> answered[p] != core.decided()).forEach(p -> core.send(p, gather));
    timer = core.after(timeout.nanos(), this::askAgain);
    judge();
  }

  private void askAgain() {
    timer = null;
    memories.look();
    look();
    if (!isWaiting()) {
      return;
    }
    if (++rounds < ROUNDS) {
      ask();
      return;
    }
    tellWhatIsMissing();
    attempt = 0;
    leadership.advance();
  }

  private boolean told;

  /** The time of one round. */
  private final AdaptiveTimeout timeout;

  private void tellWhatIsMissing() {
    if (told) {
      return;
    }
    told = true;
    List<Integer> silent = others().stream().filter(p -> answered[p] < 0).boxed().toList();
    List<Integer> restarted = new ArrayList<>();
    if (!whole) {
      restarted.add(core.process().self());
    }
    others().stream().filter(p -> !answeredWhole[p]).forEach(restarted::add);
    if (!silent.isEmpty()) {
      LOG.warn(
          "replica {}: the log cannot continue until replicas {} answer, because they may hold the"
              + " only copy of some commands. Start those replicas, and keep any data that they"
              + " have stored on disk",
          core.process().self(),
          silent);
    } else if (!restarted.isEmpty()) {
      LOG.warn(
          "replica {}: replicas {} did not stop cleanly or have lost their stores, and may have acknowledged commands that"
              + " no other replica has. To continue from entry {} and lose those commands, run:"
              + " 'remora client accept-loss'",
          core.process().self(),
          restarted.stream().sorted().toList(),
          core.decided());
    }
  }

  private ProcessSet others() {
    return core.configuration().replicas().without(ProcessSet.of(core.process().self()));
  }

  /** Answers the {@link LossSurvey} of another replica. */
  public void received(int from, LogMessage.Survey survey) {
    core.send(from, new LogMessage.Surveyed(survey.round(), core.decided(), whole));
  }

  /** Another replica asks this one to join. */
  public void received(int from, LogMessage.Gather gather) {
    long members = core.configuration().index();
    if (gather.members() > members) {
      catchUp.behindOf(from);
      return;
    }
    if (gather.members() == members) {
      if (!memories.isMajorityLost() || gather.number() < promised) {
        return; // the loss is not seen here yet, or another attempt is newer
      }
      promised = gather.number();
      attempt = 0;
      agreed = false;
      founder = from;
      join();
      leadership.abandonTerm();
      lookForNews();
      if (gather.decided() > core.decided()) {
        catchUp.behindOf(from);
        return; // the founder asks again, and gets its answer then
      }
    }
    core.send(from, new LogMessage.Gathered(gather.number(), core.decided(), members, whole));
  }

  /**
   * Asks the founder regularly for new entries. This replica reads no memory meanwhile, and a
   * notice from the founder may be lost.
   */
  private void lookForNews() {
    if (!looksForNews) {
      looksForNews = true;
      core.after(
          core.settings().timing().silenceNanos(),
          () -> {
            looksForNews = false;
            memories.look(); // the follower, which does that otherwise, is stopped
            look();
            if (holdsFollower()) {
              if (attempt == 0 && !leadership.hasTerm()) {
                catchUp.behindOf(founder);
              }
              lookForNews();
            }
          });
    }
  }

  /** Another replica has joined, or knows newer members. */
  public void received(int from, LogMessage.Gathered answer) {
    if (answer.members() > core.configuration().index()) {
      catchUp.behindOf(from);
      return;
    }
    if (attempt == 0 || answer.number() != attempt) {
      timeout.measured(Long.MAX_VALUE); // a round trip has taken longer than the attempt

      return;
    }
    answered[from] = answer.decided();
    answeredWhole[from] = answer.whole();
    if (answer.decided() > core.decided()) {
      catchUp.behindOf(from);
    }
    judge();
  }

  /** Lets a new term begin if all replicas are at the same entry and none has lost its state. */
  private void judge() {
    if (!isWaiting() || catchUp.isFetching()) {
      return;
    }
    boolean allWhole = whole && others().stream().allMatch(p -> answeredWhole[p]);
    if (others().stream().anyMatch(p -> answered[p] != core.decided())
        || !(allWhole || core.decided() >= acceptedEntry)) {
      return;
    }
    if (!allWhole && mayFindLostEntries()) {
      gap.skip(); // That ends this attempt. In the next one the others fetch the new state.
      core.process().execute(leadership::advance);
      return;
    }
    agreed = true;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    core.process().execute(leadership::advance);
  }

  /** Whether a memory may still hold entries with the indices that the log would use next. */
  private boolean mayFindLostEntries() {
    return !gap.hasSkipped(acceptedEntry)
        && !core.configuration().memories().without(memories.emptied()).isEmpty();
  }

  /** The log has new members. */
  public void membersChanged() {
    attempt = 0;
    agreed = false;
    if (!memories.isMajorityLost()) {
      joined = false;
      told = false;
      acceptedEntry = NONE;
    }
  }

  /** Makes room for the machines that were added. */
  public void grow() {
    int known = answered.length;
    answered = Arrays.copyOf(answered, core.process().processes() + 1);
    Arrays.fill(answered, known, answered.length, -1);
    answeredWhole = Arrays.copyOf(answeredWhole, core.process().processes() + 1);
  }
}
