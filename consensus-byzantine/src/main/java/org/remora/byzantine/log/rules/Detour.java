package org.remora.byzantine.log.rules;

/**
 * Counts how many operations avoid a cheap path that a liar has made slow. The number doubles with
 * each failure of that path, and is halved with each success. So a liar can delay only a minority
 * of the operations, however rare they are, and a single pause of a correct replica costs little.
 */
public final class Detour {
  private static final int LENGTH_MAX = 255;

  private int length;
  private int left;

  /** Begins on the cheap path. */
  public Detour() {}

  /** Whether the next operation avoids the cheap path. Counts that operation. */
  public boolean take() {
    boolean avoids = left > 0;
    left -= avoids ? 1 : 0;
    return avoids;
  }

  /** An operation on the cheap path has ended. Those that were under way together count once. */
  public void tried(boolean inTime) {
    if (left == 0) {
      length = inTime ? length / 2 : Math.min(LENGTH_MAX, 2 * length + 1);
      left = inTime ? 0 : length;
    }
  }
}
