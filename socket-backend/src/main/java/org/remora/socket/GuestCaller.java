package org.remora.socket;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.remote.Backoff;
import org.remora.socket.wire.ClientHandshake;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a guest's calls to one process, and reconnects when the connection breaks. */
final class GuestCaller implements Network.Ticking {
  private static final Logger LOG = LoggerFactory.getLogger(SocketGuest.class);
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long SILENCE_NANOS = 5 * SECOND;

  /** The oldest calls beyond this number get no answer. */
  private static final int CALLS_MAX = 1024;

  /** Further calls are dropped while so many bytes are not sent. */
  private static final int UNSENT_BYTES_MAX = 8 << 20;

  private final SocketProcess process;
  private final int to;
  private Destination destination;
  private boolean isDisconnected;
  private final Backoff backoff;
  private @Nullable Calling connection;
  private int last;

  /** When a connection was last open, and whether a warning has said that none is. */
  private long reachedAt;

  private boolean hasWarned;
  private String trouble = "";

  /** See {@link SocketGuest#isRefused}. */
  private boolean isRefused;

  /** Whether any greeting was answered, and whether any connection has ended. For any thread. */
  volatile boolean wasAnswered;

  volatile boolean hasFailed;

  GuestCaller(SocketProcess process, int to, Endpoint endpoint) {
    this.process = process;
    this.to = to;
    destination = new Destination(endpoint, SILENCE_NANOS);
    backoff = new Backoff(SECOND / 200, SECOND / 2, process.network().jitter::nextLong);
  }

  void start() {
    reachedAt = process.network().clock.now();
    process.network().add(this);
    connect();
  }

  /** Calls the process at another address; with null, no longer at all. */
  void relocate(@Nullable Endpoint endpoint) {
    isDisconnected = endpoint == null;
    if (endpoint != null) {
      destination = new Destination(endpoint, SILENCE_NANOS);
    }
    if (connection != null) {
      connection.close("the process has left this address", null);
    }
    connect();
  }

  private void connect() {
    if (isDisconnected || connection != null) {
      return;
    }
    try {
      connection = new Calling();
      connection.begin();
    } catch (IOException e) {
      isRefused = destination.isUnix() || e.getCause() instanceof ConnectException;
      retry(String.valueOf(e.getMessage()));
    }
  }

  private void retry(String why) {
    trouble = why;
    hasFailed = true;
    connection = null;
    if (!process.loop().isStopped()) {
      process.loop().after(backoff.next(), this::connect);
    }
  }

  boolean isOpen() {
    Calling now = connection;
    return now != null && now.open;
  }

  boolean isRefused() {
    return isRefused;
  }

  boolean hasFailed() {
    return !trouble.isEmpty();
  }

  /** Why the process cannot be called now; empty if it can. */
  String trouble() {
    return isDisconnected || isOpen()
        ? ""
        : "process %d at %s: %s"
            .formatted(to, destination, trouble.isEmpty() ? "not connected yet" : trouble);
  }

  void call(Value request, Consumer<Value> answer) {
    Calling now = connection;
    if (now != null) {
      last = last == Integer.MAX_VALUE ? 1 : last + 1;
      now.call(last, request, answer);
    }
  }

  @Override
  public void tick(long now) {
    Calling current = connection;
    if (current != null) {
      current.tick(now);
    }
    if (isDisconnected || (current != null && current.open)) {
      reachedAt = now;
    } else if (!hasWarned && now - reachedAt > SILENCE_NANOS) {
      hasWarned = true;
      LOG.warn("cannot reach {}", trouble());
    }
  }

  /** One connection. Its calls end with it. */
  private final class Calling extends OutgoingConnection {
    private final ClientHandshake handshake;
    private final Map<Integer, Consumer<Value>> calls = new LinkedHashMap<>();

    /** The calls that wait for the end of the handshake. */
    private final List<Runnable> early = new ArrayList<>();

    private long earlyBytes;
    private boolean wasAccepted;
    private boolean open;

    private long calledAt;

    Calling() throws IOException {
      super(process, GuestCaller.this.destination);
      handshake = new ClientHandshake(this, Handshake.GUEST, Identity.process(to));
    }

    @Override
    boolean isWaiting() {
      return true; // It asks for a sign of life each second.
    }

    @Override
    void greet() {
      wasAccepted = true;
      long client = process.security() instanceof PreSharedKeys keys ? keys.client : 0;
      handshake.greet(Handshake.CALLS, process.run(), client);
    }

    void call(int number, Value request, Consumer<Value> answer) {
      if (earlyBytes + unsentBytes() > UNSENT_BYTES_MAX || early.size() >= CALLS_MAX) {
        return;
      }
      if (!open) {
        earlyBytes += request.length();
        early.add(() -> call(number, request, answer));
        return;
      }
      if (calls.size() >= CALLS_MAX) {
        calls.remove(calls.keySet().iterator().next());
      }
      calls.put(number, answer);
      send(Wire.CALL, number, request);
    }

    void tick(long now) {
      checkSilence(now);
      if (open && now - calledAt > SECOND) {
        calledAt = now;
        send(Wire.CALL, 0, Value.EMPTY);
      }
    }

    @Override
    protected int frameBytesMax() {
      return open ? Wire.COUNTED_BYTES + SocketGuest.ANSWER_BYTES_MAX : Wire.HANDSHAKE_BYTES_MAX;
    }

    @Override
    void closed(String why, @Nullable IOException cause) {
      isRefused = !open && !hasTimedOut() && (wasAccepted || cause instanceof ConnectException);
      open = false;
      retry(cause == null ? why : why + ": " + cause.getMessage());
    }

    @Override
    protected boolean frame(int type, int number, ByteBuffer in, int from, int end) {

      if (!open) {
        return greeted(type, in, from, end);
      }
      if (type != (Wire.CALL | Wire.ANSWER)) {
        return false;
      }
      Consumer<Value> answer = calls.remove(number);
      if (answer != null) {
        backoff.reset();
        answer.accept(Value.copyOf(in, from, end - from));
      }
      return true;
    }

    private boolean greeted(int type, ByteBuffer in, int from, int end) {
      if (type == Wire.REFUSED || type == Wire.CHALLENGE) {
        wasAnswered = true;
      }
      if (type == Wire.REFUSED && end > from) {
        close(
            "it refuses the connection: " + Handshake.reason(Value.copyOf(in, from, end - from)),
            null);
      } else if (type == Wire.CHALLENGE) {
        if (!handshake.challenge(in, from, end) || handshake.isMistrusted()) {
          close("it has " + Handshake.mismatch(process.security()), null);
        }
      } else if (type == Wire.READY && handshake.isChallenged()) {
        opened();
      } else {
        return false;
      }
      return true;
    }

    private void opened() {
      open = true;
      isRefused = false;
      if (hasWarned) {
        hasWarned = false;
        LOG.info("process {} at {} can be reached again", to, destination);
      }
      List<Runnable> waiting = List.copyOf(early);
      early.clear();
      earlyBytes = 0;
      waiting.forEach(Runnable::run);
    }
  }
}
