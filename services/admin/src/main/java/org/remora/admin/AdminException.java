package org.remora.admin;

/**
 * No replica answered in time, or the replicas refused the request. After a missing answer it is
 * unknown whether a change took effect. The message is one line for people.
 */
public final class AdminException extends Exception {
  private static final long serialVersionUID = 1L;

  /** With the line for people. */
  public AdminException(String message) {
    super(message);
  }
}
