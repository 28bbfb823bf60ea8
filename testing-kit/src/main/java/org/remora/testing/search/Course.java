package org.remora.testing.search;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.testing.liar.Bytes;
import org.remora.testing.liar.Network;

/**
 * The course of one run: when correct processes acted and decided, and where they came near to a
 * disagreement. A message counts by the inputs that it contains.
 */
final class Course {
  private static final int ACTIONS_MAX = 300;
  private static final int BYTES_READ_MAX = 512;

  /** A process has acted at a moment. */
  record Action(Network.Moment moment, int process) {}

  /** An action after which a disagreement is near, with the strength of the rival value. */
  record Opening(Action action, int rival) {}

  private record Shape(long inputs, int length, long step) {}

  boolean usesMemories;
  List<Value> values = List.of();
  final Set<Action> actions = new LinkedHashSet<>();

  /** The first decision or commit of each value. Its rival is what was said for other values. */
  final List<Opening> decisions = new ArrayList<>();

  /** The step in which most processes spoke for a second value; null if none did. */
  @Nullable Opening conflict;

  private final Set<Value> decided = new HashSet<>();
  private final Set<Shape> undecided = new HashSet<>();
  private final Map<Long, Set<Integer>> speakers = new HashMap<>();
  private Network.@Nullable Moment step;
  private Value last = Value.BOTTOM;
  private long lastInputs;

  void acted(Network.Moment moment, int process, Value value) {
    if (actions.size() == ACTIONS_MAX) {
      return;
    }
    Action action = new Action(moment, process);
    actions.add(action);
    usesMemories |= value.isBottom();
    long inputs = inputs(value);
    if (!moment.equals(step)) {
      step = moment;
      speakers.clear();
    }
    if (inputs != 0 && speakers.computeIfAbsent(inputs, any -> new HashSet<>()).add(process)) {
      undecided.add(new Shape(inputs, value.length(), moment.step()));
      int rival =
          speakers.values().stream()
              .map(Set::size)
              .sorted(Comparator.reverseOrder())
              .skip(1)
              .findFirst()
              .orElse(0);
      if (rival > (conflict == null ? 0 : conflict.rival)) {
        conflict = new Opening(action, rival);
      }
    }
  }

  void decided(Network.Moment moment, int process, Value value) {
    if (moment.step() > 0 && decisions.size() < ACTIONS_MAX && decided.add(value)) {
      long inputs = inputs(value);
      boolean contested =
          conflict != null
              && conflict.rival > 1
              && moment.round() - conflict.action.moment.round() <= 2;
      long rival = undecided.stream().filter(shape -> (shape.inputs & ~inputs) != 0).count();
      decisions.add(
          new Opening(new Action(moment, process), (int) Math.min(4, rival) + (contested ? 4 : 0)));
      undecided.clear();
    }
  }

  /** The inputs in a value, as a bit mask. */
  private long inputs(Value value) {
    if (!value.equals(last)) {
      last = value;
      lastInputs = 0;
      Value read = value.length() > BYTES_READ_MAX ? value.slice(0, BYTES_READ_MAX) : value;
      for (int i = 0; i < values.size(); i++) {
        lastInputs |= contains(read, values.get(i)) ? 1L << i : 0;
      }
    }
    return lastInputs;
  }

  /**
   * A short input also occurs by chance within a signature in Base64, between letters or digits.
   */
  private static boolean contains(Value message, Value input) {
    for (int at = Bytes.indexOf(message, input, 0);
        at >= 0;
        at = Bytes.indexOf(message, input, at + 1)) {
      int end = at + input.length();
      if (end == message.length() || !Character.isLetterOrDigit(message.byteAt(end))) {
        return true;
      }
    }
    return false;
  }
}
