package org.remora.group.client;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.OverloadedException;
import org.remora.group.Client;
import org.remora.group.UpgradePendingException;
import org.remora.group.codec.Schema;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.group.service.Futures;
import org.remora.group.service.GroupProgram;
import org.remora.memory.Clock;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.platform.Platform;

/**
 * The event loop of a client, with its queues. A request waits here until the session has room, and
 * until it is known to fit the group's program. The public methods are thread-safe.
 */
public final class Dispatcher implements AutoCloseable {
  /** The refusal of a request with an unknown part. The Byzantine log names only the class. */
  private static final String MAY_BE_UNKNOWN =
      "(?s).*(program has no .*|IllegalArgumentException[^:]*)";

  private static final int REQUESTS_MAX = 65_536;
  private static final long BYTES_MAX = 64 << 20;

  private final Platform platform = Platform.current();
  private final Schema schema;
  private final Node loop;
  private final Session session;
  private final Retries descriptions;
  private final NewestEvent newest;

  /** Null if the replicas hold this client's commands themselves, or if none needs a context. */
  private final @Nullable Permits permits;

  /** The requests whose futures are not complete, and their bytes. Guarded by this object. */
  private final Set<Request> open = new LinkedHashSet<>();

  private long openBytes;
  private @Nullable String stopped;

  // The other fields belong to the event loop.

  /** The requests that the session has not got yet, in their order. */
  private final Set<Request> commands = new LinkedHashSet<>();

  private final Set<Request> queries = new LinkedHashSet<>();

  private @Nullable GroupProgram program;

  /** How often this client has asked for the group's program, and has got it. */
  private long asked;

  private long described;
  private boolean passesSoon;

  private final class Request {
    final Value bytes;
    final boolean isCommand;
    final CompletableFuture<Value> result = new LoopFuture<>(loop);

    /** The value of {@link #asked} at its arrival. */
    long askedBefore;

    long arrivedAt;

    Clock.@Nullable Timer deadline;

    /** The session's future; null until the session has got the request. */
    @Nullable CompletableFuture<Value> answer;

    Request(Value bytes, boolean isCommand) {
      this.bytes = bytes;
      this.isCommand = isCommand;
    }

    Set<Request> queue() {
      return isCommand ? commands : queries;
    }
  }

  /**
   * Starts a client, and returns without waiting for the members.
   *
   * @param number that of its key in a Byzantine group
   */
  public Dispatcher(GroupFile group, Schema schema, int number) throws IOException {
    this.schema = schema;
    loop = Starts.clientLoop();
    try {
      if (group.toleratesLies()) {
        session = new SignedSession(loop, group, number, this::stop);
        permits =
            schema.usesContext()
                ? new Permits(loop.clock(), session::replicas, this::passSoon)
                : null;
      } else {
        session = new CrashSession(loop, group);
        permits = null;
      }
    } catch (IOException | RuntimeException e) {
      loop.close();
      throw e;
    }
    descriptions = new Retries(loop.clock(), session::replicas);
    newest = new NewestEvent(loop, session::replicas);
    loop.onEnd(why -> stop("the client has failed: " + why));
  }

  /**
   * Queues a command or query.
   *
   * @param timeoutNanos the time until its deadline; 0 for none
   */
  public synchronized CompletableFuture<Value> send(
      Value bytes, boolean isCommand, long timeoutNanos) {
    Request request = new Request(bytes, isCommand);
    if (stopped != null) {
      request.result.completeExceptionally(new ClosedReplicaException(stopped));
    } else if (bytes.length() > Calls.REQUEST_BYTES_MAX) {
      request.result.completeExceptionally(
          new IllegalArgumentException("a request of " + bytes.length() + " bytes is too long"));
    } else if (open.size() >= REQUESTS_MAX || openBytes + bytes.length() > BYTES_MAX) {
      request.result.completeExceptionally(
          new OverloadedException(
              "this client has %d unanswered requests, with %d bytes"
                  .formatted(open.size(), openBytes)));
    } else {
      open.add(request);
      openBytes += bytes.length();
      long sentAt = platform.nanoTime();
      loop.execute(() -> arrive(request, sentAt, timeoutNanos));
    }
    return request.result;
  }

  private void arrive(Request request, long sentAt, long timeoutNanos) {
    request.askedBefore = asked;
    request.arrivedAt = loop.clock().now();
    request.queue().add(request);
    if (timeoutNanos > 0) {
      long left = Math.max(0, timeoutNanos - (platform.nanoTime() - sentAt));
      request.deadline = loop.clock().after(left, () -> expire(request, timeoutNanos));
    }
    passSoon();
  }

  /** The session goes on with a command that it has got. Later ones could overtake it otherwise. */
  private void expire(Request request, long timeoutNanos) {
    boolean wasSent = !request.queue().remove(request) && request.isCommand;
    List<String> troubles = session.replicas().troubles(request.arrivedAt);
    String text =
        "no answer within %d ms, %s. %s"
            .formatted(
                TimeUnit.NANOSECONDS.toMillis(timeoutNanos),
                wasSent ? "but the command may take effect" : "and the request has no effect",
                troubles.isEmpty()
                    ? "All members are connected: see their health"
                    : "Cannot reach " + String.join("; ", troubles));
    finish(request, null, new Client.DeadlineException(text, wasSent));
    if (!request.isCommand && request.answer != null) {
      request.answer.cancel(false);
    }
    passSoon();
  }

  private void passSoon() {
    if (!passesSoon) {
      passesSoon = true;
      loop.execute(() -> {
        passesSoon = false;
        pass(commands, true);
        pass(queries, false);
      });
    }
  }

  private void pass(Set<Request> queue, boolean areCommands) {
    while (!queue.isEmpty() && session.hasRoom(areCommands) && isRunning()) {
      Request request = queue.iterator().next();
      boolean waits = areCommands && permits != null && !permits.allow(request.arrivedAt);
      if (program == null) {
        describe();
        return;
      } else if (waits) {
        return;
      }
      CompletableFuture<Value> answer;
      try {
        Value narrow = program.narrow(request.bytes);
        answer = areCommands ? session.append(narrow) : session.read(narrow);
      } catch (UpgradePendingException pending) {
        // The group may have switched since. Only a question after the request's arrival can tell.
        if (described <= request.askedBefore) {
          describe();
          return;
        }
        answer = CompletableFuture.failedFuture(pending);
      } catch (IllegalArgumentException misread) {
        answer = CompletableFuture.failedFuture(misread);
      }
      queue.remove(request);
      request.answer = answer;
      var _ =
          answer.whenComplete((result, thrown) -> {
            Throwable why = thrown == null ? null : Futures.cause(thrown);
            // The group may have removed a field that the next request can do without.
            if (why instanceof CommandFailedException
                && String.valueOf(why.getMessage()).matches(MAY_BE_UNKNOWN)) {
              program = null;
            }
            finish(request, result, why);
            passSoon();
          });
    }
  }

  private void describe() {
    if (asked == described) {
      asked++;
      descriptions.call(
          Calls.DESCRIBE,
          Value.EMPTY,
          answer -> {
            program = new GroupProgram(schema, answer);
            described = asked;
            passSoon();
          });
    }
  }

  private void finish(Request request, @Nullable Value result, @Nullable Throwable thrown) {
    if (request.deadline != null) {
      request.deadline.cancel();
    }
    synchronized (this) {
      if (!open.remove(request)) {
        return;
      }
      openBytes -= request.bytes.length();
    }
    Futures.complete(request.result, result, thrown);
  }

  /** The events of the group, for subscriptions. */
  public Feed.Source events() {
    return new Feed.Source(
        newest::after, question -> send(question, false, 0), this::mark, loop, platform);
  }

  private void mark(long subscriber, long position) {
    Value body = new ValueWriter().putLong(subscriber).putLong(position).toValue();
    loop.execute(() -> session.replicas().sendToAll(Calls.MARK_POSITION, body));
  }

  private synchronized boolean isRunning() {
    return stopped == null;
  }

  /** Fails all requests and subscriptions, and all later ones. */
  private void stop(String why) {
    List<Request> all;
    synchronized (this) {
      if (stopped != null) {
        return;
      }
      stopped = why;
      all = new ArrayList<>(open);
      open.clear();
    }
    loop.close();
    session.close();
    ClosedReplicaException closed = new ClosedReplicaException(why);
    newest.waits.fail(closed);
    all.forEach(request -> request.result.completeExceptionally(closed));
  }

  @Override
  public void close() {
    stop("the client is closed");
  }
}
