package org.remora.memory;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One running process of a group, over any transport. Thread-safe.
 *
 * <p>A {@link Machine} gives access to the processes in this JVM, and lets an algorithm define the
 * memory regions that it needs. A node is a {@code Machine} with exactly one such process. The node
 * is also that process's {@link ProcessContext}, through which the algorithm sends messages and
 * accesses memories.
 */
public interface Node extends ProcessContext, Machine, AutoCloseable {
  /** This node, if {@code number} is its own. No other process runs here. */
  @Override
  default ProcessContext process(int number) {
    if (number != self()) {
      throw new IndexOutOfBoundsException(
          "process " + number + " does not run here; this is process " + self());
    }
    return this;
  }

  /**
   * The reason why the process has stopped as if crashed: a callback threw, or a newer run has
   * replaced this one. Empty while it runs, and after {@link #close}.
   */
  Optional<Throwable> failure();

  /**
   * How often this process has met each kind of error of its RDMA card; empty over other
   * transports. It does not wait for the event loop. The kinds:
   *
   * <ul>
   *   <li>{@code refused}: a memory's card has refused an access, as after a change of leader;
   *   <li>{@code broken}: a queue pair has broken for another reason, such as lost packets;
   *   <li>{@code disconnected}: a connection to a memory has ended, or an attempt has failed.
   * </ul>
   */
  default Map<String, Long> cardErrors() {
    return Map.of();
  }

  /**
   * Runs the work of this process on the calling thread, and waits for some if there is none, where
   * the transport can do that. Elsewhere it returns false at once, and the process works on its own
   * thread only.
   *
   * @param nanosMax the longest wait; 0 only checks
   * @return whether there was anything to run
   */
  default boolean poll(long nanosMax) {
    return false;
  }

  /**
   * Connects to the process and the memory of another machine at new addresses, and closes the
   * connections to the former ones. Call it on the event loop.
   *
   * @param machine the number of both. The number after the last adds a machine; every algorithm on
   *     this node must be prepared for that
   * @param process null if only the memory moves
   * @param memory null if only the process moves
   * @throws UnsupportedOperationException if the transport has no addresses
   */
  default void relocate(
      int machine, @Nullable InetSocketAddress process, @Nullable InetSocketAddress memory) {
    throw new UnsupportedOperationException("this node has no addresses");
  }

  /** Stops calling a machine until {@link #relocate}, if the transport can. On the event loop. */
  default void disconnect(int machine) {}

  /** As {@link #disconnect(int)}, for the process with this number, its memory, or both. */
  default void disconnect(int number, boolean process, boolean memory) {
    if (process && memory) {
      disconnect(number);
    }
  }

  /**
   * Stops the process after the callback that is running. May be called at any time: repeatedly, by
   * that callback, or by an interrupted thread, whose interrupt flag stays set.
   */
  @Override
  void close();
}
