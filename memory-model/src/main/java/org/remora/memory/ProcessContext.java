package org.remora.memory;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Gives the algorithm on one process access to the memories, the message links, a clock and
 * randomness. The methods may be called from any thread, so that a program can be set up before it
 * runs. The objects that the methods return are used on the process's event loop only. Every
 * callback runs there, one at a time.
 */
public interface ProcessContext {
  /** This process's number, from 1. */
  int self();

  /**
   * The backend's knowledge of earlier runs of this process. Before the first operation of a run
   * takes effect at a memory, and before its first message is received by a process, operations and
   * messages of earlier runs are refused there for good. Their previous effects remain. A process
   * that has received a message of a run sends nothing more to earlier runs.
   */
  default EarlierRuns earlierRuns() {
    return EarlierRuns.UNKNOWN;
  }

  /** The number of processes. */
  int processes();

  /** The number of memories. */
  int memories();

  /**
   * The client of memory {@code number}, bound to the incarnation that answers first. If the memory
   * restarts without its contents, it counts as crashed for this client.
   *
   * @throws IndexOutOfBoundsException if there is none
   */
  Memory memory(int number);

  /**
   * The client of one {@linkplain Memory#incarnation incarnation} of memory {@code number}. The
   * incarnation counts as crashed if another one answers. Call this on the event loop.
   */
  default Memory memory(int number, long incarnation) {
    return memory(number);
  }

  /**
   * Declares how many hosts of memories may lie. From then on, only more hosts than that can end
   * this {@link Run} or raise its epoch. The Byzantine log calls this when it joins. Before that, a
   * process with a signer assumes (m − 1) / 3 of its m memories, and any other process none.
   * Without effect on backends without hosts.
   */
  default void distrustMemories(int lying) {}

  /**
   * This process's end of channel {@code channel}; the same object at every call.
   *
   * @param notation the text form of this channel's messages, for traces
   */
  Links links(int channel, Function<Value, String> notation);

  /**
   * Shows a phase of the algorithm in the trace and the pictures of a simulated run, such as
   * "panics". No effect on other backends. Call it on the event loop.
   */
  default void mark(String text) {}

  /** The clock. */
  Clock clock();

  /** The coin. */
  Coin coin();

  /**
   * A random number from 0 to {@code bound} − 1 that tells this run's requests from those of
   * earlier runs. The coin alone cannot do that, because a program may give every run the same
   * seed. So the number also depends on the clock. To be called on the event loop.
   */
  default long nonceBelow(long bound) {
    return Long.remainderUnsigned(coin().below(bound) + clock().now(), bound);
  }

  /**
   * The signer.
   *
   * @throws IllegalStateException if the machine was given none
   */
  Signer signer();

  /**
   * Runs {@code task} on the event loop, after everything that runs there now. Other threads enter
   * the process this way. Has no effect once the process has crashed.
   */
  void execute(Runnable task);

  /**
   * Whether the calling thread is running a callback of this process. Such a thread must not wait
   * for the process. Always false on a backend without threads.
   */
  default boolean isEventLoop() {
    return false;
  }

  /**
   * Runs the simulated group of this process until a condition holds, for {@code nanosMax}
   * simulated nanoseconds at most. {@code LoopFuture} calls it in place of blocking.
   *
   * @return false, without any effect, if the process is no member of a simulated group
   */
  default boolean simulateUntil(BooleanSupplier condition, long nanosMax) {
    return false;
  }

  /**
   * Does the work of this process on the calling thread until a condition holds, if the process is
   * tuned for that. It may return at any time before, and by default does so at once. {@code
   * LoopFuture} calls it before it blocks, and never on the event loop.
   */
  default void pollUntil(BooleanSupplier condition, long nanosMax) {}

  /**
   * Calls {@code listener} once when this process has ended, with the reason: it was closed or
   * crashed, its program threw, or a newer run of it has replaced it. If it has ended already, the
   * listener is called at once.
   *
   * <p>No callback of the process runs any more by then. So futures that were given to outside
   * callers must be failed here, or these callers wait forever. The listener runs on any thread,
   * and must neither block nor use the process. A process that only exists in a simulation never
   * calls it.
   */
  default void onEnd(Consumer<Throwable> listener) {}
}
