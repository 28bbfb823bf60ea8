package org.remora.group.service;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.OverloadedException;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.internal.LoopFuture;

/** Holds requests until it opens, and then sends them in order. Thread-safe. */
final class Gate {
  private final Node node;
  private final Queue<Held> held = new ArrayDeque<>();
  private volatile boolean isOpen;
  private @Nullable RuntimeException failure;

  private record Held(Supplier<CompletableFuture<Value>> send, CompletableFuture<Value> answer) {}

  Gate(Node node) {
    this.node = node;
  }

  boolean isOpen() {
    return isOpen;
  }

  /** Sends a request now or later. It fails if {@code heldMax} requests are held already. */
  CompletableFuture<Value> pass(int heldMax, Supplier<CompletableFuture<Value>> send) {
    if (!isOpen) {
      synchronized (this) {
        if (!isOpen) {
          CompletableFuture<Value> answer = new LoopFuture<>(node);
          if (failure != null) {
            answer.completeExceptionally(failure);
          } else if (held.size() >= heldMax) {
            answer.completeExceptionally(
                new OverloadedException(
                    held.size() + " requests wait for this member to become ready"));
          } else {
            held.add(new Held(send, answer));
          }
          return answer;
        }
      }
    }
    return send.get();
  }

  synchronized void shut() {
    isOpen = false;
  }

  boolean holdsAny() {
    return held() > 0;
  }

  synchronized int held() {
    return held.size();
  }

  void open() {
    for (Held next = poll(); next != null; next = poll()) {
      send(next);
    }
  }

  /** Sends so many of the held requests, and stays shut. */
  void sendOldest(int count) {
    for (int left = count; left > 0; left--) {
      Held next;
      synchronized (this) {
        next = held.poll();
      }
      if (next != null) { // Else they have failed meanwhile.
        send(next);
      }
    }
  }

  private static void send(Held request) {
    try {
      Futures.forward(request.send.get(), request.answer);
    } catch (IllegalArgumentException refused) {
      request.answer.completeExceptionally(refused);
    }
  }

  /** Fails the held requests, and all later ones. */
  void fail(RuntimeException why) {
    synchronized (this) {
      failure = failure == null ? why : failure;
    }
    for (Held next = poll(); next != null; next = poll()) {
      next.answer.completeExceptionally(why);
    }
  }

  private synchronized @Nullable Held poll() {
    isOpen = held.isEmpty() && failure == null;
    return held.poll();
  }
}
