package org.remora.byzantine.broadcast;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Coin;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;

/**
 * A process that runs a message-passing algorithm as a deterministic state machine. Its only inputs
 * are events. Its only outputs are messages and timers. So any process can replay the events that a
 * process p reports, and check that the algorithm produces exactly the messages that p sent.
 *
 * <p>The clock always shows 0, and the source of randomness always gives the same result. That is
 * harmless if the algorithm uses them only to choose timeouts. The expiry of a timeout is an event
 * too: p measures the real time, and the others replay the event. Used on the event loop only.
 */
public final class ReplayedProcess implements ProcessContext {
  private final int self;
  private final int processes;
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  // Sorted maps: their order depends only on their content, so that model checkers can compare
  // states.
  private final Map<Integer, Channel> channels = new TreeMap<>();
  private final Map<Integer, Runnable> timers = new TreeMap<>();
  private final List<Alarm> alarms = new ArrayList<>();
  private final List<HistoryMessage.Output> outputs = new ArrayList<>();
  private int timersSet;

  /** A timer that was set since the last call of {@link #takeAlarms}. */
  record Alarm(int timer, long nanos) {}

  ReplayedProcess(int self, int processes) {
    this.self = self;
    this.processes = processes;
  }

  /** Runs all waiting tasks. Every event ends with this. */
  public void settle() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  /** Delivers a message to the algorithm. */
  void receive(int from, int channel, Value payload) {
    Channel receiving = channels.get(channel);
    if (receiving != null && receiving.receiver != null) {
      receiving.receiver.received(from, payload);
    }
    settle();
  }

  /** Expires a timer; false if it is not set. */
  boolean expire(int timer) {
    Runnable expiry = timers.remove(timer);
    if (expiry == null) {
      return false;
    }
    expiry.run();
    settle();
    return true;
  }

  /** The messages that were sent since the last call. */
  List<HistoryMessage.Output> takeOutputs() {
    List<HistoryMessage.Output> taken = List.copyOf(outputs);
    outputs.clear();
    return taken;
  }

  /** The timers that were set since the last call. */
  List<Alarm> takeAlarms() {
    List<Alarm> taken = List.copyOf(alarms);
    alarms.clear();
    return taken;
  }

  @Override
  public int self() {
    return self;
  }

  /** None: a history begins with the first step that the process ever took. */
  @Override
  public EarlierRuns earlierRuns() {
    return EarlierRuns.NONE;
  }

  @Override
  public int processes() {
    return processes;
  }

  @Override
  public int memories() {
    return 0;
  }

  @Override
  public Memory memory(int number) {
    throw new IndexOutOfBoundsException(
        "this algorithm must not access shared memory, because other processes check it by replay");
  }

  @Override
  public Links links(int channel, Function<Value, String> notation) {
    return channels.computeIfAbsent(channel, Channel::new);
  }

  @Override
  public Clock clock() {
    return new StandingClock();
  }

  @Override
  public Coin coin() {
    return new OneSidedCoin();
  }

  @Override
  public Signer signer() {
    throw new IllegalStateException(
        "this algorithm must not create signatures, because other processes check it by replay");
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  private final class Channel implements Links {
    private final int number;
    private @Nullable Receiver receiver;

    Channel(int number) {
      this.number = number;
    }

    @Override
    public void send(int to, Value message) {
      outputs.add(new HistoryMessage.Output(to, number, message));
    }

    @Override
    public void broadcast(Value message) {
      outputs.add(new HistoryMessage.Output(0, number, message));
    }

    @Override
    public void onReceive(Receiver newReceiver) {
      receiver = newReceiver;
    }
  }

  private final class StandingClock implements Clock {
    @Override
    public long now() {
      return 0;
    }

    @Override
    public Timer after(long delayNanos, Runnable expiry) {
      int timer = ++timersSet;
      timers.put(timer, expiry);
      alarms.add(new Alarm(timer, delayNanos));
      return () -> timers.remove(timer);
    }
  }

  private static final class OneSidedCoin implements Coin {
    @Override
    public boolean flip() {
      return true;
    }

    @Override
    public long below(long bound) {
      return bound - 1;
    }
  }
}
