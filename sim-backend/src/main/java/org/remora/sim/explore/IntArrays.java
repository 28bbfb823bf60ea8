package org.remora.sim.explore;

import java.util.Arrays;

/**
 * Operations on the short arrays that hold the explorer's events and numbers. None changes its
 * arguments.
 */
final class IntArrays {
  private IntArrays() {}

  static int[] concat(int[] first, int[] second) {
    int[] both = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    return both;
  }

  static int[] append(int[] numbers, int number) {
    int[] longer = Arrays.copyOf(numbers, numbers.length + 1);
    longer[numbers.length] = number;
    return longer;
  }

  /** The numbers without those at the indices from {@code begin} to before {@code end}. */
  static int[] without(int[] numbers, int begin, int end) {
    int[] left = Arrays.copyOf(numbers, numbers.length - (end - begin));
    System.arraycopy(numbers, end, left, begin, numbers.length - end);
    return left;
  }

  static boolean contains(int[] numbers, int number) {
    for (int each : numbers) {
      if (each == number) {
        return true;
      }
    }
    return false;
  }
}
