package org.remora.crash.log;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.Promise;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Holds the replicas to the model that {@code proofs/crash_log.py} proves safe. Their operations
 * and decisions are the model's steps, and each step's guard must hold for what the memories have
 * acknowledged so far. The members stay the same, and no memory loses its contents.
 */
final class ModelCheck {
  /** The first step whose guard did not hold, by its name in the model; null if there is none. */
  @Nullable String rejected;

  private record Term(int memory, long proposal) {}

  private record Slot(long proposal, long index) {}

  private long decided;
  private final int machines;
  private final int window;
  private final Layout layout;

  /** By replica, the last entry that its store has. */
  private final IntToLongFunction stored;

  /** The start index of each term that has completed its takeover of a memory. */
  private final Map<Term, Long> starts = new HashMap<>();

  private final Map<Term, Set<Long>> wrote = new HashMap<>();
  private final Map<Slot, Value> proposed = new HashMap<>();

  ModelCheck(LogSettings settings, int machines, IntToLongFunction stored) {
    this.machines = machines;
    this.stored = stored;
    window = settings.window();
    layout = new Layout(settings, machines);
  }

  private void require(String step, boolean guard, Object detail) {
    if (!guard && rejected == null) {
      rejected = step + ": " + detail;
    }
  }

  private boolean atMajority(IntPredicate holds) {
    return IntStream.rangeClosed(1, machines).filter(holds).count() > machines / 2;
  }

  private boolean has(int memory, long proposal, long index) {
    return wrote.getOrDefault(new Term(memory, proposal), Set.of()).contains(index);
  }

  /** A replica has decided the entries up to this one. */
  void decided(long last) {
    while (decided < last) {
      decides(++decided);
    }
  }

  private void decides(long index) {
    require(
        "an entry is decided",
        proposed.keySet().stream()
            .filter(slot -> slot.index == index)
            .anyMatch(slot -> atMajority(memory -> has(memory, slot.proposal, index))),
        "entry " + index);
  }

  /** The takeover of a memory is complete. It knew the entries before the start index. */
  private void tookOver(int memory, Promise promise, boolean hadPermission) {
    long proposal = promise.proposal();
    boolean isEarly = !atMajority(each -> starts.containsKey(new Term(each, proposal)));
    long behind = promise.from() + layout.reach;
    require(
        "a term reads a memory",
        hadPermission
            && starts.keySet().stream()
                .filter(term -> term.memory == memory)
                .allMatch(term ->
                    term.proposal < proposal
                        && (!isEarly
                            || wrote.getOrDefault(term, Set.of()).stream()
                                .allMatch(index -> index <= behind))),
        promise + " at memory " + memory);
  }

  private void proposes(Entry entry) {
    Value before = proposed.putIfAbsent(new Slot(entry.proposal(), entry.index()), entry.batch());
    require(
        "a term proposes",
        before == null ? atMajority(memory -> allows(memory, entry)) : before.equals(entry.batch()),
        entry);
  }

  /** Whether the term has taken over a memory, and has adopted no older batch than it has there. */
  private boolean allows(int memory, Entry entry) {
    List<Slot> earlier =
        proposed.keySet().stream()
            .filter(slot -> slot.index == entry.index() && slot.proposal < entry.proposal())
            .toList();
    long source =
        earlier.stream()
            .filter(slot -> proposed.get(slot).equals(entry.batch()))
            .mapToLong(Slot::proposal)
            .max()
            .orElse(0);
    return starts.containsKey(new Term(memory, entry.proposal()))
        && earlier.stream()
            .noneMatch(slot -> slot.proposal > source && has(memory, slot.proposal, slot.index));
  }

  private void writes(int memory, Entry entry) {
    Long start = starts.get(new Term(memory, entry.proposal()));
    require(
        "an entry is written",
        start != null
            && LongStream.rangeClosed(start, entry.index() - window)
                .allMatch(index -> has(memory, entry.proposal(), index)),
        entry + " at memory " + memory);
    require(
        "an entry is overwritten",
        atMajority(replica -> stored.applyAsLong(replica) >= entry.index() - layout.positions),
        "by " + entry);
  }

  /** The process of a replica. */
  ProcessContext watch(ProcessContext process) {
    Map<Integer, Memory> memories = new HashMap<>();
    return new ForwardingProcess(process) {
      @Override
      public Memory memory(int number) {
        return memories.computeIfAbsent(number, any -> new Watched(process.memory(number)));
      }
    };
  }

  private final class Watched extends ForwardingMemory {
    /** Whether the promises were read since this process has last acquired the permission. */
    private boolean hasRead;

    Watched(Memory memory) {
      super(memory);
    }

    @Override
    public void changePermission(Region region, Permission permission, Completion completion) {
      super.changePermission(
          region,
          permission,
          outcome -> {
            hasRead = false;
            completion.completed(outcome);
          });
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      hasRead |= first == 0 && region.equals(layout.region);
      super.readRange(region, first, count, completion);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      boolean isOfLog = region.equals(layout.region);
      Promise promise = isOfLog && register < layout.slotRegisters() ? Promise.decode(value) : null;
      Entry entry = isOfLog && promise == null ? Entry.decode(value) : null;
      if (entry != null) {
        proposes(entry);
        writes(number(), entry);
      }
      super.write(
          region,
          register,
          value,
          outcome -> {
            if (outcome == Outcome.ACK && promise != null) {
              Term term = new Term(number(), promise.proposal());
              if (!starts.containsKey(term)) {
                tookOver(number(), promise, hasRead);
              }
              starts.put(term, promise.from());
            } else if (outcome == Outcome.ACK && entry != null) {
              wrote
                  .computeIfAbsent(new Term(number(), entry.proposal()), any -> new HashSet<>())
                  .add(entry.index());
            }
            completion.completed(outcome);
          });
    }
  }
}
