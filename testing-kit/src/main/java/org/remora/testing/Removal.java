package org.remora.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.sim.Choice;
import org.remora.sim.Fault;

/**
 * Removes one process or memory from the {@link Plan} of a simulated run, and renumbers the later
 * processes or memories to close the gap. This is one way to shrink a counterexample.
 */
final class Removal {
  private static final Pattern PROCESS = Pattern.compile("p(\\d+)");
  private static final Pattern MEMORY = Pattern.compile("m(\\d+)");

  private Removal() {}

  static Plan ofProcess(Plan plan, int gone) {
    int next = plan.correct().stream().filter(p -> p != gone).findFirst().orElse(gone);
    return plan.with(
        parts -> {
          parts.processes--;
          parts.order = order(plan.order(), PROCESS, gone);
          parts.faults = faults(plan.faults(), gone, 0);
          parts.splits = splits(plan.splits(), gone, 0);
          parts.byzantine.clear();
          plan.byzantine()
              .forEach(
                  (process, behaviour) -> {
                    if (process != gone) {
                      parts.byzantine.put(below(gone).applyAsInt(process), behaviour);
                    }
                  });
          parts.inputs = without(plan.inputs(), gone);
          parts.leaders =
              without(plan.leaders(), gone).stream()
                  .map(each -> leaders(each, gone, next))
                  .toList();
        });
  }

  static Plan ofMemory(Plan plan, int gone) {
    return plan.with(
        parts -> {
          parts.memories--;
          parts.order = order(plan.order(), MEMORY, gone);
          parts.faults = faults(plan.faults(), 0, gone);
          parts.splits = splits(plan.splits(), 0, gone);
        });
  }

  private static List<Plan.Split> splits(List<Plan.Split> splits, int process, int memory) {
    List<Plan.Split> left = new ArrayList<>();
    for (Plan.Split split : splits) {
      List<Plan.Split.Side> sides = new ArrayList<>();
      for (Plan.Split.Side side : split.sides()) {
        sides.add(
            new Plan.Split.Side(
                left(side.processes(), below(process)), left(side.memories(), below(memory))));
      }
      left.add(split.with(sides, left(split.deaf(), below(process))));
    }
    return left;
  }

  private static <T> List<T> without(List<T> ofProcesses, int gone) {
    List<T> left = new ArrayList<>(ofProcesses);
    if (!left.isEmpty()) {
      left.remove(gone - 1);
    }
    return left;
  }

  /**
   * The same changes of leaders. Where the removed process led, nobody does. But if it led in the
   * end, {@code next} does: without a leader most algorithms never terminate, whatever failed.
   */
  private static List<LeaderChange> leaders(List<LeaderChange> changes, int gone, int next) {
    List<LeaderChange> left = new ArrayList<>();
    for (int i = 0; i < changes.size(); i++) {
      int leader = changes.get(i).leader();
      boolean replaced = leader == gone && i == changes.size() - 1;
      left.add(
          new LeaderChange(
              changes.get(i).nanos(), below(gone).applyAsInt(replaced ? next : leader)));
    }
    return left;
  }

  /** The renumbering after {@code gone} is removed; maps {@code gone} itself to 0. */
  private static IntUnaryOperator below(int gone) {
    return number -> gone == 0 || number < gone ? number : number == gone ? 0 : number - 1;
  }

  private static List<Fault> faults(List<Fault> faults, int process, int memory) {
    List<Fault> left = new ArrayList<>();
    for (Fault fault : faults) {
      Fault renumbered = renumbered(fault, below(process), below(memory));
      if (renumbered != null) {
        left.add(renumbered);
      }
    }
    return left;
  }

  private static @Nullable Fault renumbered(
      Fault fault, IntUnaryOperator process, IntUnaryOperator memory) {
    if (fault instanceof Fault.ProcessCrash crash) {
      int p = process.applyAsInt(crash.process());
      return p == 0 ? null : new Fault.ProcessCrash(p, crash.nanos());
    }
    if (fault instanceof Fault.ProcessCrashAfter crash) {
      int p = process.applyAsInt(crash.process());
      return p == 0 ? null : new Fault.ProcessCrashAfter(p, crash.submissions());
    }
    if (fault instanceof Fault.ProcessRestart restart) {
      int p = process.applyAsInt(restart.process());
      return p == 0 ? null : new Fault.ProcessRestart(p, restart.nanos(), restart.awakeNanos());
    }
    if (fault instanceof Fault.MemoryCrash crash) {
      int m = memory.applyAsInt(crash.memory());
      return m == 0 ? null : new Fault.MemoryCrash(m, crash.nanos());
    }
    if (fault instanceof Fault.MemoryCrashAfter crash) {
      int m = memory.applyAsInt(crash.memory());
      return m == 0 ? null : new Fault.MemoryCrashAfter(m, crash.effects());
    }
    if (fault instanceof Fault.MemoryRebirth rebirth) {
      int m = memory.applyAsInt(rebirth.memory());
      return m == 0
          ? null
          : new Fault.MemoryRebirth(m, rebirth.nanos(), left(rebirth.unaware(), process));
    }
    if (fault instanceof Fault.MemoryRollback back) {
      int m = memory.applyAsInt(back.memory());
      return m == 0 ? null : new Fault.MemoryRollback(m, back.nanos(), back.copyNanos());
    }
    if (fault instanceof Fault.ForeignMemory foreign) {
      int m = memory.applyAsInt(foreign.memory());
      return m == 0 ? null : new Fault.ForeignMemory(m, foreign.nanos());
    }
    if (fault instanceof Fault.LyingDisk disk) {
      int p = process.applyAsInt(disk.process());
      return p == 0 ? null : new Fault.LyingDisk(p, disk.lie());
    }
    if (fault instanceof Fault.SlowMemory slow) {
      int m = memory.applyAsInt(slow.memory());
      return m == 0 ? null : new Fault.SlowMemory(m, slow.since(), slow.until(), slow.nanos());
    }
    if (fault instanceof Fault.SlowLink slow) {
      int from = process.applyAsInt(slow.from());
      int to = process.applyAsInt(slow.to());
      return from == 0 || to == 0
          ? null
          : new Fault.SlowLink(from, to, slow.since(), slow.until(), slow.nanos());
    }
    if (fault instanceof Fault.UnreliableLinks links) {
      int p = process.applyAsInt(links.process());
      return p == 0
          ? null
          : new Fault.UnreliableLinks(
              links.kind(), p, links.perMille(), links.since(), links.until());
    }
    if (fault instanceof Fault.Partition cut) {
      return new Fault.Partition(left(cut.side(), process), cut.since(), cut.until());
    }
    return fault;
  }

  private static ProcessSet left(ProcessSet processes, IntUnaryOperator process) {
    return ProcessSet.of(processes.stream().map(process).filter(p -> p > 0).toArray());
  }

  private static Order order(Order order, Pattern kind, int gone) {
    if (!(order instanceof Order.Chosen chosen)) {
      return order;
    }
    List<Choice> left = new ArrayList<>();
    for (Choice choice : chosen.choices()) {
      // The text of a choice contains the numbers of the processes and memories in it.
      Matcher ends = kind.matcher(choice.toString());
      boolean[] lost = {false};
      String renumbered =
          ends.replaceAll(
              end -> {
                int number = below(gone).applyAsInt(Integer.parseInt(end.group(1)));
                lost[0] |= number == 0;
                return end.group().charAt(0) + Integer.toString(number);
              });
      if (!lost[0]) {
        left.add(Choice.parse(renumbered));
      }
    }
    return Order.of(left);
  }
}
