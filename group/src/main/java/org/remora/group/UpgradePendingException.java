package org.remora.group;

/**
 * A request needs a newer program than the group runs. It was not sent. The message names the
 * members that the group waits for.
 */
public final class UpgradePendingException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /** An exception with this message. */
  public UpgradePendingException(String message) {
    super(message);
  }
}
