package org.remora.group.codec;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationContext;

/**
 * One pass over the bytes of a state, with the objects that it has read.
 *
 * <p>In a cycle, a set or a record's constructor gets an object whose fields are not all read yet.
 * So a state with a cycle is read again into the same mutable objects, which now have their fields.
 * That refills the collections, and builds the immutable values anew. A failure counts only if the
 * last pass still has it.
 *
 * <p>A {@linkplain #discarding discarding} pass tests a state that does not fit into the heap
 * twice. It builds each collection in batches, keeps only the last batch, and reads each reference
 * as null. It finds the failures of all values that have no such gap in them.
 */
final class Reading {
  static final int BATCH_BYTES = 64 * 1024;

  private static final int PASSES_MAX = 8;

  /** The objects in the order in which they begin. All passes share this list. */
  private List<@Nullable Object> begun;

  private List<@Nullable Object> ended = new ArrayList<>();
  private final List<BooleanSupplier> checks = new ArrayList<>();
  private int count;
  private boolean cyclic;
  private @Nullable Exception failure;

  /** In a discarding pass: the number of gaps when each open object or batch began. */
  private final @Nullable Deque<Long> gapsBefore;

  private long gaps;

  /** Whether this pass has met a {@code LinkedHashMap} in access order. */
  boolean hasAccessOrder;

  /** Decodes all bytes once. */
  interface Pass {
    @Nullable Object run(Reading reading);
  }

  private Reading(List<@Nullable Object> begun, boolean discards) {
    this.begun = begun;
    gapsBefore = discards ? new ArrayDeque<>(List.of(0L)) : null;
  }

  static Reading discarding() {
    return new Reading(List.of(), true);
  }

  boolean discards() {
    return gapsBefore != null;
  }

  /** The open collection has dropped its elements so far. That is no gap in its next batch. */
  void discardBatch() {
    if (gapsBefore != null) {
      gapsBefore.pop();
      gapsBefore.push(++gaps);
    }
  }

  /** Whether a discarding pass has left a gap in the open object, which may make that fail. */
  static boolean hasGap(DeserializationContext context) {
    return context.getAttribute(Reading.class) instanceof Reading reading
        && reading.gapsBefore != null
        && reading.gaps > reading.gapsBefore.element();
  }

  /** Runs as many passes as the state needs. */
  static @Nullable Object complete(Pass pass) {
    List<@Nullable Object> begun = new ArrayList<>();
    for (int passes = 1; ; passes++) {
      Reading reading = new Reading(begun, false);
      Object state = pass.run(reading);
      Exception failure = reading.failure;
      boolean isComplete =
          !reading.cyclic
              || (passes > 1
                  && failure == null
                  && reading.checks.stream().allMatch(BooleanSupplier::getAsBoolean));
      reading.release();
      if (isComplete) {
        return state;
      }
      if (passes == PASSES_MAX) {
        throw new IllegalArgumentException(
            "a cycle cannot be rebuilt: "
                + (failure == null ? "a key was changed in its collection" : failure.getMessage()),
            failure);
      }
    }
  }

  /** Jackson's caches keep the pass in which they were filled. That must not keep a state alive. */
  private void release() {
    begun = List.of();
    ended = List.of();
    checks.clear();
  }

  static Reading of(DeserializationContext context) {
    return (Reading) context.getAttribute(Reading.class);
  }

  /** Puts off a failure until the next pass. Throws it if no cycle or gap can be its cause. */
  static <E extends Exception> void postponeOrThrow(E failure, DeserializationContext context)
      throws E {
    if (context.getAttribute(Reading.class) instanceof Reading reading && reading.cyclic) {
      if (reading.failure == null) {
        reading.failure = failure;
      }
    } else if (!hasGap(context)) {
      throw failure;
    }
  }

  /** Asks for another pass unless a condition holds at the end of this one. */
  void require(BooleanSupplier check) {
    if (cyclic) {
      checks.add(check);
    }
  }

  /** Begins an object, and returns its place. */
  int begin() {
    if (gapsBefore != null) {
      gapsBefore.push(gaps);
    } else if (count == begun.size()) {
      begun.add(null);
    }
    return count++;
  }

  /** The object that has just begun, as the previous pass left it; null in the first pass. */
  @Nullable Object previous() {
    return discards() ? null : begun.get(count - 1);
  }

  void created(int place, @Nullable Object value) {
    if (!discards()) {
      begun.set(place, value);
    }
  }

  void end(int place, @Nullable Object value) {
    if (gapsBefore != null) {
      gapsBefore.pop();
    } else {
      created(place, value);
      ended.add(value);
    }
  }

  /** The object of a reference; null for an array or container that the first pass is reading. */
  @Nullable Object resolve(int number, Class<?> type) {
    if (discards()) {
      gaps++;
      return null;
    } else if (number >= ended.size() || ~number >= count) {
      throw new IllegalArgumentException("a reference leads to no object");
    }
    cyclic |= number < 0;
    Object value = number < 0 ? begun.get(~number) : ended.get(number);
    if (value != null && !(type.isInstance(value) && Sharing.isMutable(value))) {
      throw new IllegalArgumentException("a reference leads to no mutable " + type.getSimpleName());
    }
    return value;
  }
}
