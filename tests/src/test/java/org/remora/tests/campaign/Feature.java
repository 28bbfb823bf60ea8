package org.remora.tests.campaign;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** What a run may use. Each seed switches on its own subset. */
enum Feature {
  // The application.
  CLIENTS(false),
  LEARNER(false),
  SUBSCRIBERS(false),
  TIMERS(false),
  REFUSALS(false),
  LARGE_COMMANDS(false),
  EVENT_BURSTS(false),
  SMALL_RING(false),
  /** The faults and the callers do not wait for the founding. */
  EARLY_START(false),
  /** A replica of a Byzantine log gives the very first command, and is silent for a minute. */
  EARLY_LIAR(false),

  // Faults that may overlap.
  POWER_CUT(true),
  POWER_CUT_AT_DISK(true),
  KILL(true),
  STOP(true),
  ISOLATION(true),
  FIREWALL(true),
  THIN_LINK(true),
  SLOW_DISK(true),
  HANGING_DISK(true),
  FULL_DISK(true),
  FAILING_DISK(true),
  PAUSE(true),
  NO_THREADS(true),
  WRONG_CLOCK(true),

  // Other steps.
  /** All clocks are a day ahead for some seconds. */
  CLOCK_SLIP(true),
  /** One fault in a whole group, for up to thousands of timeouts. */
  LASTING_FAULT(true),
  LOST_DISK(true),
  UPGRADE(true),
  LEAD(true),
  REPLACE(true),
  /** Adds a machine, or removes one if the group has grown. */
  RESIZE(true),
  /** A liar delays the commands while it leads, and otherwise loses its memory again and again. */
  SLOW_LEADER(true);

  static final Set<Feature> FAULTS =
      Collections.unmodifiableSet(EnumSet.range(POWER_CUT, WRONG_CLOCK));

  final boolean isStep;

  Feature(boolean isStep) {
    this.isStep = isStep;
  }
}
