package org.remora.testing;

import java.util.List;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The attack context: everything that the testing kit passes to the {@link Behaviour} of a
 * Byzantine process.
 *
 * @param process the process itself: its memories, links, clock, coin (random source) and signer
 * @param program the algorithm that the correct processes run
 * @param regions the algorithm's regions
 * @param input the value that this process would propose if it were correct
 * @param other a second value, for equivocation: the process can propose it as well as {@code
 *     input}
 * @param accomplices all Byzantine processes, including this one; they may use each other's keys
 * @param leaders the leader changes that this process would see if it were correct
 */
public record Assault(
    ProcessContext process,
    Program program,
    List<Region> regions,
    Value input,
    Value other,
    List<ProcessContext> accomplices,
    List<LeaderChange> leaders) {
  /** Copies the lists. */
  public Assault {
    regions = List.copyOf(regions);
    accomplices = List.copyOf(accomplices);
    leaders = List.copyOf(leaders);
  }

  /** The context of an attack in which process 1 leads throughout. */
  public Assault(
      ProcessContext process,
      Program program,
      List<Region> regions,
      Value input,
      Value other,
      List<ProcessContext> accomplices) {
    this(process, program, regions, input, other, accomplices, List.of());
  }

  /** Runs the algorithm on the given process with the given input, and ignores its decision. */
  public void run(ProcessContext on, Value with) {
    try {
      program.start(on, with, decision -> {});
    } catch (UnsupportedOperationException notOverridden) {
      program.start(new Participant(on, Input.of(with), leaders, decision -> {}, () -> {}));
    }
  }
}
