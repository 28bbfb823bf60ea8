package org.remora.memory.registers;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.EarlierRuns;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * An atomic register that many processes read and write, kept on a majority of memories that may
 * crash [ABD; ABGMZ19, section 4.1]. To tolerate f crashed memories, it needs at least 2f + 1
 * memories.
 *
 * <p>Each written value gets a <em>stamp</em>, a logical timestamp that orders the writes. A memory
 * cannot compare stamps, so it could not stop an older write from overwriting a newer write. Each
 * process therefore has its own {@linkplain OwnSlot slot} on every memory. A slot holds a pair
 * (stamp, value), and only its owner writes it, with increasing stamps. The register's content is
 * the value with the highest stamp in any slot.
 *
 * <p>Both operations first read all slots on a majority of the memories, to find the pair with the
 * highest stamp. A write then stores its value, with a higher stamp, in the process's own slot on a
 * majority. A read instead copies the pair that it found into the process's own slot on a majority,
 * and then returns the value.
 *
 * <p>A restarted process reuses the slot of its previous run. Before its first write to a memory,
 * the process reads its slot there, so that it never replaces the stored pair by a lower pair. A
 * restarted process can miss a write of its previous run that reached only a minority of the
 * memories, and then use the same stamp for another value. Pairs with equal stamps are therefore
 * ordered by their values. If a memory has lost its contents, a process that starts afterwards
 * cannot detect the loss. The application must ensure that no such process uses the register.
 *
 * <p>For crash faults only: a Byzantine process could use any stamp. Operations are queued and run
 * one after the other. Each takes two round trips (4 network delays), but a read takes only one if
 * it finds the highest pair on a majority already. The first write to the slot takes one more round
 * trip, unless the process is known not to have run before. Used on the event loop only.
 */
public class AtomicRegister {
  private static final int STAMP_BYTES = Long.BYTES + Integer.BYTES;

  private final Region region;
  private final int self;
  private final int processes;
  private final List<Lane> lanes;
  private final int majority;

  private final OwnSlot own;

  /** By memory: the content that earlier runs left in this process's slot; null until read. */
  private final @Nullable Stamped[] inherited;

  private final Queue<Runnable> queue = new ArrayDeque<>();
  private boolean running;

  /** The number of the current phase: answers to an earlier one are ignored. */
  private long phase;

  /** This process's access to the register in {@code region}, which {@link #region} has made. */
  public AtomicRegister(ProcessContext process, Region region) {
    this.region = region;
    self = process.self();
    processes = process.processes();
    lanes = new ArrayList<>();
    for (int memory = 1; memory <= process.memories(); memory++) {
      lanes.add(new Lane(process.memory(memory)));
    }
    majority = Quorum.majority(lanes.size());
    own = new OwnSlot(process, region);
    inherited = new Stamped[lanes.size() + 1];
    if (process.earlierRuns() == EarlierRuns.NONE) {
      Arrays.fill(inherited, Stamped.NONE);
    }
  }

  /**
   * The region that every memory must hold for a register of {@code processes} processes and values
   * of up to {@code valueBytes} bytes.
   */
  public static Region region(int id, String name, int processes, int valueBytes) {
    return Region.of(
            id,
            name,
            OwnSlot.REGISTERS * processes,
            STAMP_BYTES + Integer.BYTES + valueBytes,
            Permission.open(processes),
            LegalChange.NEVER)
        .withNotation(value -> Stamped.decode(value).toString());
  }

  /** Reads the register; {@code done} gets ⊥ if it was never written. */
  public void read(Consumer<Value> done) {
    enqueue(() -> collect((highest, unanimous) -> readBack(highest, unanimous, done)));
  }

  /**
   * Writes the register.
   *
   * @throws IllegalArgumentException if the value is ⊥ or larger than the region was made for
   */
  public void write(Value value, Runnable done) {
    region.checkValue(new Stamped(0, 0, value).encode());
    if (value.isBottom()) {
      throw new IllegalArgumentException(
          "⊥ cannot be written: that value marks a register that was never written");
    }
    enqueue(() ->
        collect((highest, unanimous) ->
            store(new Stamped(highest.counter + 1, self, value), () -> end(done))));
  }

  private void readBack(Stamped highest, boolean unanimous, Consumer<Value> done) {
    Runnable returned = () -> end(() -> done.accept(highest.value));
    // Without the write-back, a value that a crashed or slow writer left on a minority could be
    // read once and then not again: the next reader may ask a majority without that memory. If
    // every memory of a majority holds the stamp already, any later majority includes one of them.
    if (unanimous || skipsWriteBack()) {
      returned.run();
    } else {
      store(highest, returned);
    }
  }

  /** Always false; a mutation overrides it. */
  boolean skipsWriteBack() {
    return false;
  }

  private void collect(Collected collected) {
    long current = ++phase;
    List<Stamped> highestOfMemory = new ArrayList<>();
    for (Lane each : lanes) {
      each.begin(lane ->
          lane.readRange(
              region,
              0,
              OwnSlot.REGISTERS * processes,
              (outcome, slots) -> {
                if (current != phase || outcome != Outcome.ACK) {
                  return;
                }
                Stamped highest = highest(slots.stream().map(Stamped::decode).toList());
                highestOfMemory.add(highest);
                if (highestOfMemory.size() == majority) {
                  phase++;
                  Stamped all = highest(highestOfMemory);
                  collected.accept(all, highestOfMemory.stream().allMatch(all::equals));
                }
              }));
    }
  }

  private void store(Stamped stamped, Runnable stored) {
    long current = ++phase;
    Value encoded = stamped.encode();
    int[] acks = {0};
    Memory.Completion written =
        outcome -> {
          if (current == phase && outcome == Outcome.ACK && ++acks[0] == majority) {
            phase++;
            stored.run();
          }
        };
    for (Lane each : lanes) {
      each.begin(lane ->
          recall(
              lane,
              earlier -> {
                // Another process may have counted this memory for the higher content, so it
                // must stay.
                if (earlier.isAbove(stamped)) {
                  written.completed(Outcome.ACK);
                } else {
                  own.write(lane, encoded, written);
                }
              }));
    }
  }

  /** Gets the content that earlier runs left in this process's slot at a memory. */
  private void recall(Lane lane, Consumer<Stamped> recalled) {
    Stamped known = inherited[lane.number()];
    if (known != null) {
      recalled.accept(known);
      return;
    }
    lane.readRange(
        region,
        OwnSlot.REGISTERS * (self - 1),
        OwnSlot.REGISTERS,
        (outcome, registers) -> {
          if (outcome == Outcome.ACK) {
            List<Stamped> both = registers.stream().map(Stamped::decode).toList();
            int newest = both.get(0).isAbove(both.get(1)) ? 0 : 1;
            // A torn write to the register with the newest content would destroy that content.
            own.resume(lane.number(), newest);
            inherited[lane.number()] = both.get(newest);
            recalled.accept(both.get(newest));
          }
        });
  }

  private void enqueue(Runnable operation) {
    if (running) {
      queue.add(operation);
    } else {
      running = true;
      operation.run();
    }
  }

  private void end(Runnable done) {
    Runnable next = queue.poll();
    if (next == null) {
      running = false;
    } else {
      next.run();
    }
    done.run();
  }

  private static Stamped highest(List<Stamped> slots) {
    Stamped highest = Stamped.NONE;
    for (Stamped slot : slots) {
      if (slot.isAbove(highest)) {
        highest = slot;
      }
    }
    return highest;
  }

  @FunctionalInterface
  private interface Collected {
    void accept(Stamped highest, boolean unanimous);
  }

  /** The content of a slot: ordered by counter, then by process, then by value. */
  private record Stamped(long counter, int writer, Value value) {
    static final Stamped NONE = new Stamped(0, 0, Value.BOTTOM);

    boolean isAbove(Stamped other) {
      if (counter != other.counter || writer != other.writer) {
        return counter > other.counter || (counter == other.counter && writer > other.writer);
      }
      return !value.equals(other.value)
          && Arrays.compare(value.toBytes(), other.value.toBytes()) > 0;
    }

    Value encode() {
      return new ValueWriter(STAMP_BYTES + ValueWriter.sizeOf(value))
          .putLong(counter)
          .putInt(writer)
          .putValue(value)
          .toValue();
    }

    static Stamped decode(Value slot) {
      if (slot.isBottom()) {
        return NONE;
      }
      ValueReader reader = new ValueReader(slot);
      Stamped stamped = new Stamped(reader.takeLong(), reader.takeInt(), reader.takeValue());
      reader.end();
      return stamped;
    }

    @Override
    public String toString() {
      return counter + "." + writer + ":" + value;
    }
  }
}
