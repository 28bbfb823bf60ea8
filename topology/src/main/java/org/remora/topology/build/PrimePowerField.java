package org.remora.topology.build;

import org.remora.topology.BadGraphException;

/**
 * Arithmetic in the finite field of q elements, from which {@link PolarityGraph} is built. The
 * number q is a prime power, and the elements are the numbers 0..q−1.
 */
public final class PrimePowerField {
  private final int order;
  private final int prime;
  private final int[] exp;
  private final int[] log;

  PrimePowerField(int order) {
    this.order = order;
    this.prime = smallestFactor(order);
    if (!isPrimePower(order)) {
      throw new BadGraphException(order + " is not a prime power");
    }
    exp = new int[order];
    log = new int[order];
    if (order == prime) {
      for (int g = 1; !fill(g, 0); g++) {
        // Try the next generator.
      }
    } else {
      // x^k = −(lower coefficients): find coefficients for which x generates the field.
      for (int polynomial = 1; !fill(prime, polynomial); polynomial++) {
        // Try the next polynomial.
      }
    }
  }

  /** Whether q is a power of one prime, so that a field of q elements exists. */
  public static boolean isPrimePower(int q) {
    if (q < 2) {
      return false;
    }
    int p = smallestFactor(q);
    int rest = q;
    while (rest % p == 0) {
      rest /= p;
    }
    return rest == 1;
  }

  private static int smallestFactor(int q) {
    for (int p = 2; p * p <= q; p++) {
      if (q % p == 0) {
        return p;
      }
    }
    return q;
  }

  /** Lists the powers of the generator; false if they are not all elements except 0. */
  private boolean fill(int generator, int polynomial) {
    boolean[] seen = new boolean[order];
    int power = 1;
    for (int i = 0; i < order - 1; i++) {
      if (power == 0 || seen[power]) {
        return false;
      }
      seen[power] = true;
      exp[i] = power;
      log[power] = i;
      power = order == prime ? power * generator % order : timesX(power, polynomial);
    }
    return power == 1;
  }

  /** Digits to the base of the prime are coefficients; x^k is replaced by {@code polynomial}. */
  private int timesX(int element, int polynomial) {
    int top = element / (order / prime);
    int shifted = element % (order / prime) * prime;
    int result = 0;
    for (int scale = 1; scale < order; scale *= prime) {
      int digit = shifted / scale % prime + top * (polynomial / scale % prime);
      result += digit % prime * scale;
    }
    return result;
  }

  int times(int a, int b) {
    return a == 0 || b == 0 ? 0 : exp[(log[a] + log[b]) % (order - 1)];
  }

  int inverse(int a) {
    return exp[(order - 1 - log[a]) % (order - 1)];
  }

  int minus(int a) {
    return times(prime - 1, a); // The element prime − 1 is −1.
  }

  int plus(int a, int b) {
    if (order == prime) {
      return (a + b) % prime;
    }
    int result = 0;
    for (int scale = 1; scale < order; scale *= prime) {
      result += (a / scale + b / scale) % prime * scale;
    }
    return result;
  }
}
