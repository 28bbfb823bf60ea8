package org.remora.sim.explore.event;

import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;

/** An operation on a memory, as an immutable value for the explorer (the model checker). */
public sealed interface MemoryOperation {
  /** The id of its region. */
  int region();

  /** A text that identifies it among others and defines their order. */
  String key();

  /** Executes the operation for a process. */
  Result apply(RegionTable table, int process);

  /**
   * The result of an operation.
   *
   * @param outcome ACK or NAK
   * @param values the values read
   * @param word the value before a compare-and-swap, or the epoch after a wish
   */
  record Result(Outcome outcome, List<Value> values, long word) {
    /** A text that identifies it among others and defines their order. */
    public String key() {
      StringBuilder key = new StringBuilder(outcome.name());
      for (Value value : values) {
        key.append(value.isBottom() ? " -" : " " + HexFormat.of().formatHex(value.toBytes()));
      }
      return key.append(' ').append(word).toString();
    }

    static Result of(Outcome outcome) {
      return new Result(outcome, List.of(), 0);
    }

    private static Result ofWord(OptionalLong word) {
      return word.isPresent()
          ? new Result(Outcome.ACK, List.of(), word.getAsLong())
          : of(Outcome.NAK);
    }

    private static Result read(@Nullable List<Value> values) {
      return values == null ? of(Outcome.NAK) : new Result(Outcome.ACK, List.copyOf(values), 0);
    }
  }

  /** The part of a text that names the epoch of an operation; empty if it has none. */
  static String tag(long epoch) {
    return epoch == RegionTable.UNTAGGED ? "" : "@" + epoch;
  }

  /** A read of one register, or of a range of several, in an epoch or without one. */
  record Read(int region, int first, int count, boolean range, long epoch)
      implements MemoryOperation {
    @Override
    public String key() {
      return "r " + region + " " + first + " " + count + " " + range + tag(epoch);
    }

    @Override
    public Result apply(RegionTable table, int process) {
      return Result.read(table.readRange(process, epoch, region, first, count));
    }
  }

  /** A wish for an epoch, at a region with a fence. */
  record Wish(int region, long epoch) implements MemoryOperation {
    @Override
    public String key() {
      return "e " + region + " " + epoch;
    }

    @Override
    public Result apply(RegionTable table, int process) {
      return Result.ofWord(table.wish(process, region, epoch));
    }
  }

  /** A write, in an epoch or without one. */
  record Write(int region, int register, Value value, long epoch) implements MemoryOperation {
    /** A write to a region without a fence. */
    public Write(int region, int register, Value value) {
      this(region, register, value, RegionTable.UNTAGGED);
    }

    @Override
    public String key() {
      return "w "
          + region
          + " "
          + register
          + " "
          + HexFormat.of().formatHex(value.toBytes())
          + tag(epoch);
    }

    @Override
    public Result apply(RegionTable table, int process) {
      return Result.of(table.write(process, epoch, region, register, value));
    }
  }

  /** A compare-and-swap. */
  record Swap(int region, int register, long expected, long desired) implements MemoryOperation {
    @Override
    public String key() {
      return "s " + region + " " + register + " " + expected + " " + desired;
    }

    @Override
    public Result apply(RegionTable table, int process) {
      return Result.ofWord(table.compareAndSwap(process, region, register, expected, desired));
    }
  }

  /** The first contact of a new run with a memory; see {@link Runs}. It accesses no region. */
  record Greeting() implements MemoryOperation {
    @Override
    public int region() {
      return -1;
    }

    @Override
    public String key() {
      return "g";
    }

    @Override
    public Result apply(RegionTable table, int process) {
      return Result.of(Outcome.ACK);
    }
  }

  /** A change of permission. */
  record Change(int region, Permission permission) implements MemoryOperation {
    @Override
    public String key() {
      return "c " + region + " " + permission;
    }

    @Override
    public Result apply(RegionTable table, int process) {
      return Result.of(table.changePermission(process, region, permission));
    }
  }
}
