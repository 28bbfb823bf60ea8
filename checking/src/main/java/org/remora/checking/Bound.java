package org.remora.checking;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A measured fault bound: how many faults an algorithm survived at several group sizes, and the
 * matching formula, such as n ≥ 2f+1.
 *
 * @param size the formula's symbol for the group size: {@code n} for processes, {@code m} for
 *     memories or {@code n+m} for both
 * @param fault the formula's symbol for the number of faults: {@code f}
 * @param points for each group size tested, the largest number of faults that every run survived
 */
public record Bound(String size, String fault, List<Point> points) {
  private static final int FACTOR_MAX = 4;

  /** Copies the collections. */
  public Bound {
    points = List.copyOf(points);
  }

  /**
   * The result at one size.
   *
   * @param size the size
   * @param survived the largest number of faults that every run survived
   * @param refused the smallest number of faults that some run did not survive; null if no more
   *     agents could fail
   * @param safe whether all runs up to the first failed one were safe
   * @param evidence the runs
   */
  public record Point(
      int size, int survived, @Nullable Integer refused, boolean safe, List<Evidence> evidence) {
    /** Copies the collections. */
    public Point {
      evidence = List.copyOf(evidence);
    }
  }

  /**
   * The factor k for which exactly ⌊(s − 1)/k⌋ faults were survived at every size s; 0 if there is
   * none, or no fault was survived.
   */
  int factor() {
    for (int k = 1; k <= FACTOR_MAX; k++) {
      int factor = k;
      if (survivedAny() && points.stream().allMatch(p -> p.survived == (p.size - 1) / factor)) {
        return factor;
      }
    }
    return 0;
  }

  /** {@code n ≥ 2f+1}, {@code none}, or the survived faults at each size if no formula matches. */
  public String formula() {
    int factor = factor();
    if (factor > 0) {
      return size + " ≥ " + (factor == 1 ? "" : factor) + fault + "+1";
    }
    return survivedAny()
        ? points.stream().map(p -> p.survived + " of " + p.size).collect(Collectors.joining(", "))
        : "none";
  }

  /**
   * Whether all runs were safe, and the largest f with s ≥ k·f + 1 was survived at every size s,
   * but no more. For k = 0, no fault may be survived.
   */
  public boolean keeps(int factor) {
    // Without memories, one liar too many also breaks agreement.
    return points.stream()
        .allMatch(
            p -> (p.safe || factor > 2) && p.survived == (factor == 0 ? 0 : (p.size - 1) / factor));
  }

  /** The result at a size; null if it was not measured. */
  public @Nullable Point at(int wanted) {
    return points.stream().filter(p -> p.size == wanted).findFirst().orElse(null);
  }

  private boolean survivedAny() {
    return points.stream().anyMatch(p -> p.survived > 0);
  }
}
