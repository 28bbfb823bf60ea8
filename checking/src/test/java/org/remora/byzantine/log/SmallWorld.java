package org.remora.byzantine.log;

import static org.remora.byzantine.log.SmallHistories.continues;
import static org.remora.byzantine.log.SmallHistories.extended;
import static org.remora.byzantine.log.SmallHistories.isAbove;
import static org.remora.byzantine.log.SmallHistories.length;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntUnaryOperator;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.ProcessSet;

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
 *   <li>A memory may lie too, and a process may restart: see {@link SmallSetting}. The signatures
 *       and reports of its earlier run stay valid. That run has no writes under way.
 * </ul>
 */
final class SmallWorld {
  private static final int PROCESSES = 3;
  private static final int NONE = -1;

  /** The place of the signatures and reports that a process made before its restart. */
  private static final int EARLIER_RUN = PROCESSES + 1;

  /** The steps of a process in an epoch. */
  private static final int READS_MARKS = 0;

  private static final int READS_RING = 1;
  private static final int ARRIVED = 2;

  private final int liar;
  private final SmallSetting setting;
  private final int memories; // Only the correct ones.
  private final int epochs;
  private final int entries;
  private final ByzantineLogRules rules;
  private final int needed;
  private final ActiveSets sets = new ActiveSets(ProcessSet.all(PROCESSES), 1);

  /** By epoch, from 1, its two actives. */
  private final int[][] actives;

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
  private final int bound; // The new run signs above this epoch; NONE before the restart.

  private final Visited visited = new Visited();
  private final Deque<int[]> open = new ArrayDeque<>();
  private boolean violated;
  private int decidedMost;

  /**
   * Describes a world.
   *
   * @param entries how many entries a leader may append in an epoch
   */
  SmallWorld(SmallSetting setting, int epochs, int entries, ByzantineLogRules rules) {
    this.setting = setting;
    liar = setting.liar();
    memories = setting.memories() - setting.lying();
    this.epochs = epochs;
    this.entries = entries;
    this.rules = rules;
    needed = setting.needed(rules);
    actives = new int[epochs + 1][];
    for (int epoch = 1; epoch <= epochs; epoch++) {
      actives[epoch] = sets.actives(epoch).stream().toArray();
    }
    width = FIELDS + OF_EPOCH * epochs + OF_MEMORY * memories;
    decided = of(EARLIER_RUN, epochs + 1);
    bound = decided + 1;
  }

  /**
   * The result of an exploration.
   *
   * @param violated whether two histories were decided that contradict each other, or a read was
   *     stale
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
    int[] start = new int[bound + 1];
    // Only a restarted process can tell whether more than a quorum has reached epoch 1.
    Arrays.fill(start, 0, setting.restarted() > 0 ? needed : memories, 1);
    Arrays.fill(start, of(EARLIER_RUN, 1), decided, NONE);
    start[bound] = NONE;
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
    return new Result(violated, open.isEmpty(), visited.size(), decidedMost);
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
      if (p == setting.restarted() && state[bound] == NONE) {
        restart(state, p);
      }
      if (p != liar) {
        enter(state, p);
      }
      if (p != liar && state[at(p) + EPOCH] > 0) {
        violated |= setting.reads() && readIndex(state, p) < length(state[decided]);
        recall(state, p);
        arrive(state, p);
        sign(state, p);
        if (!rules.holds(Rule.AWAITS_MARKS)) {
          for (int history : certificates(state, state[at(p) + EPOCH])) {
            int[] next = state.clone();
            decide(next, history);
            add(next);
          }
        }
        for (int memory = 0; memory < memories; memory++) {
          if (state[memory] == state[at(p) + EPOCH]
              || rules.equals(BrokenRule.WRITE_IN_ANY_EPOCH.rules())) {
            writeMark(state, p, memory);
            writeRing(state, p, memory);
          }
        }
      }
    }
  }

  private int[] ascending(IntUnaryOperator ofMemory) {
    int[] values = new int[memories];
    Arrays.setAll(values, ofMemory);
    Arrays.sort(values);
    return values;
  }

  private void enter(int[] state, int p) {
    int reached = ascending(memory -> state[memory])[memories - (setting.lying() > 0 ? needed : 1)];
    for (int epoch = state[at(p) + EPOCH] + 1; epoch <= reached; epoch++) {
      int[] next = state.clone();
      Arrays.fill(next, at(p), at(p) + FIELDS, 0);
      next[at(p) + EPOCH] = epoch;
      add(next);
    }
  }

  private void restart(int[] state, int p) {
    int[] next = state.clone();
    System.arraycopy(state, of(p, 1), next, of(EARLIER_RUN, 1), OF_EPOCH * epochs);
    Arrays.fill(next, at(p), at(p) + FIELDS, 0);
    Arrays.fill(next, of(p, 1), of(p, epochs + 1), NONE);
    next[bound] = setting.bound(ascending(memory -> state[memory]), rules);
    add(next);
  }

  private boolean isNewRun(int[] state, int p) {
    return p == setting.restarted() && state[bound] != NONE;
  }

  private int processOf(int run) {
    return run == EARLIER_RUN ? setting.restarted() : run;
  }

  /** The lying memory shows a new run any proposal as its own mark, which completes a quorum. */
  private void recall(int[] state, int p) {
    if (!isNewRun(state, p) || covered(state, p) < 1) {
      return;
    }
    int epoch = state[at(p) + EPOCH];
    Set<Integer> valid = certificates(state, epoch);
    for (int history : valid) {
      for (int shown : tails(state, epoch, history)) {
        boolean believed = valid.contains(shown) || !rules.holds(Rule.VERIFIES_ITS_MARK);
        if (believed && length(shown) <= covered(state, p)) {
          int[] next = state.clone();
          decide(next, shown);
          add(next);
        }
      }
    }
  }

  /**
   * The lowest index that a read can find if it begins now; the largest int if it cannot succeed.
   * Registers only grow within an epoch, so later answers find no less. The liars show the epoch's
   * first certificate, and hide all else.
   */
  private int readIndex(int[] state, int p) {
    int epoch = state[at(p) + EPOCH];
    int leader = sets.leader(epoch);
    int signed = state[of(p, epoch) + 1];
    Set<Integer> valid = certificates(state, epoch);
    if (valid.isEmpty()) {
      return Integer.MAX_VALUE;
    }
    boolean usesRing = rules.holds(Rule.LOOKS_AT_THE_RING) && (p != leader || signed == NONE);
    int index = lowest(state, epoch, memory -> ring(leader, memory));
    index = usesRing || index == Integer.MAX_VALUE ? index : 0;
    if (signed != NONE) {
      return Math.max(
          index, p == leader || rules.holds(Rule.LOOKS_AT_ITS_SIGNATURES) ? length(signed) : 0);
    }
    for (int q = 1; q <= PROCESSES; q++) {
      int owner = q;
      index = Math.max(index, lowest(state, epoch, memory -> mark(owner, memory)));
    }
    return Math.max(index, length(valid.iterator().next()));
  }

  /** The lowest index of an epoch that a quorum shows in a register. Later epochs refuse. */
  private int lowest(int[] state, int epoch, IntUnaryOperator register) {
    IntUnaryOperator shown =
        memory -> {
          int at = register.applyAsInt(memory);
          int index = state[at] == epoch ? length(state[at + 1]) : 0;
          return state[memory] > epoch ? Integer.MAX_VALUE : index;
        };
    return ascending(shown)[needed - 1];
  }

  private void arrive(int[] state, int p) {
    int step = state[at(p) + STEP];
    int epoch = state[at(p) + EPOCH];
    if (step == ARRIVED) {
      return;
    }
    if (setting.lying() > 0 && Integer.bitCount(state[at(p) + READ]) == memories) {
      found(state, p); // The lying memory answers last, when it can show the most.
      return;
    }
    for (int memory = 0; memory < memories; memory++) {
      if ((state[memory] != epoch && !rules.equals(BrokenRule.READ_IN_ANY_EPOCH.rules()))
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
      if (Integer.bitCount(next[at(p) + READ]) < rules.answers(needed)) {
        add(next);
      } else if (setting.lying() > 0) {
        next[at(p) + READ] = (1 << memories) - 1;
        add(next);
      } else {
        found(next, p);
      }
    }
  }

  private void found(int[] state, int p) {
    if (state[at(p) + STEP] == READS_MARKS) {
      foundMarks(state, p);
    } else {
      foundRing(state, p);
    }
  }

  /** A process has read the marks of the others. A liar may show any certificate. */
  private void foundMarks(int[] state, int p) {
    int epoch = state[at(p) + EPOCH];
    foundMark(state, p, state[at(p) + FOUND_EPOCH], state[at(p) + FOUND]);
    for (int shown = 1; shown <= epoch && liar + setting.lying() > 0; shown++) {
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
    if (isNewRun(state, p)) {
      next[bound] = Math.min(next[bound], next[at(p) + EPOCH]);
    }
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
    if (sets.leader(shown) == liar || setting.lying() > 0) {
      for (int longer : tails(state, shown, state[at(p) + FOUND])) {
        int[] next = state.clone();
        next[at(p) + LONGEST] = longer;
        report(next, p);
      }
    }
  }

  /** The histories with one more entry for which the liars have the leader's signature. */
  private List<Integer> tails(int[] state, int epoch, int history) {
    List<Integer> tails = new ArrayList<>();
    int leader = sets.leader(epoch);
    for (int variant = 0; variant < 2; variant++) {
      int longer = extended(history, epoch, variant);
      if (leader == liar || hasSigned(state, leader, epoch, longer)) {
        tails.add(longer);
      }
    }
    return tails;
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
    int enough = rules.signers(2);
    for (int p = 1; p <= EARLIER_RUN; p++) {
      int last = state[of(p, epoch) + 1];
      if (last == NONE) {
        continue;
      }
      for (int history = last; ; history >>= 4) {
        int signers = 0;
        for (int q : actives[epoch]) {
          signers += q == liar || hasSigned(state, q, epoch, history) ? 1 : 0;
        }
        if (signers >= enough) {
          all.add(history);
        }
        if (history == state[of(p, epoch)]) {
          break;
        }
      }
    }
    if (enough == 1 && isActive(liar, epoch)) {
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
    return (first != NONE
            && continues(history, first)
            && continues(state[of(p, epoch) + 1], history))
        || (p == setting.restarted() && hasSigned(state, EARLIER_RUN, epoch, history));
  }

  private void sign(int[] state, int p) {
    int epoch = state[at(p) + EPOCH];
    if (state[at(p) + STEP] != ARRIVED
        || !isActive(p, epoch)
        || (isNewRun(state, p) && epoch <= state[bound])) {
      return;
    }
    int leader = sets.leader(epoch);
    int own = of(p, epoch);
    int last = state[own + 1];
    if (state[own] == NONE) {
      Set<Integer> beginnings = new TreeSet<>();
      if (p == leader || leader == liar) {
        beginnings = beginnings(state, epoch);
      } else {
        for (int run = 1; run <= EARLIER_RUN; run++) {
          if (processOf(run) == leader && state[of(run, epoch)] != NONE) {
            beginnings.add(state[of(run, epoch)]);
          }
        }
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
          (covered >= 0 || !rules.holds(Rule.MARKS_FIRST))
              && (covered >= length(last) || !rules.holds(Rule.KEEPS_UNCOVERED));
      if (may && length(last) - length(state[own]) < entries) {
        extend(state, p, extended(last, epoch, isNewRun(state, p) ? 1 : 0));
      }
    } else if (length(last) - length(state[own]) < entries) {
      tails(state, epoch, last).forEach(longer -> extend(state, p, longer));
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
    for (int p = 1; p <= EARLIER_RUN; p++) {
      int input = of(p, epoch) + 2;
      if (p != liar && state[input] != NONE) {
        reports.add(new Report(processOf(p), state[input], state[input + 1], state[input + 2]));
      }
    }
    if (liar > 0) {
      reports.add(new Report(liar, 0, 0, 0));
      for (int shown = 1; shown < epoch; shown++) {
        for (int history : certificates(state, shown)) {
          reports.add(new Report(liar, shown, history, history));
          for (int longer : tails(state, shown, history)) {
            reports.add(new Report(liar, shown, history, longer));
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
          !rules.holds(Rule.PREFERS_HIGHER_EPOCHS)
              || (rules.holds(Rule.ADOPTS_THE_TAIL)
                  && each.epoch == highest.epoch
                  && continues(each.longest, highest.certified));
      if (counts && length(each.longest) > length(longest)) {
        longest = each.longest;
      }
    }
    return longest;
  }

  /** The index up to which a process's marks cover its epoch at a quorum; −1 if there is none. */
  private int covered(int[] state, int p) {
    int epoch = state[at(p) + EPOCH];
    int[] lengths = ascending(m -> state[mark(p, m)] == epoch ? length(state[mark(p, m) + 1]) : -1);
    return lengths[memories - needed];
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
    boolean marked = state[mark(p, memory)] == epoch || !rules.holds(Rule.MARKS_FIRST);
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
              !rules.holds(Rule.COUNTS_MARKS_APART)
                  && next[mark] == epoch
                  && length(next[mark + 1]) >= length(entry);
          boolean held = next[ring(p, each)] == epoch && next[ring(p, each) + 1] == entry;
          holders += held || covered ? 1 : 0;
        }
        if (holders >= needed) {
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
}
