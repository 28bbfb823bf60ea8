package org.remora.memory.platform;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Limits the connections of one port by the heap and by the system's limit on open files. The port
 * reports its connections, and decides which one to close when it is full. Thread-safe.
 *
 * <p>All ports of a process share three quarters of its file descriptors, and one port takes at
 * most half. The last quarter is left to files and to the connections between members.
 */
public final class PortBudget {
  /** A port may always have so many connections, so probes and members reach it. */
  public static final int SPARE = 16;

  /** The send buffer of a socket at a {@linkplain #isCrowded crowded} port. */
  public static final int SEND_BUFFER_BYTES = 64 * 1024;

  /** The heap of a connection between members with TLS, before its buffers grow. */
  public static final int LINK_BYTES = 112 * 1024;

  private static final int CROWD = 256;
  private static final String OPEN_FILES = "Max open files";
  private static final long UNLIMITED = Integer.MAX_VALUE;
  private static final Descriptors OF_PROCESS =
      new Descriptors(openFilesMax(Path.of("/proc/self/limits")));

  private final long connectionsMax;
  private final Descriptors descriptors;
  private final Map<String, Long> refusals = new TreeMap<>();
  private int open;
  private boolean isClosed;

  /** The descriptors of a process, and how many of them its ports use. */
  static final class Descriptors {
    final long max;
    final AtomicLong used = new AtomicLong();

    Descriptors(long max) {
      this.max = max;
    }
  }

  /** A budget of at most so many connections, if this process has the descriptors. */
  public PortBudget(long connectionsMax) {
    // A simulated run must not depend on the real process.
    this(
        connectionsMax, Platform.current().isSimulated() ? new Descriptors(UNLIMITED) : OF_PROCESS);
  }

  PortBudget(long connectionsMax, Descriptors descriptors) {
    this.connectionsMax = connectionsMax;
    this.descriptors = descriptors;
  }

  /** The soft limit in Linux's file of limits. Without that file, no limit is known. */
  static long openFilesMax(Path limits) {
    try {
      return Files.readAllLines(limits, StandardCharsets.US_ASCII).stream()
          .filter(line -> line.startsWith(OPEN_FILES))
          .map(line -> line.substring(OPEN_FILES.length()).strip().split(" ", 2)[0])
          .filter(soft -> soft.matches("[0-9]{1,18}"))
          .mapToLong(Long::parseLong)
          .findAny()
          .orElse(UNLIMITED);
    } catch (IOException otherSystem) {
      return UNLIMITED;
    }
  }

  /** One of so many equal parts of the heap, in bytes. */
  public static long heapPart(int parts) {
    return Runtime.getRuntime().maxMemory() / parts;
  }

  /** Reports how many connections the port has now. */
  public synchronized void count(int connections) {
    if (!isClosed) {
      descriptors.used.addAndGet(connections - open);
      open = connections;
    }
  }

  /** The last {@link #count}. */
  public synchronized int open() {
    return open;
  }

  /** How many connections the port may have now. It falls while other ports have many. */
  public synchronized int limit() {
    long left = descriptors.max / 4 * 3 - (descriptors.used.get() - open);
    long allowed = Math.max(SPARE, Math.min(descriptors.max / 2, left));
    return (int) Math.min(UNLIMITED, Math.min(connectionsMax, allowed));
  }

  /** Whether a further connection must replace another, or be refused. */
  public synchronized boolean isFull() {
    return open >= limit();
  }

  /**
   * Whether new sockets should get a small send buffer. Linux lets it grow to 4 MiB for each slow
   * reader, and counts that against the memory of a container.
   */
  public synchronized boolean isCrowded() {
    return open >= CROWD;
  }

  /** Adds to the number of refusals for a reason. With 0 it only names the reason. */
  public synchronized void refused(String reason, long more) {
    refusals.merge(reason, more, Long::sum);
  }

  /** The refusals since the start, by reason. */
  public synchronized Map<String, Long> refusals() {
    return new TreeMap<>(refusals);
  }

  /** Gives the port's descriptors back. Later counts have no effect. */
  public synchronized void close() {
    count(0);
    isClosed = true;
  }

  /**
   * The connection that uses most, of the host that uses most; the first of equal ones. So a client
   * gains nothing by opening many connections.
   */
  public static <T> Optional<T> greediest(
      Collection<T> connections, Function<T, Object> host, ToLongFunction<T> use) {
    Map<Object, Long> byHost = new LinkedHashMap<>();
    connections.forEach(each -> byHost.merge(host.apply(each), use.applyAsLong(each), Long::sum));
    return byHost.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .flatMap(most ->
            connections.stream()
                .filter(each -> host.apply(each).equals(most.getKey()))
                .max(Comparator.comparingLong(use)));
  }
}
