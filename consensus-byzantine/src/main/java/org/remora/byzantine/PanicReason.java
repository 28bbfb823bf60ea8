package org.remora.byzantine;

/**
 * The reason why a process gave up on the fast path of Byzantine agreement ("panicked"). The fast
 * path is the protocol Cheap Quorum, which the algorithm Fast &amp; Robust tries first.
 */
public enum PanicReason {
  /** The leader's value did not come in time. */
  NO_VALUE_IN_TIME,
  /** The leader's register holds an invalid signature, or different values. */
  BAD_VALUE,
  /** Not all processes signed the value in time. */
  NO_UNANIMITY_IN_TIME,
  /** Another process signed a different value. */
  DISSENT,
  /** Not all processes proved unanimity in time. */
  NO_PROOFS_IN_TIME,
  /**
   * A memory refused the leader's write: another process has revoked the leader's permission, or
   * the memory has a different region under that id.
   */
  REFUSED,
  /** Another process panicked first. */
  OTHERS_PANIC
}
