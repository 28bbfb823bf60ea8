package org.remora.sim.explore;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.remora.sim.explore.event.InFlight;

/**
 * Reduces the work of the explorer (the model checker) by detecting pending reads whose result the
 * process ignores. A process may ignore a read because it has started another attempt. The process
 * then continues in the same way whatever the answer is. So the explorer need not try different
 * times at which such a read takes effect.
 *
 * <p>A read counts as ignored in a local state of the process if every possible answer has the same
 * effect: the same next local state, and the same requests and messages. The possible answers come
 * from all memory contents that the explorer has seen.
 *
 * <p>The explorer verifies that the process keeps ignoring the read. After an exploration, {@link
 * #check} starts from each local state in which a read was ignored, and follows all transitions
 * that the exploration recorded. The read must be ignored in every local state on these paths,
 * until its answer arrives.
 */
final class IgnoredReads {
  private final World world;

  /** By read: the known answers, and the number of contents that they come from. */
  private final Map<Integer, Answers> answers = new HashMap<>();

  private final Set<Assumption> assumed = new HashSet<>();

  IgnoredReads(World world) {
    this.world = world;
  }

  private record Assumption(int process, int node, int read) {}

  private static final class Answers {
    final Set<Integer> numbers = new HashSet<>();
    int contents;
  }

  /** Whether a process ignores the result of one of its reads. */
  boolean is(int process, ProcessAutomaton.Node node, int read) {
    return node.ignoredReads.get(read, r -> test(process, node, r));
  }

  private synchronized boolean test(int process, ProcessAutomaton.Node node, int read) {
    boolean holds = holds(process, node, read);
    if (holds) {
      assumed.add(new Assumption(process, node.id, read));
    }
    return holds;
  }

  private boolean holds(int process, ProcessAutomaton.Node node, int read) {
    ProcessAutomaton automaton = world.automata[process - 1];
    ProcessAutomaton.Step first = null;
    for (int answer : answers(read)) {
      ProcessAutomaton.Step step = automaton.step(node, answer);
      if (step.failure() != null || step.decidedAfter() >= 0) {
        return false;
      }
      if (first == null) {
        first = step;
      } else if (step.next().id != first.next().id
          || !Arrays.equals(step.emitted(), first.emitted())) {
        return false;
      }
    }
    return true;
  }

  private List<Integer> answers(int read) {
    Answers known = answers.computeIfAbsent(read, r -> new Answers());
    int size = world.memory.size();
    for (; known.contents < size; known.contents++) {
      if (known.contents != MemoryAutomaton.CRASHED) {
        MemoryAutomaton.Content content = world.memory.content(known.contents);
        for (MemoryAutomaton.Effect effect : world.memory.effects(content, read)) {
          known.numbers.add(effect.answer());
        }
      }
    }
    return List.copyOf(known.numbers);
  }

  /**
   * Verifies that every read assumed to be ignored was ignored on all explored paths.
   *
   * @throws IllegalStateException if some read was not
   */
  void check() {
    Deque<Assumption> left = new ArrayDeque<>(assumed);
    Set<Assumption> met = new HashSet<>(assumed);
    while (!left.isEmpty()) {
      Assumption next = left.pop();
      ProcessAutomaton automaton = world.automata[next.process - 1];
      ProcessAutomaton.Node node = automaton.node(next.node);
      if (!holds(next.process, node, next.read)) {
        throw new IllegalStateException(
            "the result of the search is invalid: process "
                + next.process
                + " uses the answer to a read that an optimisation had treated as unused."
                + " To turn that optimisation off, limit the number of timer expiries with"
                + " Explorer.expiriesMax()");
      }
      for (int input : node.steps.keys()) {
        ProcessAutomaton.Step step = automaton.step(node, input);
        Assumption after = new Assumption(next.process, step.next().id, next.read);
        if (step.failure() == null && !isAnswer(input, next.read) && met.add(after)) {
          left.push(after);
        }
      }
    }
  }

  private boolean isAnswer(int input, int read) {
    if (input < 0 || !(world.inFlight.get(input) instanceof InFlight.Answer answer)) {
      return false;
    }
    InFlight.Request request = (InFlight.Request) world.inFlight.get(read);
    return answer.request().equals(request.submitted());
  }
}
