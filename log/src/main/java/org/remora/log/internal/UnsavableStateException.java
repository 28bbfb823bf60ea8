package org.remora.log.internal;

/**
 * A capture has failed for a value in the state, so it fails at all replicas. The state itself is
 * intact, and a later one may be saved again.
 */
public final class UnsavableStateException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  /** An exception with the message of its cause. */
  public UnsavableStateException(IllegalArgumentException cause) {
    super(cause.getMessage(), cause);
  }
}
