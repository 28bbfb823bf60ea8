package org.remora.byzantine.log;

import org.remora.byzantine.log.format.Successor;

/**
 * Thrown for a command that came too late: its log had already been closed permanently and handed
 * over to a successor. The successor is a new log that continues from the final state of the closed
 * log. The command has not taken effect, and never will in the closed log. Append it to the
 * successor instead.
 */
public final class LogEndedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  LogEndedException(Successor successor) {
    super(
        "the log has ended, and a successor log continues from the final state: "
            + successor.title());
  }
}
