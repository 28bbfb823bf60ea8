package org.remora.testing.corpus;

import java.util.function.UnaryOperator;
import org.remora.memory.Value;
import org.remora.testing.Behaviours;
import org.remora.testing.Flights;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/** The trial of each planted bug and of its correct twin. */
final class Corpus {
  /** The worlds of the example in docs/TESTING.md. */
  private static final Worlds MINORITY =
      Worlds.of(3, 3)
          .processes(3, 5)
          .memories(1, 3)
          .byzantine(Worlds.minority(), Behaviours.all())
          .memoryCrashes(Worlds.minority())
          .adversarial(60);

  /** The same, for algorithms that need n ≥ 3f + 1. */
  private static final Worlds THIRDS =
      MINORITY.processes(4, 7).byzantine(Corpus::third, Behaviours.all());

  private static final Requirement AGREEMENT = Requirement.agreement();
  private static final Requirement HEARD = heard(input -> input);
  private static final Requirement PAIR_HEARD = heard(v -> Peer.pair(v, Peer.next(v)));

  private static final Requirement TOTALITY =
      Requirement.holds(
          "totality",
          run ->
              run.decisions().isEmpty() || run.plan().correct().stream().allMatch(run::hasDecided));

  private static final Requirement PROGRESS =
      Requirement.holds(
          "a correct leader can propose",
          run ->
              ((Peer.Peers) run.program())
                  .started().stream()
                      .noneMatch(
                          peer -> ((FastViews) peer).stuck && run.plan().isCorrect(peer.self)));

  private Corpus() {}

  private static int third(int n) {
    return (n - 1) / 3;
  }

  /** The trial of the algorithm with this bug. */
  static Trial planted(Bug bug) {
    return trial(bug, bug);
  }

  /** The same trial without the bug. */
  static Trial twin(Bug bug) {
    return trial(bug, Bug.NONE);
  }

  private static Trial trial(Bug of, Bug bug) {
    Trial trial =
        switch (of) {
          case SMALL_QUORUM ->
              Trial.of(() -> new EchoBroadcast(bug, Worlds.minority())).worlds(MINORITY);
          case COUNTED_TWICE, ANY_SENDER, CLAIMED_SENDER ->
              Trial.of(() -> new EchoBroadcast(bug, Corpus::third))
                  .worlds(THIRDS)
                  .require(AGREEMENT, HEARD);
          case EARLY_READY, NO_AMPLIFICATION ->
              peers(Bracha::new, bug, THIRDS).require(AGREEMENT, HEARD, TOTALITY);
          case SIGNER_TWICE, OTHER_VALUE ->
              peers(CertifiedBroadcast::new, bug, THIRDS).require(AGREEMENT, HEARD);
          case OTHER_CONTEXT -> peers(SignedGossip::new, bug, MINORITY).require(PAIR_HEARD);
          case ANY_ROUND -> peers(TwoRounds::new, bug, THIRDS).require(AGREEMENT, PAIR_HEARD);
          case LOCK_FORGOTTEN -> peers(LockedVotes::new, bug, THIRDS);
          case TOO_FEW_ROUNDS, SHORT_CHAIN ->
              peers(DolevStrong::new, bug, MINORITY.flights(Flights.ONE_DELAY).adversarial(0))
                  .require(AGREEMENT, HEARD);
          case VOTE_FORGOTTEN -> peers(DurableEcho::new, bug, THIRDS.restarts(n -> 1));
          case HALF_THE_MEMORIES, LOOK_BEFORE_COPY, SECOND_READ, UNVERIFIED_COPY ->
              peers(CopiedBroadcast::new, bug, MINORITY).require(AGREEMENT, HEARD);
          case ZYZZYVA_CERTIFICATE, ZYZZYVA_LONGEST ->
              peers(Zyzzyva::new, bug, THIRDS.processes(4, 4)).require(AGREEMENT, PROGRESS);
          case FAB_STUCK ->
              peers(Fab::new, bug, THIRDS.processes(4, 4)).require(AGREEMENT, PROGRESS);
          case NONE -> throw new IllegalArgumentException("not a bug: " + of);
        };
    return trial.eventsMax(5_000);
  }

  private static Trial peers(Peer.Algorithm algorithm, Bug bug, Worlds worlds) {
    return Trial.of(() -> new Peer.Peers(algorithm, bug)).worlds(worlds);
  }

  /** If process 1 is correct, every correct process decides what follows from its input. */
  private static Requirement heard(UnaryOperator<Value> decision) {
    return Requirement.holds(
        "a correct sender is heard",
        run ->
            !run.plan().isCorrect(1)
                || run.plan().correct().stream()
                    .allMatch(p -> decision.apply(run.input(1)).equals(run.decision(p))));
  }
}
