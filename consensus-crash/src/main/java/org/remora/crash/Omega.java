package org.remora.crash;

import org.remora.memory.ProcessSet;

/**
 * Ω, the eventual leader detector: from some time on, it names the same correct process at all
 * correct processes. Before that, it may name any process, and different processes may see
 * different leaders. So safety must never depend on the detector.
 *
 * <p>An instance is one process's view. Use it on that process's event loop only.
 */
public interface Omega {
  /** The current leader in this process's view; 0 if there is none. */
  int leader();

  /** Runs {@code listener} on the event loop after every change of {@link #leader}. */
  void onChange(Runnable listener);

  /**
   * Removes the very object that {@link #onChange} got. Not to be called by a listener. By default
   * the listener stays, so it must tolerate further calls.
   */
  default void removeListener(Runnable listener) {}

  /** Asks never to be named leader again. Implementations may ignore it. */
  default void abdicate() {}

  /**
   * While {@code back} is true, asks to prefer any other live process as leader, for example
   * because this one is catching up. If there is none, this one may still be named. Implementations
   * may ignore it.
   */
  default void standBack(boolean back) {}

  /**
   * Asks whether this process, which is named, should take over now. If so, the detector prefers it
   * from then on to the processes that return. By default the answer is always true.
   *
   * @param memories the memories of which a majority must have confirmed this view. A process with
   *     bad connections suspects a leader that works, and its takeover would interrupt that leader
   * @param again runs on the event loop after a refusal, when it is time to ask again
   */
  default boolean claim(ProcessSet memories, Runnable again) {
    return true;
  }

  /** Whether a refused {@link #claim} waits for an answer of this memory. */
  default boolean awaits(int memory) {
    return false;
  }

  /** Asks once to be named in place of a leader that works. Implementations may ignore it. */
  default void bid() {}

  /**
   * Lets the detector slow down while no process calls {@link #busy}. It then notices a failure
   * later. By default it never does.
   *
   * @param woken runs on the event loop after {@link #isIdle} has become false
   */
  default void allowIdle(Runnable woken) {}

  /** This process has work, so failures must be noticed fast. Cheap enough for each command. */
  default void busy() {}

  /** Whether no running process has had work for a while, as far as this one knows. */
  default boolean isIdle() {
    return false;
  }

  /** Processes and memories were added to the running group. By default they are never named. */
  default void grow() {}
}
