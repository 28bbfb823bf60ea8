package org.remora.group;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.client.Dispatcher;
import org.remora.group.client.Feed;
import org.remora.group.config.GroupFile;
import org.remora.group.database.DatabaseMachine;
import org.remora.group.service.Events;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity.Role;

/**
 * A client of a {@link Service} that is no member, and holds no state. Made by {@code
 * Group.client}. It connects by itself, and repeats each request until a member answers. On the
 * Byzantine log it believes only what f + 1 replicas say. Thread-safe.
 *
 * <p>Commands are applied at most once, and in the order of the calls of {@link #submit}, also if
 * many are unanswered. A query may overtake unanswered commands. A future can fail with:
 *
 * <ul>
 *   <li>a {@linkplain Service#withRefusal typed refusal} or a {@link
 *       org.remora.crash.log.CommandFailedException}: the command or query threw;
 *   <li>{@link org.remora.crash.log.OverloadedException}: 65,536 requests or 64 MiB are unanswered.
 *       The request has no effect;
 *   <li>{@link UpgradePendingException}, or {@link IllegalArgumentException} if the request is too
 *       long for the log, or a field of its result was renamed without {@link EncodedAs}. It has no
 *       effect;
 *   <li>another {@link IllegalStateException}: the request was executed, but its result exceeds 1
 *       MiB, or has a constant or subtype that this program lacks. New fields are skipped;
 *   <li>{@link DeadlineException};
 *   <li>{@link org.remora.crash.log.SessionEndedException}: the group has dropped this client's
 *       session for those of others. The command may have taken effect, but will not later;
 *   <li>{@link org.remora.crash.log.ClosedReplicaException}: this client is closed, the replicas
 *       refuse its key, or the log was handed over. The command takes effect at most once.
 * </ul>
 *
 * <p>Later commands are applied whether or not earlier ones have failed. Cancelling a future does
 * not withdraw its request. The methods throw {@link IllegalArgumentException} for a request that
 * is not of the service, or cannot be encoded.
 *
 * @param <S> the type of the state
 */
public final class Client<S> implements ServiceAccess<S> {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Longer timeouts would overflow the clocks. */
  private static final long TIMEOUT_NANOS_MAX = Long.MAX_VALUE / 4;

  private final Service<S> service;
  private final Dispatcher dispatcher;
  private final Role role;
  private final long timeoutNanos;

  /** A request was not answered in time. The message names the members that cannot be reached. */
  public static final class DeadlineException extends TimeoutException {
    private static final long serialVersionUID = 1;

    private final boolean mayTakeEffect;

    /** An exception with this message. */
    public DeadlineException(String message, boolean mayTakeEffect) {
      super(message);
      this.mayTakeEffect = mayTakeEffect;
    }

    /**
     * False if the request has no effect, now or later. If true, the client goes on sending the
     * command until it is applied or the client is closed. It then takes effect at most once, and
     * never after a later command of this client. Its result is dropped.
     */
    public boolean mayTakeEffect() {
      return mayTakeEffect;
    }
  }

  private Client(Service<S> service, Dispatcher dispatcher, Role role, Duration timeout) {
    this.role = role;
    this.service = service;
    this.dispatcher = dispatcher;
    timeoutNanos = Math.min(TimeUnit.NANOSECONDS.convert(timeout), TIMEOUT_NANOS_MAX);
  }

  /** {@code number} is that of the client's key; 0 for none. */
  static <S> Client<S> start(Group group, Service<S> service, int number) throws IOException {
    if (group.toleratesLies() && number == 0) {
      throw new GroupException(
          group + " is Byzantine, so a client needs a key: call client(service, number)");
    }
    GroupFile file = GroupFile.of(group);
    Role role = file.credentials().clientRole();
    if (!role.includes(Role.READER)) {
      throw new GroupException(
          "a client needs the role reader, but this machine has a monitor's credential");
    }
    return new Client<>(service, new Dispatcher(file, service.schema(), number), role, TIMEOUT);
  }

  /**
   * This client with another time from a call to its deadline; a minute by default. Both objects
   * share their connections and the order of their commands, and closing one closes both.
   *
   * @throws IllegalArgumentException if the time is not positive
   */
  public Client<S> withTimeout(Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("a timeout must be positive, not " + timeout);
    }
    return new Client<>(service, dispatcher, role, timeout);
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> submit(Command<S, R> command) {
    return send(service.encode(command), true)
        .thenApply(bytes -> decoded(() -> service.result(command, bytes)));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> read(Query<S, R> query) {
    return send(service.encode(query), false)
        .thenApply(bytes -> decoded(() -> service.result(query, bytes)));
  }

  private CompletableFuture<Value> send(Value request, boolean isCommand) {
    if (isCommand && !role.includes(Role.WRITER)) { // The replicas would refuse it, too.
      return CompletableFuture.failedFuture(
          new GroupException("a command needs the role writer, but this client is a " + role));
    }
    CompletableFuture<Value> answer = dispatcher.send(request, isCommand, timeoutNanos);
    return service.program().isInDatabase() ? DatabaseMachine.withOriginalFailure(answer) : answer;
  }

  /** An {@link IllegalArgumentException} of the codec would say that the request had no effect. */
  private <R extends @Nullable Object> R decoded(Supplier<R> result) {
    try {
      return result.get();
    } catch (IllegalArgumentException e) {
      if (service.isRefusal(e)) {
        throw e;
      }
      throw new IllegalStateException(
          "the request was executed, but this client cannot read its result; upgrade it: "
              + e.getMessage(),
          e);
    }
  }

  @Override
  public <E> Subscription subscribe(
      Class<E> type, long after, Subscription.Listener<? super E> listener) {
    return new Feed<>(dispatcher.events(), service.schema().events(), type, after, listener);
  }

  @Override
  public CompletableFuture<Long> lastEvent() {
    return dispatcher
        .send(Events.NEWEST, false, timeoutNanos)
        .thenApply(page -> Events.Page.decode(page).end());
  }

  /**
   * Closes the connections at once, and fails the unanswered requests. Wait for their futures first
   * if their outcome matters. May be called repeatedly, and from any thread.
   */
  @Override
  public void close() {
    dispatcher.close();
  }
}
