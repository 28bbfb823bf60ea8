package org.remora.socket.host;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;
import org.remora.memory.files.IncarnationFile;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.PortBudget;
import org.remora.memory.platform.Worker;
import org.remora.memory.remote.AwakeClock;
import org.remora.memory.remote.LogThrottle;
import org.remora.memory.remote.SilenceTimeout;
import org.remora.socket.HostCounts;
import org.remora.socket.MemoryHost;
import org.remora.socket.journal.FullException;
import org.remora.socket.journal.Journal;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.SecuredSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that the connections of one {@link MemoryHost} share. It decides which connections may
 * stay, and which one is the live connection of each process. Thread-safe.
 */
public final class HostState {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  /** This many unauthenticated connections are always allowed. */
  private static final int PENDING_MIN = 8;

  final int number;
  private volatile long incarnation;
  private final boolean reportsRestarts;
  final HostMemory memory;
  final int frameBytesMax;

  /** The processes that may define regions; null for all. */
  final @Nullable ProcessSet definers;

  final Counters counters = new Counters();
  final LogThrottle throttle;

  private final int connectionsMax;

  /** For the connections that have not authenticated yet. */
  private final PortBudget unproven =
      new PortBudget(PortBudget.heapPart(8) / PortBudget.LINK_BYTES);

  // For the deadlines of handshakes. Only the thread that accepts connections uses them.
  private final AwakeClock clock = new AwakeClock(Platform.current().nanoTime());
  private final SilenceTimeout handshakes = new SilenceTimeout(TimeUnit.SECONDS.toNanos(5));

  /** The identity of this memory until it belongs to a log. */
  private volatile long group;

  /** All connections, the oldest first; guarded by itself. */
  private final Set<HostConnection> connections = new LinkedHashSet<>();

  /** One seat per process. */
  private final Map<Integer, Seat> seats = new ConcurrentHashMap<>();

  /**
   * Creates the state of a host without connections. {@link MemoryHost.Settings} explains the
   * limits.
   */
  public HostState(
      int number,
      long incarnation,
      boolean reportsRestarts,
      HostMemory memory,
      int connectionsMax,
      int frameBytesMax,
      @Nullable ProcessSet definers,
      LogThrottle throttle) {
    this.number = number;
    this.incarnation = incarnation;
    this.reportsRestarts = reportsRestarts;
    this.memory = memory;
    this.connectionsMax = connectionsMax;
    this.frameBytesMax = frameBytesMax;
    this.definers = definers;
    this.throttle = throttle;
  }

  /** The present incarnation. */
  public long incarnation() {
    return incarnation;
  }

  /**
   * Begins a new incarnation with the same contents, because a process has found that the present
   * one went back, and closes all connections. The process must be trusted not to lie: it may
   * define regions, or may acquire this region and could destroy its contents anyway. Otherwise f +
   * 1 processes of a fence must ask.
   *
   * @return false if the request is refused
   */
  synchronized boolean retire(int process, int region, long retired) {
    Journal journal = memory.journal;
    boolean trusted =
        definers == null || definers.contains(process) || memory.mayAcquire(process, region);
    if (journal == null
        || retired != incarnation
        || !(trusted || memory.table.confirmsRollback(process, region))) {
      return false;
    }
    LOG.warn(
        "memory {} went back: process {} misses writes that it had acknowledged. Its store is an"
            + " older copy, or its disk lost writes. It continues as a new incarnation",
        number,
        process);
    long renewed = journal.renew();
    incarnation = reportsRestarts ? IncarnationFile.restarted(renewed) : renewed;
    all().forEach(connection -> connection.close("the incarnation was retired", null));
    return true;
  }

  /** Admits only the logs of the group with this identity. Call it before the first connection. */
  public void restrictTo(long identityOfGroup) {
    group = identityOfGroup;
  }

  /** The identity of this memory; see {@link LogIdentity}. */
  long log() {
    long log = memory.log();
    return log != 0 ? log : group;
  }

  /**
   * Checks the log of a process, before its run can replace another. A memory without a log joins
   * that of the first process that names one.
   *
   * @return why the connection is refused; null if it may go on
   */
  synchronized Handshake.@Nullable Refusal admit(long theirs) {
    if (!LogIdentity.admits(log(), theirs)) {
      return Handshake.Refusal.OTHER_LOG;
    }
    if (theirs != log() && LogIdentity.isLog(theirs)) {
      try {
        memory.join(theirs);
      } catch (FullException full) {
        warnOfFull(full);
        return Handshake.Refusal.BUSY;
      }
      LOG.info("memory {} now belongs to {}", number, LogIdentity.describe(theirs));
    }
    return null;
  }

  /** The counters since the start of the host. */
  public HostCounts counts() {
    return counters.counts();
  }

  /** Counts a socket that the listener has accepted, and makes room for it. */
  public void accepted() {
    counters.accepted.increment();
    makeRoom();
  }

  /**
   * Adds a connection over a blocking socket. The result serves it, and needs a thread of its own.
   *
   * @param origin the remote address, without its port
   */
  public Worker.Steps add(SecuredSocket socket, Object origin) {
    long now = clock.advance(Platform.current().nanoTime());
    HostConnection connection =
        new HostConnection(this, socket, origin, now, handshakes.nanos(now));
    synchronized (connections) {
      connections.add(connection);
    }
    return connection;
  }

  /**
   * Closes all connections, and waits a bounded time until they have ended. Then nothing more is
   * executed, and nothing more is written to the journal.
   */
  public void closeAll(long millisMax) {
    unproven.close();
    for (HostConnection connection : all()) {
      connection.close("the host is shutting down", null);
    }
    Platform.current().await(() -> all().isEmpty(), TimeUnit.MILLISECONDS.toNanos(millisMax));
  }

  /**
   * Makes room for one more connection by closing the oldest unauthenticated one of the address
   * that has the most. A few unauthenticated connections are always allowed: a process whose
   * connection broke unnoticed here must be able to authenticate a new one, which then replaces the
   * old.
   */
  private void makeRoom() {
    List<HostConnection> now = all();
    List<HostConnection> pending = now.stream().filter(c -> !c.isProven()).toList();
    unproven.count(pending.size());
    if ((now.size() >= connectionsMax || unproven.isFull()) && pending.size() >= PENDING_MIN) {
      HostConnection oldest = PortBudget.greediest(pending, c -> c.origin, c -> 1).orElseThrow();
      oldest.close("too many connections", null);
      ended(oldest);
    }
  }

  /** Closes connections that have not authenticated in time; true if others still may. */
  public boolean sweep() {
    long now = clock.advance(Platform.current().nanoTime());
    int open = 0;
    for (HostConnection connection : all()) {
      if (!connection.isProven()) {
        open++;
        if (now - connection.since > connection.handshakeNanos) {
          handshakes.fit(connection.handshakeNanos, now);
          connection.close("no handshake in time", null);
        }
      }
    }
    unproven.count(open);
    return open > 0;
  }

  private List<HostConnection> all() {
    synchronized (connections) {
      return new ArrayList<>(connections);
    }
  }

  /**
   * Makes a connection the live one of its process. Runs on the connection's thread, before the
   * process is told that the connection is established.
   *
   * <p>The older connection executes nothing from here on, because it executes only under the lock
   * of the seat and only while the seat is its own. A run older than one that was admitted before
   * never gets the seat ({@link Run}).
   *
   * @return why the connection is refused; null if it is admitted
   */
  Handshake.@Nullable Refusal admit(HostConnection connection, int process, Run run) {
    if (all().stream().filter(c -> c.isProven() && !c.isOf(process)).count() >= connectionsMax) {
      return Handshake.Refusal.BUSY;
    }
    Seat seat = seat(process);
    HostConnection older;
    boolean stood;
    synchronized (seat) {
      int order = run.compareTo(memory.run(process));
      if (order < 0) {
        return Handshake.Refusal.REPLACED;
      }
      if (order > 0) {
        try {
          memory.admit(process, run);
        } catch (FullException full) {
          // The run cannot be remembered. If it were admitted, an older run could come back later.
          warnOfFull(full);
          return Handshake.Refusal.BUSY;
        }
      }
      older = seat.live;
      // Checked before the seat changes hands: after that the older connection may notice it and
      // close by itself.
      stood = older != null && !older.isClosed();
      seat.live = connection;
    }
    if (older != null && stood) {
      counters.superseded.increment();
      older.close("a newer connection replaced this connection", null);
    }
    counters.admitted.increment();
    return null;
  }

  Seat seat(int process) {
    return seats.computeIfAbsent(process, Seat::new);
  }

  /** Logs that there is no room for an operation, or for its record in the journal. */
  void warnOfFull(FullException full) {
    if (throttle.isDue("full")) {
      LOG.error(
          "memory {} leaves operations unanswered because it cannot store their data: {}",
          number,
          full.getMessage());
    }
  }

  /** Forgets a connection that ends. */
  void ended(HostConnection connection) {
    synchronized (connections) {
      connections.remove(connection);
    }
  }

  /**
   * The seat of one process. It belongs to one connection, the only one whose operations are
   * executed.
   */
  static final class Seat {
    final int process;
    private @Nullable HostConnection live;

    Seat(int process) {
      this.process = process;
    }

    /** Called under this object's lock. */
    boolean isLive(HostConnection connection) {
      return connection.equals(live);
    }
  }

  /** Counters, incremented by several threads. */
  static final class Counters {
    final LongAdder accepted = new LongAdder();
    final LongAdder admitted = new LongAdder();
    final LongAdder refused = new LongAdder();
    final LongAdder malformed = new LongAdder();
    final LongAdder superseded = new LongAdder();
    final LongAdder operations = new LongAdder();

    HostCounts counts() {
      return new HostCounts(
          accepted.sum(),
          admitted.sum(),
          refused.sum(),
          malformed.sum(),
          superseded.sum(),
          operations.sum());
    }
  }
}
