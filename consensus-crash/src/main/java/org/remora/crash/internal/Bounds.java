package org.remora.crash.internal;

/**
 * How many faults an algorithm tolerates, and how fast it decides, as published.
 *
 * @param processFactor the factor k in the requirement n ≥ k·f + 1, where f of the n processes may
 *     fail
 * @param memoryFactor the factor k in the requirement m ≥ k·f + 1, where f of the m memories may
 *     crash; 0 if the algorithm uses no memories, or tolerates no crash of a memory
 * @param mixed whether one majority is counted over processes and memories together: n + m ≥ 2·f +
 *     1, if f of them crash
 * @param delays how many network delays a decision takes in the common case
 */
public record Bounds(int processFactor, int memoryFactor, boolean mixed, int delays) {
  /** Separate bounds for processes and memories. */
  public static Bounds of(int processFactor, int memoryFactor, int delays) {
    return new Bounds(processFactor, memoryFactor, false, delays);
  }
}
