package org.remora.testing;

import java.util.List;
import java.util.function.Consumer;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The algorithm under test. One object serves all processes of a simulated run, so it must not hold
 * the state of a single process. It may, however, record what the processes do. The test's
 * assertions ({@link Requirement}) can then get this object from {@link Run#program} and check
 * those records.
 *
 * <p>Override one of the two methods {@code start}.
 */
public interface Program {
  /**
   * The regions to define at every memory, for the given numbers of processes and memories; none by
   * default.
   */
  default List<Region> regions(int processes, int memories) {
    return List.of();
  }

  /**
   * Defines the algorithm's regions at the memories, before anything else happens in a run. By
   * default all memories get the same {@link #regions}. An algorithm that depends on more of the
   * plan, such as its {@linkplain Plan#settings settings}, reads it here.
   */
  default void define(Plan plan, Machine machine) {
    regions(plan.processes(), plan.memories()).forEach(machine::defineEverywhere);
  }

  /** The message channels that the algorithm uses; Byzantine processes send noise on them. */
  default List<Integer> channels() {
    return List.of();
  }

  /**
   * Starts the algorithm at a process. Called on the process's event loop when the world starts,
   * and again whenever the process restarts without its state ({@link ProcessContext#earlierRuns}).
   *
   * <p>By default it calls {@link #start(ProcessContext, Value, Consumer)} at the time of the
   * input. Logs, and algorithms with a leader detector, with priorities or with processes that join
   * before they propose override this method.
   */
  default void start(Participant participant) {
    ProcessContext process = participant.process();
    Input input = participant.input();
    if (input.nanos() == 0) {
      start(process, input.value(), participant.decide());
    } else {
      process
          .clock()
          .after(input.nanos(), () -> start(process, input.value(), participant.decide()));
    }
  }

  /**
   * Starts the algorithm at a process with a value to propose. Byzantine behaviours call it, too.
   * If it is not overridden, or throws {@link UnsupportedOperationException}, they call {@link
   * #start(Participant)}.
   *
   * @param input the value that the process proposes; ⊥ for none, which only happens in plans that
   *     say so
   * @param decide receives the decision; to be called on the event loop
   */
  default void start(ProcessContext process, Value input, Consumer<Value> decide) {
    throw new UnsupportedOperationException(
        getClass().getName() + " must override one of the methods Program.start");
  }

  /**
   * Whether the run ends now; by default once {@linkplain Run#isSettled all processes are done}.
   * Called before the first event and after each event, so a program can also check invariants
   * here, and end the run at the first violation.
   */
  default boolean isOver(Run run) {
    return run.isSettled();
  }
}
