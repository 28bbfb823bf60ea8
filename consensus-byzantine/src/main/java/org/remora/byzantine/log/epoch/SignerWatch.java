package org.remora.byzantine.log.epoch;

import java.util.Arrays;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.memory.EpochVotes;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.ProcessSet;

/**
 * Finds the actives that hold up an epoch, and complains about them before anybody's timeout.
 * Safety does not depend on this class.
 *
 * <ul>
 *   <li>The leader names a signer that is <em>silent</em> for an eighth of the timeout, and four
 *       times as long as the leader's own decision took. A signer that it has lately named is not
 *       judged so, because then no better actives were found, and all machines may be busy.
 *   <li>The leader names the signers whose valid signatures it lacks after five eighths of the
 *       timeout. The others would soon blame the leader otherwise.
 *   <li>When its epoch ends within two timeouts, the leader names the signers that took a quarter
 *       of the timeout to sign the beginning. A request waits for the beginning and for its entry,
 *       so they may have caused a follower's timeout.
 *   <li>After a failed epoch, each active names those that do not announce this one. They may have
 *       crashed long ago, while nobody needed them.
 * </ul>
 */
final class SignerWatch extends ReplicaPart {
  /** Another replica may take so many times as long as this one. */
  private static final int SLOWER = 4;

  private final EpochState epoch;
  private final Epoch.Parts parts;
  private final EpochVotes votes;
  private final SignatureCollector signatures;
  private final long enteredAt;
  private final boolean judges;

  /** How often the roster had changed before this epoch. */
  private final long rosters;

  /** The last index whose signature the leader has sent; −1 for none. */
  private long sent = -1;

  /** By index, modulo its length: when that was. No more entries lack a certificate. */
  private final long[] sentAt;

  /** By process: the highest index that it claims to have signed, and when it last did. */
  private final long[] signed;

  private final long[] heardAt;

  /** The signer that was last to sign the newest entry that all have signed. */
  private int slowest;

  /** The longest decision of the leader since the last check, and that before it. */
  private long took;

  private long tookBefore;
  private boolean isSet;

  /** The signers that had not signed the beginning after a quarter of the timeout. */
  private ProcessSet lateAtBeginning = ProcessSet.none();

  SignerWatch(Context context, EpochState epoch, Epoch.Parts parts, SignatureCollector signatures) {
    super(context);
    this.epoch = epoch;
    this.parts = parts;
    this.signatures = signatures;
    votes = parts.votes();
    enteredAt = clock.now();
    rosters = memories.changes();
    judges = rules.holds(Rule.JUDGES_THE_ACTIVES) && !epoch.cosigners.isEmpty();
    sentAt = new long[status.leads() ? config.ring() + 1 : 0];
    signed = new long[config.processes() + 1];
    heardAt = new long[signed.length];
    Arrays.fill(signed, -1);
    Arrays.fill(heardAt, enteredAt);
    slowest = epoch.cosigners.stream().findFirst().orElse(0);
  }

  private boolean isOver() {
    return status.epoch() != epoch.number || status.isStopped() || status.isStopping();
  }

  /** This process has read the marks, which took a round trip. */
  void arrived() {
    if (status.isActive() && status.lastBegun() > 0 && votes.followsFailure()) {
      long wait = Math.max(parts.timer().nanos() / 16, 2 * SLOWER * (clock.now() - enteredAt));
      clock.after(wait, this::checkAnnouncements);
    }
  }

  private void checkAnnouncements() {
    if (!isOver() && !status.hasBegun()) {
      votes.accuse(
          ProcessSet.of(
              epoch.actives.stream()
                  .filter(active -> !votes.hasAnnounced(active) && !votes.accuses(active))
                  .toArray()));
    }
  }

  /** The leader has sent its signature for an index. */
  void sent(long index) {
    sent = index;
    sentAt[place(index)] = clock.now();
    if (!isSet && judges) {
      checkAfter(silenceNanos());
    }
  }

  private int place(long index) {
    return (int) (index % sentAt.length);
  }

  /** A quorum of the memories has an entry. */
  void decided(long index) {
    took = Math.max(took, clock.now() - sentAt[place(index)]);
  }

  /** A signature has arrived. It is not checked. */
  void signed(int process, long index) {
    if (status.leads() && index > signed[process]) {
      slowest = isLast(process, index) ? process : slowest;
      signed[process] = index;
      heardAt[process] = clock.now();
    }
  }

  private boolean isLast(int process, long index) {
    return epoch.cosigners.stream().allMatch(other -> other == process || signed[other] >= index);
  }

  /** The certificates come too slowly. */
  void accuseSlowest() {
    if (judges) {
      votes.accuse(ProcessSet.of(slowest));
    }
  }

  /**
   * This process leaves the epoch. If that has not begun, or has another roster, a lying memory may
   * be the cause.
   */
  void leaves() {
    if (!lateAtBeginning.isEmpty()
        && status.hasBegun()
        && memories.changes() == rosters
        && waited(enteredAt) < 2 * parts.timer().voteNanos()) {
      lateAtBeginning.stream().forEach(votes::blame);
    }
  }

  private long silenceNanos() {
    return Math.max(1, parts.timer().nanos() / 8);
  }

  private void checkAfter(long nanos) {
    isSet = true;
    long due = clock.now() + nanos;
    clock.after(nanos, () -> check(clock.now() - due));
  }

  private long firstUncertified() {
    return parts.mark().shown().epoch() == epoch.number
        ? parts.mark().shown().index() + 1
        : epoch.beginning();
  }

  private void check(long overdue) {
    isSet = false;
    if (isOver() || firstUncertified() > sent) {
      return;
    }
    long silence = Math.max(silenceNanos(), SLOWER * Math.max(took, tookBefore));
    tookBefore = took > 0 ? took : tookBefore;
    took = 0;
    long next = silenceNanos();
    // If this process has stood still, the signatures may be waiting to be read.
    if (overdue <= next / 4) {
      for (int signer : epoch.cosigners.stream().toArray()) {
        long left = silence - silentNanos(signer);
        if (left <= 0) {
          votes.accuse(ProcessSet.of(signer));
        } else {
          next = Math.min(next, left);
        }
      }
      accuseLacking();
    }
    checkAfter(next);
  }

  /** For how long a signer has owed a signature for a decided entry, and sent none. */
  private long silentNanos(int signer) {
    long owed = Math.max(signed[signer] + 1, firstUncertified());
    return owed > sent || owed == epoch.beginning() || votes.accuses(signer) || !isDecided(owed)
        ? 0
        : waited(Math.max(sentAt[place(owed)], heardAt[signer]));
  }

  /** Until then the memories or the leader's own links may be the cause. */
  private boolean isDecided(long index) {
    return index <= parts.history().decided().index;
  }

  private long waited(long since) {
    return clock.now() - parts.timer().countsFrom(since);
  }

  private void accuseLacking() {
    long first = firstUncertified();
    if (first == epoch.beginning()
        && waited(sentAt[place(first)]) >= parts.timer().voteNanos() / 4) {
      lateAtBeginning = signatures.lacking(first);
    }
    boolean counts = first == epoch.beginning() ? !status.mayChangeRoster() : isDecided(first);
    if (counts && waited(sentAt[place(first)]) >= parts.timer().voteNanos() * 5 / 8) {
      signatures.show();
      if (firstUncertified() == first) {
        parts.timer().waitedLong();
        votes.accuse(signatures.lacking(first));
      }
    }
  }
}
