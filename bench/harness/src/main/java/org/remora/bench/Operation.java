package org.remora.bench;

/** The kind of request that a client sends, and the member that gets it. */
public enum Operation {
  /** Commands, usually at the leader. Every subject takes them. */
  WRITE(false, false),
  /** Commands at a member that does not lead. */
  FOLLOWER_WRITE(false, true),
  /** Linearizable reads at the leader. */
  READ(true, false),
  /** Linearizable reads at a member that does not lead. */
  FOLLOWER_READ(true, true);

  private final boolean reads;
  private final boolean isAtFollower;

  Operation(boolean reads, boolean isAtFollower) {
    this.reads = reads;
    this.isAtFollower = isAtFollower;
  }

  /** Whether the request leaves the state unchanged. */
  public boolean reads() {
    return reads;
  }

  /** Whether the member that gets the request does not lead. */
  public boolean isAtFollower() {
    return isAtFollower;
  }
}
