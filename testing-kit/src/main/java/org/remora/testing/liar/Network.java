package org.remora.testing.liar;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.sim.Traffic;
import org.remora.testing.Plan;

/**
 * Applies the {@linkplain Plan.Split splits} of a plan to a run. It holds back the traffic between
 * correct processes and memories. Colluding liars ask it for the sides, and hold back their own.
 *
 * <p>A set of sides is a bit mask, with bit 0 for the first side.
 */
public final class Network implements Traffic {
  /** Traffic after a pause of this length begins a new round of the algorithm. */
  private static final long PAUSE_NANOS = 3 * Clock.DELAY_NANOS;

  /**
   * A time in a run.
   *
   * @param round the number of pauses so far
   * @param step the whole delays since the last of them
   * @param split the index of the current split; their number after the last one
   * @param stepOfSplit the whole delays since that split began
   */
  public record Moment(int round, long step, int split, long stepOfSplit) {}

  /** Observes a run. */
  public interface Listener {
    /** Ignores everything. */
    Listener NONE = new Listener() {};

    /**
     * A process has sent or written a value.
     *
     * @param split the index of the current split, or of the last one
     * @param place the channel of a message, or the negated region id of a write
     */
    default void said(int split, int process, int place, Value value) {}

    /** A correct process has sent or written a value; ⊥ for another operation. */
    default void acted(Moment moment, int process, Value value) {}

    /**
     * The colluding liars have chosen the value of each side; {@code inputs} are those of all
     * processes.
     */
    default void claimed(List<Value> claims, List<Value> inputs) {}

    /** A correct process has decided or committed; in step 0 if a timeout caused it. */
    default void decided(Moment moment, int process, Value value) {}
  }

  /** The liars' view of the network. */
  interface Observer {
    /** The next split has begun. */
    void changed();

    /** A correct process's message to a liar departs now. */
    void sending(int from, int to, int channel, Value message);

    /** A correct process's read departs right after this call. */
    void reading(int process, int memory, Region region, int first, int count);

    /** A correct process's write, or another change, has just departed. */
    void updating(Region region, boolean writes);
  }

  /** Traffic that waits; at most until the round {@code due}. */
  private record Held(boolean late, long due, BooleanSupplier connected, Runnable depart) {}

  private final List<Plan.Split> splits;
  private final ProcessSet liars;
  private final @Nullable SimWorld world;
  private final Listener listener;
  private final List<Held> held = new ArrayList<>();
  private @Nullable Observer observer;

  /** The index of the current split; their number after the last one. */
  private int current;

  private long lastTraffic;
  private long correctMessages;
  private boolean ended;
  private boolean unnoticed;
  private int round;
  private long roundBegan;
  private long splitBegan;
  private @Nullable Value decision;

  private Network(
      List<Plan.Split> splits, ProcessSet liars, @Nullable SimWorld world, Listener listener) {
    this.splits = splits;
    this.liars = liars;
    this.world = world;
    this.listener = listener;
  }

  /** The network of a run. It leaves the world alone if the plan has no splits and no colluders. */
  public static Network of(Plan plan, SimWorld world, Listener listener) {
    boolean colludes = plan.byzantine().values().stream().anyMatch(Colluder.class::isInstance);
    if (plan.splits().isEmpty() && !colludes) {
      return new Network(List.of(), plan.liars(), null, listener);
    }
    List<Plan.Split> splits =
        plan.splits().isEmpty() ? halves(plan.processes(), plan.liars()).splits : plan.splits();
    Network network = new Network(splits, plan.liars(), world, listener);
    world.intercept(network);
    network.begin(0);
    return network;
  }

  /** A network without a world, in which the correct processes alternate between two sides. */
  static Network halves(int processes, ProcessSet liars) {
    int[] correct = ProcessSet.all(processes).without(liars).stream().toArray();
    List<Plan.Split.Side> sides = new ArrayList<>();
    for (int side = 0; side < 2; side++) {
      ProcessSet members = liars;
      for (int i = side; i < correct.length; i += 2) {
        members = members.union(ProcessSet.of(correct[i]));
      }
      sides.add(new Plan.Split.Side(members, ProcessSet.none()));
    }
    Plan.Split split = new Plan.Split(Plan.Split.Kind.OPEN, 1, sides);
    return new Network(List.of(split), liars, null, Listener.NONE);
  }

  /**
   * Ends all splits, and silences the colluding liars that do not persist. Further calls do
   * nothing.
   */
  public void end() {
    if (!ended) {
      ended = true;
      begin(splits.size());
    }
  }

  void threw(int liar, Throwable failure) {
    if (world != null) {
      world.audience().threw(liar, failure);
    }
  }

  /** Notes a decision or commit of a correct process. */
  public void decided(int process, Value value) {
    if (world != null) {
      // In a log, the commit that matters is one that others have missed.
      boolean missed = !isOpen() && !splits.get(current).deaf().isEmpty();
      if (missed
          || (decision == null
              && splits.stream().skip(current).allMatch(split -> split.deaf().isEmpty()))) {
        decision = value;
      }
      listener.decided(
          world.now() - lastTraffic < PAUSE_NANOS
              ? moment(world.now())
              : new Moment(round + 1, 0, current, 0),
          process,
          value);
    }
  }

  /** Whether there is a decision for the liars to overturn. */
  boolean hasDecision() {
    return decision != null;
  }

  /** Whether that decision contains an input. */
  boolean isDecided(Value input) {
    return decision != null && Bytes.indexOf(decision, input, 0) >= 0;
  }

  private Moment moment(long now) {
    return new Moment(
        round,
        (now - roundBegan) / Clock.DELAY_NANOS,
        current,
        (now - splitBegan) / Clock.DELAY_NANOS);
  }

  private void acted(int process, Value value) {
    if (world != null && !isLiar(process) && !ended) {
      listener.acted(moment(world.now()), process, value);
    }
  }

  /** The number of pauses so far. */
  int round() {
    return round;
  }

  /**
   * Submits traffic that a liar adds to the algorithm's. It neither begins nor prolongs a round.
   */
  void unnoticed(Runnable submission) {
    unnoticed = true;
    try {
      submission.run();
    } finally {
      unnoticed = false;
    }
  }

  /** Whether {@link #end} was called. */
  public boolean hasEnded() {
    return ended;
  }

  void observe(Observer liarsView, List<Value> claims, List<Value> inputs) {
    observer = liarsView;
    listener.claimed(claims, inputs);
  }

  /** The number of messages between correct processes so far. */
  long correctMessages() {
    return correctMessages;
  }

  boolean isLiar(int process) {
    return liars.contains(process);
  }

  /** The largest number of sides in any split. */
  int sides() {
    return splits.stream().mapToInt(split -> split.sides().size()).max().orElse(0);
  }

  /** The index of the current split, or of the last one. */
  int index() {
    return Math.min(current, splits.size() - 1);
  }

  int splitCount() {
    return splits.size();
  }

  /** Whether traffic of liars across the current split is lost, and not just held back. */
  boolean loses() {
    return current >= splits.size() - 1 || splits.get(current).kind() == Plan.Split.Kind.LATE;
  }

  /** The sides that two processes share. */
  int shared(int one, int other) {
    return sidesOf(side -> side.processes().contains(one) && side.processes().contains(other));
  }

  /** The sides from which a memory is reachable. */
  int reaching(int memory) {
    int listed = sidesOf(side -> side.memories().contains(memory));
    return listed == 0 ? -1 : listed;
  }

  private int sidesOf(Predicate<Plan.Split.Side> test) {
    List<Plan.Split.Side> sides = splits.get(index()).sides();
    int mask = 0;
    for (int side = 0; side < sides.size(); side++) {
      mask |= test.test(sides.get(side)) ? 1 << side : 0;
    }
    return mask;
  }

  /** Notes traffic, and begins the next split if it ends a pause. */
  void touch() {
    if (world != null && !unnoticed) {
      boolean paused = world.now() - lastTraffic >= PAUSE_NANOS && !isWithinRound(world);
      lastTraffic = world.now();
      if (paused) {
        round++;
        roundBegan = world.now();
      }
      if (paused && current < splits.size()) {
        begin(current + 1);
      }
    }
  }

  /**
   * Whether a short pause is much shorter than the algorithm's timeout, like the wait for a fast
   * path. In plans with deaf processes, such a pause does not end a split.
   */
  private boolean isWithinRound(SimWorld running) {
    long pause = running.now() - lastTraffic;
    return pause <= PAUSE_NANOS + Clock.DELAY_NANOS / 2
        && splits.stream().anyMatch(split -> !split.deaf().isEmpty())
        && IntStream.rangeClosed(1, running.processes())
            .anyMatch(p -> running.process(p).longestTimer() > 4 * pause);
  }

  private void begin(int index) {
    current = index;
    if (world != null && index < splits.size()) {
      splitBegan = world.now();
      world.after(
          splits.get(index).nanos(),
          () -> {
            if (current == index) {
              begin(index + 1);
            }
          });
    }
    List<Held> waiting = List.copyOf(held);
    held.clear();
    for (Held each : waiting) {
      if (index == splits.size()
          || round >= each.due
          || (!each.late && (isOpen() || each.connected.getAsBoolean()))) {
        // The answers to this traffic must not count as a new round.
        lastTraffic = world == null ? 0 : world.now();
        each.depart.run();
      } else {
        held.add(each);
      }
    }
    if (observer != null && index < splits.size()) {
      observer.changed();
    }
  }

  private boolean hears(int process) {
    return !splits.get(index()).deaf().contains(process);
  }

  private boolean isOpen() {
    return current == splits.size() || splits.get(current).kind() == Plan.Split.Kind.OPEN;
  }

  private void route(BooleanSupplier connected, Runnable depart) {
    if (isOpen() || connected.getAsBoolean()) {
      depart.run();
    } else {
      Plan.Split split = splits.get(current);
      long due = split.rounds() == 0 ? Long.MAX_VALUE : (long) round + split.rounds();
      held.add(new Held(split.kind() == Plan.Split.Kind.LATE, due, connected, depart));
    }
  }

  @Override
  public void message(int from, int to, int channel, Value message, Runnable depart) {
    touch();
    acted(from, message);
    listener.said(index(), from, channel, message);
    if (!isLiar(from) && !isLiar(to) && from != to) {
      correctMessages++;
      route(() -> shared(from, to) != 0 && hears(to), depart);
      return;
    }
    if (isLiar(from) && !isLiar(to)) {
      route(() -> hears(to), depart);
      return;
    }
    if (observer != null && !isLiar(from) && isLiar(to)) {
      observer.sending(from, to, channel, message);
    }
    depart.run();
  }

  @Override
  public void read(int process, int memory, Region region, int first, int count, Runnable depart) {
    operation(
        process,
        memory,
        () -> {
          if (observer != null && !isLiar(process) && !ended) {
            observer.reading(process, memory, region, first, count);
          }
          depart.run();
        });
    acted(process, Value.BOTTOM);
  }

  @Override
  public void update(int process, int memory, Region region, Value written, Runnable depart) {
    operation(
        process,
        memory,
        () -> {
          depart.run();
          if (observer != null && !isLiar(process) && !ended) {
            observer.updating(region, !written.isBottom());
          }
        });
    acted(process, written);
    listener.said(index(), process, -region.id(), written);
  }

  private void operation(int process, int memory, Runnable depart) {
    touch();
    if (isLiar(process)) {
      depart.run();
    } else {
      route(
          () ->
              hears(process)
                  && (reaching(memory) == -1 || (reaching(memory) & shared(process, process)) != 0),
          depart);
    }
  }
}
