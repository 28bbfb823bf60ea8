package org.remora.campaign;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A fault of the product that is not mended yet. The campaign must find each, and tolerates it. */
enum KnownFault {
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
