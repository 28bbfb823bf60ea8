package org.remora.testing;

import java.util.List;
import org.remora.memory.Clock;
import org.remora.memory.internal.Names;
import org.remora.sim.Latency;

/**
 * The latency models: distributions that a simulation can use for messages, memory requests and
 * their answers. They are listed from the simplest to the most complex.
 */
public enum Flights {
  /** Always exactly one delay. */
  ONE_DELAY(Latency.ONE_DELAY),
  /** Between half a delay and one and a half. Not drawn, since {@link #UNEVEN} includes it. */
  UNIFORM(Latency.uniform(Clock.DELAY_NANOS / 2, Clock.DELAY_NANOS * 3 / 2)),
  /** Between half a delay and three delays. */
  UNEVEN(Latency.uniform(Clock.DELAY_NANOS / 2, 3 * Clock.DELAY_NANOS)),
  /** Mostly half a delay, sometimes hundreds of delays. */
  HEAVY_TAILED(Latency.heavyTailed(Clock.DELAY_NANOS / 2)),
  /** Mostly little more than one delay, sometimes up to a thousand. */
  LONG_TAILED(Latency.heavyTailed(Clock.DELAY_NANOS)),
  /** Between a tenth of a delay and ten delays, so that messages often overtake each other. */
  WIDE(Latency.uniform(Clock.DELAY_NANOS / 10, 10 * Clock.DELAY_NANOS)),
  /** One delay and up to 1 % more: steps keep in time, but their messages arrive in any order. */
  JITTERED(Latency.uniform(Clock.DELAY_NANOS, Clock.DELAY_NANOS * 101 / 100));

  /** The distributions that random plans have by default. */
  static final List<Flights> DRAWN = List.of(ONE_DELAY, UNEVEN, HEAVY_TAILED);

  @SuppressWarnings("ImmutableEnumChecker") // latencies have no state
  private final Latency latency;

  Flights(Latency latency) {
    this.latency = latency;
  }

  /** The distribution in the simulator's form. */
  public Latency latency() {
    return latency;
  }

  /** The name in the text of a plan: {@code heavy-tailed}. */
  @Override
  public String toString() {
    return Names.of(this);
  }
}
