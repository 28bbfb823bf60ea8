package org.remora.sim.explore;

/**
 * The progress of a search by the explorer (the model checker).
 *
 * @param states the number of states seen so far
 * @param nanos the time since the start
 * @param explored the estimated fraction of the work that is done, from 0 to 1; it assumes that all
 *     branches of a state take equally long
 */
public record Progress(long states, long nanos, double explored) {
  /** States per second, of all workers together. */
  public double rate() {
    return nanos == 0 ? 0 : states * 1e9 / nanos;
  }

  /** The estimated time left in nanoseconds; very inaccurate at the beginning. */
  public double nanosLeft() {
    return explored == 0 ? Double.POSITIVE_INFINITY : nanos * (1 - explored) / explored;
  }
}
