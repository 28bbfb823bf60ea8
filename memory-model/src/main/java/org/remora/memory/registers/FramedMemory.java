package org.remora.memory.registers;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Provides atomic registers on a memory whose reads and writes can be <em>torn</em>, that is, can
 * mix old and new bytes. Values are written in frames with length and checksum, and a read that
 * finds a torn frame is repeated a bounded number of times. A register that stays torn reads as ⊥,
 * the value of a register that was never written. A register can stay torn for two reasons: a
 * Byzantine writer has torn it on purpose, or the writer crashed or lost its permission in the
 * middle of a write. An interrupted write was never acknowledged, so losing the value that it was
 * writing is safe.
 *
 * <p>An overwrite can tear a register whose old value was acknowledged. That register may then read
 * as ⊥, and stays ⊥ forever if the write never finishes. If an algorithm's safety needs the old
 * value until the new one is acknowledged, the algorithm must use an {@link OwnSlot}, which writes
 * two registers alternately.
 *
 * <p>Define the regions of the underlying memory with the descriptors returned by {@link #framed},
 * which adds room for the frames. Regions of 8-byte words need no frames, because such words are
 * never torn. Used on the event loop only.
 */
public final class FramedMemory extends ForwardingMemory {
  private final int attemptsMax;

  /** The framed form of {@link #last}. */
  private @Nullable Region lastFramed;

  private @Nullable Region last;

  /**
   * Wraps {@code memory}.
   *
   * @param attemptsMax how many times, at least once, a register is read before it counts as torn
   *     for good
   */
  public FramedMemory(Memory memory, int attemptsMax) {
    super(memory);
    if (attemptsMax < 1) {
      throw new IllegalArgumentException("attemptsMax must be at least 1, not " + attemptsMax);
    }
    this.attemptsMax = attemptsMax;
  }

  /** The region that the underlying memory must hold for {@code region}. */
  public static Region framed(Region region) {
    if (region.words()) {
      return region;
    }
    return new Region(
        region.id(),
        region.name(),
        region.registers(),
        region.registerBytes() + Frame.HEADER_BYTES,
        false,
        region.initial(),
        region.legalChange(),
        frame -> {
          Value value = Frame.decode(frame);
          return value == null ? "torn" : region.notation().apply(value);
        });
  }

  @Override
  public @Nullable String refusal(Region region) {
    return memory.refusal(framedOnce(region));
  }

  @Override
  public void retire(Region region) {
    memory.retire(framedOnce(region));
  }

  @Override
  public @Nullable Memory successor() {
    Memory next = memory.successor();
    return next == null ? null : new FramedMemory(next, attemptsMax);
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    if (region.words()) {
      memory.read(region, register, completion);
    } else {
      region.checkRegisters(register, 1);
      read(framedOnce(region), register, 1, completion);
    }
  }

  private void read(Region framed, int register, int attempt, ReadCompletion completion) {
    memory.read(
        framed,
        register,
        (outcome, bytes) -> {
          Value value = outcome == Outcome.ACK ? Frame.decode(bytes) : Value.BOTTOM;
          if (value != null) {
            completion.completed(outcome, value);
          } else if (attempt < attemptsMax) {
            read(framed, register, attempt + 1, completion);
          } else {
            completion.completed(outcome, Value.BOTTOM);
          }
        });
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    if (region.words()) {
      memory.readRange(region, first, count, completion);
    } else {
      region.checkRegisters(first, count);
      readRange(framedOnce(region), first, count, 1, completion);
    }
  }

  private void readRange(
      Region framed, int first, int count, int attempt, RangeCompletion completion) {
    memory.readRange(
        framed,
        first,
        count,
        (outcome, registers) -> {
          List<Value> values = new ArrayList<>(count);
          for (Value bytes : registers) {
            @Nullable Value value = Frame.decode(bytes);
            if (value == null && attempt < attemptsMax) {
              readRange(framed, first, count, attempt + 1, completion);
              return;
            }
            values.add(value == null ? Value.BOTTOM : value);
          }
          completion.completed(outcome, values);
        });
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    region.checkValue(value);
    if (region.words()) {
      memory.write(region, register, value, completion);
    } else {
      memory.write(framedOnce(region), register, Frame.encode(value), completion);
    }
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {
    memory.changePermission(framedOnce(region), permission, completion);
  }

  @Override
  public void wish(Region region, long epoch, WordCompletion completion) {
    memory.wish(framedOnce(region), epoch, completion);
  }

  @Override
  public Memory at(long epoch) {
    return new FramedMemory(memory.at(epoch), attemptsMax);
  }

  @SuppressWarnings("ReferenceEquality") // a cache: missing it costs an allocation
  private Region framedOnce(Region region) {
    Region known = lastFramed;
    if (known == null || last != region) {
      known = framed(region);
      lastFramed = known;
      last = region;
    }
    return known;
  }
}
