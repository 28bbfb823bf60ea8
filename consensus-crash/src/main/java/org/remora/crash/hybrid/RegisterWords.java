package org.remora.crash.hybrid;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.remora.memory.Coin;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * A wait-free consensus object from registers alone, for memories without compare-and-swap. It is
 * randomised, because no deterministic solution exists. It runs in rounds, called turns here to
 * tell them from the rounds of its caller, {@link HybridBenOr}. The m processes that share the
 * memory are called its members.
 *
 * <p>Each turn has two steps, both with fresh registers. First, a conciliator tries to give all
 * members the same value, through a register C that is empty (⊥) at first [Chor, Israeli, Li 1994;
 * Aspnes, <i>A modular approach to shared-memory consensus</i>, 2012]. Then an adopt-commit object
 * checks whether that succeeded, through two arrays A and B with a register per member [Gafni
 * 1998].
 *
 * <pre>
 * member i proposes v:
 *   for turn 0, 1, …:
 *     conciliator:   for try 0, 1, …:
 *                      read C;  if C ≠ ⊥, set v ← C and leave this loop
 *                      with probability 2^try / m, write C = v
 *     adopt-commit:  write A[i] = v;  read all of A
 *                    if all non-empty values in A are v, write B[i] = (v, sure)
 *                    else write B[i] = (v, unsure)
 *                    read all of B
 *                    if all non-empty values in B are sure, return their value as agreed
 *                    else if one of them is sure, v ← its value
 * </pre>
 *
 * <p>Agreement. (1) In one turn, only one value is ever marked as sure. If two members write
 * different values to A, the one that writes second reads the other's value and is not sure. So two
 * members that are both sure have the same value. (2) If member i agrees on u in a turn, all others
 * leave that turn with u. A member that writes B before i reads B has written (u, sure), or else i
 * would have read something unsure. A member that writes B later also reads B later: it finds i's
 * (u, sure), and by (1) no other sure value. (3) If all enter a turn with u, only u is written to
 * C, so the conciliator returns u and the turn agrees on u. By (2) and (3), all agree on the first
 * value that any member agreed on. Validity: only proposed values are written.
 *
 * <p>Termination. If every member reads the first value in C before any member overwrites it, all
 * enter the adopt-commit object with one value and agree. A scheduler that does not see the coins
 * lets that happen with at least a constant probability, for any m. The probability to write
 * doubles with each try, so a turn takes O(log m) operations, and a few turns are expected. The
 * number of turns is bounded because the number of registers is. Beyond the bound the object
 * reports a failure.
 *
 * @param memory holds the objects
 * @param region has {@link #registers} words for each object
 * @param members the size of the neighbourhood
 * @param self the index of this process in it, from 0
 * @param coin of this process
 * @param refused called if this process lacks the permission
 * @param exhausted called if an object has run out of turns
 */
public record RegisterWords(
    Memory memory,
    Region region,
    int members,
    int self,
    Coin coin,
    Runnable refused,
    Runnable exhausted)
    implements AgreedWords {
  /** The most turns of one object: by the proven bound, one object in a thousand needs more. */
  static final int TURNS_MAX = 128;

  private static final long SURE = 1L << 62;

  /** The number of registers per object. Each turn has C, then A, then B. */
  public static long registers(int members) {
    return TURNS_MAX * (1L + 2L * members);
  }

  @Override
  public void propose(int object, long word, LongConsumer agreed) {
    new Proposal(object, agreed).turn(0, word);
  }

  private final class Proposal {
    private final int object;
    private final LongConsumer agreed;

    Proposal(int object, LongConsumer agreed) {
      this.object = object;
      this.agreed = agreed;
    }

    private int conciliator(int turn) {
      return (int) (registers(members) * object) + turn * (1 + 2 * members);
    }

    private void turn(int turn, long word) {
      if (turn == TURNS_MAX) {
        exhausted.run();
      } else {
        conciliate(turn, 0, word);
      }
    }

    private void conciliate(int turn, int attempt, long word) {
      int register = conciliator(turn);
      read(
          register,
          1,
          found -> {
            long first = found.get(0).word();
            if (first != 0) {
              adopt(turn, first);
            } else if (coin.below(members) < 1L << Math.min(attempt, 31)) {
              write(register, word, () -> conciliate(turn, attempt + 1, word));
            } else {
              conciliate(turn, attempt + 1, word);
            }
          });
    }

    private void adopt(int turn, long word) {
      int a = conciliator(turn) + 1;
      // Write before reading: of two members with different words, one then sees the other's.
      write(
          a + self,
          word,
          () -> read(a, members, proposed -> commit(turn, word, isOnly(word, proposed))));
    }

    private void commit(int turn, long word, boolean sure) {
      int b = conciliator(turn) + 1 + members;
      write(
          b + self,
          sure ? word | SURE : word,
          () -> read(b, members, ended -> end(turn, word, ended)));
    }

    private void end(int turn, long word, List<Value> ended) {
      long sure = 0;
      boolean all = true;
      for (Value each : ended) {
        long found = each.word();
        if ((found & SURE) != 0) {
          sure = found & ~SURE;
        } else if (found != 0) {
          all = false;
        }
      }
      if (sure != 0 && all) {
        agreed.accept(sure);
      } else {
        turn(turn + 1, sure != 0 ? sure : word);
      }
    }
  }

  private static boolean isOnly(long word, List<Value> found) {
    return found.stream().allMatch(each -> each.word() == 0 || each.word() == word);
  }

  /**
   * Writes until the outcome is known. To repeat a write is safe: no other process writes the same
   * registers of A and B, and a late write to C does no harm.
   */
  private void write(int register, long word, Runnable written) {
    memory.write(
        region,
        register,
        Value.ofWord(word),
        outcome -> {
          switch (outcome) {
            case ACK -> written.run();
            case NAK -> refused.run();
            case UNKNOWN -> write(register, word, written);
          }
        });
  }

  private void read(int first, int count, Consumer<List<Value>> read) {
    memory.readRange(
        region,
        first,
        count,
        (outcome, values) -> {
          if (outcome == Outcome.ACK) {
            read.accept(values);
          } else if (outcome == Outcome.UNKNOWN) {
            read(first, count, read);
          } else {
            refused.run();
          }
        });
  }
}
