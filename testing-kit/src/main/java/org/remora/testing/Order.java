package org.remora.testing;

import java.util.List;
import org.remora.sim.Choice;

/**
 * Determines the order of the events in a simulated run. The first events may be picked by an
 * adversarial scheduler, or by a given list of choices, for example from a recorded run. After
 * that, events happen in the order of their simulated times.
 */
public sealed interface Order {
  /** The order of time from the start. */
  record InTime() implements Order {}

  /**
   * An adversary chooses the first events without regard to time. After them events happen in the
   * order of time. The plan's seed determines the adversary.
   *
   * @param events the number of events that the adversary chooses
   */
  record Adversarial(int events) implements Order {
    /**
     * Checks the number.
     *
     * @throws IllegalArgumentException unless it is positive
     */
    public Adversarial {
      if (events < 1) {
        throw new IllegalArgumentException(
            "Order.Adversarial needs at least one event for the adversary to schedule, not "
                + events);
      }
    }
  }

  /**
   * A given list of choices, followed by the order of time.
   *
   * @param choices at least one choice
   */
  record Chosen(List<Choice> choices) implements Order {
    /**
     * Copies the list.
     *
     * @throws IllegalArgumentException if it is empty; use {@link InTime} instead
     */
    public Chosen {
      choices = List.copyOf(choices);
      if (choices.isEmpty()) {
        throw new IllegalArgumentException(
            "Order.Chosen needs at least one scheduling choice;"
                + " use Order.InTime to run all events at their scheduled times");
      }
    }
  }

  /** The order of these choices; {@link InTime} if there are none. */
  static Order of(List<Choice> choices) {
    return choices.isEmpty() ? new InTime() : new Chosen(choices);
  }

  /** An adversary's order for the given number of events; {@link InTime} for 0. */
  static Order adversarial(int events) {
    return events == 0 ? new InTime() : new Adversarial(events);
  }
}
