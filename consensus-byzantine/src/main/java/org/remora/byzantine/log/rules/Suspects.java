package org.remora.byzantine.log.rules;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.remora.memory.ProcessSet;

/**
 * Chooses the next actives from the replicas' complaints. Safety does not depend on this class.
 *
 * <p>While messages arrive in time, one of the two replicas in each complaint is faulty. An
 * <em>explanation</em> is a set of at most f replicas that has one of each. A set of actives is
 * <em>plausible</em> if it avoids some explanation, so the correct replicas always are. It is among
 * the <em>best</em> if its members occur least often in the smallest explanations.
 *
 * <p>The smallest explanations, of size k, have at most 2·k replicas together. So with n ≥ 3·f + 1
 * the best sets avoid them all, and a complaint within such a set raises k. Therefore b liars make
 * at most b of them fail. With fewer replicas, each failure still adds a new complaint.
 */
public final class Suspects {
  /** A replica has waited in vain for another one. */
  public record Complaint(int accuser, int accused) {
    private int bits() {
      return 1 << accuser | 1 << accused;
    }
  }

  private final ActiveSets sets;

  /** In each, bit p stands for replica p. */
  private final int[] explanations;

  /** By replica, how suspect it is. */
  private final long[] scores = new long[Integer.SIZE];

  /**
   * Weighs complaints.
   *
   * @param complaints the newest first. One is skipped if f faults cannot explain it beside the
   *     newer ones: then messages were late at some time
   */
  public Suspects(ActiveSets sets, ProcessSet replicas, int faults, List<Complaint> complaints) {
    this.sets = sets;
    int named = complaints.stream().mapToInt(Complaint::bits).reduce(0, (a, b) -> a | b);
    int[] left =
        IntStream.rangeClosed(0, named & bits(replicas))
            .filter(set -> (set & ~named) == 0 && Integer.bitCount(set) <= faults)
            .toArray();
    int accused = 0;
    for (Complaint complaint : complaints) {
      int[] fewer = Arrays.stream(left).filter(set -> (set & complaint.bits()) != 0).toArray();
      if (fewer.length > 0) {
        left = fewer;
        accused |= 1 << complaint.accused;
      }
    }
    explanations = left;
    int smallest = Arrays.stream(left).map(Integer::bitCount).min().orElseThrow();
    for (int set : left) {
      for (int p = 1; Integer.bitCount(set) == smallest && p < scores.length; p++) {
        // An accuser has at least not crashed.
        scores[p] += (set >> p & 1) * (2L + (accused >> p & 1));
      }
    }
  }

  private static int bits(ProcessSet replicas) {
    return replicas.stream().map(p -> 1 << p).sum();
  }

  private boolean isPlausible(ProcessSet actives) {
    int set = bits(actives);
    return Arrays.stream(explanations).anyMatch(faulty -> (faulty & set) == 0);
  }

  /** The first epoch with plausible actives, from this one on. */
  public long firstPlausible(long from) {
    long epoch = from;
    while (!isPlausible(sets.actives(epoch))) {
      epoch++; // It ends within a cycle, because n − f replicas are outside an explanation.
    }
    return epoch;
  }

  /** The first epoch with one of the best sets of actives, from this one on. */
  public long firstBest(long from) {
    long best = from;
    long lowest = Long.MAX_VALUE;
    for (long epoch = from; epoch < from + sets.cycle() && lowest > 0; epoch++) {
      ProcessSet actives = sets.actives(epoch);
      long score = actives.stream().mapToLong(p -> scores[p]).sum();
      if (score < lowest && isPlausible(actives)) {
        best = epoch;
        lowest = score;
      }
    }
    return best;
  }
}
