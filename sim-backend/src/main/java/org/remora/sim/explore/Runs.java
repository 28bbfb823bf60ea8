package org.remora.sim.explore;

/**
 * Lets the explorer (the model checker) simulate a restart in which the earlier run of a process is
 * still active. Two runs of the process then exist at once. The explorer treats each run as a
 * separate process, but programs and memories see the same process number for both.
 *
 * <p>The new run starts at the same time as all other processes. This covers a restart at any time,
 * because the requests and messages of the new run may be delayed for any length of time. It also
 * covers an earlier run that crashes at any time, as {@link World} argues for all crashes.
 *
 * <p><b>Memories.</b> The new run sends an {@link Operation.Greeting} to a memory before its first
 * operation there, just as a real process first opens a connection. Once the greeting has taken
 * effect, the memory drops the requests of the earlier run. The greeting cannot be part of the
 * first operation, because that may be a read, and {@link LazyOrders} relies on reads changing
 * nothing.
 *
 * <p><b>Links.</b> Messages to the process go to both runs. Once another process has received a
 * message of the new run, that receiver ignores the earlier run and stops sending to the earlier
 * run.
 *
 * @param earlier the number of the restarted process, which the explorer also uses for the earlier
 *     run; 0 if no process restarts
 * @param newer the number that the explorer uses for the new run, higher than all process numbers;
 *     0 if there is no new run
 * @param fenced whether memories and processes refuse an earlier run as described above; this
 *     setting also applies to an earlier run that has crashed
 */
record Runs(int earlier, int newer, boolean fenced) {
  /** The number that programs and memories see for a run. */
  int process(int run) {
    return run == newer ? earlier : run;
  }

  /** Whether a run makes memories and processes refuse the earlier one. */
  boolean fences(int run) {
    return fenced && run == newer;
  }
}
