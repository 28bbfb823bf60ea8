package org.remora.bench;

/** The kind of request that a client sends, and the member that gets it. */
public enum Operation {
  /** Commands, usually at the leader. Every subject takes them. */
  WRITE,
  /** Commands at a member that does not lead. */
  FOLLOWER_WRITE,
  /** Linearizable reads at the leader. */
  READ,
  /** Linearizable reads at a member that does not lead. */
  FOLLOWER_READ;

  /** Whether the request leaves the state unchanged. */
  public boolean reads() {
    return this == READ || this == FOLLOWER_READ;
  }

  /** Whether the member that gets the request does not lead. */
  public boolean isAtFollower() {
    return this == FOLLOWER_WRITE || this == FOLLOWER_READ;
  }
}
