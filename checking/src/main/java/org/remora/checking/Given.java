package org.remora.checking;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.ConsensusObjects;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.Value;
import org.remora.testing.Flights;

/**
 * The fixed settings of a random execution, which the caller has chosen. A setting that is null or
 * an empty map is chosen at random.
 *
 * @param processes the number of processes
 * @param memories the number of memories
 * @param faultyProcesses how many processes fail
 * @param faultyMemories how many memories fail
 * @param adversarialEvents the number of events whose order an adversary chooses
 * @param latency the distribution of latencies
 * @param proposals what processes 1, 2, … propose
 * @param priorities the priorities of these proposals
 * @param byzantine the Byzantine processes and their behaviours
 * @param processCrashes the crash times of processes, in thousandths of a message delay
 * @param memoryCrashes the crash times of memories, in the same unit
 * @param graph the graph whose edges say which processes share memory
 * @param objects the kind of consensus objects in Hybrid Ben-Or, the randomised consensus algorithm
 *     that runs over such a graph. Neighbours in the graph use these shared objects to agree on a
 *     value. The objects are built either on compare-and-swap or on read/write registers
 * @param sharedCoin whether all processes of Hybrid Ben-Or share one random coin
 * @param beyondBound whether the algorithm is configured for one more Byzantine process than it can
 *     tolerate
 */
public record Given(
    @Nullable Integer processes,
    @Nullable Integer memories,
    @Nullable Integer faultyProcesses,
    @Nullable Integer faultyMemories,
    @Nullable Integer adversarialEvents,
    @Nullable Flights latency,
    @Nullable List<Value> proposals,
    @Nullable List<Integer> priorities,
    NavigableMap<Integer, AgreeBehaviour> byzantine,
    NavigableMap<Integer, Long> processCrashes,
    NavigableMap<Integer, Long> memoryCrashes,
    @Nullable Neighbourhoods graph,
    @Nullable ConsensusObjects objects,
    @Nullable Boolean sharedCoin,
    boolean beyondBound) {
  /** Fixes nothing. */
  public static Given nothing() {
    return of(null, new TreeMap<>());
  }

  /** Fixes only the size, and the number of events whose order an adversary chooses. */
  public static Given size(int processes, int memories, int adversarialEvents) {
    return ofLog(
        processes, memories, null, null, adversarialEvents, null, new TreeMap<>(), new TreeMap<>());
  }

  /** Fixes settings of a replicated log. */
  public static Given ofLog(
      @Nullable Integer processes,
      @Nullable Integer memories,
      @Nullable Integer faultyProcesses,
      @Nullable Integer faultyMemories,
      @Nullable Integer adversarialEvents,
      @Nullable Flights latency,
      NavigableMap<Integer, Long> processCrashes,
      NavigableMap<Integer, Long> memoryCrashes) {
    return new Given(
        processes,
        memories,
        faultyProcesses,
        faultyMemories,
        adversarialEvents,
        latency,
        null,
        null,
        new TreeMap<>(),
        processCrashes,
        memoryCrashes,
        null,
        null,
        null,
        false);
  }

  /** Fixes only the graph along which processes share memory. */
  public static Given over(Neighbourhoods graph) {
    return only(graph.processes(), graph.processes(), new TreeMap<>(), graph);
  }

  /** Fixes only the Byzantine processes, and the number of processes if it is given. */
  public static Given of(
      @Nullable Integer processes, NavigableMap<Integer, AgreeBehaviour> byzantine) {
    return only(processes, null, byzantine, null);
  }

  private static Given only(
      @Nullable Integer processes,
      @Nullable Integer memories,
      NavigableMap<Integer, AgreeBehaviour> byzantine,
      @Nullable Neighbourhoods graph) {
    return new Given(
        processes,
        memories,
        null,
        null,
        null,
        null,
        null,
        null,
        byzantine,
        new TreeMap<>(),
        new TreeMap<>(),
        graph,
        null,
        null,
        false);
  }
}
