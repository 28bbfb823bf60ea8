package org.remora.byzantine.log;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;

/**
 * A model of the log's protocol, small enough to try every execution: 3 processes, of which one may
 * lie, a ring of one entry, and few memories, epochs and entries. The model has no code in common
 * with the log, except its {@link ByzantineLogRules} and {@link ActiveSets}.
 *
 * <ul>
 *   <li>A memory may move to the next epoch at any time, because one correct process may wish for
 *       it at any time.
 *   <li>Messages are never lost, and arrive at any time or never.
 *   <li>The liar signs everything, and shows every certificate that the signatures of the correct
 *       processes allow. So it needs no state.
 *   <li>A write takes effect at one moment, and counts as acknowledged from then on. A process that
 *       has left an epoch has no writes of it under way. Such a write could as well have taken
 *       effect before the process left: the memory concerned was still in the old epoch, and
 *       processes in that epoch ignore everything from later ones.
 * </ul>
 */
final class SmallWorld {
  private static final int PROCESSES = 3;
  private static final int NONE = -1;

  /** The steps of a process in an epoch. */
  private static final int READS_MARKS = 0;

  private static final int READS_RING = 1;
  private static final int ARRIVED = 2;

  private final int liar;
  private final int memories;
  private final int epochs;
  private final int entries;
  private final ByzantineLogRules rules;
  private final int majority;
  private final ActiveSets sets = new ActiveSets(PROCESSES, 1);

  /** By epoch, from 1, its two actives. */
  private final int[][] actives;

  // A history is a number: its entries in base 16. An entry is twice its epoch, plus 1 for the
  // second entry that a lying leader signs at the same place.

  // Offsets in a state. Each process has these fields, followed by others for each epoch and
  // memory.
  private static final int EPOCH = 0;
  private static final int STEP = 1;
  private static final int READ = 2; // The memories that were read, one bit each.
  private static final int FOUND_EPOCH = 3; // The highest certificate that was found: its epoch …
  private static final int FOUND = 4; // … and its history.
  private static final int LONGEST = 5; // The longest run after it.
  private static final int FIELDS = 6;
  private static final int OF_EPOCH = 5; // First and last signed history, input (epoch, C, X).
  private static final int OF_MEMORY = 4; // Mark and ring: epoch and history each.

  private final int width;
  private final int decided;

  private final Visited visited = new Visited();
  private final Deque<int[]> open = new ArrayDeque<>();
  private boolean violated;
  private int decidedMost;

  /**
   * Describes a world.
   *
   * @param liar the lying process; 0 for none
   * @param entries how many entries a leader may append in an epoch
   */
  SmallWorld(int liar, int memories, int epochs, int entries, ByzantineLogRules rules) {
    this.liar = liar;
    this.memories = memories;
    this.epochs = epochs;
    this.entries = entries;
    this.rules = rules;
    majority = memories / 2 + 1;
    actives = new int[epochs + 1][];
    for (int epoch = 1; epoch <= epochs; epoch++) {
      actives[epoch] = sets.actives(epoch).stream().toArray();
    }
    width = FIELDS + OF_EPOCH * epochs + OF_MEMORY * memories;
    decided = memories + PROCESSES * width;
  }

  /**
   * The result of an exploration.
   *
   * @param violated whether two histories were decided that contradict each other
   * @param exhausted whether every execution was tried, of any length
   * @param decided the most entries that were decided in an execution
   */
  record Result(boolean violated, boolean exhausted, long states, int decided) {}

  /**
   * Tries all executions of at most {@code depth} steps, shortest first. Stops at the first
   * disagreement. A step is one action of a correct process, such as a signature or an operation at
   * one memory, or the move of one memory to the next epoch.
   */
  Result explore(int depth) {
    int[] start = new int[decided + 1];
    Arrays.fill(start, 0, memories, 1);
    for (int p = 1; p <= PROCESSES; p++) {
      for (int epoch = 1; epoch <= epochs; epoch++) {
        Arrays.fill(start, of(p, epoch), of(p, epoch) + OF_EPOCH, NONE);
      }
      if (p != liar) {
        // Nothing was written before epoch 1, so all processes find the same.
        start[at(p) + EPOCH] = 1;
        start[at(p) + STEP] = ARRIVED;
        Arrays.fill(start, of(p, 1) + 2, of(p, 1) + OF_EPOCH, 0);
      }
    }
    add(start);
    for (int steps = 0; steps < depth && !open.isEmpty() && !violated; steps++) {
      for (int left = open.size(); left > 0 && !violated; left--) {
        next(open.pollFirst());
      }
    }
    return new Result(violated, open.isEmpty(), visited.size, decidedMost);
  }

  private boolean isActive(int process, int epoch) {
    return actives[epoch][0] == process || actives[epoch][1] == process;
  }

  private int at(int process) {
    return memories + (process - 1) * width;
  }

  private int of(int process, int epoch) {
    return at(process) + FIELDS + OF_EPOCH * (epoch - 1);
  }

  private int mark(int process, int memory) {
    return at(process) + FIELDS + OF_EPOCH * epochs + OF_MEMORY * memory;
  }

  private int ring(int process, int memory) {
    return mark(process, memory) + 2;
  }

  private static int length(int history) {
    return (35 - Integer.numberOfLeadingZeros(history)) / 4;
  }

  private static int extended(int history, int epoch, int variant) {
    return (history << 4) | (2 * epoch + variant);
  }

  private static boolean continues(int history, int other) {
    int more = length(history) - length(other);
    return more >= 0 && history >> (4 * more) == other;
  }

  private static boolean isAbove(int epoch, int history, int otherEpoch, int other) {
    return epoch > otherEpoch || (epoch == otherEpoch && length(history) > length(other));
  }

  /** Adds a state, with the memories in a canonical order: they are interchangeable. */
  private void add(int[] state) {
    int[] ordered = state;
    if (memories > 1) {
      Integer[] order = new Integer[memories];
      Arrays.setAll(order, i -> i);
      Arrays.sort(order, (one, other) -> compare(state, one, other));
      ordered = state.clone();
      for (int to = 0; to < memories; to++) {
        int from = order[to];
        ordered[to] = state[from];
        for (int p = 1; p <= PROCESSES; p++) {
          System.arraycopy(state, mark(p, from), ordered, mark(p, to), OF_MEMORY);
          int read = at(p) + READ;
          int others = ordered[read] & ~(1 << to);
          ordered[read] = others | (isRead(state, p, from) << to);
        }
      }
    }
    if (visited.add(ordered)) {
      open.addLast(ordered);
    }
  }

  private int compare(int[] state, int one, int other) {
    int result = Integer.compare(state[one], state[other]);
    for (int p = 1; p <= PROCESSES && result == 0; p++) {
      result = Integer.compare(isRead(state, p, one), isRead(state, p, other));
      for (int i = 0; i < OF_MEMORY && result == 0; i++) {
        result = Integer.compare(state[mark(p, one) + i], state[mark(p, other) + i]);
      }
    }
    return result;
  }

  /** 1 if a process has read a memory in its current step, else 0. */
  private int isRead(int[] state, int p, int memory) {
    return (state[at(p) + READ] >> memory) & 1;
  }

  private void next(int[] state) {
    for (int memory = 0; memory < memories; memory++) {
      if (state[memory] < epochs) {
        int[] next = state.clone();
        next[memory]++;
        add(next);
      }
    }
    for (int p = 1; p <= PROCESSES; p++) {
      if (p != liar) {
        enter(state, p);
        arrive(state, p);
        sign(state, p);
        if (!rules.awaitsMarks()) {
          for (int history : certificates(state, state[at(p) + EPOCH])) {
            int[] next = state.clone();
            decide(next, history);
            add(next);
          }
        }
        for (int memory = 0; memory < memories; memory++) {
          if (state[memory] == state[at(p) + EPOCH]
              || rules == BrokenRule.WRITE_IN_ANY_EPOCH.rules()) {
            writeMark(state, p, memory);
            writeRing(state, p, memory);
          }
        }
      }
    }
  }

  private void enter(int[] state, int p) {
    for (int memory = 0; memory < memories; memory++) {
      if (state[memory] > state[at(p) + EPOCH]) {
        int[] next = state.clone();
        Arrays.fill(next, at(p), at(p) + FIELDS, 0);
        next[at(p) + EPOCH] = state[memory];
        add(next);
      }
    }
  }

  private void arrive(int[] state, int p) {
    int step = state[at(p) + STEP];
    int epoch = state[at(p) + EPOCH];
    if (step == ARRIVED) {
      return;
    }
    for (int memory = 0; memory < memories; memory++) {
      if ((state[memory] != epoch && rules != BrokenRule.READ_IN_ANY_EPOCH.rules())
          || isRead(state, p, memory) == 1) {
        continue;
      }
      int[] next = state.clone();
      next[at(p) + READ] |= 1 << memory;
      if (step == READS_MARKS) {
        for (int q = 1; q <= PROCESSES; q++) {
          int mark = mark(q, memory);
          if (isAbove(
              state[mark], state[mark + 1], next[at(p) + FOUND_EPOCH], next[at(p) + FOUND])) {
            next[at(p) + FOUND_EPOCH] = state[mark];
            next[at(p) + FOUND] = state[mark + 1];
          }
        }
      } else {
        int ring = ring(sets.leader(state[at(p) + FOUND_EPOCH]), memory);
        boolean follows =
            state[ring] == state[at(p) + FOUND_EPOCH]
                && state[ring + 1] >> 4 == state[at(p) + FOUND];
        if (follows && state[ring + 1] != 0) {
          next[at(p) + LONGEST] = state[ring + 1];
        }
      }
      if (Integer.bitCount(next[at(p) + READ]) < rules.answers(majority)) {
        add(next);
      } else if (step == READS_MARKS) {
        foundMarks(next, p);
      } else {
        foundRing(next, p);
      }
    }
  }

  /** A process has read the marks of the others. The liar's may show any certificate. */
  private void foundMarks(int[] state, int p) {
    int epoch = state[at(p) + EPOCH];
    foundMark(state, p, state[at(p) + FOUND_EPOCH], state[at(p) + FOUND]);
    for (int shown = 1; shown <= epoch && liar > 0; shown++) {
      for (int history : certificates(state, shown)) {
        if (isAbove(shown, history, state[at(p) + FOUND_EPOCH], state[at(p) + FOUND])) {
          foundMark(state, p, shown, history);
        }
      }
    }
  }

  private void foundMark(int[] state, int p, int shown, int history) {
    int[] next = state.clone();
    next[at(p) + READ] = 0;
    next[at(p) + FOUND_EPOCH] = shown;
    next[at(p) + FOUND] = history;
    next[at(p) + LONGEST] = history;
    next[at(p) + STEP] = READS_RING;
    if (shown == 0) {
      report(next, p);
    } else if (shown == next[at(p) + EPOCH]) {
      arrived(next, p);
    } else {
      add(next);
    }
  }

  private void foundRing(int[] state, int p) {
    report(state.clone(), p);
    int shown = state[at(p) + FOUND_EPOCH];
    if (sets.leader(shown) == liar) {
      for (int variant = 0; variant < 2; variant++) {
        int[] next = state.clone();
        next[at(p) + LONGEST] = extended(next[at(p) + FOUND], shown, variant);
        report(next, p);
      }
    }
  }

  private void report(int[] next, int p) {
    System.arraycopy(next, at(p) + FOUND_EPOCH, next, of(p, next[at(p) + EPOCH]) + 2, 3);
    arrived(next, p);
  }

  private void arrived(int[] next, int p) {
    Arrays.fill(next, at(p) + READ, at(p) + FIELDS, 0);
    next[at(p) + STEP] = ARRIVED;
    add(next);
  }

  /** The histories that all correct actives of an epoch have signed in it. */
  private Set<Integer> certificates(int[] state, int epoch) {
    Set<Integer> all = new TreeSet<>();
    int needed = rules.signers(2);
    for (int p : actives[epoch]) {
      int last = p == liar ? NONE : state[of(p, epoch) + 1];
      for (int history = last; last != NONE; history >>= 4) {
        int signers = 0;
        for (int q : actives[epoch]) {
          signers += q == liar || hasSigned(state, q, epoch, history) ? 1 : 0;
        }
        if (signers >= needed) {
          all.add(history);
        }
        if (history == state[of(p, epoch)]) {
          break;
        }
      }
    }
    if (needed == 1 && isActive(liar, epoch)) {
      // The liar's signature is enough, whatever it signs.
      for (int beginning : beginnings(state, epoch)) {
        all.add(beginning);
        all.add(extended(beginning, epoch, 0));
        all.add(extended(beginning, epoch, 1));
      }
    }
    return all;
  }

  private boolean hasSigned(int[] state, int p, int epoch, int history) {
    int first = state[of(p, epoch)];
    return first != NONE
        && continues(history, first)
        && continues(state[of(p, epoch) + 1], history);
  }

  private void sign(int[] state, int p) {
    int epoch = state[at(p) + EPOCH];
    if (state[at(p) + STEP] != ARRIVED || !isActive(p, epoch)) {
      return;
    }
    int leader = sets.leader(epoch);
    int own = of(p, epoch);
    int last = state[own + 1];
    if (state[own] == NONE) {
      Set<Integer> beginnings = new TreeSet<>();
      if (p == leader || leader == liar) {
        beginnings = beginnings(state, epoch);
      } else if (state[of(leader, epoch)] != NONE) {
        beginnings.add(state[of(leader, epoch)]);
      }
      for (int beginning : beginnings) {
        int[] next = state.clone();
        next[own] = beginning;
        next[own + 1] = beginning;
        add(next);
      }
    } else if (p == leader) {
      int covered = covered(state, p);
      boolean may =
          (covered >= 0 || !rules.marksFirst())
              && (covered >= length(last) || !rules.keepsUncovered());
      if (may && length(last) - length(state[own]) < entries) {
        extend(state, p, extended(last, epoch, 0));
      }
    } else if (leader != liar) {
      int proposed = state[of(leader, epoch) + 1];
      int more = length(proposed) - length(last);
      if (more > 0) {
        extend(state, p, proposed >> (4 * (more - 1)));
      }
    } else if (length(last) - length(state[own]) < entries) {
      extend(state, p, extended(last, epoch, 0));
      extend(state, p, extended(last, epoch, 1));
    }
  }

  private void extend(int[] state, int p, int history) {
    int[] next = state.clone();
    next[of(p, state[at(p) + EPOCH]) + 1] = history;
    add(next);
  }

  /** A report to the leader: certificate and longest run. */
  private record Report(int process, int epoch, int certified, int longest) {}

  /** The histories with which an epoch can begin. */
  private Set<Integer> beginnings(int[] state, int epoch) {
    List<Report> reports = new ArrayList<>();
    for (int p = 1; p <= PROCESSES; p++) {
      int input = of(p, epoch) + 2;
      if (p != liar && state[input] != NONE) {
        reports.add(new Report(p, state[input], state[input + 1], state[input + 2]));
      }
    }
    if (liar > 0) {
      reports.add(new Report(liar, 0, 0, 0));
      for (int shown = 1; shown < epoch; shown++) {
        for (int history : certificates(state, shown)) {
          reports.add(new Report(liar, shown, history, history));
          int leader = sets.leader(shown);
          for (int variant = 0; variant < 2; variant++) {
            int longer = extended(history, shown, variant);
            if (leader == liar || hasSigned(state, leader, shown, longer)) {
              reports.add(new Report(liar, shown, history, longer));
            }
          }
        }
      }
    }
    Set<Integer> found = new TreeSet<>();
    for (Report one : reports) {
      if (rules.reports(1) == 1) {
        found.add(beginning(one, one));
      }
      for (Report other : reports) {
        if (one.process < other.process) {
          found.add(beginning(one, other));
        }
      }
    }
    return found;
  }

  private int beginning(Report one, Report other) {
    boolean first = isAbove(one.epoch, one.certified, other.epoch, other.certified);
    Report highest = first ? one : other;
    int longest = highest.certified;
    for (Report each : List.of(one, other)) {
      boolean counts =
          !rules.prefersHigherEpochs()
              || (rules.adoptsTheTail()
                  && each.epoch == highest.epoch
                  && continues(each.longest, highest.certified));
      if (counts && length(each.longest) > length(longest)) {
        longest = each.longest;
      }
    }
    return longest;
  }

  /** The index up to which a process's marks cover its epoch at a majority; −1 if there is none. */
  private int covered(int[] state, int p) {
    int[] lengths = new int[memories];
    for (int memory = 0; memory < memories; memory++) {
      int mark = mark(p, memory);
      lengths[memory] = state[mark] == state[at(p) + EPOCH] ? length(state[mark + 1]) : -1;
    }
    Arrays.sort(lengths);
    return lengths[memories - majority];
  }

  private void writeMark(int[] state, int p, int memory) {
    int epoch = state[at(p) + EPOCH];
    int mark = mark(p, memory);
    for (int history : certificates(state, epoch)) {
      if (isAbove(epoch, history, state[mark], state[mark + 1])) {
        int[] next = state.clone();
        next[mark] = epoch;
        next[mark + 1] = history;
        int covered = covered(next, p);
        if (covered >= 0) {
          decide(next, history >> (4 * Math.max(0, length(history) - covered)));
        }
        add(next);
      }
    }
  }

  private void writeRing(int[] state, int p, int memory) {
    int epoch = state[at(p) + EPOCH];
    int first = state[of(p, epoch)];
    boolean marked = state[mark(p, memory)] == epoch || !rules.marksFirst();
    if (sets.leader(epoch) != p || first == NONE || !marked) {
      return;
    }
    int ring = ring(p, memory);
    for (int entry = state[of(p, epoch) + 1]; entry != first; entry >>= 4) {
      if (isAbove(epoch, entry, state[ring], state[ring + 1])) {
        int[] next = state.clone();
        next[ring] = epoch;
        next[ring + 1] = entry;
        int holders = 0;
        for (int each = 0; each < memories; each++) {
          int mark = mark(p, each);
          boolean covered =
              !rules.countsMarksApart()
                  && next[mark] == epoch
                  && length(next[mark + 1]) >= length(entry);
          boolean held = next[ring(p, each)] == epoch && next[ring(p, each) + 1] == entry;
          holders += held || covered ? 1 : 0;
        }
        if (holders >= majority) {
          decide(next, entry);
        }
        add(next);
      }
    }
  }

  private void decide(int[] next, int history) {
    if (continues(history, next[decided])) {
      next[decided] = history;
      decidedMost = Math.max(decidedMost, length(history));
    } else if (!continues(next[decided], history)) {
      violated = true;
    }
  }

  /** The states that were seen, as 64-bit fingerprints. */
  private static final class Visited {
    private long[] table = new long[1 << 16];
    private long size;

    boolean add(int[] state) {
      long print = 0x9E3779B97F4A7C15L;
      for (int field : state) {
        print = (print ^ field) * 0xBF58476D1CE4E5B9L;
        print ^= print >>> 29;
      }
      if (!put(table, print == 0 ? 1 : print)) {
        return false;
      }
      if (++size * 2 > table.length) {
        long[] larger = new long[2 * table.length];
        for (long each : table) {
          if (each != 0) {
            put(larger, each);
          }
        }
        table = larger;
      }
      return true;
    }

    private static boolean put(long[] table, long print) {
      int place = (int) (print >>> 20) & (table.length - 1);
      while (table[place] != 0) {
        if (table[place] == print) {
          return false;
        }
        place = (place + 1) & (table.length - 1);
      }
      table[place] = print;
      return true;
    }
  }
}
