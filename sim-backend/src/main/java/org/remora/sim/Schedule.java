package org.remora.sim;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the simulator's pending events, and selects the event that happens next. Events happen in
 * the order of time, unless a subclass chooses the first ones.
 */
class Schedule {
  /** The order of time; among events of the same time, the order of scheduling. */
  private static final Comparator<Event> BY_TIME =
      (a, b) -> a.time != b.time ? Long.compare(a.time, b.time) : Long.compare(a.order, b.order);

  private final PriorityQueue<Event> timed = new PriorityQueue<>(BY_TIME);

  void add(Event event) {
    timed.add(event);
  }

  /** Removes and returns the next event; null if there is none. */
  @Nullable Event next() {
    return timed.poll();
  }

  /** Cancels an event; no effect if it is not scheduled. */
  void remove(Event event) {
    timed.remove(event);
  }

  /** The number of scheduled events. */
  int size() {
    return timed.size();
  }

  /**
   * An adversary chooses the first events at random, without regard to time. After them events
   * happen in the order of time.
   *
   * <p>A uniform choice among all events rarely starves a process for long, and starvation is what
   * breaks protocols. So most choices take an event from the endpoints with the highest priority
   * ({@link Event#way}), and the priorities are redrawn now and then. Some connections then race
   * ahead while others stand still for long stretches. In addition a few single events are held
   * back for long.
   */
  static final class Adversarial extends Schedule {
    private static final int EVEN_ONE_IN = 6;
    private static final int REDRAW_ONE_IN = 12;
    private static final int HOLD_ONE_IN = 12;
    private static final int RELEASE_ONE_IN = 30;

    private final SplittableRandom random;
    private final @Nullable Consumer<Choice> listener;
    private final List<Event> events = new ArrayList<>();
    private final List<Event> held = new ArrayList<>();
    private int eventsLeft;
    private long salt;

    Adversarial(SplittableRandom random, int events, @Nullable Consumer<Choice> listener) {
      this.random = random;
      this.listener = listener;
      eventsLeft = events;
      salt = random.nextLong();
    }

    @Override
    void add(Event event) {
      if (eventsLeft > 0) {
        (random.nextInt(HOLD_ONE_IN) == 0 ? held : events).add(event);
      } else {
        super.add(event);
      }
    }

    @Override
    @Nullable Event next() {
      if (eventsLeft == 0) {
        return super.next();
      }
      if (--eventsLeft == 0) {
        events.forEach(super::add);
        held.forEach(super::add);
        events.clear();
        held.clear();
        return super.next();
      }
      if (!held.isEmpty() && (events.isEmpty() || random.nextInt(RELEASE_ONE_IN) == 0)) {
        return take(held, random.nextInt(held.size()));
      }
      if (events.isEmpty()) {
        return null;
      }
      return take(
          events, random.nextInt(EVEN_ONE_IN) == 0 ? random.nextInt(events.size()) : preferred());
    }

    @Override
    void remove(Event event) {
      if (!events.remove(event) && !held.remove(event)) {
        super.remove(event);
      }
    }

    @Override
    int size() {
      return events.size() + held.size() + super.size();
    }

    private Event take(List<Event> list, int index) {
      if (listener != null) {
        Event event = list.get(index);
        long before =
            Stream.concat(events.stream(), held.stream())
                .filter(other -> other.way == event.way && BY_TIME.compare(other, event) < 0)
                .count();
        listener.accept(new Choice(event.way, (int) before));
      }
      return removeAt(list, index);
    }

    private int preferred() {
      if (random.nextInt(REDRAW_ONE_IN) == 0) {
        salt = random.nextLong();
      }
      // The random start of the scan selects among the events of the same endpoints.
      int begin = random.nextInt(events.size());
      int best = begin;
      long highest = priority(events.get(begin));
      for (int i = begin + 1; i < begin + events.size(); i++) {
        int index = i < events.size() ? i : i - events.size();
        long priority = priority(events.get(index));
        if (priority > highest) {
          highest = priority;
          best = index;
        }
      }
      return best;
    }

    /**
     * Ranks endpoints in a random order that depends on the salt. Events of the same endpoints rank
     * equally.
     */
    private long priority(Event event) {
      long mixed = (event.way + salt) * 0x9E3779B97F4A7C15L;
      return (mixed ^ mixed >>> 32) * 0xBF58476D1CE4E5B9L;
    }

    private static Event removeAt(List<Event> list, int index) {
      Event event = list.get(index);
      Event last = list.remove(list.size() - 1);
      if (index < list.size()) {
        list.set(index, last);
      }
      return event;
    }
  }

  /**
   * Events happen in the order of given choices, then in the order of time. A choice without a
   * matching event in flight is skipped. So a list of choices still works after some of them were
   * removed.
   */
  static final class Chosen extends Schedule {
    private final List<Event> events = new ArrayList<>();
    private final Iterator<Choice> choices;
    private boolean turnedFair;

    Chosen(List<Choice> choices) {
      this.choices = choices.iterator();
    }

    @Override
    void add(Event event) {
      if (turnedFair) {
        super.add(event);
      } else {
        events.add(event);
      }
    }

    @Override
    @Nullable Event next() {
      while (choices.hasNext()) {
        Choice choice = choices.next();
        Event event =
            events.stream()
                .filter(e -> e.way == choice.way())
                .sorted(BY_TIME)
                .skip(choice.rank())
                .findFirst()
                .orElse(null);
        if (event != null) {
          events.remove(event);
          return event;
        }
      }
      if (!turnedFair) {
        turnedFair = true;
        events.forEach(super::add);
        events.clear();
      }
      return super.next();
    }

    @Override
    void remove(Event event) {
      if (!events.remove(event)) {
        super.remove(event);
      }
    }

    @Override
    int size() {
      return events.size() + super.size();
    }
  }
}
