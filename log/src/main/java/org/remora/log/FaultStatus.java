package org.remora.log;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.remora.memory.Value;

/**
 * The {@linkplain Log#feature feature} of reporting the faults that a replica of the Byzantine log
 * knows of. Each call runs the check of {@link Log#summary}. Thread-safe.
 */
public interface FaultStatus {
  /**
   * The findings of one replica. Members are named by their numbers, in ascending order.
   *
   * @param summary as of {@link Log#summary}
   * @param countsAsFaulty whether this replica is one of the f, because it has lost its store and
   *     may have forgotten signatures that the log still needs
   * @param silentReplicas the replicas that did not answer in this check
   * @param silentMemories the memories that did not answer in this check
   * @param emptiedMemories the memories that have lost their contents, and do not count again yet
   * @param lies the violations that this replica has proven since its start
   * @param checkpoint the entry of the newest stable checkpoint; 0 if there is none
   * @param timeoutNanos the current timeout for a decision, in nanoseconds
   */
  record Report(
      LogStatus summary,
      boolean countsAsFaulty,
      List<Integer> silentReplicas,
      List<Integer> silentMemories,
      List<Integer> emptiedMemories,
      List<Lie> lies,
      long checkpoint,
      long timeoutNanos) {
    /** Copies the lists. */
    public Report {
      silentReplicas = List.copyOf(silentReplicas);
      silentMemories = List.copyOf(silentMemories);
      emptiedMemories = List.copyOf(emptiedMemories);
      lies = List.copyOf(lies);
    }

    /** The replicas that have one of the {@link #lies}, in ascending order. */
    public List<Integer> liars() {
      return lies.stream().map(Lie::replica).distinct().sorted().toList();
    }
  }

  /**
   * A violation of the protocol that no correct replica commits.
   *
   * @param replica the number of the Byzantine replica
   * @param kind the kind of violation, such as {@code equivocation}
   * @param epoch the epoch in which it was first found
   */
  record Lie(int replica, String kind, long epoch) {
    /** A description for operators. */
    @Override
    public String toString() {
      return "replica " + replica + " is proven Byzantine (" + kind + " in epoch " + epoch + ")";
    }
  }

  /** The report of a check that begins after this call. The future never fails. */
  CompletableFuture<Report> report();

  /**
   * The report together with the state machine's answer to a query. Both are of one moment, so that
   * replicas can be compared.
   *
   * @param both combines the two; called on the event loop, so it must be short
   * @return fails as the result of {@link Log#readStale}
   */
  <T> CompletableFuture<T> report(Value question, BiFunction<Report, Value, T> both);
}
