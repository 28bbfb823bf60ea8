package org.remora.sim.explore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.explore.event.MemoryOperation;

/**
 * The Byzantine processes in a system that the model checker ({@link Explorer}) explores, and their
 * possible moves. A move is a write or a change of permission. These processes can attempt any move
 * at any memory, at any time, in any order and any number of times. They cooperate perfectly.
 * Memories check the permissions of Byzantine and correct processes alike.
 *
 * <p>For each register, this object lists the values that the adversary can write there. Wherever
 * it can write a value, it can also write ⊥ (no value), which models a partly written register. The
 * adversary cannot forge signatures: it can use a signature of a correct process only after that
 * process has made it.
 *
 * <p>Immutable; each setter returns a new adversary.
 */
public final class Adversary {
  static final Adversary NONE = new Adversary(new TreeSet<>(), List.of());

  final SortedSet<Integer> processes;
  final List<Move> moves;

  private Adversary(SortedSet<Integer> processes, List<Move> moves) {
    this.processes = processes;
    this.moves = moves;
  }

  /**
   * A possible move.
   *
   * @param process the process that makes it
   * @param region the region that it affects
   * @param operation a write, where ⊥ stands for leaving the register torn, or a change of
   *     permission
   * @param needs the names of the signatures that must have been made before
   */
  record Move(int process, Region region, MemoryOperation operation, List<String> needs) {
    /** Whether it is a write to this register. */
    boolean writes(int register) {
      return operation instanceof MemoryOperation.Write write && write.register() == register;
    }

    boolean isChange() {
      return operation instanceof MemoryOperation.Change;
    }
  }

  /**
   * An adversary that controls these processes. Until moves are added, they do nothing, like
   * crashed processes.
   */
  public static Adversary of(Integer... processes) {
    return new Adversary(new TreeSet<>(Arrays.asList(processes)), List.of());
  }

  /**
   * Returns an adversary that may also write {@code value} to a register.
   *
   * @param signatures the signatures of correct processes in the value
   */
  public Adversary mayWrite(
      int process, Region region, int register, Value value, Collection<Value> signatures) {
    region.checkRegisters(register, 1);
    region.checkValue(value);
    Adversary with = this;
    if (writes(region.id(), register).length == 0) {
      with =
          with(
              process,
              region,
              new MemoryOperation.Write(region.id(), register, Value.BOTTOM),
              List.of());
    }
    return with.with(
        process,
        region,
        new MemoryOperation.Write(region.id(), register, value),
        signatures.stream().map(IdealSignature::name).toList());
  }

  /** Returns an adversary that may also request a change of permission. */
  public Adversary mayChange(int process, Region region, Permission permission) {
    return with(process, region, new MemoryOperation.Change(region.id(), permission), List.of());
  }

  private Adversary with(
      int process, Region region, MemoryOperation operation, List<String> needs) {
    if (!processes.contains(process)) {
      throw new IllegalArgumentException("process " + process + " is not Byzantine");
    }
    List<Move> more = new ArrayList<>(moves);
    more.add(new Move(process, Objects.requireNonNull(region), operation, needs));
    return new Adversary(processes, List.copyOf(more));
  }

  boolean isByzantine(int process) {
    return processes.contains(process);
  }

  /** The moves that write to a register, with that of ⊥ first; empty if there are none. */
  int[] writes(int region, int register) {
    return IntStream.range(0, moves.size())
        .filter(i -> moves.get(i).region().id() == region && moves.get(i).writes(register))
        .toArray();
  }

  /** The registers of a region that the adversary may write. */
  SortedSet<Integer> registers(int region) {
    SortedSet<Integer> registers = new TreeSet<>();
    for (Move move : moves) {
      if (move.region().id() == region && move.operation() instanceof MemoryOperation.Write write) {
        registers.add(write.register());
      }
    }
    return registers;
  }
}
