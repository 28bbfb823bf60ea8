package org.remora.testing;

/**
 * A scripted output of the leader detector (Ω) at one process. A plan has a list of these changes
 * for each process.
 *
 * @param nanos the time of the change, in nanoseconds after the process starts
 * @param leader the leader from then on; 0 for none
 */
public record LeaderChange(long nanos, int leader) {
  /**
   * Checks the numbers.
   *
   * @throws IllegalArgumentException if one is negative
   */
  public LeaderChange {
    if (nanos < 0 || leader < 0) {
      throw new IllegalArgumentException(
          "the time of a leader change and the number of its new leader must not be negative");
    }
  }
}
