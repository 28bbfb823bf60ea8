package org.remora.memory.remote;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Threads;
import org.remora.memory.platform.Worker;

/**
 * The event loop of one process or RDMA host, on every backend with real threads. Each round runs
 * the callbacks of finished memory operations, then the items that other threads submitted, then
 * the timers that are due. A round runs only the work that was pending when the round began, so a
 * process that polls a memory forever still receives its messages.
 *
 * <p>One thread at a time <em>owns</em> the loop, and only the owner runs callbacks. Usually that
 * is the loop's own thread. If the loop is idle, a thread that calls {@link #execute} becomes the
 * owner and runs its task itself. Such a thread never waits to become the owner. Ownership passes
 * through the volatile field {@link #owner}, so everything that one owner did happens before what
 * the next owner does.
 *
 * <p>Polling for work is a separate role from owning the loop. One thread at a time, the
 * <em>watcher</em>, has this role. The watcher is the loop's own thread or a <em>helper</em>: an
 * application thread that calls {@link #help}. Without work the watcher spins briefly, then waits
 * until an item is submitted or a timer is due.
 *
 * <p>No submitted item is lost. A submitting thread first puts the item into the loop's inbox, and
 * then checks whether the loop is idle or the watcher is asleep. The loop uses the reverse order:
 * first a thread gives up the ownership or announces that it will sleep, and then the inbox is
 * checked. So either the loop finds the item, or the submitting thread sees that it must run or
 * wake the loop.
 *
 * <p>A stopped loop runs nothing after the current callback. A callback that throws stops the loop.
 */
public final class EventLoop implements Clock {

  /** About 10 to 20 µs: enough for another thread that is about to answer. */
  private static final int SPINS = 400;

  /**
   * How many spins pass between two reads of the clock. One read costs more than the rest of a
   * spin.
   */
  private static final int CLOCK_LOOKS = 16;

  /** How many rounds a thread other than the loop's own runs at a time, at most. */
  private static final int CALLER_ROUNDS_MAX = 16;

  /** How many items of the inbox one round runs at most. */
  private static final int ROUND_ITEMS_MAX = 1_024;

  /**
   * How long the loop's own thread pauses between two attempts to take over the loop from a caller.
   */
  private static final long CALLER_NANOS = 20_000;

  /** {@link #dueAt}: there is something to run now. */
  private static final long NOW = Long.MIN_VALUE;

  /** {@link #dueAt}: no timer is set. */
  private static final long NEVER = Timers.NEVER;

  /** {@link #sleepsUntil}: the watcher does not sleep. */
  private static final long AWAKE = Long.MIN_VALUE;

  /** The loop's own thread resumes polling this long after the last call of {@link #help}. */
  private static final long HELP_NANOS = 500_000;

  /** How long a thread pauses while it waits for another one to begin or end polling. */
  private static final long WATCH_NANOS = 20_000;

  private static final VarHandle OWNER;
  private static final VarHandle WATCHER;

  static {
    try {
      OWNER = MethodHandles.lookup().findVarHandle(EventLoop.class, "owner", Thread.class);
      WATCHER = MethodHandles.lookup().findVarHandle(EventLoop.class, "watcher", Thread.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** An event loop's own thread. It never runs tasks of another loop. */
  private static final class LoopThread extends Thread {
    LoopThread(Runnable code, String name) {
      super(code, name);
      setDaemon(true);
    }
  }

  private final Platform platform = Platform.current();
  private final long origin = platform.nanoTime();
  private final Thread thread;
  private final Waiter waiter;
  private final Consumer<Throwable> failed;
  private final Inbox inbox = new Inbox();

  /** The thread that runs this loop now; null if it is idle. */
  @SuppressWarnings("UnusedVariable") // used through OWNER
  private volatile @Nullable Thread owner;

  // Used by the owner only.

  private final Timers timers = new Timers(this, this::check, this::isStopped);

  /** Items taken out of the inbox that have not run yet. */
  private Inbox.@Nullable Item taken;

  // Shared between threads.

  /**
   * When there is something to run next, apart from the inbox. Written by the owner that gives up
   * the loop.
   */
  private volatile long dueAt = NEVER;

  /**
   * Until when the watcher sleeps. May be too late, never too early, so that a caller that leaves
   * an earlier timer behind always wakes it.
   */
  private volatile long sleepsUntil = AWAKE;

  /** The loop's own thread waits to become the owner, so callers must not take the loop. */
  private volatile boolean wanted;

  private volatile boolean stopped;
  private volatile @Nullable Throwable failure;

  /** Completes after the last callback. */
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  // Polling for work, by the loop's own thread or by helpers.

  /**
   * The thread that polls {@link #waiter} and waits in it: the loop's own thread or a helper. Null
   * between two calls of a helper.
   */
  @SuppressWarnings("UnusedVariable") // used through WATCHER
  private volatile @Nullable Thread watcher;

  /** A helper wants to poll, so the loop's own thread must stop polling. */
  private volatile boolean called;

  /** How many calls of {@link #help} have polled. */
  private final AtomicLong helps = new AtomicLong();

  /** When the watcher began to poll without finding work. Used by the watcher only. */
  private long idleSince;

  /** A thread has left {@link #helpUntil} before its condition held. */
  private volatile boolean hasBlockedCallers;

  /** The loop's own thread leaves the polling to helpers. */
  private volatile boolean aside;

  /** There is work that no helper may come for: the loop's own thread must resume polling. */
  private volatile boolean recalled;

  /**
   * The application thread that polls for this loop. Items that it submits wait for its next poll.
   */
  private volatile @Nullable Thread helper;

  /**
   * Creates a loop, which {@link #start} starts.
   *
   * @param failed gets the exception of a callback or of {@code waiter}, which has stopped the loop
   */
  public EventLoop(String name, Consumer<Throwable> failed, Waiter waiter) {
    this.failed = failed;
    this.waiter = waiter;
    thread = new LoopThread(this::run, name);
    watcher = thread;
  }

  /** Starts the loop's own thread. */
  public void start() {
    if (platform.isSimulated()) {
      sleepsUntil = NEVER;
      platform.start(thread.getName(), new Simulated());
    } else {
      thread.start();
    }
  }

  /** Stops the loop after the current callback; from any thread. */
  public void stop() {
    stopped = true;
    wakeWatcher();
    LockSupport.unpark(thread);
  }

  /** As {@link #stop}, with a reason for {@link #failure()}. */
  public void fail(Throwable reason) {
    failure = reason;
    stop();
  }

  /** The exception that has stopped the loop, or that {@link #fail} was given; from any thread. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Wakes the thread that waits in {@link #waiter}. */
  private void wakeWatcher() {
    Thread waits = watcher;
    waiter.wake(waits == null ? thread : waits);
  }

  /** Whether the loop was stopped; from any thread. */
  public boolean isStopped() {
    return stopped;
  }

  /**
   * Calls {@code listener} after the last callback of this loop, or at once if that has run
   * already. May be called from any thread, and calls the listener on any thread.
   *
   * @param thrown gets an exception of the listener
   */
  public void onEnd(Runnable listener, Consumer<RuntimeException> thrown) {
    var _ =
        ended.thenRun(() -> {
          try {
            listener.run();
          } catch (RuntimeException bug) {
            thrown.accept(bug);
          }
        });
  }

  /**
   * Waits until the loop's own thread has ended, which it does after the last helper has left;
   * false if it still runs after {@code nanosMax} nanoseconds. Returns true at once on the thread
   * that runs the loop, which ends when its callback returns.
   */
  public boolean join(long nanosMax) throws InterruptedException {
    if (isInside()) {
      return true;
    }
    thread.join(Math.max(1, nanosMax / 1_000_000));
    return !thread.isAlive();
  }

  /** As {@link #join}, but an interrupt does not end the wait. The interrupt flag stays set. */
  public boolean awaitEnd(long nanosMax) {
    return isInside()
        || (platform.isSimulated()
            ? platform.await(ended::isDone, nanosMax)
            : Threads.awaitEnd(thread, nanosMax));
  }

  private boolean isInside() {
    return isThread() || isOwner() || Thread.currentThread().equals(watcher);
  }

  /** Interrupts the loop's own thread when a callback there does not return. */
  public void interrupt() {
    thread.interrupt();
  }

  /** Submits a task, from any thread. Without effect once the loop is stopped. */
  public void put(Runnable task) {
    put(Inbox.item(task));
  }

  /** Submits an item, from any thread. Without effect once the loop is stopped. */
  public void put(Inbox.Item item) {
    if (stopped) {
      return;
    }
    inbox.put(item);
    if (isOwner()) {
      return; // the owner runs the item, or wakes the watcher when it gives up the loop
    }
    if (sleepsUntil != AWAKE) {
      wakeWatcher();
    } else if (aside && !isHelper()) {
      recall();
    }
  }

  /**
   * Submits a task. If the loop is idle, the calling thread runs the task and the work that follows
   * from it before this method returns: a bounded number of rounds, and no timers.
   */
  public void execute(Runnable task) {
    Inbox.Item item = Inbox.item(task);
    // The owner runs the task after its current callback, a helper in its next poll. The thread of
    // another loop has its own loop to run.
    if (isOwner() || isHelper() || Thread.currentThread() instanceof LoopThread) {
      put(item);
      return;
    }
    if (stopped) {
      return;
    }
    inbox.put(item);
    // A caller that does not get the loop can leave the item in the inbox. The inbox is checked
    // again by the loop's own thread once it has the loop, by another caller after giving up the
    // loop, and after a helper by the next thread that polls.
    for (int rounds = 0; !wanted && acquire(); ) {
      rounds = runOnCaller(rounds);
      release();
      if (rounds >= CALLER_ROUNDS_MAX || stopped || inbox.isEmpty()) {
        wakeForTheRest();
        return;
      }
    }
  }

  private void wakeForTheRest() {
    long sleeps = sleepsUntil;
    if (sleeps != AWAKE && (!inbox.isEmpty() || dueAt < sleeps)) {
      wakeWatcher();
    } else if (aside) {
      // The answer to what was just sent may come when no helper polls.
      recall();
    }
  }

  /**
   * Makes the loop's own thread resume polling, unless a helper polls now. A helper finds the work
   * itself; if it is just leaving, the loop's own thread resumes when no helper has come for a
   * while.
   */
  private void recall() {
    if (watcher == null) {
      recalled = true;
      LockSupport.unpark(thread);
    }
  }

  /**
   * Polls for this loop on the calling thread, and runs the work that is there. Without work it
   * waits until some comes or a timer is due, {@code nanosMax} nanoseconds at most.
   *
   * <p>The first call in a row has to make the loop's own thread stop polling, and may do nothing
   * else. That thread resumes polling when the calls end. Until then, what the calling thread
   * submits waits for its next call.
   *
   * @return whether anything was run
   */
  public boolean help(long nanosMax) {
    return help(nanosMax, false);
  }

  /** With {@code pauses}, the caller is spinning, and pauses as the loop would. */
  @SuppressWarnings("ThreadPriorityCheck") // yields only for speed
  private boolean help(long nanosMax, boolean pauses) {
    if (nanosMax < 0) {
      throw new IllegalArgumentException("nanosMax must not be negative: " + nanosMax);
    }

    if (isOwner()) {
      throw new IllegalStateException(
          "this method waits for the event loop, but was called on the event"
              + " loop, which cannot wait for itself");
    }
    Thread current = Thread.currentThread();
    if (stopped) {
      return false;
    }
    if (!WATCHER.compareAndSet(this, null, current)) {
      called = true;
      waiter.wake(thread);
      if (pauses) {
        Thread.yield(); // The watcher may need this processor to step aside.
      }
      LockSupport.parkNanos(this, Math.min(WATCH_NANOS, nanosMax));
      return false;
    }
    if (!isHelper()) {
      helper = current;
    }
    helps.lazySet(helps.get() + 1); // written by the watcher only
    try {
      return watchOnce(nanosMax, pauses);
    } catch (Throwable bug) { // reported to the process, not thrown at the caller
      broken(bug);
      return false;
    } finally {
      watcher = null;
    }
  }

  /**
   * Helps without sleeping until a condition holds, {@code nanosMax} nanoseconds at most. It
   * returns earlier if another thread helps. The caller may block afterwards: the loop goes on
   * without it.
   */
  public void helpUntil(BooleanSupplier condition, long nanosMax) {
    Thread current = Thread.currentThread();
    long began = now();
    while (!condition.getAsBoolean()) {
      Thread other = watcher;
      if (stopped
          || current instanceof LoopThread
          || current.isInterrupted() // it would close the files that a callback uses
          || (other != null && !other.equals(thread))
          || now() - began >= nanosMax) {
        hasBlockedCallers = true;
        recall();
        return;
      }
      help(0, true);
    }
    if (hasBlockedCallers) { // They cannot poll for their own answers.
      hasBlockedCallers = false;
      recall();
    }
  }

  /** Polls, and waits at most once, until there was something to run. */
  private boolean watchOnce(long nanosMax, boolean pauses) throws IOException {
    boolean ran = false;
    boolean slept = false;
    for (int idle = 0; !stopped && !ran; idle++) {
      if (isDue() || waiter.look()) {
        ran = runOnHelper();
      } else if (nanosMax == 0 || slept) {
        if (pauses) {
          waiter.pause();
        }
        break;
      } else if (spins(idle, nanosMax)) {
        waiter.pause();
      } else if (Thread.currentThread().isInterrupted()) {
        break; // with its interrupt flag set, it would not wait
      } else {
        long spun = waiter.spinNanos() > 0 ? now() - idleSince : 0;
        sleep(Math.max(0, nanosMax - spun));
        slept = true;
      }
    }
    return ran;
  }

  /** Whether the watcher goes on polling after {@code idle} polls without work. */
  private boolean spins(int idle, long nanosMax) {
    long spinNanos = waiter.spinNanos();
    if (spinNanos <= 0) {
      return idle < waiter.looks();
    }
    long now = now();
    if (idle <= 1) {
      idleSince = now;
    }
    return now - idleSince < Math.min(spinNanos, nanosMax);
  }

  /** Whether the calling thread is the helper. No race: only that thread can have stored itself. */
  @SuppressWarnings("ReferenceEquality")
  private boolean isHelper() {
    return helper == Thread.currentThread();
  }

  /** Runs the work that is there; false if another thread owns the loop or waits for it. */
  private boolean runOnHelper() {
    if (wanted || !acquire()) {
      return false;
    }
    try {
      boolean worked = true;
      for (int rounds = 0; worked && rounds < CALLER_ROUNDS_MAX && !stopped; rounds++) {
        worked = waiter.poll();
        worked |= round();
        // The timers run last, so that the rounds of one operation read the clock only once.
        if (!worked || rounds == CALLER_ROUNDS_MAX - 1) {
          worked |= timers.runDue();
        }
        waiter.flush();
      }
    } catch (Throwable bug) { // reported to the process, not thrown at the caller
      broken(bug);
    }
    release();
    return true;
  }

  /** Leaves the polling to helpers until none has come for a while. */
  private void stepAside() {
    called = false;
    aside = true;
    watcher = null;
    long before;
    do {
      before = helps.get();
      if (!recalled) {
        LockSupport.parkNanos(this, HELP_NANOS);
      }
      if (recalled) {
        // A helper may have left only to submit something. If it returns, it is faster.
        recalled = false;
        before = helps.get();
        LockSupport.parkNanos(this, WATCH_NANOS);
      }
      // Nobody signals by an interrupt here. Left set, the flag would turn waiting into spinning.
      if (!stopped) {
        Thread.interrupted();
      }
    } while (!stopped && (helps.get() != before || !WATCHER.compareAndSet(this, null, thread)));
    recalled = false;
    aside = false;
    helper = null;
  }

  /**
   * Checks that the calling thread owns this loop.
   *
   * @throws IllegalStateException if it does not
   */
  public void check() {
    if (!isOwner()) {
      throw new IllegalStateException(
          "called on "
              + Thread.currentThread().getName()
              + ", but only the event loop "
              + thread.getName()
              + " may make this call: use execute()");
    }
  }

  @Override
  public long now() {
    return platform.nanoTime() - origin;
  }

  @Override
  public Timer after(long delayNanos, Runnable expiry) {
    return timers.after(delayNanos, expiry);
  }

  /**
   * Whether the calling thread owns the loop. A plain read is enough: only that thread can have
   * stored itself.
   */
  @SuppressWarnings("ReferenceEquality")
  public boolean isOwner() {
    return OWNER.get(this) == Thread.currentThread();
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean isThread() {
    return Thread.currentThread() == thread;
  }

  private boolean acquire() {
    return OWNER.compareAndSet(this, null, Thread.currentThread());
  }

  /** Gives up the loop; if it was stopped, closes it. */
  private void release() {
    long due = waiter.hasCompletions() || taken != null ? NOW : timers.next();
    if (due != dueAt) {
      dueAt = due;
    }
    owner = null;
    // Checked after giving up the loop: its own thread may just have ended without getting the
    // loop, and so without closing it.
    if (stopped && acquire()) {
      close();
    }
  }

  /**
   * Closes a stopped loop; called by its owner. The loop stays owned by its own thread, which runs
   * nothing more, so that no other thread can take it.
   */
  private void close() {
    inbox.close();
    taken = null;
    timers.clear();
    waiter.dropCompletions();
    owner = thread;
    ended.complete(null);
  }

  private void run() {
    try {
      watch();
    } catch (Throwable bug) { // without its source of work, the loop would wait for ever
      broken(bug);
    }
    if (acquire()) {
      close();
    }
    // A helper may still be inside the waiter. With RDMA it would use native memory after its
    // release.
    while (!thread.equals(watcher) && !WATCHER.compareAndSet(this, null, thread)) {
      Thread.interrupted(); // left set, the flag would turn waiting into spinning
      LockSupport.parkNanos(this, HELP_NANOS);
    }
    waiter.close();
  }

  private void watch() throws IOException {
    int idle = 0;
    while (!stopped) {
      if (called) {
        stepAside();
        idle = 0;
      } else if (!inbox.isEmpty()
          || ((idle % CLOCK_LOOKS == 0 || idle >= waiter.looks()) && isDue())
          || waiter.look()) {
        runOnThread();
        idle = 0;
      } else if (spins(++idle, NEVER)) {
        waiter.pause();
      } else {
        sleep(NEVER);
      }
    }
  }

  private boolean isDue() {
    long due = dueAt;
    return !inbox.isEmpty() || due == NOW || (due != NEVER && due <= now());
  }

  /**
   * Takes the loop on its own thread, and runs it until there is nothing left to run or a helper
   * wants to poll.
   */
  private void runOnThread() {
    wanted = true;
    for (int spins = 0; !acquire(); spins++) {
      if (stopped) {
        return;
      }
      if (spins < SPINS) {
        Thread.onSpinWait();
      } else {
        LockSupport.parkNanos(this, CALLER_NANOS);
      }
    }
    wanted = false;
    try {
      boolean worked = true;
      while (worked && !stopped && !called) {
        worked = waiter.poll();
        worked |= round();
        worked |= timers.runDue();
        waiter.flush();
        worked |= waiter.look();
        worked &= !platform.isSimulated(); // Simulated time passes only between steps.
      }
    } catch (
        Throwable bug) { // of any kind: a process whose program has failed takes no further step
      broken(bug);
    }
    release();
  }

  /**
   * Runs rounds on a calling thread. Returns their number, including the {@code before} earlier
   * ones.
   */
  private int runOnCaller(int before) {
    int rounds = before;
    try {
      boolean worked;
      do {
        rounds++;
        worked = round();
        waiter.flush();
      } while (worked && rounds < CALLER_ROUNDS_MAX && !stopped);
    } catch (Throwable bug) { // reported to the process, not thrown at the caller
      broken(bug);
    }
    return rounds;
  }

  private void broken(Throwable bug) {
    stop();
    failure = bug;
    failed.accept(bug);
  }

  /** Runs the completions and items that are there now, but no timers; false if there were none. */
  private boolean round() {
    boolean worked = waiter.runCompletions();
    if (taken == null) {
      taken = inbox.takeAll();
    }
    for (int left = ROUND_ITEMS_MAX; left > 0 && taken != null && !stopped; left--) {
      Inbox.Item item = taken;
      taken = Inbox.after(item);
      worked = true;
      item.run();
    }
    return worked;
  }

  private void sleep(long nanosMax) throws IOException {
    // The sleep is announced before the last check for work, and at first without an end. So a
    // caller that leaves work behind after that check sees a sleeper that it must wake.
    sleepsUntil = NEVER;
    long due = dueAt;
    if (inbox.isEmpty() && !stopped && !called && due != NOW) {
      if (due != NEVER) {
        sleepsUntil = due;
        waiter.await(Math.min(nanosMax, Math.max(0, due - now())));
      } else {
        waiter.await(nanosMax);
      }
    }
    sleepsUntil = AWAKE;
    // Nobody signals by an interrupt here. Left set, the flag would turn waiting into spinning.
    if (!stopped && isThread()) {
      Thread.interrupted();
    }
  }

  /** Stands for the loop's own thread in the simulator, where nobody else runs the loop. */
  private final class Simulated implements Worker.Steps {
    @Override
    public long step() {
      try {
        waiter.look();
        runOnThread();
        if (!stopped) {
          return isDue() || waiter.look() ? 0 : dueAt == NEVER ? Worker.IDLE : dueAt - now();
        }
      } catch (IOException e) {
        broken(e);
      }
      crashed();
      return Worker.END;
    }

    @Override
    public void crashed() {
      stopped = true;
      run();
    }
  }
}
