package org.remora.byzantine.log.context;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.rules.ActiveSets;

/** The epoch that a replica is in, and whether it has stopped. */
public final class Status {
  private final int self;
  private final ActiveSets sets;
  private final Consumer<Throwable> listener;

  private long epoch;
  private int leader;
  private boolean active;

  /** The highest epoch of which a certificate was seen. */
  private long begun = -1;

  /** Whether this process has waited long in an epoch after that; and so before the current one. */
  private boolean stalls;

  private boolean hadStalled;

  /** The highest epoch in which an earlier run of this process may have signed something. */
  private long signedBefore = Long.MAX_VALUE;

  /** The last epoch in which a quorum of the memories was read, and the highest index found. */
  private long lastRead = -1;

  private long certified;

  private boolean stopping;
  private long awaitedState;

  private volatile @Nullable Throwable failure;

  private volatile boolean keptItsDisk;
  private volatile boolean rejoined;

  Status(int self, ActiveSets sets, Consumer<Throwable> listener) {
    this.self = self;
    this.sets = sets;
    this.listener = listener;
  }

  /** The current epoch; 0 until the replica has entered one. */
  public long epoch() {
    return epoch;
  }

  /** The leader of the current epoch; 0 in epoch 0, which has none. */
  public int leader() {
    return leader;
  }

  /** Whether this process is the leader of the current epoch. */
  public boolean leads() {
    return leader == self;
  }

  /** Whether this process is one of the actives of the current epoch. */
  public boolean isActive() {
    return active;
  }

  /** Makes a higher epoch the current one. */
  public void enter(long number) {
    epoch = number;
    hadStalled = stalls;
    leader = sets.leader(number);
    active = sets.actives(number).contains(self);
  }

  /** A certificate of that epoch was seen. */
  public void begun(long number) {
    begun = Math.max(begun, number);
    stalls &= !hasBegun();
  }

  /** The highest epoch of which a certificate was seen; −1 for none. */
  public long lastBegun() {
    return begun;
  }

  /** This process has waited for half of the timeout. */
  public void waitedLong() {
    stalls |= epoch > 0 && !hasBegun();
  }

  /**
   * Whether the leader of this epoch may propose another roster. A lying memory can make correct
   * actives disagree on that, so nobody is blamed if such an epoch does not begin. The next one has
   * no such excuse.
   */
  public boolean mayChangeRoster() {
    return !hadStalled;
  }

  /** A quorum of the memories was read, and their best certificate has this index. */
  public void found(long index) {
    lastRead = epoch;
    certified = Math.max(certified, index);
  }

  /** Whether a quorum of the memories has answered in the current epoch; for reports only. */
  public boolean hasReadMemories() {
    return lastRead == epoch;
  }

  /** The length of the longest history that was {@link #found}; for reports only. */
  public long certified() {
    return certified;
  }

  /** Whether a certificate of the current epoch was seen. */
  public boolean hasBegun() {
    return begun == epoch;
  }

  /** No earlier run of this process has signed anything in a higher epoch than this one. */
  public void signedUpTo(long number) {
    signedBefore = number;
  }

  /**
   * Whether this process may sign in an epoch. It may not if an earlier run may have signed there:
   * those signatures are lost with its state, and new ones could contradict them.
   */
  public boolean maySignIn(long number) {
    return number > signedBefore;
  }

  /** The replica has found a disk that is complete, as far as it can tell. */
  public void keptItsDisk() {
    keptItsDisk = true;
  }

  /** The signatures of earlier runs no longer depend on what those runs have stored. */
  public void rejoined() {
    rejoined = true;
  }

  /**
   * Whether this replica holds the history of a certificate from a later epoch than any in which an
   * earlier run may have signed. That makes even an unnoticed old copy of its disk harmless. For
   * any thread.
   */
  public boolean hasRejoined() {
    return rejoined;
  }

  /**
   * Whether this replica is one of the f, because it has started without a complete disk and has
   * not {@linkplain #hasRejoined rejoined}. For any thread.
   */
  public boolean countsAsFaulty() {
    return !keptItsDisk && !rejoined;
  }

  /**
   * Stops this replica. Another thread may call this once the process has ended, because its event
   * loop runs nothing after that.
   */
  public void stop(Throwable why) {
    if (failure == null) {
      failure = why;
      listener.accept(why);
    }
  }

  /** This replica will stop soon, and its state must stay as it is. */
  public void beginToStop() {
    stopping = true;
  }

  /** Whether {@link #beginToStop} was called. */
  public boolean isStopping() {
    return stopping;
  }

  /** Applies nothing until it has fetched a state of this entry or a later one; 0 ends the wait. */
  public void awaitState(long index) {
    awaitedState = index;
  }

  /** As set by {@link #awaitState}. */
  public long awaitedState() {
    return awaitedState;
  }

  /** Whether this replica applies entries. */
  public boolean applies() {
    return failure == null && !stopping && awaitedState == 0;
  }

  /** Whether this replica has stopped for good. */
  public boolean isStopped() {
    return failure != null;
  }

  /** The reason why this replica has stopped; null while it runs. For any thread. */
  public @Nullable Throwable failure() {
    return failure;
  }

  /** The exception with which the calls of a stopped replica fail. */
  public static RuntimeException stopped(Throwable why) {
    return new StoppedException(why);
  }

  /** Tells the failure of a stopped replica from an exception of the state machine. */
  public static final class StoppedException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    StoppedException(Throwable why) {
      super("the replica has stopped: " + why.getMessage(), why);
    }
  }
}
