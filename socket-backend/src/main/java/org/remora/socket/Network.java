package org.remora.socket;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.PortBudget;
import org.remora.memory.remote.AwakeClock;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.SilenceTimeout;
import org.remora.memory.remote.Waiter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sockets of one process. The process's event loop waits in a selector for these sockets, reads
 * from them, and sends the buffered output at the end of each loop iteration.
 */
final class Network implements Waiter {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);
  private static final int UNPROVEN_MAX = 1_024;

  /** How often deadlines are checked. */
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A timer this near is awaited by polling, because the selector counts in milliseconds. */
  private static final long NEAR_NANOS = 100_000;

  /** A longer wait is rounded up, so that an idle process wakes only once for each timer. */
  private static final long FAR_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Something whose deadlines are checked regularly, on the event loop. */
  interface Ticking {
    /** Gets the time of {@link Network#clock}. */
    void tick(long now);
  }

  /** The clock of all deadlines. */
  final AwakeClock clock = new AwakeClock(0);

  /** The time for an accepted connection to authenticate. */
  final SilenceTimeout handshakes = new SilenceTimeout(TimeUnit.SECONDS.toNanos(5));

  /** The address at which the process listens; null without a TCP port. */
  @Nullable InetAddress address;

  final Sockets sockets;
  final SplittableRandom jitter = new SplittableRandom(Platform.current().random().nextLong());
  private final int self;
  private final Spinning spinning;
  private final BooleanSupplier awaitsAnswer;
  private final List<Ticking> ticking = new ArrayList<>();

  /** Connections from other processes, the oldest first. */
  private final Set<LinkReceiver> accepted = new LinkedHashSet<>();

  /** Those of them that have not authenticated yet, with their hosts. */
  private final Map<LinkReceiver, Object> unproven = new LinkedHashMap<>();

  private final PortBudget unprovenBudget =
      new PortBudget(
          Math.max(
              PortBudget.SPARE,
              Math.min(UNPROVEN_MAX, PortBudget.heapPart(8) / PortBudget.LINK_BYTES)));

  /** Guests have a budget of their own, so they never take the place of a member's handshake. */
  final PortBudget guestBudget = new PortBudget(Guests.CONNECTIONS_MAX);

  Network(int self, int looks, BooleanSupplier awaitsAnswer) throws IOException {
    this.self = self;
    this.awaitsAnswer = awaitsAnswer;
    spinning = new Spinning(looks, System::nanoTime);
    sockets = new Sockets();
  }

  /** Accepts connections from {@code listener}. Called before the loop starts. */
  void listen(ServerSocketChannel listener, SocketProcess process) throws IOException {
    address = listener.getLocalAddress() instanceof InetSocketAddress at ? at.getAddress() : null;
    Acceptor acceptor =
        new Acceptor(listener, channel -> serve(channel, process), "process " + self, LOG);
    sockets.register(
        listener, SelectionKey.OP_ACCEPT, key -> accept(key, acceptor, process.loop()));
  }

  /** Starts to check something regularly. Called on the event loop. */
  void add(Ticking something) {
    ticking.add(something);
  }

  void forget(Ticking something) {
    ticking.remove(something);
  }

  void remove(LinkReceiver receiver) {
    accepted.remove(receiver);
    proven(receiver);
  }

  /** A connection has authenticated, or ended. */
  void proven(LinkReceiver receiver) {
    unproven.remove(receiver);
    unprovenBudget.count(unproven.size());
  }

  /** Closes all sockets. Without effect the second time. */
  void closeSockets() {
    sockets.close();
    unprovenBudget.close();
    guestBudget.close();
  }

  /** Checks all deadlines, now and regularly from now on. Called on the event loop. */
  void tick(EventLoop loop) {
    long now = clock.advance(loop.now());
    for (Ticking each : ticking) {
      each.tick(now);
    }
    for (LinkReceiver receiver : List.copyOf(accepted)) {
      receiver.tick(now);
    }
    loop.after(TICK_NANOS, () -> tick(loop));
  }

  private static void accept(SelectionKey key, Acceptor acceptor, EventLoop loop) {
    if (!acceptor.acceptWhile(() -> true)) {
      key.interestOps(0);
      loop.after(Acceptor.REST_NANOS, () -> key.interestOps(SelectionKey.OP_ACCEPT));
    }
  }

  private void serve(SocketChannel channel, SocketProcess process) throws IOException {
    if (unprovenBudget.isFull()) {
      PortBudget.greediest(unproven.entrySet(), Map.Entry::getValue, each -> 1)
          .ifPresent(oldest -> oldest.getKey().close("too many connections", null));
    }
    channel.configureBlocking(false);
    Endpoint.tune(channel);
    Object host = Acceptor.origin(channel);
    LinkReceiver receiver =
        new LinkReceiver(process, Pipes.accepted(channel, sockets.scratch, process.security()));
    accepted.add(receiver);
    unproven.put(receiver, host);
    unprovenBudget.count(unproven.size());
  }

  @Override
  public int looks() {
    return spinning.looks();
  }

  /**
   * Offers the processor to other threads. The system often queues a woken thread on the processor
   * of the thread that woke it. So the thread that must answer may be waiting for this processor.
   */
  @Override
  @SuppressWarnings("ThreadPriorityCheck") // only speed depends on the scheduler
  public void pause() {
    long begin = System.nanoTime();
    Thread.yield();
    spinning.yielded(System.nanoTime() - begin);
  }

  @Override
  public boolean look() throws IOException {
    spinning.looked();
    return sockets.look();
  }

  @Override
  public boolean poll() {
    return sockets.process();
  }

  @Override
  public void flush() {
    sockets.flush();
    spinning.turnEnded(awaitsAnswer.getAsBoolean());
  }

  @Override
  public void await(long nanosMax) throws IOException {
    spinning.blocks();
    if (nanosMax == Long.MAX_VALUE) {
      sockets.await(0);
    } else if (nanosMax > FAR_NANOS) {
      sockets.await(nanosMax / 1_000_000 + 1);
    } else if (nanosMax > NEAR_NANOS) {
      // At least one millisecond: 0 would wait without a limit. The timer may then run late.
      sockets.await(Math.max(1, nanosMax / 1_000_000));
    }
  }

  @Override
  public void wake(@Nullable Thread thread) {
    sockets.selector.wakeup();
  }
}
