package org.remora.memory.instances;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;

/**
 * Refuses a second part of one process in an instance. That part would lack the promises, votes and
 * signatures of the first, as after a restart. But the backend reports no restart, so it would vote
 * again, and a late process could decide another value. Thread-safe.
 */
public final class JoinedInstances {
  /** The instances for crash faults. They share the ids of their regions and channels. */
  public static final JoinedInstances CRASH = new JoinedInstances();

  /** The instances for Byzantine faults. */
  public static final JoinedInstances BYZANTINE = new JoinedInstances();

  /** By process, for as long as that object is in use. */
  private final Map<ProcessContext, Set<Joined>> joined = new WeakHashMap<>();

  /** A restarted process is a new object; in the explorer it only reports other earlier runs. */
  private record Joined(int instance, EarlierRuns earlier) {}

  private JoinedInstances() {}

  /**
   * Records that a process joins an instance.
   *
   * @throws IllegalStateException if it has joined that instance before
   */
  public synchronized void add(ProcessContext process, int instance) {
    if (!joined
        .computeIfAbsent(process, any -> new HashSet<>())
        .add(new Joined(instance, process.earlierRuns()))) {
      throw new IllegalStateException(
          "process "
              + process.self()
              + " has joined instance "
              + instance
              + " before. A number cannot be used again, not even after close(): use a new one");
    }
  }
}
