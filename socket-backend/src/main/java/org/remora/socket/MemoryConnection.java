package org.remora.socket;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.remote.Operation;
import org.remora.memory.remote.Protocol;
import org.remora.memory.remote.RemoteConnection;
import org.remora.memory.remote.RemoteMemory;
import org.remora.socket.wire.ClientHandshake;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process's end of one connection to a memory host. The host answers operations in order. So this
 * end accepts only the answer to the oldest pending operation. It rejects an answer that is larger
 * than that operation can produce.
 */
final class MemoryConnection extends OutgoingConnection implements RemoteConnection {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);

  /**
   * After so long without an answer the connection may be dead. A new one settles the operations in
   * flight.
   */
  static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The limit of unsent bytes. Beyond it, operations wait in the client's queue. */
  private static final int UNSENT_BYTES_MAX = 1 << 20;

  /** An operation in flight. */
  static final class Posted extends Operation {
    private int sequence;

    /** How many bytes the connection has taken in all once this operation is sent. */
    private long end;
  }

  private final long since;
  private final SocketProcess process;
  private final SocketTransport transport;
  private final RemoteMemory memory;
  private final ClientHandshake handshake;
  private boolean open;

  /** The number of the next operation. */
  private int sequence = 1;

  /** The longest frame that the host accepts. */
  private int hostFrameBytesMax;

  /** How many bytes the pipe had taken at the previous write. */
  private long passedBefore;

  private boolean local;

  MemoryConnection(
      SocketProcess process, SocketTransport transport, RemoteMemory memory, Destination host)
      throws IOException {
    super(process, host);
    this.process = process;
    this.transport = transport;
    this.memory = memory;
    since = process.loop().now();
    handshake =
        new ClientHandshake(
            this, Identity.process(process.self()), Identity.memory(memory.number()));
    if (!process.logCheck.isOfLinks()) {
      process.logCheck.prepare(handshake);
    }
  }

  @Override
  public boolean isOpen() {
    return open && !isClosed();
  }

  @Override
  public Persistence persistence() {
    return handshake.persistence();
  }

  @Override
  public boolean isLocal() {
    return local;
  }

  private boolean staysOnMachine() {
    try {
      return !(channel.getLocalAddress() instanceof InetSocketAddress here
              && channel.getRemoteAddress() instanceof InetSocketAddress there)
          || here.getAddress().equals(there.getAddress());
    } catch (IOException closed) {
      return false; // The next read ends the connection.
    }
  }

  /**
   * Whether an answer is worth polling for. A forced write takes longer than the loop polls, and a
   * read of a log's newest entries often waits for one.
   */
  boolean awaitsQuickAnswer() {
    Operation awaited = open ? memory.awaited() : null;
    return awaited != null
        && ((isRead(awaited) && awaited.least == 0) || persistence() != Persistence.FORCED);
  }

  private static boolean isRead(Operation operation) {
    return operation.kind == Operation.Kind.READ || operation.kind == Operation.Kind.READ_RANGE;
  }

  @Override
  boolean isWaiting() {
    return !open || memory.awaited() != null;
  }

  @Override
  void greet() {
    handshake.greet(Handshake.MEMORY, process.run(), 0);
  }

  @Override
  protected int frameBytesMax() {
    Operation operation = memory.awaited();
    if (!open || operation == null) {
      return Wire.HANDSHAKE_BYTES_MAX;
    }
    long values = operation.kind == Operation.Kind.READ_RANGE ? operation.count : 1;
    return (int)
        Math.min(
            Integer.MAX_VALUE - 64,
            Wire.HANDSHAKE_BYTES_MAX
                + values * (Integer.BYTES + (long) regionOf(operation).registerBytes()));
  }

  private static Region regionOf(Operation operation) {
    return Objects.requireNonNull(operation.region);
  }

  /** Whether the host accepts a frame with this operation. */
  private boolean holds(Operation operation) {
    Value value = operation.value;
    return value == null
        || value.length() <= hostFrameBytesMax - Wire.OPERATION_BYTES_MAX
        || operation.kind == Operation.Kind.DEFINE;
  }

  @Override
  public boolean canPost() {
    return unsentBytes() < UNSENT_BYTES_MAX;
  }

  @Override
  public void post(Operation operation) {
    Posted posted = (Posted) operation;
    posted.sequence = sequence++;
    if (!operation.isEmpty() && holds(operation)) {
      put(posted);
    } else {
      operation.refused = true;
      begin(Wire.NOTHING, posted.sequence, 0);
    }
    posted.end = passedBytes() + unsentBytes();
    if (operation.kind != Operation.Kind.DEFINE) {
      operation.value = null; // a definition may have to be sent again
    }
  }

  private void put(Posted operation) {
    int type = type(operation);
    int number = operation.sequence;
    int region = Objects.requireNonNull(operation.region).id();
    switch (type) {
      case Wire.READ -> begin(type, number, 8).putInt(region).putInt(operation.register);
      case Wire.READ_RANGE ->
          begin(type, number, 12).putInt(region).putInt(operation.register).putInt(operation.count);
      case Wire.WRITE -> {
        Value value = Objects.requireNonNull(operation.value);
        value.putInto(
            begin(type, number, 8 + value.length()).putInt(region).putInt(operation.register));
      }
      case Wire.COMPARE_AND_SWAP ->
          begin(type, number, 24)
              .putInt(region)
              .putInt(operation.register)
              .putLong(operation.expected)
              .putLong(operation.desired);
      case Wire.CHANGE_PERMISSION, Wire.RETIRE -> {
        Value value = Objects.requireNonNull(operation.value);
        value.putInto(begin(type, number, 4 + value.length()).putInt(region));
      }
      case Wire.WISH -> begin(type, number, 12).putInt(region).putLong(operation.epoch);
      case Wire.READ_RANGE_AT, Wire.READ_RANGE_FROM ->
          begin(type, number, 20)
              .putInt(region)
              .putInt(operation.register)
              .putInt(operation.count)
              .putLong(operation.tagged ? operation.epoch : operation.least);
      case Wire.WRITE_AT -> {
        Value value = Objects.requireNonNull(operation.value);
        value.putInto(
            begin(type, number, 16 + value.length())
                .putInt(region)
                .putInt(operation.register)
                .putLong(operation.epoch));
      }
      case Wire.DEFINE -> send(type, number, Objects.requireNonNull(operation.value));
      default -> throw new IllegalStateException("unexpected operation " + type);
    }
  }

  /** The type of the frame that carries an operation. */
  private static int type(Operation operation) {
    return switch (operation.kind) {
      case READ -> Wire.READ;
      case READ_RANGE ->
          operation.tagged
              ? Wire.READ_RANGE_AT
              : mayOmit(operation) ? Wire.READ_RANGE_FROM : Wire.READ_RANGE;
      case WRITE -> operation.tagged ? Wire.WRITE_AT : Wire.WRITE;
      case COMPARE_AND_SWAP -> Wire.COMPARE_AND_SWAP;
      case CHANGE_PERMISSION -> Wire.CHANGE_PERMISSION;
      case DEFINE -> Wire.DEFINE;
      case WISH -> Wire.WISH;
      case RETIRE -> Wire.RETIRE;
    };
  }

  /** Whether the host may omit old values from a range. A word is never ⊥, so it is always sent. */
  private static boolean mayOmit(Operation operation) {
    return operation.least != 0 && !regionOf(operation).words();
  }

  @Override
  void drained() {
    long before = passedBefore;
    passedBefore = passedBytes();
    if (isOpen()) {
      Operation awaited = memory.awaited();
      // Data after the awaited operation proves nothing: a host that has stopped still accepts it,
      // and so does the operating system of a host that is gone.
      if (awaited != null && ((Posted) awaited).end > before) {
        progressed();
      }
      memory.send();
    }
  }

  @Override
  protected void malformed(String what) {
    if (transport.isWarningDue("frames of memory " + memory.number())) {
      LOG.warn("process {}: memory {} sent {}", process.self(), memory.number(), what);
    }
  }

  @Override
  void closed(String why, @Nullable IOException cause) {
    transport.closed(this);
    memory.closed(this, cause == null ? why : why + " (" + cause.getMessage() + ")");
  }

  @Override
  public void close(String why) {
    close(why, null);
  }

  @Override
  protected boolean frame(int type, int number, ByteBuffer in, int from, int to) {
    if (!open) {
      return number == 0 && greeted(type, in, from, to);
    }
    if (type == Wire.PROGRESS) {
      return number == 0 && to == from;
    }
    Operation operation = memory.awaited();
    if (operation == null || number != ((Posted) operation).sequence || to == from) {
      return false;
    }
    int status = in.get(from);
    int asked = operation.isEmpty() ? Wire.NOTHING : type(operation);
    if (type != (asked | Wire.ANSWER)) {
      return false;
    }
    if (asked == Wire.DEFINE && (status == Wire.NAK || status == Wire.CONFLICT)) {
      String reason = Value.copyOf(in, from + 1, to - from - 1).asText();
      memory.definitionRefused(operation, status == Wire.CONFLICT, reason);
      return true;
    }
    return (status == Wire.ACK || status == Wire.NAK)
        && answered(operation, asked, status == Wire.ACK, in, from + 1, to);
  }

  private boolean greeted(int type, ByteBuffer in, int from, int to) {
    if (type == Wire.REFUSED && to > from) {
      refused(Value.copyOf(in, from, to - from));
      return true;
    }
    if (type == Wire.CHALLENGE) {
      if (!handshake.challenge(in, from, to)) {
        close("the host has not proven that it is memory " + memory.number(), null);
      } else if (handshake.isMistrusted()) {
        mistrusted();
      } else if (handshake.incarnation() == 0) {
        return false; // It stands for "not known yet", and would pass for any incarnation.
      } else if (!handshake.isOfOtherLog()) { // a foreign memory is no new incarnation of ours
        var _ = memory.admits(handshake.incarnation()); // closes this connection if not
      }
      return true;
    }
    if (type == Wire.READY && handshake.isChallenged() && to - from == Integer.BYTES) {
      if (handshake.hasNamedOtherThan(process.logCheck.log())) {
        memory.greetAgain();
        return true;
      }
      // Checked again: since the challenge, the process may have assigned this client to another
      // incarnation, whose contents this host does not have.
      if (memory.admits(handshake.incarnation())) {
        hostFrameBytesMax = in.getInt(from);
        open = true;
        local = staysOnMachine();
        handshake.admitted();
        if (process.loop().now() - since < Wire.PROGRESS_NANOS) {
          // The link is fast, so it has not caused the silence. A host with a full disk is silent
          // too, and only a new connection finds out that it has room again.
          destination.timeout.reset();
        }
        memory.opened(this, handshake.incarnation());
      }
      return true;
    }
    return false;
  }

  /**
   * Repeats the handshake if the process has learned its log since, so that the memory joins it.
   *
   * @param asks also if the memory had no log then: it may have joined one since
   */
  void renameLog(boolean asks) {
    if (isOpen()
        && (handshake.hasNamedOtherThan(process.logCheck.log())
            || (asks && handshake.isServerWithoutLog()))) {
      memory.greetAgain();
    }
  }

  /** Called when the host and this process do not have the same key. */
  private void mistrusted() {
    memory.explained();
    process.warnOfMismatch(
        "memory " + memory.number() + " at " + transport.address(memory.number()));
  }

  private void refused(Value body) {
    Protocol other = Handshake.otherProtocol(body);
    if (other != null) {
      memory.refusedFor(other);
    }
    Handshake.Refusal refusal = Handshake.refusal(body.byteAt(0));
    if (refusal == Handshake.Refusal.REPLACED
        && handshake.isChallenged() // otherwise anybody could end this process
        && body.length() == 1 + Long.BYTES) {
      process.remotes().refused(memory.number(), body.slice(1, Long.BYTES).word());
    }
    if (refusal == Handshake.Refusal.NOT_PROVEN) {
      mistrusted();
    }
    if (refusal == Handshake.Refusal.OTHER_LOG) {
      memory.explained();
      process.logCheck.refused(
          "memory " + memory.number() + " at " + transport.address(memory.number()), handshake);
    }
    close("the host refuses the connection: " + Handshake.reason(body), null);
  }

  private boolean answered(
      Operation operation, int type, boolean ack, ByteBuffer in, int from, int to) {
    int bytes = to - from;
    if (!ack) {
      return bytes == 0 && end(operation, Outcome.NAK);
    }
    return switch (type) {
      case Wire.READ -> {
        Value value = value(operation, in, from, to);
        if (value == null || from + Integer.BYTES + value.length() != to) {
          yield false;
        }
        memory.ended(operation, Outcome.ACK, value, List.of(), 0, "");
        yield true;
      }
      case Wire.READ_RANGE, Wire.READ_RANGE_AT, Wire.READ_RANGE_FROM -> {
        List<Value> values = values(operation, in, from, to);
        if (values == null) {
          yield false;
        }
        memory.ended(operation, Outcome.ACK, Value.BOTTOM, values, 0, "");
        yield true;
      }
      case Wire.COMPARE_AND_SWAP, Wire.WISH -> {
        if (bytes != Long.BYTES) {
          yield false;
        }
        memory.ended(operation, Outcome.ACK, Value.BOTTOM, List.of(), in.getLong(from), "");
        yield true;
      }
      default -> bytes == 0 && end(operation, Outcome.ACK);
    };
  }

  private boolean end(Operation operation, Outcome outcome) {
    memory.ended(operation, outcome, Value.BOTTOM, List.of(), 0, "");
    return true;
  }

  private static @Nullable List<Value> values(
      Operation operation, ByteBuffer in, int from, int to) {
    List<Value> values = new ArrayList<>(operation.count);
    int at = from;
    for (int i = 0; i < operation.count; i++) {
      Value value = value(operation, in, at, to);
      if (value == null) {
        return null;
      }
      values.add(value);
      at += Integer.BYTES + value.length();
    }
    return at == to ? Collections.unmodifiableList(values) : null;
  }

  /** The value at {@code from}; null if there is none that its register could hold. */
  private static @Nullable Value value(Operation operation, ByteBuffer in, int from, int to) {
    if (to - from < Integer.BYTES) {
      return null;
    }
    int length = in.getInt(from);
    boolean words = regionOf(operation).words();
    if (length == -1 && !words) {
      return Value.BOTTOM;
    }
    if (length < 0
        || length > to - from - Integer.BYTES
        || (words ? length != Long.BYTES : length > regionOf(operation).registerBytes())) {
      return null;
    }
    return Value.copyOf(in, from + Integer.BYTES, length);
  }
}
