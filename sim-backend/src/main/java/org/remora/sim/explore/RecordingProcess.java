package org.remora.sim.explore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;
import org.remora.sim.explore.event.Runs;
import org.remora.sim.explore.table.HeapDigest;

/**
 * The {@link ProcessContext} on which the explorer (the model checker) runs a program. It passes
 * one input at a time to the program, and records the requests and messages that the program sends.
 * The clock stands still and the source of randomness (the coin) always gives the same result, so
 * that the program's behaviour depends only on its inputs.
 */
final class RecordingProcess implements ProcessContext, Clock, Coin, HeapDigest.Fixture {

  /** Its number in the explored world; see {@link Runs}. */
  private final int self;

  private final int processes;
  private final List<MemoryClient> clients = new ArrayList<>();
  private final TreeMap<Integer, Channel> channels = new TreeMap<>();
  private final TreeMap<Integer, Function<Value, String>> notations = new TreeMap<>();
  private final List<@Nullable Alarm> alarms = new ArrayList<>();

  /** By slot: the class of the callbacks of the timers there. */
  private final List<Class<?>> kinds = new ArrayList<>();

  private final Queue<Runnable> tasks = new ArrayDeque<>();

  /** The names of the signatures that it has made. */
  private final TreeSet<String> signed = new TreeSet<>();

  private final int decisionsMax;

  /** Whether it can restart once. */
  private final boolean restarts;

  private final Runs runs;

  /** Whether it has received a message of the run that fences an earlier one. */
  private boolean knowsNewerRun;

  private final Program program;
  private int run;

  /** The reads of ranges in flight, in the order of their submission. */
  private final Set<InFlight.Request> reads = new LinkedHashSet<>();

  /** The emissions of this step. */
  private List<InFlight> emitted = new ArrayList<>();

  private @Nullable Value decision;

  /** The last decision of the previous run, if a run may decide several times. */
  private @Nullable Value earlier;

  private int decisions;
  private int decidedAfter;

  RecordingProcess(int self, Settings settings, int decisionsMax, boolean restarts) {
    runs = settings.runs();
    program = settings.program;
    this.restarts = restarts;
    this.decisionsMax = decisionsMax;
    this.self = self;
    processes = settings.processes;
    for (int memory = 1; memory <= settings.memories; memory++) {
      clients.add(new MemoryClient(memory));
    }
  }

  void start() {
    if (restarts) {
      // This is the first timer, so it gets the slot RESTART_TIMER.
      Timer _ = after(0, this::restart);
    }
    program.start(this, this::decide);
    runTasks();
  }

  /** The number of the current run, from 0. */
  int run() {
    return run;
  }

  /**
   * Restarts the program without its state. A new run must not contradict an earlier decision,
   * unless each run may decide several times.
   */
  private void restart() {
    run++;
    decisions = 0;
    earlier = decisionsMax > 1 ? decision : null;
    clients.forEach(client -> client.completions.clear());
    reads.clear();
    channels.clear();
    tasks.clear();
    Collections.fill(alarms, null);
    program.start(this, this::decide);
  }

  void answered(InFlight.Answer answer) {
    if (answer.run() < run) {
      return;
    }
    reads.remove(answer.request());
    clients.get(answer.memory() - 1).complete(answer.operation(), answer.slot(), answer.result());
    runTasks();
  }

  /** The reads of ranges in flight. */
  List<InFlight.Request> reads() {
    return List.copyOf(reads);
  }

  void received(InFlight.Message message) {
    if (knowsNewerRun && message.from() == runs.earlier()) {
      return;
    }
    knowsNewerRun |= runs.fences(message.from());
    channel(message.channel()).received(message);
    runTasks();
  }

  void expired(int slot) {
    Alarm alarm = alarms.get(slot);
    if (alarm == null) {
      throw new IllegalStateException("this process has no pending timer with number " + slot);
    }
    alarm.cancel();
    alarm.expiry.run();
    runTasks();
  }

  /** The emissions since the last call. */
  List<InFlight> takeEmitted() {
    List<InFlight> taken = emitted;
    emitted = new ArrayList<>();
    return taken;
  }

  /** Its last decision. */
  @Nullable Value decision() {
    return decision;
  }

  /** How often it has decided. */
  int decisions() {
    return decisions;
  }

  /** The names of the signatures that it has made, in their order. */
  List<String> signed() {
    return List.copyOf(signed);
  }

  /** The number of emissions in the step before the decision. */
  int decidedAfter() {
    return decidedAfter;
  }

  /** The notation of each channel's messages in traces. */
  Map<Integer, Function<Value, String>> notations() {
    return notations;
  }

  /** The timers that are set, as a set of bits. */
  int timers() {
    int bits = 0;
    for (int slot = 0; slot < alarms.size(); slot++) {
      if (alarms.get(slot) != null) {
        // Not checked in after(): an exception there would count as a violation by the program.
        if (slot >= Integer.SIZE) {
          throw new IllegalStateException(
              "the model checker supports at most 32 timers for each process;"
                  + " a timer reuses a free slot only if the class of its callback is the same");
        }
        bits |= 1 << slot;
      }
    }
    return bits;
  }

  /**
   * The objects from which the program can continue. Its further behaviour is a function of these.
   */
  List<@Nullable Object> roots() {
    List<@Nullable Object> roots = new ArrayList<>();
    for (MemoryClient client : clients) {
      roots.add(client.byKey());
    }
    for (Channel channel : channels.values()) {
      roots.add(channel.number);
      roots.add(channel.receiver);
      roots.add(new ArrayList<>(channel.early));
    }
    for (Alarm alarm : alarms) {
      roots.add(alarm == null ? null : alarm.expiry);
    }
    roots.add(kinds);
    roots.add(decision);
    roots.add(decisions);
    roots.add(signed);
    if (restarts) {
      roots.add(run);
      roots.add(earlier);
    }
    if (runs.newer() > 0) {
      roots.add(knowsNewerRun);
      clients.forEach(client -> roots.add(client.connected));
    }
    return roots;
  }

  private void decide(Value value) {
    if (decisions == decisionsMax) {
      throw new IllegalStateException(
          "the process decided more often than allowed: first " + decision + ", and then " + value);
    }
    if (decisionsMax == 1 && run > 0 && decision != null && !decision.equals(value)) {
      throw new IllegalStateException(
          "the process decided " + decision + " before its restart, but " + value + " after it");
    }
    decision =
        earlier == null ? value : Value.of(earlier.asText() + Explorer.NEXT_RUN + value.asText());
    decisions++;
    decidedAfter = emitted.size();
  }

  private void runTasks() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  @Override
  public int self() {
    return runs.process(self);
  }

  @Override
  public EarlierRuns earlierRuns() {
    return run == 0 && self != runs.newer() ? EarlierRuns.NONE : EarlierRuns.SOME;
  }

  @Override
  public int processes() {
    return processes;
  }

  @Override
  public int memories() {
    return clients.size();
  }

  @Override
  public Memory memory(int number) {
    return clients.get(number - 1);
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    notations.put(channel, notation);
    return channel(channel);
  }

  @Override
  public Clock clock() {
    return this;
  }

  @Override
  public Coin coin() {
    return this;
  }

  @Override
  public Signer signer() {
    return new IdealSignature.OfProcess(self(), signed);
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  @Override
  public long now() {
    return 0;
  }

  @Override
  public Timer after(long delayNanos, Runnable expiry) {
    // A timer gets the first free slot of its own kind, so that its slot does not depend on
    // timers of other kinds.
    int slot = 0;
    while (slot < alarms.size()
        && (alarms.get(slot) != null || kinds.get(slot) != expiry.getClass())) {
      slot++;
    }
    if (slot == alarms.size()) {
      alarms.add(null);
      kinds.add(expiry.getClass());
    }
    Alarm alarm = new Alarm(slot, expiry);
    alarms.set(slot, alarm);
    return alarm;
  }

  @Override
  public boolean flip() {
    return true;
  }

  @Override
  public long below(long bound) {
    return 0;
  }

  @Override
  public String identity() {
    return "process";
  }

  private Channel channel(int number) {
    return channels.computeIfAbsent(number, Channel::new);
  }

  private final class Alarm implements Timer, HeapDigest.Fixture {
    private final int slot;
    private final Runnable expiry;

    Alarm(int slot, Runnable expiry) {
      this.slot = slot;
      this.expiry = expiry;
    }

    @Override
    public void cancel() {
      if (isSet()) {
        alarms.set(slot, null);
      }
    }

    @SuppressWarnings("ReferenceEquality") // this timer, not one like it
    private boolean isSet() {
      return alarms.get(slot) == this;
    }

    @Override
    public String identity() {
      return isSet() ? "timer " + slot : "no timer";
    }
  }

  private final class Channel implements Links, HeapDigest.Fixture {
    private final int number;
    private final Queue<InFlight.Message> early = new ArrayDeque<>();
    private @Nullable Receiver receiver;

    Channel(int number) {
      this.number = number;
    }

    @Override
    public void send(int to, Value message) {
      if (to != runs.earlier() || !knowsNewerRun) {
        emitted.add(new InFlight.Message(self, to, number, message));
      }
      if (to == runs.earlier()) {
        emitted.add(new InFlight.Message(self, runs.newer(), number, message));
      }
    }

    @Override
    public void broadcast(Value message) {
      for (int to = 1; to <= processes; to++) {
        send(to, message);
      }
    }

    @Override
    public void onReceive(Receiver newReceiver) {
      receiver = newReceiver;
      for (InFlight.Message message = early.poll(); message != null; message = early.poll()) {
        InFlight.Message first = message;
        execute(() -> newReceiver.received(runs.process(first.from()), first.value()));
      }
    }

    void received(InFlight.Message message) {
      if (receiver == null) {
        early.add(message);
      } else {
        receiver.received(runs.process(message.from()), message.value());
      }
    }

    @Override
    public String identity() {
      return "channel " + number;
    }
  }

  private final class MemoryClient implements Memory, HeapDigest.Fixture {
    private final int number;

    /** The completions of the operations in flight; those of equal operations by slot. */
    private final Map<MemoryOperation, TreeMap<Integer, Object>> completions = new HashMap<>();

    /** The requests that wait for the answer to the greeting. Each has its completion above. */
    private final List<InFlight> held = new ArrayList<>();

    private boolean connected = !runs.fences(self);

    MemoryClient(int number) {
      this.number = number;
    }

    /** The completions ordered by operation, so that the order of submission does not matter. */
    Map<String, Map<Integer, Object>> byKey() {
      Map<String, Map<Integer, Object>> byKey = new TreeMap<>();
      completions.forEach((operation, equal) -> byKey.put(operation.key(), equal));
      return byKey;
    }

    @Override
    public int number() {
      return number;
    }

    @Override
    public void read(Region region, int register, ReadCompletion completion) {
      at(RegionTable.UNTAGGED).read(region, register, completion);
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      at(RegionTable.UNTAGGED).readRange(region, first, count, completion);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      at(RegionTable.UNTAGGED).write(region, register, value, completion);
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      region.checkFenced();
      submit(new MemoryOperation.Wish(region.id(), epoch), completion);
    }

    @Override
    public Memory at(long epoch) {
      return new Tagged(epoch);
    }

    @Override
    public boolean supportsFences() {
      return true;
    }

    /** This client, for reads and writes in one epoch. */
    private final class Tagged extends ForwardingMemory implements HeapDigest.Fixture {
      private final long epoch;

      Tagged(long epoch) {
        super(MemoryClient.this);
        this.epoch = epoch;
      }

      @Override
      public void read(Region region, int register, ReadCompletion completion) {
        region.checkRegisters(register, 1);
        submit(new MemoryOperation.Read(region.id(), register, 1, false, epoch), completion);
      }

      @Override
      public void readRange(Region region, int first, int count, RangeCompletion completion) {
        region.checkRegisters(first, count);
        submit(new MemoryOperation.Read(region.id(), first, count, true, epoch), completion);
      }

      @Override
      public void write(Region region, int register, Value value, Completion completion) {
        region.checkRegisters(register, 1);
        region.checkValue(value);
        submit(new MemoryOperation.Write(region.id(), register, value, epoch), completion);
      }

      @Override
      public String identity() {
        return "memory " + number + "@" + epoch;
      }
    }

    @Override
    public void compareAndSwap(
        Region region, int register, long expected, long desired, WordCompletion completion) {
      region.checkRegisters(register, 1);
      region.checkWords();
      submit(new MemoryOperation.Swap(region.id(), register, expected, desired), completion);
    }

    @Override
    public boolean supportsCompareAndSwap() {
      return true;
    }

    @Override
    public void changePermission(Region region, Permission permission, Completion completion) {
      submit(new MemoryOperation.Change(region.id(), permission), completion);
    }

    private void submit(MemoryOperation operation, Object completion) {
      TreeMap<Integer, Object> equal = completions.computeIfAbsent(operation, o -> new TreeMap<>());
      int slot = run * InFlight.SLOTS_PER_RUN;
      while (equal.containsKey(slot)) {
        slot++;
      }
      equal.put(slot, completion);
      InFlight.Request request = new InFlight.Request(self, number, slot, operation);
      if (connected) {
        emitted.add(request);
      } else {
        if (held.isEmpty()) {
          emitted.add(new InFlight.Request(self, number, 0, new MemoryOperation.Greeting()));
        }
        held.add(request);
      }
      if (completion instanceof RangeCompletion) {
        reads.add(request);
      }
    }

    /** Removes and calls the completion of an operation, which is then no longer in flight. */
    void complete(MemoryOperation operation, int slot, MemoryOperation.Result result) {
      if (operation instanceof MemoryOperation.Greeting) {
        connected = true;
        emitted.addAll(held);
        held.clear();
        return;
      }
      TreeMap<Integer, Object> equal = completions.getOrDefault(operation, new TreeMap<>());
      Object completion = equal.remove(slot);
      if (equal.isEmpty()) {
        completions.remove(operation);
      }
      switch (completion) {
        case Completion plain -> plain.completed(result.outcome());
        case ReadCompletion read ->
            read.completed(
                result.outcome(),
                result.values().isEmpty() ? Value.BOTTOM : result.values().get(0));
        case RangeCompletion range -> range.completed(result.outcome(), result.values());
        case WordCompletion swap -> swap.completed(result.outcome(), result.word());
        case null, default ->
            throw new IllegalStateException(
                "an answer has arrived for an operation that is not in flight: " + operation);
      }
    }

    @Override
    public String identity() {
      return "memory " + number;
    }
  }
}
