package org.remora.campaign;

/** A promise that each run of the campaign checks. */
enum Oracle {
  /** Answers are linearizable, each command takes effect once, and no answered one is lost. */
  ONE_HISTORY,
  /** After each write to a disk, no tolerated loss would take all copies of an answered command. */
  COPIES,
  /** The application's own condition holds after each command. */
  INVARIANT,
  /** A request fails only for a reason that its Javadoc names. */
  ANSWERS,
  /** After the faults, the group is whole within a bound, without an operator. */
  RECOVERS,
  /** While a tolerated fault lasts, each correct caller is served within a bound. */
  SERVES,
  /** A member is UP only while it would serve, and names the cause otherwise. */
  HEALTH,
  /** No member stops, unless its own machine is at fault. */
  NO_STOP,
  /** No correct member is called a liar, or has a file set aside. */
  NO_BLAME,
  /** A replica that differs stops, and so does a machine that has lost its number. */
  STOPS,
  /** The state stays within its limit, and an idle group is quiet. */
  COST,
  /** A member needs no more heap than the manual says, however much passes through its log. */
  HEAP,
  /** While the clocks are right, a command sees a recent time, and none from the future. */
  TIME,
  /** Each timer fires once: not early, and within a bound. */
  TIMERS,
  /** A subscriber that keeps up gets all events in their order. */
  EVENTS,
  /** A whole group refuses each revoked token, and what a role does not permit. */
  ACCESS,
  /** A run without faults logs no warning. */
  QUIET,
  /** A liar cannot keep the commands slow. */
  SPEED;

  /** A broken promise. */
  record Violation(Oracle oracle, String what) {
    @Override
    public String toString() {
      return oracle + ": " + what;
    }
  }
}
