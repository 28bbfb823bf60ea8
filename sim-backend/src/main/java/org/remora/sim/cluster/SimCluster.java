package org.remora.sim.cluster;

import java.net.InetAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Machines and their network, in simulated time. Each thread of a member becomes a series of steps,
 * and the seed decides their order. The same seed and the same calls give the same run.
 *
 * <p>Nothing runs until the caller waits, here or on a future of a member. Only the thread that
 * created the cluster may use it and its members; others get an {@link IllegalStateException}.
 */
public final class SimCluster {
  final SplittableRandom random;
  final Map<SocketAddress, SimListener> listeners = new HashMap<>();

  final Map<SocketAddress, SimCalls.Port> ports = new HashMap<>();

  /** The threads that wait for a condition, and are not scheduled yet. */
  final List<SimThread> waiting = new ArrayList<>();

  /** The worker whose step is running; null outside of steps. */
  @Nullable Task running;

  long now;

  private final Thread thread = Thread.currentThread();
  private final List<SimMachine> machines = new ArrayList<>();
  private final PriorityQueue<Event> events = new PriorityQueue<>();

  /** The deliveries that wait for an isolated machine, or one without power, in their order. */
  private List<Runnable> held = new ArrayList<>();

  private @Nullable Consumer<String> trace;
  private long scheduled;

  private record Event(long time, long order, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return time == other.time ? Long.compare(order, other.order) : Long.compare(time, other.time);
    }
  }

  /** A cluster in which no time has passed, and all disks are empty. */
  public SimCluster(long seed) {
    random = new SplittableRandom(seed);
  }

  /** The machine with a number from 1 to 254. It exists from its first use. */
  public SimMachine machine(int number) {
    if (number < 1 || number > 254) {
      throw new IllegalArgumentException("the machines are 1 to 254, not " + number);
    }
    while (machines.size() < number) {
      machines.add(new SimMachine(this, machines.size() + 1));
    }
    return machines.get(number - 1);
  }

  /** The simulated time since the beginning. */
  public Duration elapsed() {
    return Duration.ofNanos(now);
  }

  /** From now on, passes on a line for each step, packet, operation of a disk, and crash. */
  public void trace(Consumer<String> lines) {
    trace = Objects.requireNonNull(lines);
  }

  /** Lets this time pass. */
  public void runFor(Duration time) {
    runUntil(() -> false, time);
  }

  /**
   * Runs until a condition holds, which is tested after each step; false if the time ends first.
   */
  public boolean runUntil(BooleanSupplier condition, Duration timeout) {
    checkThread();
    if (Thread.currentThread() instanceof SimThread own) {
      return own.await(condition, nanos(timeout));
    }
    Task waits = running;
    long end = time() + nanos(timeout);
    running = null;
    try {
      while (!condition.getAsBoolean()) {
        if (!waiting.isEmpty()) {
          waiting.removeIf(SimThread::wakeIfDue);
        }
        Event next = events.peek();
        if (next == null || next.time > end) {
          now = Math.max(now, end);
          return false;
        }
        now = Math.max(now, events.remove().time);
        next.action.run();
      }
      return true;
    } finally {
      running = waits;
    }
  }

  /** Makes the running step last longer. A state machine calls it in place of slow work. */
  public void spend(Duration time) {
    if (running != null) {
      running.busyUntil = time() + nanos(time);
    }
  }

  /** The nanoseconds of a duration; at most four years, so that sums do not overflow. */
  static long nanos(Duration time) {
    return Math.max(0, Math.min(TimeUnit.NANOSECONDS.convert(time), 1L << 57));
  }

  /** The time of the running step. It is ahead of {@link #now} by what the step has spent. */
  long time() {
    return running == null ? now : Math.max(now, running.busyUntil);
  }

  void at(long time, Runnable action) {
    events.add(new Event(time, scheduled++, action));
  }

  void checkThread() {
    if (!thread.equals(Thread.currentThread())
        && !(Thread.currentThread() instanceof SimThread own && equals(own.process.cluster))) {
      throw new IllegalStateException(
          "only the thread " + thread.getName() + " may use this simulated group");
    }
  }

  void note(SimMachine machine, Supplier<String> what) {
    if (trace != null) {
      trace.accept(time() + " " + machine + ": " + what.get());
    }
  }

  /** Delivers a packet as soon as it can pass, as the retransmissions of TCP would. */
  void deliver(SimMachine from, SimMachine to, BooleanSupplier blocked, Runnable arrival) {
    if (to.isOff
        || (!from.equals(to) && (from.isIsolated || to.isIsolated || blocked.getAsBoolean()))) {
      held.add(() -> deliver(from, to, blocked, arrival));
    } else {
      arrival.run();
    }
  }

  /** Looks up a host for a machine, and never asks the system's name server. */
  InetAddress resolve(SimMachine asker, String host) throws UnknownHostException {
    for (SimMachine machine : machines) {
      if (machine.name().equals(host)) {
        return InetAddress.getByName(machine.equals(asker) ? machine.host() : machine.cachedHost());
      }
    }
    if (!host.matches("\\d+(\\.\\d+){3}")) {
      throw new UnknownHostException(host);
    }
    return InetAddress.getByName(host);
  }

  void retransmit() {
    List<Runnable> packets = held;
    held = new ArrayList<>();
    packets.forEach(Runnable::run);
  }
}
