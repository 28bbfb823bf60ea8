package org.remora.memory.files;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.remora.memory.Host;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * Counts the work in this JVM that saves data during an orderly stop. Its duration grows with the
 * data, so a time limit for the stop must not run meanwhile. Thread-safe.
 */
public final class FinalWrites {
  private static final AtomicInteger RUNNING = new AtomicInteger();

  private static final Set<Host> UNSAVED = ConcurrentHashMap.newKeySet();

  private FinalWrites() {}

  /** Notes a host that may save its contents only when it is closed. */
  public static void add(Host host) {
    UNSAVED.add(host);
  }

  /** Forgets a host that is closed. */
  public static void remove(Host host) {
    UNSAVED.remove(host);
  }

  /**
   * Begins to close those hosts, each on a thread. For a stop that hangs elsewhere; false if there
   * are none.
   */
  public static boolean closeHosts() {
    List<Host> hosts = List.copyOf(UNSAVED);
    hosts.forEach(host ->
        Platform.current().start("remora-save-" + host.number(), false, Worker.once(host::close)));
    return !hosts.isEmpty();
  }

  /** Runs such work on the calling thread. */
  public static void run(Runnable work) {
    RUNNING.incrementAndGet();
    try {
      work.run();
    } finally {
      RUNNING.decrementAndGet();
    }
  }

  /** Whether such work is running. */
  public static boolean areRunning() {
    return RUNNING.get() > 0;
  }
}
