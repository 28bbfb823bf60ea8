package org.remora.crash.log;

/**
 * The session of a command has ended: too many other sessions were opened since its last use, or
 * the log has dropped its results to stay within their limit. The log can no longer tell whether
 * the command has already taken effect.
 */
public final class SessionEndedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** The session of a command has ended. */
  public SessionEndedException() {
    super("the session has ended, so it is unknown whether the command took effect");
  }
}
