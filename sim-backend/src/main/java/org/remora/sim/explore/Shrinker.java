package org.remora.sim.explore;

import java.util.Objects;

/**
 * Shrinks an execution that violates a property, by removing the events that are not needed for the
 * violation. It uses delta debugging [Zeller 2002, ddmin].
 */
final class Shrinker {
  private Shrinker() {}

  /** Shrinks an execution until no event can be removed with the same property still broken. */
  static int[] shrink(World world, Search.Found found) {
    int[] events = Execution.of(world, found.events()).events();
    for (int length = Math.max(1, events.length / 2); ; ) {
      int[] shorter = withoutSome(world, found.property(), events, length);
      if (shorter.length < events.length) {
        events = shorter;
      } else if (length == 1) {
        return events;
      } else {
        length /= 2;
      }
    }
  }

  /** Removes sequences of {@code length} events where possible, from the end on. */
  private static int[] withoutSome(World world, String property, int[] events, int length) {
    int[] kept = events;
    for (int end = kept.length; end > 0; end = Math.min(end - length, kept.length)) {
      int begin = Math.max(0, end - length);
      Execution execution = Execution.of(world, IntArrays.without(kept, begin, end));
      if (Objects.equals(execution.broken(), property)) {
        // This also drops events that have become impossible.
        kept = execution.events();
      }
    }
    return kept;
  }
}
