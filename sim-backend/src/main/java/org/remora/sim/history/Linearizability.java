package org.remora.sim.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides whether a history is linearizable [Herlihy, Wing 1990]: whether each operation could have
 * taken effect at one moment between its call and its answer.
 *
 * <p>This is the search of [Wing, Gong 1993] with the memoization of [Lowe 2017]. It builds a
 * sequential order, one operation at a time. An operation may come next only if it was called
 * before the earliest answer to the remaining operations. The search backtracks if it has already
 * reached the same state with the same set of ordered operations. A history is linearizable if and
 * only if the operations on each single object are linearizable, so each object is checked by
 * itself.
 *
 * <p>The result is exact. The time is exponential in the number of concurrent operations, not in
 * the length of the history.
 */
public final class Linearizability {
  private Linearizability() {}

  /**
   * Checks a history of objects that all follow {@code specification}.
   *
   * @return empty if the history is linearizable; otherwise the shortest part of it, on one object,
   *     that is not
   */
  public static <S, I, O> Optional<Window<S, I, O>> check(
      Specification<S, I, O> specification, List<Operation<I, O>> history) {
    TreeMap<String, List<Operation<I, O>>> objects = new TreeMap<>();
    for (Operation<I, O> operation : history) {
      objects.computeIfAbsent(operation.object(), o -> new ArrayList<>()).add(operation);
    }
    for (List<Operation<I, O>> ofObject : objects.values()) {
      ofObject.sort(Comparator.comparingLong(Operation::called));
      if (!new Search<>(specification, ofObject).succeeds()) {
        return Optional.of(window(specification, ofObject));
      }
    }
    return Optional.empty();
  }

  /**
   * A part of a history that is not linearizable. It begins at the last moment without an operation
   * in flight, and ends at the first answer that no order of the operations explains.
   *
   * @param object the object
   * @param states the possible states of the object at the beginning
   * @param operations the operations called since then, in the order of their calls; those still in
   *     flight at the end count as never answered
   * @param <S> states
   * @param <I> inputs
   * @param <O> outputs
   */
  public record Window<S, I, O>(String object, List<S> states, List<Operation<I, O>> operations) {
    /** Copies the lists. */
    public Window {
      states = List.copyOf(states);
      operations = List.copyOf(operations);
    }
  }

  private static <S, I, O> Window<S, I, O> window(
      Specification<S, I, O> specification, List<Operation<I, O>> history) {
    // Every prefix of a linearizable history is linearizable, so binary search finds the first
    // answer at which the history fails.
    long[] answers =
        history.stream()
            .filter(Operation::isComplete)
            .mapToLong(Operation::returned)
            .sorted()
            .toArray();
    int low = 0;
    int high = answers.length - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (new Search<>(specification, until(history, answers[middle])).succeeds()) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    List<Operation<I, O>> failing = until(history, answers[low]);
    int begin = 0;
    long answered = Long.MIN_VALUE;
    for (int i = 0; i < failing.size(); i++) {
      if (failing.get(i).called() > answered) {
        begin = i;
      }
      answered = Math.max(answered, failing.get(i).returned());
    }
    List<S> states = new Search<>(specification, failing.subList(0, begin)).statesAfterAll();
    return new Window<>(history.get(0).object(), states, failing.subList(begin, failing.size()));
  }

  /** The history up to a time. */
  private static <I, O> List<Operation<I, O>> until(List<Operation<I, O>> history, long time) {
    List<Operation<I, O>> prefix = new ArrayList<>();
    for (Operation<I, O> o : history) {
      if (o.called() < time) {
        long returned = o.returned() <= time ? o.returned() : Operation.NEVER;
        prefix.add(
            new Operation<>(o.process(), o.object(), o.input(), o.output(), o.called(), returned));
      }
    }
    return prefix;
  }

  /** The search over the history of one object. */
  private static final class Search<S, I, O> {
    private final Specification<S, I, O> specification;
    private final List<Operation<I, O>> history;
    private final Set<Configuration<S>> tried = new HashSet<>();

    Search(Specification<S, I, O> specification, List<Operation<I, O>> history) {
      this.specification = specification;
      this.history = history;
    }

    /** The operations that have taken effect, and the state after them. */
    private record Configuration<S>(BitSet done, S state) {}

    boolean succeeds() {
      return !run(true).isEmpty();
    }

    /** The possible states of the object after every operation has taken effect. */
    List<S> statesAfterAll() {
      return run(false);
    }

    /** The possible states after the last answer; only one of them if {@code oneIsEnough}. */
    private List<S> run(boolean oneIsEnough) {
      List<S> states = new ArrayList<>();
      Deque<Configuration<S>> left = new ArrayDeque<>();
      left.push(new Configuration<>(new BitSet(), specification.initial()));
      while (!left.isEmpty()) {
        Configuration<S> at = left.pop();
        long deadline = deadline(at.done);
        if (deadline == Operation.NEVER) {
          states.add(at.state);
          if (oneIsEnough) {
            return states;
          }
        }
        // An operation that was called after another's answer comes after that operation.
        for (int i = at.done.nextClearBit(0);
            i < history.size() && history.get(i).called() < deadline;
            i = at.done.nextClearBit(i + 1)) {
          Operation<I, O> operation = history.get(i);
          Specification.Outcome<S, O> outcome = specification.apply(at.state, operation.input());
          if (!operation.isComplete() || outcome.output().equals(operation.output())) {
            BitSet done = (BitSet) at.done.clone();
            done.set(i);
            Configuration<S> next = new Configuration<>(done, outcome.state());
            if (tried.add(next)) {
              left.push(next);
            }
          }
        }
      }
      return states;
    }

    /** The time of the first answer among the remaining operations. */
    private long deadline(BitSet done) {
      long first = Operation.NEVER;
      for (int i = done.nextClearBit(0); i < history.size(); i = done.nextClearBit(i + 1)) {
        if (history.get(i).called() >= first) {
          break;
        }
        first = Math.min(first, history.get(i).returned());
      }
      return first;
    }
  }
}
