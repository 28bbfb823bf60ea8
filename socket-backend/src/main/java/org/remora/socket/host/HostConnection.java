package org.remora.socket.host;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.RegionConflictException;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;
import org.remora.socket.Identity;
import org.remora.socket.MemoryHost;
import org.remora.socket.journal.FullException;
import org.remora.socket.wire.Frames;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.SecuredSocket;
import org.remora.socket.wire.ServerHandshake;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory host's end of a connection from a process. Each connection has its own thread, which
 * executes the operations in order and answers in that order. The thread takes no further operation
 * until the answers are sent, so a process that does not read its answers blocks only itself.
 */
final class HostConnection extends Frames implements Worker.Steps {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  /**
   * The limit of unsent bytes. Beyond it, no further operation is taken. The values of a range are
   * sent in parts that fit into the buffer that the connection keeps, unless a single one does not.
   */
  private static final int UNSENT_BYTES_MAX = KEPT_BYTES_MAX;

  /** The most bytes that one operation reads. */
  private static final int RANGE_BYTES_MAX = 1 << 30;

  private static final int REASON_BYTES_MAX = 300;

  /** The remote address, without its port. */
  final Object origin;

  final long since;
  final long handshakeNanos;
  private long reportedAt = Platform.current().nanoTime();
  private final HostState host;
  private final ServerHandshake handshake;

  /** The incarnation that the handshake names. The connection ends with it. */
  private final long incarnation;

  /** The seat of the process, once the process is authenticated. */
  private volatile HostState.@Nullable Seat seat;

  /** Whether this thread holds the lock of its seat, as the live connection there. */
  private boolean seated;

  /** An operation found no room, so nothing more is executed. */
  private boolean stalled;

  /** Received operations wait until the answers before them are sent. */
  private boolean hasMore;

  private volatile boolean closed;
  private int sequence;

  /** The range that the current answer still lacks values of; null if there is none. */
  private RegionTable.@Nullable Loan range;

  private int rangeNext;

  HostConnection(
      HostState host, SecuredSocket socket, Object origin, long since, long handshakeNanos) {
    super(socket);
    this.origin = origin;
    this.since = since;
    this.handshakeNanos = handshakeNanos;
    this.host = host;
    incarnation = host.incarnation();
    handshake =
        new ServerHandshake(this, Identity.memory(host.number), Handshake.MEMORY, incarnation);
    handshake.checkLog(host::log);
    if (host.memory.journal != null) {
      handshake.announceDurability(host.memory.journal.isEach());
    }
  }

  boolean isProven() {
    return seat != null;
  }

  /** Whether it is authenticated as a connection of that process. */
  boolean isOf(int process) {
    HostState.Seat mine = seat;
    return mine != null && mine.process == process;
  }

  @Override
  public long step() {
    boolean goesOn = false;
    try {
      serve();
      goesOn = !closed;
    } catch (IOException e) {
      close("the connection broke", e);
    } finally {
      if (!goesOn) {
        close("the connection's thread has ended", null);
        endRange();
        host.ended(this);
      }
    }
    return goesOn ? 0 : Worker.END;
  }

  /** Receives, executes and answers some operations, or goes on with a long answer. */
  private void serve() throws IOException {
    if (unsentBytes() == 0 && range == null) {
      if (stalled || !hasMore) {
        int count = fill();
        if (count < 0) {
          close("the other end closed the connection", null);
        }
        if (count <= 0) {
          return;
        }
      }
      if (stalled) {
        dropUntaken(); // until the other end closes the connection, or a newer one replaces it
        return;
      }
      hasMore = execute();
      reportProgress();

      host.memory.settle(); // No answer may report what a crash could still undo.
    }
    fillRange();
    if (unsentBytes() > 0) {
      drain();
    }
  }

  /** Reports that a long operation is still arriving. Otherwise its sender would start it again. */
  private void reportProgress() {
    if (unsentBytes() == 0 && !stalled && !closed && isProven() && hasUntaken()) {
      long now = Platform.current().nanoTime();
      if (now - reportedAt >= Wire.PROGRESS_NANOS) {
        reportedAt = now;
        begin(Wire.PROGRESS, 0, 0);
      }
    }
  }

  /**
   * Executes the received operations, as far as there is room for answers; true if some are left.
   */
  private boolean execute() {
    if (incarnation != host.incarnation()) {
      close("the incarnation was retired", null);
      return false;
    }
    HostState.Seat mine = seat;
    if (mine == null) {
      return take();
    }
    // The fence: a newer connection takes the seat under this lock. From then on nothing of this
    // one is executed.
    synchronized (mine) {
      if (!mine.isLive(this)) {
        close("a newer connection replaced this connection", null);
        return false;
      }
      seated = true;
      boolean more = take();
      seated = false;
      return more;
    }
  }

  @Override
  protected int frameBytesMax() {
    return isProven() ? host.frameBytesMax : Wire.HANDSHAKE_BYTES_MAX;
  }

  @Override
  protected boolean isPaused() {
    return stalled || unsentBytes() >= UNSENT_BYTES_MAX || range != null || (isProven() && !seated);
  }

  @Override
  protected void malformed(String what) {
    host.counters.malformed.increment();
    LOG.warn("memory {}: {} sent {}; closing the connection", host.number, whom(), what);
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  /** Closes the connection from any thread, and so ends the wait of its own thread. */
  @Override
  public void close(String why, @Nullable IOException cause) {
    if (closed) {
      return;
    }
    closed = true;
    LOG.debug("memory {}: the connection of {} ends: {}", host.number, whom(), why, cause);
    closeSocket(channel, LOG);
  }

  private String whom() {
    HostState.Seat mine = seat;
    return mine == null ? "an unauthenticated peer" : "process " + mine.process;
  }

  @Override
  protected boolean frame(int type, int number, ByteBuffer in, int from, int to) {
    HostState.Seat mine = seat;
    if (mine == null) {
      return number == 0 && greet(type, in, from, to);
    }
    if (number != sequence) {
      return false;
    }
    sequence++;
    host.counters.operations.increment();
    try {
      return operate(mine.process, type, in, from, to - from);
    } catch (FullException full) {
      // Neither this operation nor any after it is executed or answered. A NAK would mean that the
      // permission is gone, and a process never uses a region again that was refused. So a memory
      // that has no room stays silent.
      stalled = true;
      host.warnOfFull(full);
      return true;
    }
  }

  /** Executes and answers one operation; false if it is malformed. */
  private boolean operate(int process, int type, ByteBuffer in, int from, int bytes)
      throws FullException {
    return switch (type) {
      case Wire.READ -> bytes == 8 && read(process, in, from);
      case Wire.READ_RANGE ->
          bytes == 12 && readRange(type, process, RegionTable.UNTAGGED, 0, in, from);
      case Wire.READ_RANGE_FROM ->
          bytes == 20
              && readRange(type, process, RegionTable.UNTAGGED, in.getLong(from + 12), in, from);
      case Wire.WRITE ->
          bytes >= 8 && write(type, process, RegionTable.UNTAGGED, in, from, from + 8, bytes - 8);
      case Wire.WISH -> bytes == 12 && wish(process, in, from);
      case Wire.READ_RANGE_AT ->
          bytes == 20 && readRange(type, process, in.getLong(from + 12), 0, in, from);
      case Wire.WRITE_AT ->
          bytes >= 16
              && write(type, process, in.getLong(from + 8), in, from, from + 16, bytes - 16);
      case Wire.COMPARE_AND_SWAP -> bytes == 24 && compareAndSwap(process, in, from);
      case Wire.CHANGE_PERMISSION -> bytes >= 4 && changePermission(process, in, from, bytes - 4);
      case Wire.DEFINE -> define(process, Value.copyOf(in, from, bytes));
      case Wire.RETIRE -> bytes == 12 && retire(process, in, from);
      case Wire.NOTHING -> bytes == 0 && answer(type, Outcome.ACK);
      default -> false;
    };
  }

  private boolean greet(int type, ByteBuffer in, int from, int to) {
    return switch (handshake.frame(type, in, from, to)) {
      case GOES_ON -> true;
      case PROVEN -> admit();
      case REFUSED -> refused(handshake.refusal());
      case MALFORMED -> false;
    };
  }

  /** Gives the proven process its seat, or refuses it. */
  private boolean admit() {
    int process = handshake.hello().from().number();
    OptionalLong log = handshake.clientLog();
    Handshake.Refusal refusal = log.isEmpty() ? null : host.admit(log.getAsLong());
    if (refusal == Handshake.Refusal.OTHER_LOG) {
      handshake.refuseLog(host.log());
      // A process without a store is refused until it has met most of its memories.
      return refused(handshake.refusal(), !LogIdentity.admits(log.getAsLong(), host.log()));
    }
    if (refusal == null) {
      refusal = host.admit(this, process, handshake.hello().run());
    }
    if (refusal == Handshake.Refusal.REPLACED) {
      handshake.refuse(host.memory.run(process));
      return refused(refusal.reason);
    }
    if (refusal != null) {
      begin(Wire.REFUSED, 0, 1).put((byte) refusal.code);
      return refused(refusal.reason);
    }
    sequence = 1;
    seat = host.seat(process);
    begin(Wire.READY, 0, Integer.BYTES).putInt(host.frameBytesMax);
    return true;
  }

  /** Sends the refusal that was put, and closes the connection. */
  private boolean refused(String why) {
    return refused(why, true);
  }

  private boolean refused(String why, boolean warns) {
    host.counters.refused.increment();
    if (warns && host.throttle.isDue(handshake.claimed() + why)) {
      LOG.warn("memory {} refuses {}: {}", host.number, handshake.claimed(), why);
    }
    try {
      drain();
    } catch (IOException e) {
      LOG.debug("cannot send the refusal: the peer has disconnected", e);
    }
    close("refused", null);
    return true;
  }

  private boolean read(int process, ByteBuffer in, int at) {
    Value value = host.memory.table.read(process, in.getInt(at), in.getInt(at + 4));
    if (value == null) {
      return answer(Wire.READ, Outcome.NAK);
    }
    put(answer(Wire.READ, Outcome.ACK, sizeOf(value)), value);
    return true;
  }

  private boolean readRange(int type, int process, long epoch, long least, ByteBuffer in, int at) {
    if (in.getInt(at + 8) > Wire.RANGE_MAX) {
      return false;
    }
    RegionTable.Loan values =
        host.memory.table.borrowRange(
            process, epoch, in.getInt(at), in.getInt(at + 4), in.getInt(at + 8));
    if (values == null) {
      return answer(type, Outcome.NAK);
    }
    range = values;
    rangeNext = 0;
    values.omitBelow(least);
    long bytes = 0;
    for (int i = 0; i < values.size(); i++) {
      bytes += sizeOf(values.get(i));
    }
    if (bytes > RANGE_BYTES_MAX) {
      return false;
    }
    begin(type | Wire.ANSWER, sequence - 1, Math.toIntExact(1 + bytes), 1).put((byte) Wire.ACK);
    fillRange();
    return true;
  }

  /** Continues the answer to a range read, as far as there is room. */
  private void fillRange() {
    RegionTable.Loan values = range;
    if (values == null) {
      return;
    }
    while (rangeNext < values.size() && unsentBytes() < UNSENT_BYTES_MAX) {
      Value value = values.get(rangeNext);
      int size = sizeOf(value);
      if (unsentBytes() > 0 && size > UNSENT_BYTES_MAX - unsentBytes()) {
        break; // it goes into the buffer when that has been sent
      }
      put(room(size), value);
      rangeNext++;
    }
    if (rangeNext == values.size()) {
      endRange();
    }
  }

  private void endRange() {
    if (range != null) {
      range.close();
      range = null;
    }
  }

  private boolean write(
      int type, int process, long epoch, ByteBuffer in, int at, int valueAt, int bytes)
      throws FullException {
    return answer(
        type,
        host.memory.write(process, epoch, in.getInt(at), in.getInt(at + 4), in, valueAt, bytes));
  }

  private boolean retire(int process, ByteBuffer in, int at) {
    if (!host.retire(process, in.getInt(at), in.getLong(at + 4))) {
      return answer(Wire.RETIRE, Outcome.NAK);
    }
    stalled = true; // the connection is closed, and nothing more of it is executed
    return true;
  }

  private boolean wish(int process, ByteBuffer in, int at) throws FullException {
    return answerWord(Wire.WISH, host.memory.wish(process, in.getInt(at), in.getLong(at + 4)));
  }

  private boolean compareAndSwap(int process, ByteBuffer in, int at) throws FullException {
    return answerWord(
        Wire.COMPARE_AND_SWAP,
        host.memory.compareAndSwap(
            process, in.getInt(at), in.getInt(at + 4), in.getLong(at + 8), in.getLong(at + 16)));
  }

  private boolean answerWord(int type, OptionalLong word) {
    if (word.isEmpty()) {
      return answer(type, Outcome.NAK);
    }
    answer(type, Outcome.ACK, Long.BYTES).putLong(word.getAsLong());
    return true;
  }

  private boolean changePermission(int process, ByteBuffer in, int at, int bytes)
      throws FullException {
    try {
      return answer(
          Wire.CHANGE_PERMISSION,
          host.memory.changePermission(
              process, in.getInt(at), Wire.decodePermission(Value.copyOf(in, at + 4, bytes))));
    } catch (MalformedValueException malformed) {
      return false;
    }
  }

  private boolean define(int process, Value descriptor) throws FullException {
    Region region = Wire.decodeRegionOrNull(descriptor);
    if (region == null) {
      return false;
    }
    String refusal = null;
    int status = Wire.NAK;
    if (host.definers != null
        && !host.definers.contains(process)
        && !host.memory.table.has(region.id(), 0)) { // an existing definition is only compared
      refusal = "process " + process + " is not allowed to define regions on this memory";
    } else {
      try {
        host.memory.define(region);
      } catch (IllegalArgumentException refused) {
        refusal = String.valueOf(refused.getMessage());
        status = refused instanceof RegionConflictException ? Wire.CONFLICT : Wire.NAK;
      }
    }
    if (refusal == null) {
      return answer(Wire.DEFINE, Outcome.ACK);
    }
    LOG.warn(
        "memory {} refused region {} of process {}: {}",
        host.number,
        region.id(),
        process,
        refusal);
    byte[] reason = refusal.getBytes(StandardCharsets.UTF_8);
    int length = Math.min(reason.length, REASON_BYTES_MAX);
    begin(Wire.DEFINE | Wire.ANSWER, sequence - 1, 1 + length)
        .put((byte) status)
        .put(reason, 0, length);
    return true;
  }

  private boolean answer(int type, Outcome outcome) {
    answer(type, outcome, 0);
    return true;
  }

  private ByteBuffer answer(int type, Outcome outcome, int bytes) {
    return begin(type | Wire.ANSWER, sequence - 1, 1 + bytes)
        .put((byte) (outcome == Outcome.ACK ? Wire.ACK : Wire.NAK));
  }

  private static void put(ByteBuffer out, Value value) {
    out.putInt(Wire.wireLength(value));
    value.putInto(out);
  }

  /** The size of a value in an answer. */
  private static int sizeOf(Value value) {
    return Integer.BYTES + value.length();
  }
}
