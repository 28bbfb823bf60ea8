package org.remora.sim.explore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.table.Fingerprints;
import org.remora.sim.explore.table.Memo;
import org.remora.sim.explore.table.RowTable;

/**
 * Reduces the work of the explorer (the model checker) if all memories play the same role.
 * Renumbering the memories in an execution then gives another valid execution. So of several states
 * that differ only in the numbering of the memories, the explorer visits only one.
 *
 * <p>The explorer verifies that each process really treats all memories alike. Take a state A that
 * a process reaches after some sequence of inputs. (The code calls a process state a
 * <em>node</em>.) If the memories are renumbered in these inputs, the process reaches a state A',
 * the <em>image</em> of A.
 *
 * <p>After the exploration, the method {@link #check} visits every process step that was computed.
 * Suppose that an input leads from state A to state B. Then the renumbered input must lead from the
 * image A' to the image B'. The process must also send the same requests and messages, apart from
 * the renumbering. By induction over executions, every reachable state of the whole system is then
 * a renumbering of a state that was visited.
 *
 * <p>The memories hold the same regions and share one model ({@link MemoryAutomaton}), so they need
 * no check. The check ignores the order in which a process sends within one step. That order
 * matters if the process crashes in the middle of the step. So if processes can crash within steps,
 * this reduction is not used.
 */
final class Symmetry {
  private final World world;

  /** Each maps memory m to element m − 1; the first is the identity. */
  private final List<int[]> renumberings = new ArrayList<>();

  /** By renumbering: the images of numbers in flight. */
  private final List<Memo<Integer>> images;

  /** By renumbering and process: the images of nodes. */
  private final List<List<Memo<Integer>>> nodeImages;

  /**
   * By number in flight: the summand of its image in a fingerprint, for each renumbering. The next
   * two fields are the same for nodes and contents.
   */
  private final RowTable ofInFlight = new RowTable();

  /** By process and number of the node. */
  private final List<RowTable> ofNodes;

  /** By memory and number of the content. */
  private final List<RowTable> ofContents;

  Symmetry(World world, boolean trivial) {
    this.world = world;
    int[] identity = new int[world.memories];
    Arrays.setAll(identity, i -> i + 1);
    if (trivial) {
      renumberings.add(identity);
    } else {
      permute(identity, 0);
    }
    images = tables(renumberings.size(), Memo::new);
    nodeImages = tables(renumberings.size(), () -> tables(world.processes, Memo::new));
    ofNodes = tables(world.processes, RowTable::new);
    ofContents = tables(world.memories, RowTable::new);
  }

  private static <T> List<T> tables(int count, Supplier<T> empty) {
    return Stream.generate(empty).limit(count).toList();
  }

  private void permute(int[] numbers, int from) {
    if (from >= numbers.length) {
      renumberings.add(numbers.clone());
      return;
    }
    for (int i = from; i < numbers.length; i++) {
      swap(numbers, from, i);
      permute(numbers, from + 1);
      swap(numbers, from, i);
    }
  }

  private static void swap(int[] numbers, int i, int j) {
    int number = numbers[i];
    numbers[i] = numbers[j];
    numbers[j] = number;
  }

  /** Scratch space for {@link #fingerprint}; each thread needs its own. */
  long[] scratch() {
    return new long[renumberings.size()];
  }

  /**
   * A fingerprint that is equal for a state and all its renumberings. Each image of the state gets
   * the sum of one random number for each of its parts. These sums are mixed and added up, so the
   * result does not depend on the image from which one starts.
   */
  long fingerprint(int[] state, long[] sums) {
    Arrays.fill(sums, state.length);
    int processes = world.processes;
    for (int p = 0; p < processes; p++) {
      long[] row = ofNodes.get(p).get(state[p]);
      add(sums, row != null ? row : nodeRow(p + 1, state[p]));
    }
    for (int m = 0; m < world.memories; m++) {
      long[] row = ofContents.get(m).get(state[processes + m]);
      add(sums, row != null ? row : contentRow(m + 1, state[processes + m]));
    }
    for (int i = world.head; i < state.length; i++) {
      long[] row = ofInFlight.get(state[i]);
      add(sums, row != null ? row : inFlightRow(state[i]));
    }
    long switches =
        ((long) state[world.head - 2] << Integer.SIZE) | (state[world.head - 1] & 0xFFFFFFFFL);
    long all = 0;
    for (long sum : sums) {
      all += Fingerprints.mix(sum + switches);
    }
    return all == 0 ? 1 : all; // 0 is an empty slot of the table
  }

  private static void add(long[] sums, long[] row) {
    for (int r = 0; r < sums.length; r++) {
      sums[r] += row[r];
    }
  }

  private long[] nodeRow(int process, int id) {
    long[] row = scratch();
    Arrays.setAll(row, r -> random(process, node(process, id, r)));
    return ofNodes.get(process - 1).put(id, row);
  }

  private long[] contentRow(int memory, int id) {
    long[] row = scratch();
    Arrays.setAll(row, r -> random(-renumberings.get(r)[memory - 1], id));
    return ofContents.get(memory - 1).put(id, row);
  }

  private long[] inFlightRow(int number) {
    long[] row = scratch();
    Arrays.setAll(row, r -> random(0, inFlight(number, r)));
    return ofInFlight.put(number, row);
  }

  /**
   * The random number for a process's node, a memory's content or a number in flight. {@code owner}
   * is the process, the negated memory, or 0.
   */
  private static long random(int owner, int number) {
    return Fingerprints.mix(Fingerprints.mix(owner * 0x9E3779B97F4A7C15L + 1) + number);
  }

  private int inFlight(int number, int r) {
    return images.get(r).get(number, n -> computeInFlight(n, r));
  }

  private int computeInFlight(int number, int r) {
    InFlight moving = world.inFlight.get(number);
    int[] renumbering = renumberings.get(r);
    if (moving instanceof InFlight.Request request) {
      return world.inFlight.number(request.at(renumbering[request.memory() - 1]));
    }
    if (moving instanceof InFlight.Answer answer) {
      InFlight.Request image = answer.request().at(renumbering[answer.memory() - 1]);
      return world.inFlight.number(image.answer(answer.result()));
    }
    return number;
  }

  private int input(int input, int r) {
    return input < 0 ? input : inFlight(input, r);
  }

  private int node(int process, int id, int r) {
    Integer known = nodeImages.get(r).get(process - 1).find(id);
    return known != null ? known : computeNode(process, id, r);
  }

  private int computeNode(int process, int id, int r) {
    ProcessAutomaton automaton = world.automata[process - 1];
    ProcessAutomaton.Node node = automaton.node(id);
    ProcessAutomaton.Link link = node.origin;
    ProcessAutomaton.Node before = link.before();
    int image = id;
    if (before != null) {
      ProcessAutomaton.Node from = automaton.node(node(process, before.id, r));
      image = automaton.step(from, input(link.input(), r)).next().id;
    }
    int computed = image;
    return nodeImages.get(r).get(process - 1).get(id, i -> computed);
  }

  /**
   * Checks every step that was computed, under every renumbering.
   *
   * <p>States count as one only if the sets of all their images are equal. So any state of the
   * whole world is an image of an explored one, and its successors are images of computed ones. The
   * steps of images that are computed during this check need no check themselves.
   *
   * @param parallel whether to use all cores
   * @throws IllegalStateException if the memories do not have equal roles
   */
  void check(boolean parallel) {
    for (int p = 1; p <= world.processes && renumberings.size() > 1; p++) {
      int process = p;
      ProcessAutomaton automaton = world.automata[p - 1];
      IntStream ids = IntStream.range(0, automaton.size());
      (parallel ? ids.parallel() : ids).forEach(id -> check(process, automaton.node(id)));
    }
  }

  private void check(int process, ProcessAutomaton.Node node) {
    for (int input : node.steps.keys()) {
      for (int r = 1; r < renumberings.size(); r++) {
        check(process, node, input, r);
      }
    }
  }

  private void check(int process, ProcessAutomaton.Node node, int input, int r) {
    ProcessAutomaton automaton = world.automata[process - 1];
    ProcessAutomaton.Step step = automaton.step(node, input);
    ProcessAutomaton.Step image =
        automaton.step(automaton.node(node(process, node.id, r)), input(input, r));
    int[] emitted = Arrays.stream(step.emitted()).map(n -> inFlight(n, r)).sorted().toArray();
    int[] emittedByImage = Arrays.stream(image.emitted()).sorted().toArray();
    ProcessAutomaton.Node next = step.next();
    if (image.next().id != node(process, next.id, r)
        || image.next().timers != next.timers
        || !Objects.equals(image.next().decision, next.decision)
        || !image.next().signed.equals(next.signed)
        || (image.failure() == null) != (step.failure() == null) // the message may name the memory
        || !Arrays.equals(emitted, emittedByImage)) {
      throw new IllegalStateException(
          "process "
              + process
              + " does not treat all memories alike, so the memories are not interchangeable:"
              + " remove memoriesAlike() from the model checker's settings");
    }
  }
}
