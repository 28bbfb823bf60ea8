package org.remora.group.decisions;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.service.Futures;
import org.remora.memory.ProcessContext;
import org.remora.memory.internal.LoopFuture;

/**
 * Holds any number of calls, and starts as many as the log has room for. Calls with the same name
 * run one after the other, because the log applies concurrent commands in any order. Thread-safe.
 */
public final class CallQueue {
  /** Half of the log's limit. The rest is for the member's own commands. */
  private static final int RUNNING_MAX = 512;

  private final ProcessContext process;

  /** The newest call of each name that has an unfinished one. */
  private final Map<String, Call<?>> newest = new HashMap<>();

  private final Queue<Call<?>> ready = new ArrayDeque<>();
  private int running;

  /** Whether a thread is starting calls. Calls that fail at once would otherwise recurse. */
  private boolean isStarting;

  /** An empty queue, whose futures belong to this event loop. */
  public CallQueue(ProcessContext process) {
    this.process = process;
  }

  private final class Call<T> {
    final String name;
    final Supplier<CompletableFuture<T>> send;
    final CompletableFuture<T> answer = new LoopFuture<>(process);
    @Nullable Call<?> next;

    Call(String name, Supplier<CompletableFuture<T>> send) {
      this.name = name;
      this.send = send;
    }

    void start() {
      CompletableFuture<T> sent;
      try {
        sent = send.get();
      } catch (RuntimeException refused) {
        sent = CompletableFuture.failedFuture(refused);
      }
      var _ =
          sent.whenComplete((result, thrown) -> {
            ended(this);
            Futures.complete(answer, result, thrown);
            startReady();
          });
    }
  }

  /** Adds a call. If {@code send} throws, the future fails. */
  public <T> CompletableFuture<T> add(String name, Supplier<CompletableFuture<T>> send) {
    Call<T> call = new Call<>(name, send);
    synchronized (this) {
      Call<?> previous = newest.put(name, call);
      if (previous == null) {
        ready.add(call);
      } else {
        previous.next = call;
      }
    }
    startReady();
    return call.answer;
  }

  private synchronized void ended(Call<?> call) {
    running--;
    if (call.next == null) {
      newest.remove(call.name);
    } else {
      ready.add(call.next);
    }
  }

  private void startReady() {
    synchronized (this) {
      if (isStarting) {
        return;
      }
      isStarting = true;
    }
    for (Call<?> call = take(); call != null; call = take()) {
      call.start();
    }
  }

  private synchronized @Nullable Call<?> take() {
    isStarting = running < RUNNING_MAX && !ready.isEmpty();
    if (!isStarting) {
      return null;
    }
    running++;
    return ready.remove();
  }
}
