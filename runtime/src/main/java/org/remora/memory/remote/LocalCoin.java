package org.remora.memory.remote;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.remora.memory.Coin;

/**
 * A process's source of randomness, backed by a seeded generator.
 *
 * @param random the generator
 * @param loop the only event loop that may use this coin
 */
public record LocalCoin(SplittableRandom random, EventLoop loop) implements Coin {
  /** A coin on any generator, such as a secure one. */
  public static Coin of(RandomGenerator generator, EventLoop loop) {
    return new Coin() {
      @Override
      public boolean flip() {
        loop.check();
        return generator.nextBoolean();
      }

      @Override
      public long below(long bound) {
        loop.check();
        return generator.nextLong(bound);
      }
    };
  }

  @Override
  public boolean flip() {
    loop.check();
    return random.nextBoolean();
  }

  @Override
  public long below(long bound) {
    loop.check();
    return random.nextLong(bound);
  }
}
