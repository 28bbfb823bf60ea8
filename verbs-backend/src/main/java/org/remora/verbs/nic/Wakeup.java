package org.remora.verbs.nic;

import java.io.IOException;

/**
 * Lets one thread block until an RDMA card has an event or another thread wakes it. {@link #wake}
 * may be called from any thread until {@link #close}; the other methods belong to the waiting
 * thread.
 */
public final class Wakeup implements AutoCloseable {
  private final int fd;
  private boolean closed;

  private Wakeup(int fd) {
    this.fd = fd;
  }

  /** Creates a wakeup. */
  public static Wakeup open() throws IOException {
    Nic.open();
    return new Wakeup(Natives.createWakeup());
  }

  /** A file descriptor that is readable after {@link #wake}. */
  public int fd() {
    return fd;
  }

  /** Ends the wait in progress, or else the next one. */
  public synchronized void wake() {
    if (!closed) {
      try {
        Natives.wake(fd);
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
    }
  }

  /** Resets the effect of all calls of {@link #wake} so far. */
  public void drain() throws IOException {
    Natives.drainWakeup(fd);
  }

  /** Waits until one of at most 31 file descriptors is readable, or the time is over. */
  public static void await(int[] fds, int milliseconds) throws IOException {
    Natives.await(fds, milliseconds * 1_000_000L);
  }

  /**
   * Like {@link #await}, in nanoseconds. A negative time is no limit, and a negative descriptor is
   * ignored.
   *
   * @return a mask in which bit i is set if {@code fds[i]} is readable
   */
  public static int awaitNanos(int[] fds, long nanos) throws IOException {
    return Natives.await(fds, nanos);
  }

  @Override
  public synchronized void close() throws IOException {
    if (!closed) {
      closed = true;
      Natives.closeWakeup(fd);
    }
  }
}
