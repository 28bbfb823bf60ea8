package org.remora.sim;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.Costs;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.registers.FramedMemory;
import org.remora.memory.remote.CostCounter;
import org.remora.memory.remote.OperationGate;

/**
 * One run of a process in a simulated world. Each restart of the process creates a new object of
 * this class.
 */
public final class SimProcess implements ProcessContext {
  private static final int FRAME_ATTEMPTS_MAX = 3;

  final SimWorld world;
  final CostCounter costs = new CostCounter();
  final OperationGate gate = new OperationGate(costs);

  /** The number of this run, from 1. */
  final int run;

  /** The previous run; null for the first. */
  final @Nullable SimProcess earlier;

  private final int self;
  private final Coin coin;
  private final Signer signer;
  private final Clock clock = new VirtualClock();

  /**
   * The connections to memories. Created on first use, because most stay unused in a sparse graph.
   */
  private final Map<Integer, Memory> memories = new HashMap<>();

  private final Map<Integer, SimLinks> channels = new HashMap<>();

  /** The latest run of each process from which a message has arrived. */
  private final Map<Integer, Integer> heardOf = new HashMap<>();

  private long longestTimer;
  private long submissionsLeft = Long.MAX_VALUE;

  SimProcess(SimWorld world, int self, SplittableRandom random, @Nullable SimProcess earlier) {
    this.world = world;
    this.self = self;
    this.earlier = earlier;
    run = earlier == null ? 1 : earlier.run + 1;
    if (earlier != null && earlier.submissionsLeft > 0) {
      submissionsLeft = earlier.submissionsLeft;
    }
    coin = new SimCoin(random);
    signer = new IdealSigner(self, world.settings.seed, costs, world.signatures());
  }

  @Override
  public int self() {
    return self;
  }

  @Override
  public EarlierRuns earlierRuns() {
    return earlier == null ? EarlierRuns.NONE : EarlierRuns.SOME;
  }

  @Override
  public int processes() {
    return world.processes();
  }

  @Override
  public int memories() {
    return world.memories();
  }

  @Override
  public Memory memory(int number) {
    return memories.computeIfAbsent(number, n -> clientOf(world.memory(n)));
  }

  @Override
  public Memory memory(int number, long incarnation) {
    return clientOf(world.memory(number, incarnation));
  }

  private Memory clientOf(SimMemory memory) {
    Memory client = new SimMemoryClient(this, memory);
    return world.settings.tearing == SimWorld.Tearing.FRAMED
        ? new FramedMemory(client, FRAME_ATTEMPTS_MAX)
        : client;
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    SimLinks links = channel(channel);
    links.notation(notation);
    return links;
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public void mark(String text) {
    if (!crashed()) {
      world.mark(self, text);
    }
  }

  @Override
  public Coin coin() {
    return coin;
  }

  @Override
  public Signer signer() {
    return signer;
  }

  @Override
  public void execute(Runnable task) {
    world.schedule(
        new Event(-self) {
          @Override
          void happen() {
            if (!crashed()) {
              step(task);
            }
          }
        },
        world.now());
  }

  /** Whether it has crashed. */
  public boolean crashed() {
    return gate.isStopped();
  }

  /** The costs of all of its runs so far. */
  public Costs costs() {
    Costs sum = costs.sum();
    return earlier == null ? sum : earlier.costs().plus(sum);
  }

  /**
   * Records the run of a message's sender. Returns whether the message must be refused, because one
   * of a later run has arrived before.
   */
  boolean refuses(int from, int senderRun) {
    return heardOf.merge(from, senderRun, Math::max) > senderRun;
  }

  /** The newest run of a process whose messages have arrived here; 0 for the first, or none. */
  int heardOf(int other) {
    return heardOf.getOrDefault(other, 0);
  }

  /** The longest delay of a timer that this run has set, in nanoseconds. */
  public long longestTimer() {
    return longestTimer;
  }

  /** The channels that any process of its world has used so far, in ascending order. */
  List<Integer> channelsInUse() {
    return IntStream.rangeClosed(1, processes())
        .boxed()
        .flatMap(p -> world.process(p).channels.keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  SimLinks channel(int channel) {
    // The first message creates the channel if it arrives before a receiver is registered.
    return channels.computeIfAbsent(channel, c -> new SimLinks(this, c));
  }

  /**
   * Runs code of this process. If that throws and the settings allow it, the process crashes
   * instead.
   */
  void step(Runnable code) {
    world.active = self;
    try {
      code.run();
    } catch (RuntimeException | Error e) {
      if (!world.settings.crashOnThrow.contains(self)) {
        throw e;
      }
      world.audience.threw(self, e);
      crash();
    }
  }

  void crash() {
    if (!crashed()) {
      gate.stop();
      world.trace(TraceEvent.Kind.PROCESS_CRASH, self, 0, 0, "crash", "");
    }
  }

  void crashAfter(long submissions) {
    submissionsLeft = submissions;
    if (submissions == 0) {
      crash();
    }
  }

  /**
   * Counts a submitted operation or message. Crashes the process after the last one that it may
   * submit.
   */
  void submitted() {
    if (--submissionsLeft == 0) {
      crash();
    }
  }

  private final class VirtualClock implements Clock {
    @Override
    public long now() {
      return world.now();
    }

    @Override
    public Timer after(long delayNanos, Runnable expiry) {
      longestTimer = Math.max(longestTimer, delayNanos);
      TimerEvent event = new TimerEvent(expiry);
      world.schedule(event, SimWorld.later(world.now(), Math.max(0, delayNanos)));
      return event;
    }
  }

  private final class TimerEvent extends Event implements Clock.Timer {
    private final Runnable expiry;
    private boolean ended;

    TimerEvent(Runnable expiry) {
      super(-self);
      this.expiry = expiry;
    }

    @Override
    void happen() {
      ended = true;
      if (!crashed()) {
        world.trace(TraceEvent.Kind.TIMER, self, 0, 0, "timer", "");
        step(expiry);
      }
    }

    @Override
    public void cancel() {
      if (!ended) {
        ended = true;
        world.unschedule(this);
      }
    }
  }
}
