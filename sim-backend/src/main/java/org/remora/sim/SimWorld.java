package org.remora.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.Machine;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.registers.FramedMemory;

/**
 * A deterministic simulation of processes, memories and links in virtual time. A message crosses
 * the simulated network once. An operation on a memory crosses it twice: first the request, then
 * the answer. The operation takes effect when the request arrives, atomically, under the permission
 * that is valid at that moment.
 *
 * <p>Install programs through {@link #process}, then {@link #run} the world, all on one thread.
 */
public final class SimWorld implements Machine {
  private static final int ADVERSARY_SEES_MAX = 64;

  final Audience audience;
  @Nullable Traffic traffic;

  private final SimDisks disks = new SimDisks(this);
  private final Signatures signatures;
  final Settings settings;
  final SplittableRandom random;
  private final Schedule schedule;
  final boolean oneEventPerBroadcast;
  private final List<SimProcess> processes = new ArrayList<>();

  /** The first incarnation of each memory; {@link SimMemory#next} leads to the later ones. */
  private final List<SimMemory> memories = new ArrayList<>();

  private Consumer<SimProcess> restarted = process -> {};
  private int restartsDue;
  private long now;
  private long scheduled;
  private long happened;

  /** See {@link #lastActive}. */
  int active;

  private long lastId;
  private long marks;

  private SimWorld(Settings settings) {
    this.settings = settings;
    audience = new Audience(settings.crashOnThrow);
    signatures = new Signatures(settings.crashOnThrow, settings.seed);
    random = new SplittableRandom(settings.seed);
    // Both schedules consume one split of the generator. So a world that replays an adversary's
    // choices makes the same random choices otherwise.
    schedule =
        !settings.reorders()
            ? new Schedule()
            : settings.adversarialEvents > 0
                ? new Schedule.Adversarial(
                    random.split(), settings.adversarialEvents, settings.choiceListener)
                : chosen(random.split(), settings.choices);
    boolean copiesDiffer =
        settings.faults.stream()
            .anyMatch(f ->
                f instanceof Fault.SlowLink
                    || f instanceof Fault.Partition
                    || f instanceof Fault.ProcessCrashAfter);
    oneEventPerBroadcast = settings.latency.isConstant() && !settings.reorders() && !copiesDiffer;
    for (int memory = 1; memory <= settings.memories; memory++) {
      memories.add(new SimMemory(this, memory, settings.firstIncarnation()));
    }
    for (int process = 1; process <= settings.processes; process++) {
      processes.add(new SimProcess(this, process, random.split(), null));
    }
    for (Fault fault : settings.faults) {
      arm(fault);
    }
  }

  private static Schedule chosen(SplittableRandom unused, List<Choice> choices) {
    return new Schedule.Chosen(choices);
  }

  /**
   * Settings for a world of so many processes and memories; complete them and call {@link
   * Settings#build}.
   */
  public static Settings of(int processes, int memories) {
    return new Settings(processes, memories);
  }

  @Override
  public int processes() {
    return processes.size();
  }

  @Override
  public int memories() {
    return memories.size();
  }

  /** The newest run of process {@code number}. */
  @Override
  public SimProcess process(int number) {
    return processes.get(number - 1);
  }

  @Override
  public void define(int memory, Region region) {
    memory(memory)
        .define(settings.tearing == Tearing.FRAMED ? FramedMemory.framed(region) : region);
  }

  /** The virtual time in nanoseconds since the start. */
  public long now() {
    return now;
  }

  /** The virtual time in delays since the start. */
  public double delays() {
    return (double) now / Clock.DELAY_NANOS;
  }

  /** The number of events that have happened. */
  public long events() {
    return happened;
  }

  /** The processes that have not crashed. */
  public ProcessSet alive() {
    return ProcessSet.of(
        processes.stream().filter(p -> !p.crashed()).mapToInt(SimProcess::self).toArray());
  }

  /** Whether a memory has crashed. */
  public boolean memoryCrashed(int number) {
    return memory(number).crashed;
  }

  /**
   * The process whose code the last event ran; 0 if it ran none. A checker that looks after every
   * event can skip the state of the other processes.
   */
  public int lastActive() {
    return active;
  }

  /** The current permission of a region at a memory, for checkers. */
  public Permission permission(int memory, Region region) {
    return memory(memory).table.permission(region.id());
  }

  /** The current epoch of a fenced region at a memory, for checkers. */
  public long epoch(int memory, Region region) {
    return memory(memory).table.epoch(region.id());
  }

  /** The disks of the processes and memories. */
  public SimDisks disks() {
    return disks;
  }

  /** The costs of all processes so far. */
  public Costs costs() {
    return processes.stream().map(SimProcess::costs).reduce(Costs.NONE, Costs::plus);
  }

  /**
   * Sets the installer, which starts a program on each process that a {@link Fault.ProcessRestart}
   * restarts. By default restarted processes do nothing.
   */
  public void onRestart(Consumer<SimProcess> installer) {
    restarted = Objects.requireNonNull(installer);
  }

  /** Whether a restart of a process is still to come. */
  public boolean restartsDue() {
    return restartsDue > 0;
  }

  /** Passes all later messages and operations through {@code interceptor}, which may delay them. */
  public void intercept(Traffic interceptor) {
    traffic = Objects.requireNonNull(interceptor);
  }

  /** Runs a task that belongs to no process, after so many nanoseconds of virtual time. */
  public void after(long nanos, Runnable task) {
    schedule(new FaultEvent(task), later(now, Math.max(0, nanos)));
  }

  /** The record of its Byzantine processes. */
  public Audience audience() {
    return audience;
  }

  /** Its signatures, for Byzantine behaviours. */
  public Signatures signatures() {
    return signatures;
  }

  /** Whether any Byzantine process {@linkplain Audience#hasHeard was heard}. */
  public boolean byzantineHeard() {
    return audience.heard();
  }

  /** Crashes a process now. */
  public void crashProcess(int number) {
    process(number).crash();
  }

  /** Crashes a memory now. */
  public void crashMemory(int number) {
    memory(number).crash();
  }

  /**
   * Restarts a memory now, without its contents, like a {@link Fault.MemoryRebirth}.
   *
   * @throws IllegalStateException if the memories have no {@linkplain Settings#firstIncarnation
   *     incarnation numbers}
   */
  public void emptyMemory(int number) {
    if (incarnation(number) == 0) {
      throw new IllegalStateException("the memories of this world have no incarnation numbers");
    }
    memory(number).comeBack(ProcessSet.none());
  }

  /** The number of a memory's newest incarnation. */
  public long incarnation(int memory) {
    return memory(memory).incarnation;
  }

  /** Marks a moment in the trace, such as a decision of {@code process}. */
  public void mark(int process, String text) {
    marks++;
    if (traces()) {
      trace(TraceEvent.Kind.MARK, process, 0, 0, text, "");
    }
  }

  /**
   * Runs events until {@code done} holds, no event is left, or {@code eventsMax} more have
   * happened.
   *
   * @throws SimulationException if a program throws, or an assertion in it fails; the message
   *     contains the seed. Processes that {@linkplain Settings#crashOnThrow crash instead} do not
   *     cause it.
   */
  public End run(BooleanSupplier done, long eventsMax) {
    for (long left = eventsMax; !done.getAsBoolean(); left--) {
      if (left == 0) {
        return End.LIMIT;
      }
      Event event = schedule.next();
      if (event == null) {
        return End.QUIESCENT;
      }
      now = Math.max(now, event.time);
      happened++;
      active = 0;
      try {
        event.happen();
      } catch (RuntimeException | AssertionError e) {
        throw new SimulationException(settings.seed, happened, e);
      }
    }
    return End.DONE;
  }

  /** Why a run ended. */
  public enum End {
    /** The condition holds. */
    DONE,
    /** No event is left. */
    QUIESCENT,
    /** The limit on events was reached. */
    LIMIT
  }

  /** The result of reading a register during a write to it. */
  public enum Tearing {
    /** Every register is atomic. */
    NONE,
    /** Registers over 8 bytes tear; processes access them through {@link FramedMemory}. */
    FRAMED,
    /**
     * Registers over 8 bytes tear, without protection. Only for testing that checkers notice it.
     */
    BARE
  }

  /** The newest incarnation of a memory. */
  SimMemory memory(int number) {
    SimMemory newest = memories.get(number - 1);
    for (SimMemory next = newest.next; next != null; next = next.next) {
      newest = next;
    }
    return newest;
  }

  /** The given incarnation of a memory. */
  SimMemory memory(int number, long incarnation) {
    for (SimMemory each = memories.get(number - 1); each != null; each = each.next) {
      if (each.incarnation == incarnation) {
        return each;
      }
    }
    // Another group's files may name an incarnation that never ran here. It counts as lost.
    SimMemory lost = new SimMemory(this, number, incarnation);
    lost.crashed = true;
    lost.next = memory(number);
    return lost;
  }

  long nextId() {
    return ++lastId;
  }

  /** Grows with all that a process does. */
  long actions() {
    return scheduled + lastId + marks;
  }

  /**
   * Whether every copy of a broadcast is an event of its own from the start, so that an adversary
   * can choose among the copies. With more than {@value #ADVERSARY_SEES_MAX} processes these would
   * be too many. There the adversary chooses among broadcasts, each of which reaches its receivers
   * in a random order.
   */
  boolean adversarySeesCopies() {
    return settings.reorders() && processes.size() <= ADVERSARY_SEES_MAX;
  }

  /** Whether the copies of a broadcast arrive in another order than that of their times. */
  boolean shufflesCopies() {
    return settings.reorders();
  }

  /** Whether memories and processes refuse what a replaced run of a process sends. */
  boolean isFenced() {
    return settings.hasRestarts && settings.fenced;
  }

  /**
   * Delivers a message to every run of a process that has not crashed. A sender that has received a
   * message of a later run no longer sends to the earlier ones.
   */
  void arrived(int to, SimLinks.Message message) {
    SimProcess newest = process(to);
    newest.channel(message.channel()).arrived(message);
    for (SimProcess run = newest.earlier; run != null; run = run.earlier) {
      if (run.run >= message.toRun()) {
        run.channel(message.channel()).arrived(message);
      }
    }
  }

  /** Schedules an event. */
  void schedule(Event event, long time) {
    schedule(event, time, nextOrder());
  }

  /**
   * Schedules an event. {@code order}, from {@link #nextOrder}, ranks it among events of the same
   * time.
   */
  void schedule(Event event, long time, long order) {
    event.time = time;
    event.order = order;
    schedule.add(event);
  }

  /** Reserves a rank among events of the same time, after all ranks reserved before. */
  long nextOrder() {
    return scheduled++;
  }

  /** Cancels a scheduled event. */
  void unschedule(Event event) {
    schedule.remove(event);
  }

  /** The number of scheduled events. */
  int pending() {
    return schedule.size();
  }

  /** Adds a duration to a time; {@link Long#MAX_VALUE} on overflow. */
  static long later(long time, long nanos) {
    long later = time + nanos;
    return later < 0 ? Long.MAX_VALUE : later;
  }

  /** The arrival time of a message that is sent now. */
  long messageArrival(int from, int to) {
    long arrival = later(now, settings.latency.draw(random));
    for (Fault fault : settings.delayingFaults) {
      if (fault instanceof Fault.SlowLink slow
          && slow.from() == from
          && slow.to() == to
          && slow.since() <= now
          && now < slow.until()) {
        arrival = later(arrival, slow.nanos());
      }
      if (fault instanceof Fault.Partition partition
          && partition.side().contains(from) != partition.side().contains(to)
          && partition.since() <= now
          && now < partition.until()) {
        arrival = Math.max(arrival, partition.until());
      }
    }
    return arrival;
  }

  boolean traces() {
    return settings.trace != null;
  }

  void trace(TraceEvent.Kind kind, int process, int peer, long id, String text, String outcome) {
    Consumer<TraceEvent> trace = settings.trace;
    if (trace != null) {
      trace.accept(new TraceEvent(now, kind, process, peer, id, text, outcome));
    }
  }

  /**
   * Schedules a fault. A process or memory that does not exist is detected here, not during the
   * run.
   */
  private void arm(Fault fault) {
    switch (fault) {
      case Fault.ProcessCrash crash -> {
        process(crash.process());
        after(crash.nanos(), () -> process(crash.process()).crash());
      }
      case Fault.ProcessRestart restart -> {
        process(restart.process());
        restartsDue++;
        after(restart.nanos(), () -> restart(restart));
      }
      case Fault.MemoryCrash crash -> {
        SimMemory memory = memory(crash.memory());
        after(crash.nanos(), memory::crashWithSuccessors);
      }
      case Fault.MemoryRebirth rebirth -> {
        memory(rebirth.memory());
        after(rebirth.nanos(), () -> memory(rebirth.memory()).comeBack(rebirth.unaware()));
      }
      case Fault.ProcessCrashAfter crash ->
          process(crash.process()).crashAfter(crash.submissions());
      case Fault.MemoryCrashAfter crash -> memory(crash.memory()).crashAfter(crash.effects());
      case Fault.SlowLink slow -> {
        process(slow.from());
        process(slow.to());
      }
      case Fault.UnreliableLinks links -> process(links.process());
      case Fault.SlowMemory slow -> memory(slow.memory());
      case Fault.Partition partition -> partition.side().stream().forEach(this::process);
      default -> disks.arm(fault);
    }
  }

  private void restart(Fault.ProcessRestart restart) {
    int number = restart.process();
    SimProcess before = process(number);
    if (restart.awakeNanos() == 0) {
      before.crash();
    } else {
      after(restart.awakeNanos(), before::crash);
    }
    SimProcess next = new SimProcess(this, number, random.split(), before);
    processes.set(number - 1, next);
    restartsDue--;
    mark(number, "starts again");
    restarted.accept(next);
  }

  private static final class FaultEvent extends Event {
    private final Runnable fault;

    FaultEvent(Runnable fault) {
      super(0);
      this.fault = fault;
    }

    @Override
    void happen() {
      fault.run();
    }
  }

  /** The settings of a world. Not thread-safe; {@link #build} may be called more than once. */
  public static final class Settings implements Cloneable {
    final int processes;
    final int memories;
    long seed;
    Latency latency = Latency.ONE_DELAY;
    int adversarialEvents;
    ProcessSet crashOnThrow = ProcessSet.none();
    List<Choice> choices = List.of();
    @Nullable Consumer<Choice> choiceListener;
    List<Fault> faults = List.of();
    List<Fault> delayingFaults = List.of();
    int brokenPerMille;
    long firstIncarnation;

    /**
     * Whether processes restart, so that operations and messages of their runs must be told apart.
     */
    boolean hasRestarts;

    boolean fenced = true;
    Tearing tearing = Tearing.NONE;
    RegionTable.Enforcement enforcement = RegionTable.Enforcement.ENFORCED;
    @Nullable Consumer<TraceEvent> trace;

    private Settings(int processes, int memories) {
      if (processes < 1 || memories < 0) {
        throw new IllegalArgumentException(
            "the number of processes must be positive and the number of memories must not be"
                + " negative, but they are "
                + processes
                + " and "
                + memories);
      }
      this.processes = processes;
      this.memories = memories;
    }

    /** The seed of all random choices in the world; 0 by default. */
    public Settings seed(long seed) {
      this.seed = seed;
      return this;
    }

    /** The distribution of latencies; exactly one delay by default. */
    public Settings latency(Latency latency) {
      this.latency = Objects.requireNonNull(latency);
      return this;
    }

    /**
     * Lets an adversary choose the first {@code events} events without regard to time. After them
     * events happen in the order of time. 0 by default.
     */
    public Settings adversarial(int events) {
      if (events < 0) {
        throw new IllegalArgumentException(
            "the number of adversary-scheduled events must not be negative: " + events);
      }
      adversarialEvents = events;
      return this;
    }

    /**
     * Replays choices, such as those of an adversary in another world with the same settings.
     * Events happen in the order of the choices, then in the order of time. A choice without a
     * matching event in flight is skipped. None by default; not together with {@link #adversarial}.
     */
    public Settings choices(List<Choice> choices) {
      this.choices = List.copyOf(choices);
      return this;
    }

    /** Passes every choice of the adversary to {@code listener}; none by default. */
    public Settings recordChoices(Consumer<Choice> listener) {
      choiceListener = Objects.requireNonNull(listener);
      return this;
    }

    /** The first incarnation number of each memory; by default 1, or 0 if no memory restarts. */
    public Settings firstIncarnation(long number) {
      firstIncarnation = number;
      return this;
    }

    long firstIncarnation() {
      boolean restarts = faults.stream().anyMatch(Fault::restartsMemory);
      return firstIncarnation == 0 && restarts ? 1 : firstIncarnation;
    }

    /** Whether events happen in another order than that of time. */
    boolean reorders() {
      return adversarialEvents > 0 || !choices.isEmpty();
    }

    /** The faults; none by default. */
    public Settings faults(List<Fault> faults) {
      this.faults = List.copyOf(faults);
      delayingFaults =
          this.faults.stream()
              .filter(f ->
                  f instanceof Fault.SlowLink
                      || f instanceof Fault.UnreliableLinks
                      || f instanceof Fault.SlowMemory
                      || f instanceof Fault.Partition)
              .toList();
      hasRestarts = this.faults.stream().anyMatch(Fault.ProcessRestart.class::isInstance);
      brokenPerMille =
          this.faults.stream()
              .filter(Fault.BrokenWays.class::isInstance)
              .mapToInt(f -> ((Fault.BrokenWays) f).perMille())
              .max()
              .orElse(0);
      return this;
    }

    /**
     * These processes crash when their program throws, and the run goes on. For Byzantine
     * processes: an exception there is no error in the algorithm under test. None by default.
     */
    public Settings crashOnThrow(ProcessSet processes) {
      crashOnThrow = Objects.requireNonNull(processes);
      return this;
    }

    /** Whether registers tear; by default they do not. */
    public Settings tearing(Tearing tearing) {
      this.tearing = Objects.requireNonNull(tearing);
      return this;
    }

    /** Whether memories enforce permissions; by default they do. */
    public Settings enforcement(RegionTable.Enforcement enforcement) {
      this.enforcement = Objects.requireNonNull(enforcement);
      return this;
    }

    /**
     * Lets the previous run of a restarted process go on: memories and other processes do not
     * refuse what it sends. To test that a checker notices what follows from that.
     */
    public Settings unfenced() {
      fenced = false;
      return this;
    }

    /** Passes every event to {@code trace}; none by default. */
    public Settings trace(Consumer<TraceEvent> trace) {
      this.trace = Objects.requireNonNull(trace);
      return this;
    }

    /**
     * Builds a world with these settings.
     *
     * @throws IndexOutOfBoundsException if a fault names a process or memory that does not exist
     * @throws IllegalStateException if both an adversary and a list of choices are set
     */
    public SimWorld build() {
      if (adversarialEvents > 0 && !choices.isEmpty()) {
        throw new IllegalStateException(
            "an adversary cannot be combined with a list of scheduling choices:"
                + " both set the order of events");
      }
      try {
        return new SimWorld((Settings) clone());
      } catch (CloneNotSupportedException e) {
        throw new AssertionError(e);
      }
    }
  }
}
