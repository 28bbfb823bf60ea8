package org.remora.coordination.server;

import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.Ops;
import org.remora.memory.platform.Platform;

/**
 * Counts the frames that a coordination server exchanges with one client, or with all clients, and
 * measures how long requests take. Used on the event loop only.
 */
final class Traffic {
  /** In place of an operation: the request that opens or resumes a session. */
  static final int CONNECT = -10;

  private static final int NONE = Integer.MIN_VALUE;
  private static final long NANOS_PER_MILLI = 1_000_000;

  /** Summarizes a series of measurements. All are 0 before the first one. */
  static final class Series {
    long count;
    long sum;
    long last;
    long min;
    long max;

    void add(long value) {
      min = count == 0 ? value : Math.min(min, value);
      max = Math.max(max, value);
      last = value;
      sum += value;
      count++;
    }
  }

  /** Counts the traffic of all clients together; null if this object does so. */
  private final @Nullable Traffic total;

  /** The sizes of frames, in bytes. */
  Series received = new Series();

  Series sent = new Series();

  /** The times until the answer, in nanoseconds. Only the total has reads and writes apart. */
  Series latency = new Series();

  Series reads = new Series();
  Series writes = new Series();

  /** When the connection was opened, in milliseconds since 1970. */
  final long established = Platform.current().currentTimeMillis();

  private int lastOp = NONE;
  long lastXid = -1;
  long lastZxid = -1;

  /** The time of the last answer. As in ZooKeeper, milliseconds of {@link Platform#nanoTime}. */
  long lastAnswer;

  Traffic(@Nullable Traffic total) {
    this.total = total;
  }

  void received(int bytes) {
    received.add(bytes);
    if (total != null) {
      total.received(bytes);
    }
  }

  void sent(int bytes) {
    sent.add(bytes);
    if (total != null) {
      total.sent(bytes);
    }
  }

  /** Records an answered request, and its latency. */
  void answered(ClientRequest request, long zxid) {
    long now = Platform.current().nanoTime();
    long nanos = now - request.since();
    note(request.op(), request.xid(), zxid, now);
    latency.add(nanos);
    if (total != null) {
      total.latency.add(nanos);
      (Ops.isLogged(request.op()) ? total.writes : total.reads).add(nanos);
    }
  }

  /** Records an answer whose latency does not count. */
  void noted(int op, int xid, long zxid) {
    note(op, xid, zxid, Platform.current().nanoTime());
  }

  private void note(int op, int xid, long zxid, long now) {
    lastOp = op;
    lastXid = xid < 0 ? lastXid : xid; // pings and the like have negative numbers
    lastZxid = zxid;
    lastAnswer = millis(now);
  }

  /** Resets the counters, but not those of the total. */
  void reset() {
    received = new Series();
    sent = new Series();
    latency = new Series();
    reads = new Series();
    writes = new Series();
  }

  /** Converts nanoseconds to whole milliseconds. */
  static long millis(long nanos) {
    return nanos / NANOS_PER_MILLI;
  }

  /** The mean of a series of nanoseconds, in milliseconds with four decimals. */
  static BigDecimal meanMillis(Series nanos) {
    long mean = nanos.count == 0 ? 0 : nanos.sum / nanos.count;
    return BigDecimal.valueOf(mean / 100, 4);
  }

  /** ZooKeeper's abbreviation for the last operation. */
  String lastOperation() {
    return switch (lastOp) {
      case CONNECT -> "SESS";
      case Ops.PING -> "PING";
      case Ops.CREATE, Ops.CREATE_2, Ops.CREATE_CONTAINER, Ops.CREATE_TTL -> "CREA";
      case Ops.DELETE, Ops.DELETE_CONTAINER -> "DELE";
      case Ops.SET_DATA -> "SETD";
      case Ops.SET_ACL -> "SETA";
      case Ops.MULTI -> "MULT";
      case Ops.MULTI_READ -> "MLTR";
      case Ops.SYNC -> "SYNC";
      case Ops.CLOSE_SESSION -> "CLOS";
      case Ops.EXISTS -> "EXIS";
      case Ops.GET_DATA -> "GETD";
      case Ops.GET_ACL -> "GETA";
      case Ops.GET_CHILDREN, Ops.GET_CHILDREN_2 -> "GETC";
      case Ops.GET_ALL_CHILDREN_NUMBER -> "GETACN";
      case Ops.GET_EPHEMERALS -> "GETE";
      case Ops.SET_WATCHES, Ops.SET_WATCHES_2 -> "SETW";
      case Ops.ADD_WATCH -> "ADDW";
      case Ops.CHECK_WATCHES -> "CHKW";
      case Ops.REMOVE_WATCHES -> "REMW";
      case Ops.WHO_AM_I -> "WHOA";
      default -> "NA";
    };
  }
}
