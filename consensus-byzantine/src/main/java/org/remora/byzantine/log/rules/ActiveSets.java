package org.remora.byzantine.log.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.remora.memory.ProcessSet;

/**
 * Computes the leader and the active processes of an epoch of the Byzantine log, from the epoch's
 * number. Its active processes ("actives") are the f + 1 processes that sign the log, including the
 * leader.
 *
 * <p>The sets of actives repeat in a cycle that contains every set of f + 1 processes. At least f +
 * 1 processes are correct, so each cycle has an epoch in which all actives are correct.
 *
 * <p>For three processes the sets are (1, 2), (2, 3) and (3, 1). The first process of each pair is
 * the leader.
 */
public final class ActiveSets {
  private final int processes;
  private final int faults;

  /** The numbers of the processes, ascending. */
  private final int[] numbers;

  /**
   * One bit mask for all sets that are rotations of each other. Bit d stands for the process at
   * distance d from the leader, so the lowest bit is the leader.
   */
  private final List<Integer> patterns = new ArrayList<>();

  /** The cycle for n processes, of which f may be Byzantine. */
  public ActiveSets(ProcessSet members, int faults) {
    numbers = members.stream().toArray();
    processes = numbers.length;
    this.faults = faults;
    for (int pattern = 1; pattern < 1 << processes; pattern += 2) {
      if (Integer.bitCount(pattern) == faults + 1 && isLowestRotation(pattern)) {
        patterns.add(pattern);
      }
    }
  }

  private boolean isLowestRotation(int pattern) {
    int all = (1 << processes) - 1;
    for (int by = 1; by < processes; by++) {
      int rotated = ((pattern << by) & all) | (pattern >> (processes - by));
      if (rotated < pattern) {
        return false;
      }
    }
    return true;
  }

  /** The number of epochs in a cycle: by its end every set has been active. */
  public long cycle() {
    return (long) patterns.size() * processes;
  }

  /**
   * The number of epochs in a <em>round</em>: the liars cannot make so many fail in a row. Each
   * failure adds a complaint by or about a liar, and {@link Suspects} then avoids that pair.
   */
  public long round() {
    return Math.max(1, Math.min(cycle(), (long) faults * processes));
  }

  /**
   * The first epoch from this one on that no complaint may skip; {@link Long#MAX_VALUE} for none.
   * After four rounds without a decision the complaints may be wrong. These epochs go through all
   * sets, so one has only correct actives. They follow from their numbers, because one correct
   * replica and the liars could skip any other choice.
   *
   * @param undecided the epochs that a replica has entered since its last decision
   */
  public long firstUnskippable(long from, long undecided) {
    return undecided <= 4 * round() ? Long.MAX_VALUE : from + Math.floorMod(-from, cycle() + 1);
  }

  /** The leader of an epoch, from epoch 1 on. */
  public int leader(long epoch) {
    return epoch < 1 ? 0 : numbers[(int) ((epoch - 1) % processes)];
  }

  /** The actives of an epoch, from epoch 1 on. */
  public ProcessSet actives(long epoch) {
    int pattern = patterns.get((int) ((epoch - 1) / processes % patterns.size()));
    int[] members = new int[Integer.bitCount(pattern)];
    int count = 0;
    for (int distance = 0; distance < processes; distance++) {
      if (((pattern >> distance) & 1) == 1) {
        members[count++] = numbers[(int) ((epoch - 1) % processes + distance) % processes];
      }
    }
    return ProcessSet.of(members);
  }

  /** The first later epoch with another set, whose actives all answer; else the next epoch. */
  public long next(long epoch, IntPredicate answers) {
    for (long later = epoch + 1; later < epoch + cycle(); later++) {
      if (actives(later).stream().allMatch(answers)) {
        return later;
      }
    }
    return epoch + 1;
  }
}
