package org.remora.group.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.SessionEndedException;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.group.config.MachineList;
import org.remora.group.service.Futures;
import org.remora.group.service.RequestGates;
import org.remora.group.service.ServiceDriver;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.remora.log.internal.Thrown;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.PortBudget;

/** Puts the commands and queries of typed clients into the crash log. Thread-safe. */
public final class CrashReception extends Reception {
  /** The most bytes of a call. */
  public static final int CALL_BYTES_MAX = 2 * Calls.REQUEST_BYTES_MAX;

  /** The memory for unanswered calls. Clients repeat theirs while the log makes no progress. */
  private static final long BYTES_MAX = Math.min(32 << 20, PortBudget.heapPart(8));

  /** About the memory of a waiting command or query, besides its bytes. */
  private static final int OVERHEAD_BYTES = 512;

  /** A client repeats a read after 50 ms at the earliest, and then at least once a second. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Supplier<MachineList> machineList;
  private final Platform platform = Platform.current();
  private final ClientSessions sessions;
  private final RequestGates gates;
  private final AtomicLong waitingBytes = new AtomicLong();

  /** The unanswered calls, by their ids. */
  private final Map<Long, CompletableFuture<Value>> opening = new ConcurrentHashMap<>();

  private final Set<Long> reading = ConcurrentHashMap.newKeySet();
  private volatile boolean leads;

  /** Prepares the answers of a member. Clients get each newer {@code machineList}. */
  public CrashReception(
      Node node, Log log, ServiceDriver driver, Supplier<MachineList> machineList) {
    super(node, driver, 0);
    this.machineList = machineList;
    gates = driver.requests;
    sessions = log.feature(ClientSessions.class).orElseThrow();
    log.watchLeadership(
        new LeadershipListener() {
          @Override
          public void began(long term) {
            leads = true;
          }

          @Override
          public void ended(long term, Reason why) {
            leads = false;
          }
        });
  }

  @Override
  @Nullable Value movedSince(int number) {
    MachineList newest = machineList.get();
    return number < 0 && ~number < newest.version() ? Value.of(newest.text()) : null;
  }

  @Override
  CompletableFuture<Value> answerOther(Value request) {
    return noAnswer();
  }

  @Override
  CompletableFuture<Value> serveInLog(int kind, Value body) {
    if (waitingBytes.get() > BYTES_MAX) {
      return noAnswer();
    }
    try {
      return switch (kind) {
        case Calls.OPEN -> counted(OVERHEAD_BYTES, open(new ValueReader(body).takeLong()));
        case Calls.APPEND -> append(body);
        case Calls.READ -> counted(OVERHEAD_BYTES + body.length(), readOnce(body));
        default -> noAnswer();
      };
    } catch (MalformedValueException | IllegalArgumentException garbage) {
      return noAnswer();
    }
  }

  private CompletableFuture<Value> counted(long bytes, CompletableFuture<Value> answer) {
    waitingBytes.addAndGet(bytes);
    return answer.whenComplete((result, thrown) -> waitingBytes.addAndGet(-bytes));
  }

  /**
   * Repeats share one session, because a session for each would displace those of other clients.
   * The id is not the session's key: a late repeat could then open an ended session again, and its
   * commands would be applied twice.
   */
  private CompletableFuture<Value> open(long id) {
    CompletableFuture<Value> key =
        opening.computeIfAbsent(
            id,
            any -> gates.whenReady(() -> sessions.openOrderedSession().thenApply(Value::ofWord)));
    return key.whenComplete((result, thrown) -> opening.remove(id, key));
  }

  /** A repeat gets no answer while the first copy waits, because a result may be long. */
  private CompletableFuture<Value> readOnce(Value body) {
    long id = new ValueReader(body).takeLong();
    if (!reading.add(id)) {
      return noAnswer();
    }
    long began = platform.nanoTime();
    return CompletableFuture.completedFuture(body.slice(Long.BYTES, body.length() - Long.BYTES))
        .thenCompose(this::read)
        .whenComplete(
            (result, thrown) -> forget(id, thrown == null ? platform.nanoTime() - began : 0));
  }

  /** The repeats of a slow query arrive after its answer, because it has blocked the event loop. */
  private void forget(long id, long tookNanos) {
    if (tookNanos < SLOW_NANOS) {
      reading.remove(id);
    } else {
      node.execute(
          () -> node.clock().after(Math.min(tookNanos, REPEAT_NANOS), () -> reading.remove(id)));
    }
  }

  private CompletableFuture<Value> read(Value query) {
    return gates
        .readAsItIs(query)
        .handle((result, thrown) -> {
          Throwable cause = thrown == null ? null : Futures.cause(thrown);
          if (cause instanceof ClosedReplicaException || cause instanceof OverloadedException) {
            throw new CompletionException(cause); // Another member may answer.
          }
          return cause == null ? outcome(result) : outcome(Calls.FAILED, Thrown.text(cause));
        });
  }

  private CompletableFuture<Value> append(Value body) {
    ValueReader in = new ValueReader(body);
    long key = in.takeLong();
    long first = in.takeLong();
    List<Value> commands = new ArrayList<>();
    while (!in.isAtEnd() && commands.size() < CrashSession.COMMANDS_MAX) {
      commands.add(in.takeValue());
    }
    if (first < 1 || first > Long.MAX_VALUE / 2 || commands.isEmpty()) {
      return noAnswer();
    }
    return counted(
        body.length() + (long) OVERHEAD_BYTES * commands.size(),
        gates.whenReady(() -> gates.withinUndoBudget(commands, append(key, first, commands))));
  }

  private CompletableFuture<Value> append(long key, long first, List<Value> commands) {
    Map<Integer, String> invalid = new HashMap<>();
    for (int i = 0; i < commands.size(); i++) {
      try {
        gates.checkCommand(commands.get(i));
      } catch (IllegalArgumentException refused) {
        // Another member may have taken the command, so the log must decide what its number stands
        // for. An empty command fails at every replica, and changes no state of the application.
        invalid.put(i, String.valueOf(refused.getMessage()));
        commands.set(i, Value.EMPTY);
      }
    }
    return sessions
        .appendInOrder(key, first, commands)
        // This replica may be behind. After a read it has every session that the client can know.
        .exceptionallyCompose(unknown ->
            gates.catchUp().thenCompose(any -> sessions.appendInOrder(key, first, commands)))
        .exceptionally(thrown -> List.of(CompletableFuture.failedFuture(thrown)))
        .thenCompose(results ->
            CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .handle((all, thrown) -> outcomes(results, invalid)));
  }

  /** The outcomes up to the first that this replica does not know, or that does not fit. */
  private Value outcomes(List<CompletableFuture<Value>> results, Map<Integer, String> invalid) {
    ValueWriter out = new ValueWriter().putByte(leads ? 1 : 0);
    int bytes = 0;
    for (int i = 0; i < results.size(); i++) {
      Value outcome = outcome(results.get(i), invalid.get(i));
      if (outcome == null && i == 0) {
        throw new IllegalStateException("this replica does not know the outcome");
      } else if (outcome == null || (i > 0 && bytes + outcome.length() > Calls.RESULT_BYTES_MAX)) {
        break;
      }
      out.putBytes(outcome);
      bytes += outcome.length();
    }
    return out.toValue();
  }

  private static @Nullable Value outcome(CompletableFuture<Value> done, @Nullable String invalid) {
    try {
      return outcome(done.join());
    } catch (CompletionException e) {
      Throwable cause = Futures.cause(e);
      if (cause instanceof CommandFailedException failed) {
        return invalid == null
            ? outcome(Calls.FAILED, String.valueOf(failed.getMessage()))
            : outcome(Calls.INVALID, invalid);
      }
      return cause instanceof SessionEndedException ? outcome(Calls.SESSION_ENDED, "") : null;
    }
  }

  private static Value outcome(Value result) {
    return result.length() > Calls.RESULT_BYTES_MAX
        ? outcome(Calls.TOO_LONG, "")
        : new ValueWriter().putByte(Calls.RESULT).putValue(result).toValue();
  }

  private static Value outcome(int kind, String text) {
    return new ValueWriter().putByte(kind).putValue(Value.of(text)).toValue();
  }
}
