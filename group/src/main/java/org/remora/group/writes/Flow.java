package org.remora.group.writes;

import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds the instructions of one method that may run after a change by that method. */
final class Flow {
  private record Step(Instruction instruction, int line, Effect effect) {}

  private final List<Step> steps = new ArrayList<>();
  private final Map<Label, Integer> labels = new HashMap<>();

  /** The steps that may follow a change. */
  private final BitSet late = new BitSet();

  /** The effect of a call of the method. */
  final Effect effect;

  /** {@code effects} judges each instruction but the stores into arrays. */
  Flow(CodeModel code, Function<Instruction, Effect> effects) {
    read(code, effects);
    Deque<Integer> reached = new ArrayDeque<>();
    for (int at = 0; at < steps.size(); at++) {
      if (steps.get(at).effect.writes()) {
        reached.addAll(successors(at));
        code.exceptionHandlers().forEach(each -> reached.add(placeOf(each.handler())));
      }
    }
    while (!reached.isEmpty()) {
      int at = reached.pop();
      if (!late.get(at)) {
        late.set(at);
        reached.addAll(successors(at));
      }
    }
    boolean writes = steps.stream().anyMatch(step -> step.effect.writes());
    Effect all = Effect.NONE;
    for (int at = 0; at < steps.size(); at++) {
      Step step = steps.get(at);
      // A lambda may run at any later step.
      boolean isLate =
          late.get(at) || (writes && step.instruction instanceof InvokeDynamicInstruction);
      all = all.or(isLate ? step.effect.late() : step.effect);
    }
    effect = all;
  }

  private void read(CodeModel code, Function<Instruction, Effect> effects) {
    int line = -1;
    // The elements of new arrays that are not stored yet, such as the arguments of String.format.
    int initialisers = 0;
    for (CodeElement element : code) {
      switch (element) {
        case LineNumber number -> line = number.line();
        case LabelTarget target -> labels.put(target.label(), steps.size());
        case ArrayStoreInstruction store -> {
          steps.add(new Step(store, line, initialisers > 0 ? Effect.READ : Effect.WRITE));
          initialisers = Math.max(0, initialisers - 1);
        }
        case Instruction instruction -> {
          initialisers += instruction instanceof ConstantInstruction && endsWithNewArray() ? 1 : 0;
          steps.add(new Step(instruction, line, effects.apply(instruction)));
        }
        default -> {}
      }
    }
  }

  /** Whether the steps so far end as a compiler begins each element of a new array. */
  private boolean endsWithNewArray() {
    int last = steps.size() - 1;
    if (last < 1 || steps.get(last).instruction.opcode() != Opcode.DUP) {
      return false;
    }
    Step before = steps.get(last - 1);
    return before.instruction instanceof NewReferenceArrayInstruction
        || before.instruction instanceof NewPrimitiveArrayInstruction
        || (before.instruction instanceof ArrayStoreInstruction && !before.effect.writes());
  }

  private int placeOf(Label label) {
    return Objects.requireNonNull(labels.get(label));
  }

  private List<Integer> successors(int at) {
    List<Integer> next = new ArrayList<>();
    switch (steps.get(at).instruction) {
      case BranchInstruction branch -> {
        next.add(placeOf(branch.target()));
        if (branch.opcode() != Opcode.GOTO && branch.opcode() != Opcode.GOTO_W) {
          next.add(at + 1);
        }
      }
      case TableSwitchInstruction table -> {
        next.add(placeOf(table.defaultTarget()));
        table.cases().forEach(each -> next.add(placeOf(each.target())));
      }
      case LookupSwitchInstruction lookup -> {
        next.add(placeOf(lookup.defaultTarget()));
        lookup.cases().forEach(each -> next.add(placeOf(each.target())));
      }
      case ReturnInstruction _, ThrowInstruction _ -> {}
      default -> next.add(at + 1);
    }
    return next;
  }

  boolean hasLine(int line) {
    return steps.stream().anyMatch(step -> step.line == line);
  }

  /**
   * Whether the method has changed nothing if an exception has this frame of it in its trace.
   *
   * @param callee the name of the method in the frame above; null if this frame is the top one
   * @param isCalleeKnown whether that is one of the {@link KnownCalls}, whose frames are not
   *     checked
   */
  boolean isUnchangedAt(int line, @Nullable String callee, boolean isCalleeKnown) {
    boolean isFound = false;
    for (int at = 0; at < steps.size(); at++) {
      Step step = steps.get(at);
      // An exception that was made earlier, as in a finally block, has the trace of that place.
      if (late.get(at)
          && step.instruction instanceof ThrowInstruction
          && !(steps.get(at - 1).instruction instanceof InvokeInstruction)) {
        return false;
      }
      if (step.line == line && (callee == null ? step.effect.mayFail() : calls(step, callee))) {
        if (late.get(at) || (isCalleeKnown && step.effect.failsLate())) {
          return false;
        }
        isFound = true;
      }
    }
    return isFound;
  }

  private static boolean calls(Step step, String method) {
    return step.instruction instanceof InvokeInstruction call && call.name().equalsString(method);
  }
}
