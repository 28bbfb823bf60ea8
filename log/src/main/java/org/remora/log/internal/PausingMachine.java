package org.remora.log.internal;

import java.util.Iterator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * A state machine that has no cheap copy of its state. It writes and reads a large state on another
 * thread, and <em>pauses</em> meanwhile. A pause begins only in {@code capture}, in {@link
 * #restoreSoon}, or after an entry, in {@code takeSnapshotRequest}.
 *
 * <p>During a pause, {@code apply} and {@code query} block until it ends. So a log is correct if it
 * ignores pauses. It holds commands and questions back to keep its event loop running.
 *
 * <p>A captured state is one sequence of bytes. The machine may cut it into parts anywhere, and
 * restores it from any cut.
 */
public interface PausingMachine {
  /**
   * Allows pauses. Without this call, the machine does all work on the calling thread and the heap.
   *
   * @param archive runs the jobs, and holds their temporary files
   * @param ended runs after each pause, on any thread
   */
  void allowPauses(Archive archive, Runnable ended);

  /**
   * Offers room for the parts of captures, so that the log need not copy them. Only speed depends
   * on it. By default the call is ignored.
   *
   * @param rooms gives an empty room for each attempt to encode, on any thread; null ends the offer
   *     for later captures
   */
  default void stageIn(@Nullable Supplier<Archive.Staging> rooms) {}

  /** Whether a job is using the state. */
  boolean isPaused();

  /** Waits for the end of the pause. Throws if a restore has failed; the state is then lost. */
  void awaitPause();

  /**
   * As {@code restore}, but may begin a pause. The parts must stay readable until a job runs that
   * is given to {@link Archive#offload} after this call.
   */
  void restoreSoon(Iterator<Value> parts);

  /** The size of the newest captured or restored state, if that needed a pause; else 0. */
  long pausedBytes();
}
