package org.remora.testing.liar;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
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

    /** The colluding liars have chosen the value of each side. */
    default void claimed(List<Value> claims) {}

    /** A correct process has decided or committed. */
    default void decided(int process, Value value) {}
  }

  /** The liars' view of the network. */
  interface Observer {
    /** The next split has begun. */
    void changed();

    /** A correct process's message to a liar departs now. */
    void sending(int from, int to, int channel, Value message);

    /** A correct process's read departs right after this call. */
    void reading(int process, int memory, Region region, int first, int count);
  }

  private record Held(boolean late, BooleanSupplier connected, Runnable depart) {}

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

  /** Ends all splits, and silences the colluding liars. Further calls do nothing. */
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

  boolean hasEnded() {
    return ended;
  }

  void observe(Observer liarsView, List<Value> claims) {
    observer = liarsView;
    listener.claimed(claims);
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
    if (world != null) {
      boolean paused = world.now() - lastTraffic >= PAUSE_NANOS;
      lastTraffic = world.now();
      if (paused && current < splits.size()) {
        begin(current + 1);
      }
    }
  }

  private void begin(int index) {
    current = index;
    if (world != null && index < splits.size()) {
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
      if (index == splits.size() || (!each.late && (isOpen() || each.connected.getAsBoolean()))) {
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

  private boolean isOpen() {
    return current == splits.size() || splits.get(current).kind() == Plan.Split.Kind.OPEN;
  }

  private void route(BooleanSupplier connected, Runnable depart) {
    if (isOpen() || connected.getAsBoolean()) {
      depart.run();
    } else {
      held.add(new Held(splits.get(current).kind() == Plan.Split.Kind.LATE, connected, depart));
    }
  }

  @Override
  public void message(int from, int to, int channel, Value message, Runnable depart) {
    touch();
    listener.said(index(), from, channel, message);
    if (!isLiar(from) && !isLiar(to) && from != to) {
      correctMessages++;
      route(() -> shared(from, to) != 0, depart);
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
  }

  @Override
  public void update(int process, int memory, Region region, Value written, Runnable depart) {
    operation(process, memory, depart);
    listener.said(index(), process, -region.id(), written);
  }

  private void operation(int process, int memory, Runnable depart) {
    touch();
    if (isLiar(process)) {
      depart.run();
    } else {
      route(
          () -> reaching(memory) == -1 || (reaching(memory) & shared(process, process)) != 0,
          depart);
    }
  }
}
