package org.remora.sim.cluster;

import java.net.InetAddress;
import java.net.ProtocolFamily;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.Pipe;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.AbstractSelector;
import java.nio.channels.spi.SelectorProvider;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Calls;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/** One run of a machine's process. */
final class SimPlatform extends Platform {
  final SimMachine machine;
  final SimCluster cluster;
  final Set<Task> tasks = new LinkedHashSet<>();

  /** The actions that close the open sockets, by socket. */
  final Map<Object, Runnable> open = new LinkedHashMap<>();

  boolean hasCrashed;
  private final Random random;
  private final long origin;
  private final SelectorProvider sockets = new Sockets();

  SimPlatform(SimMachine machine) {
    this.machine = machine;
    cluster = machine.cluster;
    random = new Random(cluster.random.nextLong());
    origin = random.nextLong();
  }

  static Platform switchTo(Platform next) {
    return enter(next);
  }

  /** A step that is running goes on to its end, but reaches neither disk nor network. */
  void crash() {
    hasCrashed = true;
    List.copyOf(open.values()).forEach(Runnable::run);
    List.copyOf(tasks).forEach(Task::crash);
  }

  @Override
  public boolean isSimulated() {
    return true;
  }

  @Override
  public long nanoTime() {
    return origin + cluster.time();
  }

  @Override
  public long currentTimeMillis() {
    return machine.wallClock().toEpochMilli();
  }

  @Override
  public Random random() {
    return random;
  }

  @Override
  public SelectorProvider sockets() {
    return sockets;
  }

  @Override
  public InetAddress resolve(String host) throws UnknownHostException {
    return cluster.resolve(machine, host);
  }

  @Override
  public Worker start(String name, boolean isDaemon, Worker.Steps steps) {
    Task task = new Task(this, name, steps);
    task.busyUntil = machine.refusesThreadsUntil;
    tasks.add(task);
    task.wake();
    if (hasCrashed) {
      task.crash();
    }
    return task;
  }

  @Override
  public Thread startThread(String name, boolean isDaemon, Runnable work) {
    return new SimThread(this, name, work);
  }

  /** Runs a task in this process after a time, unless it has crashed. */
  void after(long nanos, Runnable task) {
    cluster.at(
        cluster.time() + SimCluster.nanos(Duration.ofNanos(nanos)),
        () -> start("timer", true, Worker.once(task)));
  }

  @Override
  public <T extends @Nullable Object> T get(Future<T> future, long nanosMax)
      throws InterruptedException, ExecutionException, TimeoutException {
    awaitInterruptibly(future::isDone, nanosMax);
    if (!future.isDone()) {
      throw new TimeoutException();
    }
    return future.get();
  }

  @Override
  public <T extends @Nullable Object> T get(Future<T> future)
      throws InterruptedException, ExecutionException {
    awaitInterruptibly(future::isDone, Long.MAX_VALUE);
    return done(future).get();
  }

  @Override
  public <T extends @Nullable Object> T join(CompletableFuture<T> future) {
    await(future::isDone, Long.MAX_VALUE);
    return done(future).join();
  }

  private <F extends Future<?>> F done(F future) {
    if (!future.isDone()) {
      throw new IllegalStateException(machine + " has crashed");
    }
    return future;
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> orTimeout(
      CompletableFuture<T> future, long nanos) {
    after(nanos, () -> future.completeExceptionally(new TimeoutException()));
    return future;
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
      CompletableFuture<T> future, T value, long nanos) {
    after(nanos, () -> future.complete(value));
    return future;
  }

  @Override
  public Optional<Calls> calls() {
    return Optional.of(new SimCalls(this));
  }

  @Override
  public void sleep(long nanos) throws InterruptedException {
    if (Thread.currentThread() instanceof SimThread) {
      awaitInterruptibly(() -> false, nanos);
    } else {
      cluster.runFor(Duration.ofNanos(nanos));
    }
  }

  private void awaitInterruptibly(BooleanSupplier condition, long nanosMax)
      throws InterruptedException {
    if (Thread.currentThread() instanceof SimThread own) {
      await(() -> own.hasInterrupt() || condition.getAsBoolean(), nanosMax);
      own.checkInterrupt();
    } else {
      await(condition, nanosMax);
    }
  }

  @Override
  public boolean await(BooleanSupplier condition, long nanosMax) {
    // The heartbeats of other members would keep a wait without a limit running for ever.
    boolean isUnlimited = nanosMax == Long.MAX_VALUE;
    Duration timeout = isUnlimited ? Duration.ofHours(1) : Duration.ofNanos(nanosMax);
    if (!cluster.runUntil(() -> hasCrashed || condition.getAsBoolean(), timeout) && isUnlimited) {
      throw new AssertionError(machine + " has waited for a simulated hour");
    }
    return condition.getAsBoolean();
  }

  static UnsupportedOperationException unsupported() {
    return new UnsupportedOperationException("the simulated network has only what members use");
  }

  private final class Sockets extends SelectorProvider {
    @Override
    public AbstractSelector openSelector() {
      return new SimSelector(SimPlatform.this);
    }

    @Override
    public ServerSocketChannel openServerSocketChannel() {
      return new SimListener(SimPlatform.this);
    }

    @Override
    public SocketChannel openSocketChannel() {
      return new SimSocket(SimPlatform.this);
    }

    @Override
    public DatagramChannel openDatagramChannel() {
      throw unsupported();
    }

    @Override
    public DatagramChannel openDatagramChannel(ProtocolFamily family) {
      throw unsupported();
    }

    @Override
    public Pipe openPipe() {
      throw unsupported();
    }
  }
}
