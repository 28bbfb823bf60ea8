package org.remora.verbs;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.EventLoop;
import org.remora.memory.remote.Waiter;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.Wakeup;

/**
 * Polls an RDMA card for work completions and connection events, on behalf of an event loop. Only
 * the loop's polling thread may use the card. So submit tasks to this loop with {@link
 * EventLoop#put(Runnable)}, which only queues them. Never use {@link EventLoop#execute}: if the
 * loop is idle, that method runs the task on the calling thread.
 */
final class CardWaiter implements Waiter {
  /** The process or host that handles the work. */
  interface Service {
    /** Handles an event of a connection. */
    void event(ConnectionEvent event);

    /** Handles the completion of a work request. */
    void completed(long work, int status, int bytes);

    /** Posts the requests that the callbacks of this round have collected. */
    void flush();

    /** Called with the exception that has stopped the loop. */
    void failed(Throwable bug);

    /** Called last, when the loop has ended. */
    void ended();
  }

  private static final long SLEEP_NANOS_MAX = 1_000_000_000;

  /** The loop that this serves. */
  final EventLoop loop;

  private final Service service;
  private final Connections connections;
  private final CompletionQueue queue;
  private final int spins;
  private final Wakeup wakeup;
  private final int[] fds;

  /** The event and the number of completions that {@link #look} has taken for {@link #poll}. */
  private @Nullable ConnectionEvent event;

  private int completions;

  /**
   * Creates the waiter and its loop, which is not started. It never closes the queue or the
   * connections.
   *
   * @param spins how often the loop polls without work before it sleeps
   */
  CardWaiter(
      String name, Service service, Connections connections, CompletionQueue queue, int spins)
      throws IOException {
    this.service = service;
    this.connections = connections;
    this.queue = queue;
    this.spins = spins;
    wakeup = Wakeup.open();
    fds = new int[] {queue.fd(), wakeup.fd(), connections.fd()};
    loop = new EventLoop(name, service::failed, this);
    // Without its card, the loop would wait for completions for ever.
    queue.onFailure(
        failure ->
            loop.put(
                () -> {
                  throw failure;
                }));
  }

  @Override
  public int looks() {
    return spins;
  }

  @Override
  public boolean look() throws IOException {
    if (event == null && completions == 0) {
      event = connections.next();
      completions = queue.poll();
    }
    return event != null || completions > 0;
  }

  @Override
  public boolean poll() {
    ConnectionEvent taken = event;
    int count = completions;
    event = null;
    completions = 0;
    if (taken != null) {
      service.event(taken);
    }
    for (int i = 0; i < count && !loop.isStopped(); i++) {
      service.completed(queue.workRequest(i), queue.status(i), queue.bytes(i));
    }
    return taken != null || count > 0;
  }

  @Override
  public void flush() {
    if (!loop.isStopped()) {
      service.flush();
    }
  }

  @Override
  public void await(long nanosMax) throws IOException {
    queue.arm();
    // A completion before the arming wakes nobody, so the queue is polled once more.
    if (!look()) {
      Wakeup.await(fds, (int) ((Math.min(nanosMax, SLEEP_NANOS_MAX) + 999_999) / 1_000_000));
    }
    queue.drain();
    wakeup.drain();
  }

  @Override
  public void wake(Thread watcher) {
    wakeup.wake();
  }

  /** Ends the service. Also for a loop that was never started. */
  @Override
  public void close() {
    service.ended();
    try {
      wakeup.close();
    } catch (IOException e) {
      service.failed(e);
    }
  }
}
