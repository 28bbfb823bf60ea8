package org.remora.crash;

import static org.remora.crash.hybrid.SequenceProcess.mix;

import org.remora.crash.hybrid.KnownValues;
import org.remora.memory.Coin;
import org.remora.memory.Value;

/**
 * The random choice ("coin") of the consensus algorithm Hybrid Ben-Or. If a process sees no value
 * with a majority in a round, the coin picks the value that the process proposes in the next round.
 * It picks at random among the values that the process knows. Agreement and validity hold whatever
 * it picks.
 */
public final class HybridCoin {
  /**
   * Each process flips a coin of its own. The expected number of rounds grows exponentially with
   * the number of processes that must agree by chance.
   */
  public static final HybridCoin LOCAL = new HybridCoin(false, 0);

  private final boolean shared;
  private final long seed;

  private HybridCoin(boolean shared, long seed) {
    this.shared = shared;
    this.seed = seed;
  }

  /**
   * A common coin: in each round, every process picks the known value with the highest hash of
   * seed, round and value. Few rounds are expected, for any number of processes, if the adversary
   * that delays messages and operations does not know the seed.
   */
  public static HybridCoin shared(long seed) {
    return new HybridCoin(true, seed);
  }

  /** The class of the next estimate after a round. */
  int pick(KnownValues known, int round, Coin coin) {
    if (!shared) {
      return 1 + (int) coin.below(known.count());
    }
    long salt = mix(seed ^ mix(round));
    int first = 1;
    long highest = mix(salt ^ hash(known.value(first)));
    for (int each = 2; each <= known.count(); each++) {
      long priority = mix(salt ^ hash(known.value(each)));
      if (priority > highest) {
        first = each;
        highest = priority;
      }
    }
    return first;
  }

  /** A hash of all bytes. Different values collide once in 2^64, which then costs a round. */
  private static long hash(Value value) {
    long hash = value.length();
    for (int i = 0; i < value.length(); i++) {
      hash = mix(hash + value.byteAt(i));
    }
    return hash;
  }
}
