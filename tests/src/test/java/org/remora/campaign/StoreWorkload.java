package org.remora.campaign;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Random;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;

/** Puts small and large values under a few keys, or fills the store. */
record StoreWorkload(boolean fills) implements Workload {
  @Override
  public StateMachine machine() {
    return new KeyValueStore();
  }

  @Override
  public Value command(int member, Instant wallClock, Random random) {
    return fills
        ? put("k" + random.nextInt(100), 5_000 + random.nextInt(10_000), random)
        : put(
            "k" + random.nextInt(20),
            random.nextInt(random.nextInt(20) == 0 ? 15_000 : 100),
            random);
  }

  /** The value begins with a unique number, and the rest is either zero or random. */
  static Value put(String key, int bytes, Random random) {
    byte[] value = new byte[Long.BYTES + bytes];
    if (random.nextBoolean()) {
      random.nextBytes(value);
    }
    ByteBuffer.wrap(value).putLong(random.nextLong());
    return StoreCommand.set(key, Value.of(value)).encode();
  }
}
