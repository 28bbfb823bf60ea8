package org.remora.ordering.chain;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.remora.crash.log.StateMachine;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

/** A log on one thread, which a test can hold up, reorder and fail. */
final class TestLog implements AutoCloseable {
  static final int COMMAND_BYTES = 8_192;

  /** The time between two rounds of decisions. */
  static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  enum Order {
    AS_SENT,
    RANDOM,
    NEWEST_FIRST
  }

  record Entry(int process, Origin origin, Value command, CompletableFuture<Value> result) {}

  final List<Entry> decided = new CopyOnWriteArrayList<>();
  volatile Order order = Order.AS_SENT;
  volatile boolean isHeld;

  /** The process whose commands are held; 0 for none. */
  volatile int delayed;

  /** If positive, the log swaps the first two of several commands, and delays the rest so long. */
  volatile long pauseNanos;

  final AtomicInteger swaps = new AtomicInteger();

  /** If set, commands take effect, but their senders get this instead of the result. */
  volatile RuntimeException failure;

  private final boolean liars;
  private boolean hasSwapped;
  private long pausedUntil;
  private final List<StateMachine> machines = new CopyOnWriteArrayList<>();
  private final List<Entry> waiting = new ArrayList<>();
  private final Random random = new Random(Seeds.SEED);
  final ChainClock loop;

  TestLog(boolean liars, ChainClock loop) {
    this.liars = liars;
    this.loop = loop;
    pausedUntil = loop.nanos();
    loop.repeat(0, ROUND_NANOS, this::decide);
  }

  private synchronized void decide() {
    List<Entry> due = new ArrayList<>(waiting);
    int late = delayed;
    if (isHeld || loop.nanos() - pausedUntil < 0) {
      return;
    }
    hasSwapped = !hasSwapped && pauseNanos > 0 && due.size() > 2;
    if (hasSwapped) {
      due = new ArrayList<>(List.of(due.get(1), due.get(0)));
      pausedUntil = loop.nanos() + pauseNanos;
      swaps.incrementAndGet();
    }
    due.removeIf(entry -> entry.process() == late);
    waiting.removeAll(due);
    if (order == Order.RANDOM) {
      Collections.shuffle(due, random);
    } else if (order == Order.NEWEST_FIRST) {
      Collections.reverse(due);
    }
    for (Entry entry : due) {
      decided.add(entry);
      Value result = null;
      for (StateMachine machine : machines) {
        result = machine.apply(entry.origin(), decided.size(), entry.command());
      }
      if (failure == null) {
        entry.result().complete(result);
      } else {
        entry.result().completeExceptionally(failure);
      }
    }
  }

  synchronized int waiting() {
    return waiting.size();
  }

  /** Starts a replica, which first applies all that is decided. */
  synchronized Log add(int process, StateMachine machine) {
    decided.forEach(entry -> machine.apply(entry.origin(), 1, entry.command()));
    machines.add(machine);
    return new Replica(process);
  }

  @Override
  public void close() {
    loop.close();
  }

  private final class Replica implements Log {
    private final int process;

    Replica(int process) {
      this.process = process;
    }

    @Override
    public int process() {
      return process;
    }

    @Override
    public int commandBytes() {
      return COMMAND_BYTES;
    }

    @Override
    public boolean toleratesLies() {
      return liars;
    }

    @Override
    public CompletableFuture<Value> append(Value command) {
      if (command.length() > COMMAND_BYTES) {
        throw new IllegalArgumentException("too long: " + command.length());
      }
      Origin origin = liars ? Origin.replica(process) : Origin.TRUSTED;
      Entry entry = new Entry(process, origin, command, new CompletableFuture<>());
      synchronized (TestLog.this) {
        waiting.add(entry);
      }
      return entry.result();
    }

    @Override
    public CompletableFuture<Value> append(Value command, long waitNanosMax) {
      return append(command);
    }

    @Override
    public CompletableFuture<Value> read(Value question) {
      return CompletableFuture.completedFuture(Value.EMPTY);
    }

    @Override
    public CompletableFuture<Value> readStale(Value question) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<LogStatus> summary() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void watchLeadership(LeadershipListener listener) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> close() {
      throw new UnsupportedOperationException();
    }
  }
}
