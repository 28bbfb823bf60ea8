package org.remora.verbs.channel;

import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * Lets an event loop poll the card for its {@link ChannelLinks}, so that a message passes through
 * no other thread. One thread at a time may call the public methods.
 *
 * <p>The loop serves only authenticated connections. The links' thread still connects, accepts and
 * authenticates, and holds the links' lock meanwhile. The loop never waits for that lock: it leaves
 * its steps in a queue for the next holder. So an unauthenticated peer cannot stall the loop.
 */
public final class LinkPoller {
  /** The longest sleep of a loop that could not arm the completion queue. */
  private static final long RETRY_NANOS = 200_000;

  private final SelectorCore selector;
  private final RdmaFabric fabric;
  private final Consumer<RdmaSelectionKey> server;

  /** The steps for which the loop did not get the lock, in order. */
  private final Queue<Runnable> deferred = new ConcurrentLinkedQueue<>();

  private int fd = -1;
  private boolean readable;

  LinkPoller(SelectorCore selector, RdmaFabric fabric, Consumer<RdmaSelectionKey> server) {
    this.selector = selector;
    this.fabric = fabric;
    this.server = server;
  }

  /**
   * Sends pending messages, and submits the received ones to the loop. Without work it makes no
   * system call.
   *
   * @return whether there was work
   */
  public boolean poll() throws IOException {
    if (!selector.lock.tryLock()) {
      return false;
    }
    try {
      runDeferred();
      return selector.poll(fabric, server);
    } finally {
      selector.lock.unlock();
    }
  }

  /** Prepares a sleep on {@link #fd}, and returns how many nanoseconds it may last. */
  public long arm() throws IOException {
    fd = -1;
    if (!selector.lock.tryLock()) {
      return RETRY_NANOS;
    }
    try {
      if (selector.isOpen()) {
        if (readable) {
          readable = false;
          fabric.queue.drain();
        }
        fabric.queue.arm();
        fd = fabric.queue.fd();
      }
      // A completion before the arming wakes nobody, so the queue is polled once more.
      return poll() ? 0 : Long.MAX_VALUE;
    } finally {
      selector.lock.unlock();
    }
  }

  /** The file descriptor for the sleep that {@link #arm} has prepared; -1 if there is none. */
  public int fd() {
    return fd;
  }

  /** Reports that a sleep has found {@link #fd} readable. */
  public void markReadable() {
    readable = true;
  }

  /** Runs a step of the loop under the lock: now if the lock is free, otherwise later. */
  void submit(Runnable step) {
    if (!selector.lock.tryLock()) {
      deferred.add(step);
      return;
    }
    try {
      runDeferred(); // a message must not overtake earlier ones
      step.run();
    } finally {
      selector.lock.unlock();
    }
  }

  /** Runs the deferred steps. The caller holds the lock. */
  void runDeferred() {
    for (Runnable step = deferred.poll(); step != null; step = deferred.poll()) {
      step.run();
    }
  }
}
