package org.remora.memory.platform;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.channels.spi.SelectorProvider;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The clocks, random numbers, threads and sockets of a member. This class uses those of the system.
 * The simulator overrides it, and so runs the same members in one thread, under a seed. Files need
 * no method here, because each path names its file system.
 *
 * <p>An object that other threads call keeps the {@link #current} platform of its construction.
 * Thread-safe.
 */
public class Platform {
  private static final long POLL_NANOS = 100_000;
  private static final SecureRandom RANDOM = new SecureRandom();
  static final Platform SYSTEM = new Platform();
  private static final ThreadLocal<@Nullable Platform> ENTERED = new ThreadLocal<>();

  private final Map<Path, Object> lockedFiles = new ConcurrentHashMap<>();
  private final Map<Path, Path> noteCopies = new ConcurrentHashMap<>();

  /** For the simulator. */
  protected Platform() {}

  /** The system, unless the calling thread is running code of a simulated machine. */
  public static Platform current() {
    return Objects.requireNonNullElse(ENTERED.get(), SYSTEM);
  }

  /** Makes a platform the current one of the calling thread, and returns the previous one. */
  protected static Platform enter(Platform next) {
    Platform previous = current();
    ENTERED.set(next.isSimulated() ? next : null);
    return previous;
  }

  /** Whether all work runs on the calling thread, and only while that waits. */
  public boolean isSimulated() {
    return false;
  }

  /** As {@link System#nanoTime}. */
  public long nanoTime() {
    return System.nanoTime();
  }

  /** As {@link System#currentTimeMillis}. */
  public long currentTimeMillis() {
    return System.currentTimeMillis();
  }

  /** Random numbers. Those of the system are fit for keys. */
  public Random random() {
    return RANDOM;
  }

  /**
   * The generator for the coin of a process without a seed. Safety: on the system nobody can
   * predict it, because the coin draws the keys of sessions, and a client must not guess another
   * one's.
   */
  public RandomGenerator coin() {
    return equals(SYSTEM) ? RANDOM : new SplittableRandom(random().nextLong());
  }

  /** The source of sockets and selectors. */
  public SelectorProvider sockets() {
    return SelectorProvider.provider();
  }

  /** As {@link InetAddress#getByName}. Only the simulator answers without blocking. */
  public InetAddress resolve(String host) throws UnknownHostException {
    return InetAddress.getByName(host);
  }

  /** The owners of the file locks of this process, which the system cannot tell apart. */
  public final Map<Path, Object> lockedFiles() {
    return lockedFiles;
  }

  /** The second place of the note of each journal that a member of this process hosts. */
  public final Map<Path, Path> noteCopies() {
    return noteCopies;
  }

  /** Starts a worker that does not keep the JVM running. */
  public final Worker start(String name, Worker.Steps steps) {
    return start(name, true, steps);
  }

  /**
   * Starts a worker. Its first step may begin before this method returns. If the system has no
   * thread for it, it begins as soon as there is one.
   */
  public Worker start(String name, boolean isDaemon, Worker.Steps steps) {
    return new ThreadWorker(name, isDaemon, steps, Thread::new);
  }

  /**
   * Runs code that may wait, on a thread of its own. Only this platform's methods may wait there.
   * If a simulated machine crashes, they throw an {@link Error}.
   */
  public Thread startThread(String name, boolean isDaemon, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(isDaemon);
    thread.start();
    return thread;
  }

  /** As {@link Future#get(long, TimeUnit)}, in nanoseconds. */
  public <T extends @Nullable Object> T get(Future<T> future, long nanosMax)
      throws InterruptedException, ExecutionException, TimeoutException {
    return future.get(nanosMax, TimeUnit.NANOSECONDS);
  }

  /** As {@link Future#get()}. */
  public <T extends @Nullable Object> T get(Future<T> future)
      throws InterruptedException, ExecutionException {
    return future.get();
  }

  /** As {@link CompletableFuture#join}. */
  public <T extends @Nullable Object> T join(CompletableFuture<T> future) {
    return future.join();
  }

  /** As {@link CompletableFuture#orTimeout}, in nanoseconds. */
  public <T extends @Nullable Object> CompletableFuture<T> orTimeout(
      CompletableFuture<T> future, long nanos) {
    return future.orTimeout(nanos, TimeUnit.NANOSECONDS);
  }

  /** As {@link CompletableFuture#completeOnTimeout}, in nanoseconds. */
  public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long nanos) {
    return future.completeOnTimeout(value, nanos, TimeUnit.NANOSECONDS);
  }

  /** Stands in for HTTP, whose libraries open their own sockets. Empty outside the simulator. */
  public Optional<Calls> calls() {
    return Optional.empty();
  }

  /** Waits for so many nanoseconds. */
  public void sleep(long nanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(nanos);
  }

  /**
   * Polls until a condition holds; false if it does not after {@code nanosMax} nanoseconds, or if
   * this simulated machine has crashed. An interrupt does not end the wait.
   */
  public boolean await(BooleanSupplier condition, long nanosMax) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - start >= nanosMax) {
        return false;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    return true;
  }
}
