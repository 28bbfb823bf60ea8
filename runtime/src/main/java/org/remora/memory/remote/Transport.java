package org.remora.memory.remote;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;

/**
 * The services that a backend (sockets or RDMA) provides to the {@link RemoteMemory} clients of one
 * process: connections to memory hosts, the wire encoding of regions and permissions, a clock and
 * logging. Used on the event loop.
 */
public interface Transport {
  /** The number of the process. */
  int self();

  /** The clock of the event loop. */
  Clock clock();

  /** Whether the process takes no more steps. */
  boolean isStopped();

  /** A gate that checks and counts the operations of the process. */
  OperationGate gate();

  /** A random number below {@code bound}, not from the process's seed. */
  long jitter(long bound);

  /**
   * The descriptor of a region, as hosts read it.
   *
   * @throws IllegalArgumentException if it cannot be sent
   */
  Value encode(Region region);

  /**
   * A permission, as hosts read it.
   *
   * @throws IllegalArgumentException if it cannot be sent
   */
  Value encode(Permission permission);

  /** How many registers one operation reads at most. */
  int rangeMax();

  /** Whether a memory offers compare-and-swap, as far as this process knows. */
  default boolean supportsCompareAndSwap(int memory) {
    return true;
  }

  /** A new slot for an operation. */
  default Operation operation() {
    return new Operation();
  }

  /** Where a memory's host is, for messages to people. */
  String address(int memory);

  /**
   * Starts to connect a client to its memory's host. Reports nothing to the client inside this
   * call.
   *
   * @return null if that fails at once, which {@link #trouble} explains
   */
  @Nullable RemoteConnection connect(RemoteMemory client);

  /** Called when the host of a memory has proven its identity on a new connection. */
  default void authenticated(int memory) {}

  /** Why {@link #connect} returned null. */
  String trouble();

  /** Called once, when {@code run} is settled: from now on, the process sends. */
  void begun(Run run);

  /** Called when a host has admitted a newer run of the process: this one must end. */
  void replaced();

  /** Logs something that an operator may want to know. */
  void info(String text);

  /** Logs something that may need an operator. */
  void warn(String text);

  /** Logs a defect of the configuration or the program. */
  void error(String text);

  /** Whether a warning that may repeat is due again. */
  boolean isWarningDue(String subject);
}
