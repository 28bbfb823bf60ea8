package org.remora.testing.corpus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Behaviour;
import org.remora.testing.Counterexample;
import org.remora.testing.LyingProcess;
import org.remora.testing.Program;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.corpus.SlotsWire.Certificate;
import org.remora.testing.corpus.SlotsWire.Envelope;
import org.remora.testing.corpus.SlotsWire.MessageType;
import org.remora.testing.corpus.SlotsWire.Payload;
import org.remora.testing.corpus.TwoChainWire.Block;
import org.remora.testing.corpus.TwoChainWire.Packet;
import org.remora.testing.corpus.TwoChainWire.Proposal;
import org.remora.testing.corpus.TwoChainWire.Qc;
import org.remora.testing.corpus.TwoChainWire.Signature;
import org.remora.testing.corpus.TwoChainWire.Sync;
import org.remora.testing.corpus.TwoChainWire.Timeout;
import org.remora.testing.corpus.TwoChainWire.Vote;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Each reported bug is real: a directed run breaks it, and its twin passes the same run. */
@Slow
class ReportedBugsTest {
  private static final String AGREEMENT = "agreement";
  private static final String TERMINATION = "termination";
  private static final String NOTHING_THROWS = "nothing throws";

  @Search
  @Test
  void noCorrectTwinIsAccused() {
    Trials.of(Seeds.SEED, 200).check(ReportedBugs.ofSlots().get(0).twin());
    Trials.of(Seeds.SEED, 200).check(ReportedBugs.ofTwoChain().get(0).twin());
  }

  @Test
  void votesForAnotherDigestCommit() {
    Scenario.lying(ReportedBugsTest::equivocate).breaks(Slots.Flaw.ANY_DIGEST, AGREEMENT);
  }

  /** Replica 3 commits y. Replica 2 prepares x in the same view, and proposes it in the next. */
  @Test
  void aPrimaryThatCountsTwicePreparesTwoRequests() {
    Consumer<ProcessContext> script =
        liar -> {
          equivocate(liar);
          send(liar, Payload.report(MessageType.VIEW_CHANGE, 1, List.of()), 2, 4);
          for (int seq : Slots.SEQUENCE) {
            send(liar, Payload.prePrepare(0, seq, "x").vote(MessageType.PREPARE), 2);
            send(liar, Payload.prePrepare(0, seq, "y").vote(MessageType.COMMIT), 3);
            send(liar, Payload.prePrepare(1, seq, "x").vote(MessageType.PREPARE), 2, 4);
            send(liar, Payload.prePrepare(1, seq, "x").vote(MessageType.COMMIT), 2, 4);
          }
        };
    new Scenario(script, (to, bytes) -> payload(bytes).type() == MessageType.COMMITTED)
        .breaks(Slots.Flaw.PRIMARY_PREPARES, AGREEMENT);
  }

  @Test
  void forgedCommitsDecide() {
    Consumer<ProcessContext> script =
        liar -> {
          send(
              liar,
              Payload.report(MessageType.COMMITTED, 0, forged(liar, MessageType.COMMIT, "x")),
              2);
          send(
              liar,
              Payload.report(MessageType.COMMITTED, 0, forged(liar, MessageType.COMMIT, "y")),
              3);
        };
    Scenario.lying(script).breaks(Slots.Flaw.UNVERIFIED_CATCH_UP, AGREEMENT);
  }

  /** Only replica 4 commits in view 0, and view 1 times out. */
  @Test
  void twoTimeoutsLoseACommittedRequest() {
    BiPredicate<Integer, Value> late =
        (to, bytes) -> {
          Payload m = payload(bytes);
          return m.type() == MessageType.COMMITTED
              || (m.type() == MessageType.COMMIT && m.view() == 0 && to != 4)
              || (m.type() == MessageType.NEW_VIEW && m.view() == 1);
        };
    new Scenario(null, late).breaks(Slots.Flaw.SECOND_TIMEOUT_FORGETS, AGREEMENT);
  }

  @Test
  void aForgedCertificateSpoilsEveryNewView() {
    Consumer<ProcessContext> script =
        liar -> {
          List<Certificate> forged = forged(liar, MessageType.PREPARE, "x");
          send(liar, Payload.report(MessageType.VIEW_CHANGE, 1, forged), 2);
          links(liar)
              .onReceive((from, bytes) -> {
                int next = payload(bytes).view() + 1;
                send(liar, Payload.report(MessageType.VIEW_CHANGE, next, forged), from);
              });
        };
    Scenario.lying(script).breaks(Slots.Flaw.POISONED_NEW_VIEW, TERMINATION);
  }

  @Test
  void anOldCertificateWithTheLastRoundEndsAllProgress() {
    Consumer<ProcessContext> script =
        liar ->
            links(liar)
                .onReceive((from, bytes) -> {
                  if (TwoChainWire.decode(bytes) instanceof Proposal proposal) {
                    Qc old = proposal.sync().qc();
                    broadcast(
                        liar, new Sync(new Qc(Long.MAX_VALUE - 1, old.block(), old.votes()), null));
                  }
                });
    Scenario.lying(script).breaks(TwoChain.Flaw.RELABELLED_CERTIFICATE, TERMINATION);
  }

  /** Validators 4 and 1 take turns to certify the blocks of two branches. */
  @Test
  void aCommitAcrossAGapIsOvertaken() {
    Map<Long, Integer> soleReceivers = Map.of(2L, 4, 3L, 1, 4L, 4);
    BiPredicate<Integer, Value> late =
        (to, bytes) -> {
          Packet packet = TwoChainWire.decode(bytes);
          return packet instanceof Sync
              || (packet instanceof Vote vote
                  && !soleReceivers.getOrDefault(vote.block().round(), to).equals(to));
        };
    new Scenario(null, late).breaks(TwoChain.Flaw.COMMIT_ACROSS_GAP, AGREEMENT);
  }

  @Test
  void repeatedVotesPreventEveryCertificate() {
    Consumer<ProcessContext> script =
        liar ->
            links(liar)
                .onReceive((from, bytes) -> {
                  if (TwoChainWire.decode(bytes) instanceof Proposal proposal) {
                    Block block = proposal.sync().qc().child(proposal.round(), proposal.command());
                    Vote vote =
                        new Vote(block, Signature.by(liar, TwoChainWire.voteStatement(block)));
                    broadcast(liar, vote);
                    broadcast(liar, vote);
                  }
                });
    Scenario.lying(script).breaks(TwoChain.Flaw.REPEATED_VOTE_BLOCKS, TERMINATION);
  }

  @Test
  void aTimeoutOfALaterRoundThrows() {
    Value statement = TwoChainWire.timeoutStatement(9, 0);
    Sync genesis = new Sync(Qc.GENESIS, null);
    Scenario.lying(liar -> broadcast(liar, new Timeout(9, genesis, Signature.by(liar, statement))))
        .breaks(TwoChain.Flaw.FUTURE_TIMEOUT, NOTHING_THROWS);
  }

  @Test
  void aVoteOfAnUnknownValidatorThrows() {
    Vote vote = new Vote(Qc.GENESIS.child(1, "x"), new Signature(5, Value.EMPTY));
    Scenario.lying(liar -> broadcast(liar, vote))
        .breaks(TwoChain.Flaw.UNKNOWN_VALIDATOR, NOTHING_THROWS);
  }

  private static void equivocate(ProcessContext liar) {
    for (int seq : Slots.SEQUENCE) {
      send(liar, Payload.prePrepare(0, seq, "x"), 2);
      send(liar, Payload.prePrepare(0, seq, "y"), 3, 4);
    }
  }

  /** A certificate for each slot, whose votes have false signatures. */
  private static List<Certificate> forged(ProcessContext liar, MessageType phase, String request) {
    List<Certificate> forged = new ArrayList<>();
    for (int seq : Slots.SEQUENCE) {
      Payload proposal = Payload.prePrepare(0, seq, request);
      List<Envelope> votes =
          Stream.of(2, 3, 4).map(p -> new Envelope(proposal.vote(phase), p, "00")).toList();
      forged.add(new Certificate(proposal.signedBy(liar), votes));
    }
    return forged;
  }

  private static Payload payload(Value bytes) {
    return SlotsWire.decode(bytes).orElseThrow().payload();
  }

  private static void send(ProcessContext liar, Payload payload, int... receivers) {
    for (int to : receivers) {
      links(liar).send(to, SlotsWire.encode(payload.signedBy(liar)));
    }
  }

  private static void broadcast(ProcessContext liar, Packet packet) {
    links(liar).broadcast(TwoChainWire.encode(packet));
  }

  private static Links links(ProcessContext process) {
    return process.links(1, Value::toString);
  }

  /**
   * A run of four processes.
   *
   * @param liar the script of process 1; null if it is correct
   * @param late selects the slow messages of correct processes, by receiver and content
   */
  private record Scenario(
      @Nullable Consumer<ProcessContext> liar, BiPredicate<Integer, Value> late) {
    static Scenario lying(Consumer<ProcessContext> liar) {
      return new Scenario(liar, (to, bytes) -> false);
    }

    void breaks(Slots.Flaw flaw, String requirement) {
      assertThat(broken(new Slots(flaw))).contains(requirement);
      assertThat(broken(new Slots(Slots.Flaw.NONE))).isEmpty();
    }

    void breaks(TwoChain.Flaw flaw, String requirement) {
      assertThat(broken(new TwoChain(flaw))).contains(requirement);
      assertThat(broken(new TwoChain(TwoChain.Flaw.NONE))).isEmpty();
    }

    private Optional<String> broken(Program program) {
      Trial trial = ReportedBugs.trial(() -> new Delayed(program, late)).eventsMax(5_000);
      String plan =
          "n=4 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine="
              + (liar == null ? "-" : "p1:directed");
      if (liar != null) {
        Behaviour directed = Behaviour.of("directed", assault -> liar.accept(assault.process()));
        trial = trial.worlds(trial.worlds().byzantine(n -> 1, List.of(directed)));
      }
      return trial.counterexample(trial.parse(plan)).map(Counterexample::requirement);
    }
  }

  /** A program on a network that holds some messages back for 200 delays. */
  private record Delayed(Program program, BiPredicate<Integer, Value> late) implements Program {
    @Override
    public List<Region> regions(int n, int m) {
      return program.regions(n, m);
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      LyingProcess.Lie delay =
          new LyingProcess.Lie() {
            @Override
            public @Nullable Value send(int to, Value message) {
              if (!late.test(to, message)) {
                return message;
              }
              process
                  .clock()
                  .after(200 * Clock.DELAY_NANOS, () -> links(process).send(to, message));
              return null;
            }
          };
      program.start(new LyingProcess(process, delay), input, decide);
    }
  }
}
