package org.remora.crash.hybrid;

import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * One process's access to the vote of one node. The node's memory holds only its latest {@link
 * Vote}: a word has the vote's tag, and points to the register with its bytes. Each writer owns two
 * such registers, its <i>seat</i>. In a large cluster it claims one for good by compare-and-swap.
 * Seat 0 is then that of the node's own process.
 *
 * <pre>
 * offer(v):
 *   w ← read the word, unless it is known
 *   while tag(w) &lt; tag(v):
 *     write v to an own register that w does not point to
 *     w ← compare-and-swap(w → tag(v) and that register)
 *   return the vote in the register that w points to; begin anew if that has another tag
 * </pre>
 *
 * <p>The tag of the word only grows, so the word has each tag with at most one register. That
 * register has one vote with this tag: its owner knows of each of its own swaps, or reads the word
 * again, and so never offers that tag a second time. Hence a node casts at most one vote in each
 * phase, as a consensus object of {@link HybridBenOr} would. It may skip phases.
 *
 * <p>At most one operation is in flight.
 */
final class VoteCell {
  private static final int REGISTER_BITS = 15;

  /**
   * Marks a word that points into {@link VoteRegions#votes}, and not into {@link
   * VoteRegions#earlier}.
   */
  private static final long WITH_TAIL = 1L << 62;

  private static final long UNKNOWN = -1;

  private final Memory memory;
  private final VoteRegions regions;
  private final int self;
  private final HybridRules rules;
  private final Consumer<Vote> listener;

  /** A value that the word has had, not older than this run's last swap. */
  private long word = UNKNOWN;

  /** The vote that {@link #word} points to, if it was read or written. */
  private @Nullable Vote known;

  private @Nullable Vote offered;
  private boolean isBusy;

  /** This process's seat, or the next one that it tries to claim. */
  private int seat;

  private boolean hasSeat;

  /** Whether the memory has the registers. That of another machine refuses. */
  private Outcome admission = Outcome.UNKNOWN;

  /** {@code listener} gets each vote that is found. */
  VoteCell(
      Memory memory, VoteRegions regions, int self, HybridRules rules, Consumer<Vote> listener) {
    this.memory = memory;
    this.regions = regions;
    hasSeat = regions.seats() == null || memory.number() == self;
    seat = regions.seats() == null ? self - 1 : hasSeat ? 0 : 1;
    this.self = self;
    this.rules = rules;
    this.listener = listener;
  }

  int node() {
    return memory.number();
  }

  boolean isBusy() {
    return isBusy;
  }

  boolean isReachable() {
    return memory.isReachable() && admission != Outcome.NAK;
  }

  /** Looks for a vote that another process has cast. */
  void refresh() {
    if (!isBusy && admission == Outcome.ACK) {
      readWord();
    } else if (!isBusy) {
      isBusy = true;
      memory.read(
          regions.votes(),
          0,
          (outcome, any) -> {
            admission = outcome;
            readWord();
          });
    }
  }

  /** Makes this the node's vote, unless it has one of that or a later phase. */
  void offer(Vote vote) {
    offered = vote;
    if (!isBusy) {
      step();
    }
  }

  private void step() {
    Vote vote = offered;
    isBusy = true;
    if (word == UNKNOWN) {
      readWord();
    } else if (vote != null
        && rules.replacesVote(tag(), vote.tag())
        && 2 * seat < regions.votes().registers()) {
      if (hasSeat) {
        write(vote);
      } else {
        claim();
      }
    } else if (word != 0 && known == null) {
      memory.read(
          hasTail() ? regions.votes() : Objects.requireNonNull(regions.earlier()),
          register(),
          this::read);
    } else {
      isBusy = false;
    }
  }

  private void readWord() {
    isBusy = true;
    memory.read(
        regions.word(),
        0,
        (outcome, value) -> found(outcome, value.length() == Long.BYTES ? value.word() : 0));
  }

  /** All runs of a process try the seats in one order, so a restart finds the same one. */
  private void claim() {
    requireSwaps();
    memory.compareAndSwap(
        Objects.requireNonNull(regions.seats()),
        seat,
        0,
        self,
        (outcome, owner) -> {
          if (outcome == Outcome.ACK) {
            hasSeat = owner == 0 || owner == self || !rules.keepsSeatsApart();
            seat += hasSeat ? 0 : 1;
          }
          found(outcome, word);
        });
  }

  private boolean hasTail() {
    return (word & WITH_TAIL) == WITH_TAIL;
  }

  private long tag() {
    return (word & ~WITH_TAIL) >>> REGISTER_BITS;
  }

  private int register() {
    return (int) (word & ((1 << REGISTER_BITS) - 1));
  }

  private void write(Vote vote) {
    int first = 2 * seat;
    int register =
        word != 0 && register() == first && rules.alternatesRegisters() ? first + 1 : first;
    memory.write(
        regions.votes(),
        register,
        vote.put(new ValueWriter()).toValue(),
        outcome -> {
          if (outcome == Outcome.ACK) {
            swap(vote, WITH_TAIL | vote.tag() << REGISTER_BITS | register);
          } else {
            found(outcome, word);
          }
        });
  }

  private void swap(Vote vote, long next) {
    requireSwaps();
    memory.compareAndSwap(
        regions.word(),
        0,
        word,
        next,
        (outcome, before) -> {
          if (outcome == Outcome.ACK && before == word) {
            word = next;
            finish(vote);
          } else {
            requireSwaps(); // A process may learn of the lack only from the answer.
            found(outcome, before);
          }
        });
  }

  private void requireSwaps() {
    if (!memory.supportsCompareAndSwap()) {
      throw new IllegalStateException("memory " + node() + " has no compare-and-swap");
    }
  }

  private void found(Outcome outcome, long value) {
    if (outcome == Outcome.ACK || rules.readsAfterUnknownSwaps()) {
      known = outcome == Outcome.ACK && value == word ? known : null;
      word = outcome == Outcome.ACK ? value : UNKNOWN;
    }
    // A refusal comes from the memory of another plan or release. The next offer tries again.
    isBusy = false;
    if (outcome != Outcome.NAK) {
      step();
    }
  }

  private void read(Outcome outcome, Value bytes) {
    ValueReader in = outcome == Outcome.ACK && bytes.length() > 0 ? new ValueReader(bytes) : null;
    Vote vote = in == null ? null : hasTail() ? Vote.take(in) : Vote.takeEarlier(in);
    if (vote != null && (vote.tag() == tag() || !rules.checksRegisters())) {
      finish(vote);
    } else {
      found(outcome, UNKNOWN); // The word has moved on, and the register is in use again.
    }
  }

  private void finish(Vote vote) {
    known = vote;
    step();
    listener.accept(vote);
  }
}
