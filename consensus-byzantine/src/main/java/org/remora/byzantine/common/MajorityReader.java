package org.remora.byzantine.common;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.memory.Clock;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;
import org.remora.memory.registers.Quorum;

/**
 * Polls the registers of one region at a majority of memories. Each memory has at most one request
 * in flight, so requests do not pile up at a memory that never answers. Starting a new read cancels
 * the previous read. The new read counts only answers to requests that were sent after its start.
 *
 * <p>A memory may refuse a read. The refusal counts neither as an answer nor as an empty register.
 * It means that the memory does not have the region yet, or that another member defined a different
 * region there first. The reader asks that memory again after a while. The read completes once a
 * majority of memories has answered.
 *
 * <p>A Byzantine writer may have put different values on different memories. So the result for a
 * register lists all distinct values found; an empty register adds none. If a correct process wrote
 * the register once, and completed the write before the read began, the result is that one value.
 */
public final class MajorityReader {
  private final Clock clock;
  private final Region region;
  private final long againNanos;
  private final boolean countsRefusals;
  private final int majority;
  private final List<Lane> lanes = new ArrayList<>();

  /** The read in progress. Answers to earlier reads are ignored. */
  private @Nullable Read newest;

  /** Gets the region after each nak. */
  private Consumer<Region> refused = any -> {};

  /** A reader of one region. {@code refused} gets the region whenever a memory refuses a read. */
  public MajorityReader(
      ProcessContext process,
      Region region,
      ByzantineInstance.Timing timing,
      ByzantineRules rules,
      Consumer<Region> refused) {
    this(
        allOf(process),
        process.clock(),
        region,
        timing.lookNanosMax(),
        Quorum.majority(process.memories()),
        rules.countsRefusals());
    this.refused = refused;
  }

  /**
   * A reader of {@code region}.
   *
   * @param memories all memories; if the region has a fence, their views for one epoch
   * @param againNanos the wait before a memory that refused is asked again
   * @param majority the number of memories that must answer
   */
  public MajorityReader(
      List<Memory> memories, Clock clock, Region region, long againNanos, int majority) {
    this(memories, clock, region, againNanos, majority, false);
  }

  private MajorityReader(
      List<Memory> memories,
      Clock clock,
      Region region,
      long againNanos,
      int majority,
      boolean countsRefusals) {
    this.clock = clock;
    this.region = region;
    this.againNanos = againNanos;
    this.majority = majority;
    this.countsRefusals = countsRefusals;
    memories.forEach(memory -> lanes.add(new Lane(memory)));
  }

  private static List<Memory> allOf(ProcessContext process) {
    List<Memory> memories = new ArrayList<>();
    for (int memory = 1; memory <= process.memories(); memory++) {
      memories.add(process.memory(memory));
    }
    return memories;
  }

  /**
   * Reads {@code count} registers, beginning with {@code first}. The completion gets the distinct
   * values of each register.
   */
  public void read(int first, int count, Consumer<List<List<Value>>> completion) {
    cancel();
    Read read = new Read(first, count, completion);
    newest = read;
    lanes.forEach(read::ask);
  }

  /** Cancels the read in progress: it never completes. */
  public void cancel() {
    Read read = newest;
    if (read != null) {
      read.end();
    }
  }

  private final class Read {
    private final int first;
    private final int count;
    private final Consumer<List<List<Value>>> completion;

    /** The distinct values by register; empty once the read has ended. */
    private List<List<Value>> found = new ArrayList<>();

    private int answers;

    Read(int first, int count, Consumer<List<List<Value>>> completion) {
      this.first = first;
      this.count = count;
      this.completion = completion;
      for (int i = 0; i < count; i++) {
        found.add(new ArrayList<>(1));
      }
    }

    void ask(Lane lane) {
      lane.begin(l ->
          l.readRange(region, first, count, (outcome, values) -> answered(lane, outcome, values)));
    }

    private void answered(Lane lane, Outcome outcome, List<Value> values) {
      if (newest != this) {
        return;
      }
      if (outcome != Outcome.ACK && !countsRefusals) {
        clock.after(
            againNanos,
            () -> {
              if (newest == this) {
                ask(lane);
              }
            });
        refused.accept(region);
        return;
      }
      for (int i = 0; i < values.size(); i++) {
        Value value = values.get(i);
        if (!value.isBottom() && !found.get(i).contains(value)) {
          found.get(i).add(value);
        }
      }
      if (++answers == majority) {
        List<List<Value>> all = found;
        end();
        completion.accept(all);
      }
    }

    void end() {
      newest = null;
      found = List.of();
      answers = 0;
    }
  }
}
