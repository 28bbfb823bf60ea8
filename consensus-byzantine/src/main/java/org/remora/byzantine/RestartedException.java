package org.remora.byzantine;

/**
 * Reports that a process takes no part in a consensus instance, because the process may have taken
 * part in that instance before a restart. The {@code CompletableFuture} that would return the
 * decision fails with this exception. The other processes still decide; see {@link
 * ByzantineAlgorithm}.
 */
public final class RestartedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /** The failure of a process in an instance. */
  public RestartedException(int process, int instance) {
    super(
        "process "
            + process
            + " takes no part in instance "
            + instance
            + ": the process has restarted, and could contradict what it signed before");
  }
}
