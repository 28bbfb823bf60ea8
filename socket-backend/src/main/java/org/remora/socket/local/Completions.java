package org.remora.socket.local;

import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.remote.Ring;

/**
 * Queues the finished operations of one process, in order, until the event loop runs their
 * callbacks. The operations are kept in a ring of reused slots, so that an operation allocates
 * nothing. The ring grows to the largest number of operations that the process had in flight at
 * once.
 */
final class Completions {
  private enum Kind {
    WRITE,
    READ,
    RANGE,
    SWAP
  }

  private final BooleanSupplier isStopped;

  private Ring<Slot> slots = new Ring<>(Slot::new);

  Completions(BooleanSupplier isStopped) {
    this.isStopped = isStopped;
  }

  void write(LocalMemory memory, Memory.Completion completion, Outcome outcome) {
    add(Kind.WRITE, memory, completion, outcome);
  }

  /** Adds the completion of a read; a null value means NAK. */
  void read(LocalMemory memory, Memory.ReadCompletion completion, @Nullable Value value) {
    add(Kind.READ, memory, completion, value == null ? Outcome.NAK : Outcome.ACK).result =
        value == null ? Value.BOTTOM : value;
  }

  /** Adds the completion of a range read; a null list means NAK. */
  void range(LocalMemory memory, Memory.RangeCompletion completion, @Nullable List<Value> values) {
    add(Kind.RANGE, memory, completion, values == null ? Outcome.NAK : Outcome.ACK).result =
        values == null ? List.of() : values;
  }

  /** Adds the completion of a compare-and-swap or a wish; an empty word means NAK. */
  void swap(LocalMemory memory, Memory.WordCompletion completion, OptionalLong word) {
    add(Kind.SWAP, memory, completion, word.isEmpty() ? Outcome.NAK : Outcome.ACK).before =
        word.orElse(0);
  }

  /** Runs the completions that are there now; false if there are none. */
  boolean runAll() {
    int count = slots.size();
    for (int i = 0; i < count && !isStopped.getAsBoolean(); i++) {
      runFirst();
    }
    return count > 0;
  }

  boolean isEmpty() {
    return slots.size() == 0;
  }

  void clear() {
    slots = new Ring<>(Slot::new);
  }

  private void runFirst() {
    Slot slot = slots.removeFirst();
    // From here on, operations that the completion submits may reuse the slot.
    Object completion = Objects.requireNonNull(slot.completion);
    Outcome outcome = slot.outcome;
    Object result = slot.result;
    long before = slot.before;
    LocalMemory memory = Objects.requireNonNull(slot.memory);
    slot.completion = null;
    slot.result = null;
    if (memory.isCrashed()) {
      return;
    }
    switch (slot.kind) {
      case WRITE -> ((Memory.Completion) completion).completed(outcome);
      case READ ->
          ((Memory.ReadCompletion) completion)
              .completed(outcome, (Value) Objects.requireNonNull(result));
      case RANGE -> ((Memory.RangeCompletion) completion).completed(outcome, values(result));
      case SWAP -> ((Memory.WordCompletion) completion).completed(outcome, before);
    }
  }

  @SuppressWarnings("unchecked") // as range() put it there
  private static List<Value> values(@Nullable Object result) {
    return (List<Value>) Objects.requireNonNull(result);
  }

  private Slot add(Kind kind, LocalMemory memory, Object completion, Outcome outcome) {
    Slot slot = slots.addLast();
    slot.kind = kind;
    slot.memory = memory;
    slot.completion = Objects.requireNonNull(completion);
    slot.outcome = outcome;
    return slot;
  }

  private static final class Slot {
    Kind kind = Kind.WRITE;
    @Nullable LocalMemory memory;
    @Nullable Object completion;
    Outcome outcome = Outcome.UNKNOWN;
    @Nullable Object result;
    long before;
  }
}
