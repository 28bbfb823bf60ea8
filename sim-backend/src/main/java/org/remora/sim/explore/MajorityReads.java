package org.remora.sim.explore;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;

/**
 * Reduces the work of the explorer (the model checker) when a process reads from a majority of the
 * memories. The explorer tries each possible result of the read, instead of each order of the
 * answers. This is valid only for programs that obey the rules of {@link Explorer#readsMajorities}.
 *
 * <p>A <em>majority read</em> sends one request to each of several memories, all for the same range
 * of registers. The code calls these requests the <em>parts</em> of the read.
 *
 * <p>The explorer restricts the order of answers in three ways. None of them loses an outcome:
 *
 * <ul>
 *   <li>The answers arrive together, just before the process continues. Until it has enough
 *       answers, the process merely stores them, and they influence nothing. So they can be
 *       postponed past all unrelated answers, messages and timer expiries.
 *   <li>If the process waits for several majority reads, the explorer handles one read after the
 *       other, in a fixed order. The order makes no difference, because the rules let the process
 *       continue only when it has enough answers to all of these reads.
 *   <li>If several memories have the same possible answers, the explorer tries each combination in
 *       one order only. This is enough because the rules forbid the program to depend on which
 *       memory gave which answer. A memory can have several possible answers, for example when a
 *       Byzantine process chooses the values. For two memories that can each answer x or y, the
 *       explorer tries (x, x), (x, y) and (y, y), but not (y, x).
 * </ul>
 *
 * <p>As a result, the explorer needs only the possible states of the process after the whole read,
 * and not those between two answers. These final states are computed once for each starting state
 * and each combination of possible answers.
 */
final class MajorityReads {
  private final World world;
  private final ProcessAutomaton automaton;
  private final List<Arrivals.Offer> there;

  /** By read: the offers that are its parts. */
  private final List<List<Integer>> reads;

  MajorityReads(World world, ProcessAutomaton automaton, List<Arrivals.Offer> there) {
    this.world = world;
    this.automaton = automaton;
    this.there = there;
    Map<MemoryOperation, List<Integer>> byRange = new LinkedHashMap<>();
    for (int i = 0; i < there.size(); i++) {
      MemoryOperation range = range(there.get(i));
      if (range != null) {
        byRange.computeIfAbsent(range, r -> new ArrayList<>()).add(i);
      }
    }
    reads = new ArrayList<>(byRange.values());
    // Reads with many possible results come last, because everything after a read is computed
    // for each of its results.
    reads.sort(Comparator.comparingInt(parts -> there.get(parts.get(0)).choices()));
  }

  /**
   * A possible result of a read. Either the process continues with its last answer, or all parts
   * have been answered or spent silently, and a later read may make the process continue.
   *
   * @param taken the parts that were answered, as indexes into the list of parts, in order
   * @param choices for each of these, which of its possible answers it gave
   * @param spent the parts that were spent before the last answer, or with it if that was silent
   * @param needs the signatures that the adversary needs for it
   * @param step the last step; all earlier ones were silent
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Outcome(
      int[] taken, int[] choices, int[] spent, Set<String> needs, ProcessAutomaton.Step step) {
    private boolean has(int part) {
      return IntArrays.contains(taken, part) || IntArrays.contains(spent, part);
    }
  }

  /** The range of a part of a majority read; null if the offer is no such part. */
  private static @Nullable MemoryOperation range(Arrivals.Offer offer) {
    MemoryOperation operation = null;
    if (offer.moving() instanceof InFlight.Request request) {
      operation = request.operation();
    } else if (offer.moving() instanceof InFlight.Answer answer) {
      operation = answer.operation();
    }
    return operation instanceof MemoryOperation.Read read && read.range() ? read : null;
  }

  boolean isPart(int offer) {
    return range(there.get(offer)) != null;
  }

  /** The number of majority reads. */
  int count() {
    return reads.size();
  }

  /** The offer for a part of a read. */
  int offer(int read, int part) {
    return reads.get(read).get(part);
  }

  /** The possible results of a read at a node. */
  List<Outcome> outcomes(ProcessAutomaton.Node node, int read) {
    List<Integer> parts = reads.get(read);
    int[] row = new int[2 * parts.size()];
    for (int i = 0; i < parts.size(); i++) {
      row[2 * i] = there.get(parts.get(i)).number();
      row[2 * i + 1] = there.get(parts.get(i)).answers();
    }
    List<Outcome> known = node.reads.find(row, row.length);
    if (known == null) {
      Computation computation = new Computation(parts);
      computation.answer(
          new Outcome(
              new int[0],
              new int[0],
              new int[0],
              Collections.emptySet(),
              new ProcessAutomaton.Step(node, new int[0], new int[0], -1, true, null)));
      known = List.copyOf(computation.found);
      node.reads.put(row, known);
    }
    return known;
  }

  /** The cost of a result: the signatures that the adversary needs, and the number of events. */
  private record Cost(Set<String> needs, int events) {
    boolean isNoMoreThan(Cost other) {
      return events <= other.events && other.needs.containsAll(needs);
    }
  }

  private final class Computation {
    private final List<Integer> parts;

    /** By part: whether it has the same possible answers as the part before it. */
    private final boolean[] alike;

    /** By result: the costs of the paths that lead to it. */
    private final Map<List<Object>, List<Cost>> met = new HashMap<>();

    final List<Outcome> found = new ArrayList<>();

    Computation(List<Integer> parts) {
      this.parts = parts;
      alike = new boolean[parts.size()];
      for (int i = 1; i < alike.length; i++) {
        alike[i] = answers(i - 1).equals(answers(i));
      }
    }

    /** The possible answers of a part, each with the signatures that the adversary needs for it. */
    private List<Object> answers(int part) {
      Arrivals.Offer offer = there.get(parts.get(part));
      List<Object> answers = new ArrayList<>();
      for (int choice = 0; choice < offer.choices(); choice++) {
        answers.add(((InFlight.Answer) world.inFlight.get(offer.arriving(choice))).result());
        answers.add(offer.needs(choice));
      }
      return answers;
    }

    /** Extends a sequence of answers by one more part, in all ways. */
    void answer(Outcome so) {
      for (int part = 0; part < parts.size(); part++) {
        if (!so.has(part) && (!alike[part] || so.has(part - 1))) {
          Arrivals.Offer offer = there.get(parts.get(part));
          for (int choice = leastChoice(so, part); choice < offer.choices(); choice++) {
            take(so, part, choice);
          }
        }
      }
    }

    /** The first choice to try: that of the part before if the two are alike, otherwise 0. */
    private int leastChoice(Outcome so, int part) {
      for (int i = 0; alike[part] && i < so.taken.length; i++) {
        if (so.taken[i] == part - 1) {
          return so.choices[i];
        }
      }
      return 0;
    }

    private void take(Outcome so, int part, int choice) {
      Arrivals.Offer offer = there.get(parts.get(part));
      ProcessAutomaton.Step step = automaton.step(so.step.next(), offer.arriving(choice));
      int[] taken = IntArrays.append(so.taken, part);
      int[] spent = so.spent;
      for (int i = 0; step.isSilent() && i < parts.size(); i++) {
        if (i != part
            && !so.has(i)
            && world.isSpent(there.get(parts.get(i)).number(), step.spent())) {
          spent = IntArrays.append(spent, i);
        }
      }
      Set<String> needs = new TreeSet<>(so.needs);
      needs.addAll(offer.needs(choice));
      Outcome next = new Outcome(taken, IntArrays.append(so.choices, choice), spent, needs, step);
      if (isNew(next)) {
        if (!step.isSilent() || taken.length + spent.length == parts.size()) {
          found.add(next);
        } else {
          answer(next);
        }
      }
    }

    /** Whether no path of equal or lower cost has led to the same result before. */
    private boolean isNew(Outcome next) {
      Set<Integer> gone = new HashSet<>();
      for (int part = 0; part < parts.size(); part++) {
        if (next.has(part)) {
          gone.add(part);
        }
      }
      ProcessAutomaton.Step step = next.step;
      List<Object> key = new ArrayList<>();
      key.add(gone);
      key.add(step.next().id);
      for (int emitted : step.emitted()) {
        key.add(emitted);
      }
      key.add(step.decidedAfter() >= 0);
      key.add(step.failure() == null ? "" : step.failure());
      if (step.isSilent() && gone.size() < parts.size()) {
        // The last answer determines which parts may answer next.
        key.add(next.taken[next.taken.length - 1]);
        key.add(next.choices[next.choices.length - 1]);
      }
      List<Cost> others = met.computeIfAbsent(key, k -> new ArrayList<>());
      Cost cost = new Cost(next.needs, events(next));
      if (others.stream().anyMatch(other -> other.isNoMoreThan(cost))) {
        return false;
      }
      others.add(cost);
      return true;
    }

    private int events(Outcome so) {
      int events = 0;
      for (int i = 0; i < so.taken.length; i++) {
        events += there.get(parts.get(so.taken[i])).events(so.choices[i]);
      }
      return events;
    }
  }
}
