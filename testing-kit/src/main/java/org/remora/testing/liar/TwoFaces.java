package org.remora.testing.liar;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Assault;
import org.remora.testing.LyingProcess;

/**
 * A Byzantine process that runs two instances of the algorithm side by side, each with its own
 * input value. The second instance starts together with the first instance, or after a random
 * delay. Both instances use the registers and message links of this process, so other processes may
 * see contradictory values. Some writes and messages are dropped at random, and some writes are
 * repeated later.
 */
public final class TwoFaces {
  /** Limit on the writes that are repeated later, over those of the other instance. */
  private static final int REPEATED_MAX = 12;

  private final Assault assault;
  private final ProcessContext process;
  private final Coin coin;
  private final Function<LyingProcess.Lie, LyingProcess> faces;
  private final long dropsOneIn;
  private long repeatsLeft;

  /**
   * Prepares the attack.
   *
   * @param faces creates the process of one instance. All these processes receive every message
   */
  public TwoFaces(Assault assault, Function<LyingProcess.Lie, LyingProcess> faces) {
    this.assault = assault;
    this.faces = faces;
    process = assault.process();
    coin = process.coin();
    dropsOneIn = 2 + coin.below(4);
    repeatsLeft = coin.below(REPEATED_MAX + 1);
  }

  /** Starts the first instance, and starts or schedules the second one. */
  public void start() {
    show(assault.input());
    if (coin.flip()) {
      show(assault.other());
    } else {
      process.clock().after(coin.below(10 * Clock.DELAY_NANOS), () -> show(assault.other()));
    }
  }

  private void show(Value face) {
    assault.run(
        faces.apply(
            new LyingProcess.Lie() {
              @Override
              public @Nullable Value write(int memory, Region region, int register, Value value) {
                repeat(memory, region, register, value);
                return coin.below(dropsOneIn) == 0 ? null : value;
              }

              @Override
              public @Nullable Value send(int to, Value message) {
                return coin.below(dropsOneIn) == 0 ? null : message;
              }
            }),
        face);
  }

  /** Sometimes schedules the same write again for later. */
  private void repeat(int memory, Region region, int register, Value value) {
    if (repeatsLeft > 0 && coin.below(3) > 0) {
      repeatsLeft--;
      process
          .clock()
          .after(
              coin.below(6 * Clock.DELAY_NANOS),
              () -> {
                process.memory(memory).write(region, register, value, outcome -> {});
                repeat(memory, region, register, value);
              });
    }
  }
}
