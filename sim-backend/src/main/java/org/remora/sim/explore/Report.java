package org.remora.sim.explore;

import java.util.List;
import java.util.Optional;

/**
 * The result of a search by the explorer (the model checker). After a complete search, {@code
 * states}, {@code transitions} and {@code revisits} are the same in every run, so a change in them
 * means a change in coverage. With several worker threads these numbers can differ in rare cases;
 * see {@link Explorer}.
 *
 * @param states the number of different states, including the initial one
 * @param transitions the number of transitions between states; a transition may consist of several
 *     events: see {@link Explorer}
 * @param revisits the number of transitions to a state seen before
 * @param schedules the number of executions followed to their end: until no event was possible, or
 *     all possible events led to states seen before. With several workers this number varies from
 *     run to run
 * @param depth the largest number of events on the path to a state
 * @param exhausted whether every state was seen: no limit on depth, states or heap cut anything
 *     off, and no violation ended the search
 * @param violation the first violation found
 * @param neverSeen the properties that should hold in some state, but hold in none that was seen
 * @param processStates the number of different states of single processes, summed over the
 *     processes
 * @param processSteps the number of steps of processes that were computed
 * @param contents the number of different contents that a modelled shared memory had
 * @param nanos the duration
 * @param peakBytes the largest memory use of the JVM that was observed
 * @param tableBytes the size of the table of states
 * @param countedBytes the peak number of bytes that counted towards the limit {@link
 *     Explorer#bytesMax}
 * @param workers the number of threads
 */
public record Report(
    long states,
    long transitions,
    long revisits,
    long schedules,
    int depth,
    boolean exhausted,
    Optional<Counterexample> violation,
    List<String> neverSeen,
    long processStates,
    long processSteps,
    long contents,
    long nanos,
    long peakBytes,
    long tableBytes,
    long countedBytes,
    int workers) {
  /** States per second and worker. */
  public double ratePerWorker() {
    return states * 1e9 / nanos / workers;
  }
}
