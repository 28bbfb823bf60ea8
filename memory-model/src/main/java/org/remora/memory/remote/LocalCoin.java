package org.remora.memory.remote;

import java.util.random.RandomGenerator;
import org.remora.memory.Coin;

/**
 * A process's source of randomness, backed by a generator.
 *
 * @param random the generator
 * @param loop the only event loop that may use this coin
 */
public record LocalCoin(RandomGenerator random, EventLoop loop) implements Coin {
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
