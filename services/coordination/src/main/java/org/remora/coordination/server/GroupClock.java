package org.remora.coordination.server;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.remora.coordination.state.ServiceClock;
import org.remora.log.Log;
import org.remora.memory.ProcessContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time by which a server of the crash log dates changes and expires nodes: the median of all
 * servers' clocks. So a minority of wrong clocks has no effect, even if the leader has one. Every
 * batch carries a reading, which this class advances by the monotonic clock.
 *
 * <p>An even number of clocks has two medians. Changes get the later one, and nodes expire by the
 * earlier one, so that no node goes early.
 *
 * <p>Nothing here is replicated: the result enters the log as the time of a batch. Among liars,
 * {@link ServiceClock} makes the time, and this class only warns. All times are in milliseconds.
 * Used on the event loop.
 */
final class GroupClock {
  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  /** Clocks count as equal within this difference, plus the possible age of the reading. */
  private static final long EQUAL = 1_000;

  /** A larger difference is logged. Readings that may be older than this are ignored. */
  private static final long FAR = 5_000;

  /** The clock of a silent server counts for this time, and a warning is repeated after it. */
  private static final long HOUR = 3_600_000;

  /** A starting server waits for other clocks for three rounds, but at most for this time. */
  private static final long WAIT_MAX = 1_500;

  /** The clock of another server. Its offsets are relative to the monotonic clock. */
  private static final class Other {
    long offset;
    long lastOffset = Long.MIN_VALUE;
    long age;
    long heardAt;
    long warnsAt = Long.MIN_VALUE;
  }

  private final ProcessContext process;
  private final Log log;
  private final LongSupplier wall;
  private final Runnable onKnown;
  private final Map<Integer, Other> others = new TreeMap<>();
  private LongSupplier lastStamp = () -> 0;
  private long round;

  /** The reading in the last batch of another server. */
  private long lastReading;

  private boolean isKnown = true;

  /** Whether a batch of this run was applied. Earlier batches may be of any age. */
  private boolean isCurrent;

  GroupClock(ProcessContext process, Log log, LongSupplier wall, Runnable onKnown) {
    this.process = process;
    this.log = log;
    this.wall = wall;
    this.onKnown = onKnown;
  }

  /** The server begins to append a batch in each round. */
  void start(ServiceClock replicated, long roundMillis) {
    lastStamp = replicated::stamp;
    round = roundMillis;
  }

  /** Makes the time unknown until this server has compared its clock with those of the others. */
  void awaitOthers() {
    isKnown = false;
  }

  /**
   * The servers report no clocks while the service has no sessions. Clocks may be set meanwhile, so
   * the comparison begins anew, as after a start.
   *
   * @param age the time since this server sent its last applied batch
   */
  void forgetIfOld(long age) {
    if (age > FAR) {
      others.clear();
      isKnown = false;
      isCurrent = false;
    }
  }

  /**
   * Whether this server has compared its clock since its start. Writes and sweeps wait for that.
   */
  boolean isKnown() {
    return isKnown;
  }

  /** The time for a batch, given this server's clock. */
  long forChanges(long own) {
    if (!isKnown) {
      return Math.min(own, lastStamp.getAsLong()); // A fast clock must not advance the time.
    }
    return clocks(own)[(others.size() + 1) / 2];
  }

  /** The time by which nodes expire. */
  long forSweeps() {
    return clocks(wall.getAsLong())[others.size() / 2];
  }

  private long[] clocks(long own) {
    long[] all = new long[others.size() + 1];
    int count = 0;
    long now = now();
    for (Other other : others.values()) {
      long time = now + other.offset;
      all[count++] = differs(time - own, EQUAL, other.age) ? time : own;
    }
    all[count] = own;
    Arrays.sort(all);
    return all;
  }

  private static boolean differs(long ahead, long limit, long age) {
    return ahead > limit || ahead < -limit - age;
  }

  /** A batch of this run is about to take effect. */
  void ownBatch() {
    long now = now();
    others.values().removeIf(other -> now - other.heardAt > HOUR);
    if (!isCurrent && !isKnown) {
      long own = wall.getAsLong();
      isKnown =
          !differs(lastStamp.getAsLong() - own, EQUAL, 0) || !differs(lastReading - own, EQUAL, 0);
      if (isKnown) { // The last batch counts as a clock, until all servers have had time to report.
        Other last = new Other();
        last.offset = own - now;
        last.heardAt = now;
        others.put(0, last);
      }
      process
          .clock()
          .after(
              1_000_000 * Math.min(3 * round, WAIT_MAX),
              () -> {
                others.remove(0);
                known();
              });
    }
    isCurrent = true;
  }

  /**
   * Takes the reading in another batch.
   *
   * @param age the time since this server sent its last applied batch. The other batch was decided
   *     after that one, so this replica lags by no more
   */
  void read(int server, long reading, long age) {
    if (server < 1 || server == log.process()) {
      return;
    }
    lastReading = reading;
    if (!isCurrent || age > FAR + round) {
      return;
    }
    long now = now();
    boolean isFirst = !others.containsKey(server);
    Other other = others.computeIfAbsent(server, any -> new Other());
    // One batch may have waited long for the log, so it takes two to set a clock back.
    other.offset = Math.max(other.lastOffset, reading - now);
    other.lastOffset = reading - now;
    other.age = age;
    other.heardAt = now;
    long ahead = now + other.offset - wall.getAsLong();
    if (!differs(ahead, EQUAL, age)) {
      known();
    } else if (!isFirst && differs(ahead, FAR, age) && now >= other.warnsAt) {
      other.warnsAt = now + HOUR;
      LOG.warn(
          "the clock of server {} is {} s {} that of this server. Synchronize the clocks",
          server,
          Math.round(Math.abs(ahead / 1e3)),
          ahead > 0 ? "ahead of" : "behind");
    }
  }

  private void known() {
    if (!isKnown) {
      isKnown = true;
      process.execute(onKnown);
    }
  }

  private long now() {
    return process.clock().now() / 1_000_000;
  }
}
