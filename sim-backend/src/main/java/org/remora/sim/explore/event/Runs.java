package org.remora.sim.explore.event;

/**
 * Describes how the explorer (the model checker) treats the two runs of a restarted process. There
 * are two kinds of restart:
 *
 * <ul>
 *   <li>The earlier run has crashed ({@code Explorer.restarts}). Then only {@code fenced} matters.
 *       It says whether memories refuse the requests that the crashed run left in flight.
 *   <li>The earlier run is still active ({@code Explorer.replaces}), so both runs exist at once.
 *       The rest of this comment is about this kind.
 * </ul>
 *
 * <p>The explorer treats each run as a separate process, but programs and memories see the same
 * process number for both.
 *
 * <p>The explorer does not choose a time for the restart. It starts both runs at the beginning,
 * with all other processes. This covers a restart at any later time, because the requests and
 * messages of the new run may be delayed for any length of time. It also covers a crash of the
 * earlier run at any time, because others cannot tell a crashed run from a very slow one. The class
 * {@code World} has the full argument about crashes.
 *
 * <p><b>Memories.</b> If {@code fenced} is true, the new run sends a {@link
 * MemoryOperation.Greeting} to a memory before its first operation there, just as a real process
 * first opens a connection. Once the greeting has taken effect, the memory drops the requests of
 * the earlier run. So the greeting changes the memory's state. It must be a separate request,
 * because the first operation may be a read. The explorer's partial-order reduction ({@code
 * LazyOrders}) assumes that a read changes nothing.
 *
 * <p><b>Links.</b> At first, messages to the process go to both runs. If {@code fenced} is true, a
 * process that has received a message of the new run ignores the earlier run and stops sending to
 * it.
 *
 * @param earlier the number of the restarted process, which the explorer also uses for the earlier
 *     run; 0 if no two runs exist at once
 * @param newer the number that the explorer uses for the new run, higher than all process numbers;
 *     0 if {@code earlier} is 0
 * @param fenced whether memories and processes refuse the earlier run once the new run has reached
 *     them; true by default
 */
public record Runs(int earlier, int newer, boolean fenced) {
  /** The number that programs and memories see for a run. */
  public int process(int run) {
    return run == newer ? earlier : run;
  }

  /** Whether a run makes memories and processes refuse the earlier one. */
  public boolean fences(int run) {
    return fenced && run == newer;
  }
}
