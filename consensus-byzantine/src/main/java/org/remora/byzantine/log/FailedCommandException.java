package org.remora.byzantine.log;

/**
 * Reports that {@link org.remora.crash.log.StateMachine#apply} threw an exception on this command,
 * at every replica.
 *
 * <p>If the command was submitted at a replica that then applied it, the caller gets the original
 * exception instead. This exception stands in where the original is not available: at a client, and
 * at a replica that received the command's result in a snapshot. Its {@link #getCause} returns
 * null, and its message names only the class of the original exception.
 */
public final class FailedCommandException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The class of the original exception. */
  final String type;

  FailedCommandException(String type) {
    super("the state machine threw " + type);
    this.type = type;
  }

  /** The name of the original exception's class. */
  public String type() {
    return type;
  }
}
