package org.remora.socket.journal;

/** Thrown when a memory or its journal has no room for a change. */
public final class FullException extends Exception {
  private static final long serialVersionUID = 1L;

  /** Creates one without a stack trace; the message is for the host's log. */
  public FullException(String message) {
    super(message, null, false, false);
  }
}
