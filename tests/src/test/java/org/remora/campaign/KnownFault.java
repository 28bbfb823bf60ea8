package org.remora.campaign;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A fault of the product that is not mended yet. The campaign must find each, and tolerates it. */
enum KnownFault {
  /** The commands of a Byzantine log's clients and learners do not wait for a recent time. */
  OLD_TIME_AFTER_OUTAGE(
      false,
      Oracle.TIME,
      "did not wait for the time",
      plan -> plan.layout().byzantine && plan.subject().supported().contains(Feature.TIMERS)),

  /** The group keeps 2 MiB of events, and nothing slows the commands that emit more. */
  GAP_AFTER_EVENT_BURST(false, Oracle.EVENTS, "has a gap", plan -> plan.has(Feature.EVENT_BURSTS)),

  /** The class of a command's exception is part of a Byzantine log's state. */
  NEW_REFUSAL_STOPS_MEMBERS(
      true,
      Oracle.NO_STOP,
      "differ",
      plan ->
          plan.layout().byzantine
              && plan.has(Feature.REFUSALS)
              && (plan.has(Feature.UPGRADE) || plan.has(Feature.GO_BACK))),

  /** The same fault, seen by the other replicas. */
  NEW_REFUSAL_MAKES_LIARS(
      true, Oracle.NO_BLAME, "false-step", NEW_REFUSAL_STOPS_MEMBERS::mayOccurIn),

  /** The agreed time never comes back from the future. */
  CLOCK_SLIP_FREEZES_TIMERS(
      true,
      Oracle.TIMERS,
      "have not fired",
      plan -> plan.has(Feature.CLOCK_SLIP) || plan.has(Feature.WRONG_CLOCK)),

  /** The epochs that a liar ends by emptying its memory raise the delay that a leader may have. */
  SLOW_LEADER_FOR_GOOD(false, Oracle.SPEED, "median", plan -> plan.has(Feature.SLOW_LEADER)),

  /** A log that has had a command is founded only by all replicas. */
  LIAR_KEEPS_GROUP_UNFOUNDED(
      true, Oracle.ANSWERS, "has no context", plan -> plan.has(Feature.EARLY_LIAR));

  final boolean endsRun;
  private final Oracle oracle;
  private final String words;

  @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
  private final Predicate<Plan> needs;

  KnownFault(boolean endsRun, Oracle oracle, String words, Predicate<Plan> needs) {
    this.endsRun = endsRun;
    this.oracle = oracle;
    this.words = words;
    this.needs = needs;
  }

  boolean mayOccurIn(Plan plan) {
    return needs.test(plan);
  }

  static Optional<KnownFault> of(Plan plan, Oracle.Violation found) {
    return Stream.of(values())
        .filter(fault -> fault.oracle == found.oracle() && found.what().contains(fault.words))
        .filter(fault -> fault.mayOccurIn(plan))
        .findFirst();
  }
}
