package org.remora.testing.corpus;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Program;
import org.remora.testing.corpus.TwoChainWire.Block;
import org.remora.testing.corpus.TwoChainWire.Claim;
import org.remora.testing.corpus.TwoChainWire.Packet;
import org.remora.testing.corpus.TwoChainWire.Proposal;
import org.remora.testing.corpus.TwoChainWire.Qc;
import org.remora.testing.corpus.TwoChainWire.Signature;
import org.remora.testing.corpus.TwoChainWire.Sync;
import org.remora.testing.corpus.TwoChainWire.Tc;
import org.remora.testing.corpus.TwoChainWire.Timeout;
import org.remora.testing.corpus.TwoChainWire.Vote;

/**
 * A chain in the manner of DiemBFT, with quorum and timeout certificates. A block is committed once
 * its child of the next round is certified. A validator decides the first two commands of the
 * ledger. Then it sends the certificate to all, and stops.
 */
record TwoChain(Flaw flaw) implements Program {
  enum Flaw {
    /**
     * The unsigned round of a certificate is not compared with that of its block. After
     * https://github.com/relab/hotstuff/issues/289.
     */
    RELABELLED_CERTIFICATE,
    /**
     * A certified child of any round commits its parent. After
     * https://github.com/relab/hotstuff/issues/249.
     */
    COMMIT_ACROSS_GAP,
    /**
     * A repeated vote is collected, and makes the certificate invalid. After
     * https://github.com/relab/hotstuff/issues/244.
     */
    REPEATED_VOTE_BLOCKS,
    /**
     * A timeout for a round beyond its certificates fails an assertion. After
     * https://github.com/category-labs/monad-bft/issues/2033.
     */
    FUTURE_TIMEOUT,
    /**
     * The signer of a vote indexes a table before its range is checked. After GHSA-p7mv-53f2-4cwj,
     * as described in https://github.com/sei-protocol/sei-tendermint/issues/253.
     */
    UNKNOWN_VALIDATOR,
    NONE
  }

  private static final int COMMANDS = 2;

  @Override
  public List<Region> regions(int n, int m) {
    return List.of();
  }

  @Override
  public List<Integer> channels() {
    return List.of(1);
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    new Validator(process, input.asText(), decide).start();
  }

  private final class Validator {
    private final ProcessContext process;
    private final String input;
    private final Consumer<Value> decide;
    private final Links links;
    private final int n;
    private final int quorum;
    private final Map<Block, List<Signature>> votes = new HashMap<>();

    /** For each validator, the rounds in which its vote was collected. */
    private final List<Set<Long>> collected;

    /** The timeouts of the current round, by signer. */
    private final Map<Integer, Claim> timeouts = new TreeMap<>();

    private Sync highest = new Sync(Qc.GENESIS, null);
    private long round;
    private boolean mayVote;
    private boolean stopped;

    Validator(ProcessContext process, String input, Consumer<Value> decide) {
      this.process = process;
      this.input = input;
      this.decide = decide;
      n = process.processes();
      quorum = 2 * n / 3 + 1;
      collected = Stream.<Set<Long>>generate(HashSet::new).limit(n).toList();
      links = process.links(1, bytes -> TwoChainWire.decode(bytes).toString());
    }

    void start() {
      enter(1);
      links.onReceive((from, bytes) -> receive(bytes));
    }

    private void receive(Value bytes) {
      if (stopped) {
        return;
      }
      Packet packet;
      try {
        packet = TwoChainWire.decode(bytes);
      } catch (MalformedValueException garbage) {
        return;
      }
      if (packet instanceof Sync sync) {
        learn(sync);
      } else if (packet instanceof Proposal proposal) {
        onProposal(proposal);
      } else if (packet instanceof Vote vote) {
        onVote(vote.block(), vote.signature());
      } else if (packet instanceof Timeout timeout) {
        onTimeout(timeout);
      }
    }

    private void enter(long next) {
      round = next;
      mayVote = true;
      timeouts.clear();
      long delays = 8 + 2 * Math.min(round, 1_000);
      process.clock().after(delays * Clock.DELAY_NANOS, () -> timeOut(next));
      if (leader() == process.self()) {
        Value statement = TwoChainWire.proposalStatement(highest.qc().child(round, input));
        broadcast(new Proposal(round, input, highest, Signature.by(process, statement)));
      } else if (round > 1) {
        broadcast(highest); // so that all correct validators enter within one delay
      }
    }

    private void onProposal(Proposal proposal) {
      Sync sync = proposal.sync();
      Block block = sync.qc().child(proposal.round(), proposal.command());
      if (proposal.round() != sync.round()
          || !verify(proposal.signature(), TwoChainWire.proposalStatement(block))
          || !learn(sync)) {
        return;
      }
      if (proposal.round() == round && proposal.signature().signer() == leader() && mayVote) {
        mayVote = false;
        broadcast(new Vote(block, Signature.by(process, TwoChainWire.voteStatement(block))));
      }
    }

    private void onVote(Block block, Signature vote) {
      if (block.round() < round || (flaw != Flaw.UNKNOWN_VALIDATOR && !known(vote))) {
        return;
      }
      Set<Long> rounds = collected.get(vote.signer() - 1);
      boolean repeated = flaw != Flaw.REPEATED_VOTE_BLOCKS && rounds.contains(block.round());
      if (repeated || !verify(vote, TwoChainWire.voteStatement(block))) {
        return;
      }
      rounds.add(block.round());
      List<Signature> same = votes.computeIfAbsent(block, any -> new ArrayList<>());
      same.add(vote);
      if (same.size() >= quorum) {
        learn(new Sync(new Qc(block.round(), block, List.copyOf(same)), null));
      }
    }

    private void timeOut(long expired) {
      if (expired == round && !stopped) {
        mayVote = false;
        Value statement = TwoChainWire.timeoutStatement(round, highest.qc().round());
        broadcast(new Timeout(round, highest, Signature.by(process, statement)));
      }
    }

    private void onTimeout(Timeout timeout) {
      if (flaw != Flaw.FUTURE_TIMEOUT && timeout.round() != timeout.sync().round()) {
        return;
      }
      Claim claim = new Claim(timeout.sync().qc().round(), timeout.signature());
      if (!validClaim(claim, timeout.round())
          || !learn(timeout.sync())
          || timeout.round() < round) {
        return;
      }
      if (timeout.round() != round) {
        throw new IllegalStateException("the certificates of a timeout must begin its round");
      }
      timeouts.putIfAbsent(claim.signature().signer(), claim);
      if (timeouts.size() >= quorum) {
        learn(new Sync(highest.qc(), new Tc(round, List.copyOf(timeouts.values()))));
      }
    }

    /** Applies certificates. Returns false if they are invalid, or if the validator has decided. */
    private boolean learn(Sync sync) {
      Qc qc = sync.qc();
      if (!validQc(qc) || (sync.tc() != null && !validTc(sync.tc(), qc))) {
        return false;
      }
      Block block = qc.block();
      boolean commitsParent =
          flaw == Flaw.COMMIT_ACROSS_GAP || block.round() == block.parentRound() + 1;
      if (commitsParent && block.ledger().size() > COMMANDS) {
        stopped = true;
        broadcast(sync);
        decide.accept(Value.of(String.join(",", block.ledger().subList(0, COMMANDS))));
        return false;
      }
      if (qc.round() > highest.qc().round()) {
        highest = new Sync(qc, highest.tc());
      }
      if (sync.round() > round) {
        highest = new Sync(highest.qc(), sync.tc());
        enter(sync.round());
      }
      return true;
    }

    private boolean validQc(Qc qc) {
      if (qc.equals(Qc.GENESIS) || qc.equals(highest.qc())) {
        return true;
      }
      Value statement = TwoChainWire.voteStatement(qc.block());
      return (flaw == Flaw.RELABELLED_CERTIFICATE || qc.round() == qc.block().round())
          && isQuorum(qc.votes())
          && qc.votes().stream().allMatch(vote -> verify(vote, statement));
    }

    /**
     * No claim may exceed {@code qc}. So a proposal after a timeout extends every committed block.
     */
    private boolean validTc(Tc tc, Qc qc) {
      return isQuorum(tc.claims().stream().map(Claim::signature).toList())
          && tc.claims().stream()
              .allMatch(claim -> claim.qcRound() <= qc.round() && validClaim(claim, tc.round()));
    }

    private boolean validClaim(Claim claim, long ofRound) {
      return verify(claim.signature(), TwoChainWire.timeoutStatement(ofRound, claim.qcRound()));
    }

    private boolean isQuorum(List<Signature> signatures) {
      long signers = signatures.stream().map(Signature::signer).distinct().count();
      return signers >= quorum && signers == signatures.size();
    }

    private boolean verify(Signature signature, Value statement) {
      return known(signature)
          && process.signer().verify(signature.signer(), statement, signature.bytes());
    }

    private boolean known(Signature signature) {
      return signature.signer() >= 1 && signature.signer() <= n;
    }

    private int leader() {
      return Math.floorMod(round - 1, n) + 1;
    }

    private void broadcast(Packet packet) {
      links.broadcast(TwoChainWire.encode(packet));
    }
  }
}
