package org.remora.verbs.nic;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Threads;

/**
 * Lets a polling thread check for connection events without a system call. A background thread
 * sleeps on the events' file descriptor, and sets a flag when it is readable. The polling thread
 * asks the kernel only while the flag is set. One thread at a time may call the methods.
 */
public final class ConnectionWatch implements AutoCloseable {
  private final Connections connections;
  private final Wakeup closing;
  private final Thread thread;
  private volatile boolean readable;
  private volatile boolean closed;
  private volatile @Nullable IOException failure;

  private ConnectionWatch(String name, Connections connections) throws IOException {
    this.connections = connections;
    closing = Wakeup.open();
    thread = new Thread(this::run, name);
    thread.setDaemon(true);
  }

  /** Starts a watch with a thread of that name. Close it before the connections. */
  public static ConnectionWatch start(String name, Connections connections) throws IOException {
    ConnectionWatch watch = new ConnectionWatch(name, connections);
    watch.thread.start();
    return watch;
  }

  /** The next event; null if none has been noticed yet. */
  public @Nullable ConnectionEvent next() throws IOException {
    IOException failed = failure;
    if (failed != null) {
      throw new IOException("cannot wait for RDMA connection events", failed);
    }
    if (!readable) {
      return null;
    }
    ConnectionEvent event = connections.next();
    if (event == null) {
      // An event that arrives just now is not lost: it keeps the descriptor readable.
      readable = false;
      LockSupport.unpark(thread);
    }
    return event;
  }

  /** Reports that the caller has itself found {@link Connections#fd} readable. */
  public void markReadable() {
    readable = true;
  }

  private void run() {
    int[] fds = {connections.fd(), closing.fd()};
    try {
      while (!closed) {
        if (readable) {
          LockSupport.park(this);
          Thread.interrupted(); // left set, the flag would turn waiting into spinning
        } else if (Wakeup.awaitNanos(fds, -1) != 0) {
          readable = true;
        }
      }
    } catch (IOException e) {
      failure = e;
    } catch (RuntimeException | Error e) {
      failure = new IOException(e);
    }
  }

  /** Ends the background thread. */
  @Override
  public void close() throws IOException {
    closed = true;
    closing.wake();
    LockSupport.unpark(thread);
    Threads.awaitEnd(thread, TimeUnit.SECONDS.toNanos(10));
    closing.close();
  }
}
