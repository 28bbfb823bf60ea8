package org.remora.crash.hybrid;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * One process's access to the vote of one node. The node's memory holds only its latest {@link
 * Vote}: a word has the vote's tag, and points to the register with its bytes. Each process owns
 * two such registers.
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
public final class VoteCell {
  private static final int WRITER_BITS = 14;

  /** The highest number of a process. */
  public static final int WRITERS_MAX = (1 << WRITER_BITS) - 1;

  private static final int REGISTER_BITS = WRITER_BITS + 1;

  /** The regions of numbered instances have lower ids. */
  private static final int FIRST_REGION = 2_000;

  private static final long UNKNOWN = -1;

  private final Memory memory;
  private final Region words;
  private final Region records;
  private final int self;
  private final HybridRules rules;
  private final Consumer<Vote> listener;

  /** A value that the word has had, not older than this run's last swap. */
  private long word = UNKNOWN;

  /** The vote that {@link #word} points to, if it was read or written. */
  private @Nullable Vote known;

  private @Nullable Vote offered;
  private boolean isBusy;

  /** {@code listener} gets each vote that is found, if its tag is not below the offered one. */
  VoteCell(
      Memory memory, List<Region> regions, int self, HybridRules rules, Consumer<Vote> listener) {
    this.memory = memory;
    words = regions.get(0);
    records = regions.get(1);
    this.self = self;
    this.rules = rules;
    this.listener = listener;
  }

  /** The word and the registers of a node's memory on one machine. Every plan may use them. */
  public static List<Region> regions(int machine, int capacity) {
    Permission all = Permission.open(capacity);
    int id = FIRST_REGION + 2 * machine;
    return List.of(
        Region.ofWords(id, "vote", 1, all, LegalChange.NEVER),
        Region.of(id + 1, "votes", 2 * capacity, Vote.BYTES_MAX, all, LegalChange.NEVER));
  }

  int node() {
    return memory.number();
  }

  boolean isBusy() {
    return isBusy;
  }

  /** The last vote that was found; null for none. */
  @Nullable Vote known() {
    return known;
  }

  /** Makes this the node's vote, unless it has one of that or a later phase. Null only reads. */
  void offer(@Nullable Vote vote) {
    offered = vote;
    if (!isBusy) {
      step();
    }
  }

  private void step() {
    Vote vote = offered;
    long tag = word >>> REGISTER_BITS;
    isBusy = true;
    if (word == UNKNOWN) {
      memory.read(
          words,
          0,
          (outcome, value) -> found(outcome, value.length() == Long.BYTES ? value.word() : 0));
    } else if (vote != null && rules.replacesVote(tag, vote.tag())) {
      write(vote);
    } else if (word != 0 && known == null) {
      memory.read(records, register(word), this::read);
    } else {
      isBusy = false;
    }
  }

  private static int register(long word) {
    return (int) (word & ((1 << REGISTER_BITS) - 1));
  }

  private void write(Vote vote) {
    int first = 2 * (self - 1);
    int register =
        word != 0 && register(word) == first && rules.alternatesRegisters() ? first + 1 : first;
    memory.write(
        records,
        register,
        vote.put(new ValueWriter()).toValue(),
        outcome -> {
          if (outcome == Outcome.ACK) {
            swap(vote, vote.tag() << REGISTER_BITS | register);
          } else {
            found(outcome, word);
          }
        });
  }

  private void swap(Vote vote, long next) {
    requireSwaps();
    memory.compareAndSwap(
        words,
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
      word = outcome == Outcome.ACK ? value : UNKNOWN;
      known = null;
    }
    // A refusal comes from the memory of another plan or release. The next offer tries again.
    isBusy = false;
    if (outcome != Outcome.NAK) {
      step();
    }
  }

  private void read(Outcome outcome, Value bytes) {
    Vote vote =
        outcome == Outcome.ACK && bytes.length() > 0 ? Vote.take(new ValueReader(bytes)) : null;
    if (vote != null && (vote.tag() == word >>> REGISTER_BITS || !rules.checksRegisters())) {
      finish(vote);
    } else {
      found(outcome, UNKNOWN); // The word has moved on, and the register is in use again.
    }
  }

  private void finish(Vote vote) {
    known = vote;
    Vote wanted = offered;
    step();
    if (wanted == null || vote.tag() >= wanted.tag()) {
      listener.accept(vote);
    }
  }
}
