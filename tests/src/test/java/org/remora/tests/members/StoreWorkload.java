package org.remora.tests.members;

import java.time.Instant;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.store.KeyValueStore;
import org.remora.store.StoreCommand;

/** Puts small and large values under a few keys. */
final class StoreWorkload implements Workload {
  @Override
  public StateMachine machine() {
    return new KeyValueStore();
  }

  @Override
  public Value command(int member, Instant wallClock, Random random) {
    byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? 20_000 : 100)];
    if (random.nextBoolean()) {
      random.nextBytes(value);
    }
    return StoreCommand.set("k" + random.nextInt(20), Value.of(value)).encode();
  }
}
