package org.remora.group.service;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.platform.Platform;

/**
 * Slows down a sender whose commands must be undone again and again. Each undo of a large state
 * stops all commands for a while, so the answer to the next such command waits until the others
 * have had their turn. Not replicated. Thread-safe.
 */
final class UndoBudget {
  /** About the time that a byte of a snapshot or of a repeated command takes. */
  private static final long NANOS_PER_BYTE = 100;

  /** Undoing takes at most one part of the time in so many. */
  private static final int SHARE = 5;

  /** A burst of failures must not delay the answer to a later one for hours. */
  private static final long DEBT_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  private final Platform platform = Platform.current();

  /** By the bytes of a command, when its sender may learn that it has failed. */
  private final Map<Value, Long> heldUntil = new ConcurrentHashMap<>();

  /** Each gives one answer that waits. */
  private final Set<Runnable> held = ConcurrentHashMap.newKeySet();

  /** When all undoing so far is paid for. Used on the event loop. */
  private long paidAt = platform.nanoTime();

  /** A command is being undone from a snapshot and commands of this size. */
  void spend(Value command, long bytes) {
    long now = platform.nanoTime();
    heldUntil.values().removeIf(until -> until - now <= 0);
    if (paidAt - now > 0) {
      heldUntil.put(Value.of(command.toBytes()), paidAt); // A slice would keep its whole entry.
    } else {
      paidAt = now;
    }
    long cost = SHARE * NANOS_PER_BYTE * bytes;
    paidAt = now + Math.min(paidAt - now, DEBT_NANOS_MAX) + cost;
  }

  /** The answer to some commands, which comes later if one of them has exceeded the budget. */
  CompletableFuture<Value> delayed(
      Node node, List<Value> commands, CompletableFuture<Value> answer) {
    CompletableFuture<Value> later = new LoopFuture<>(node);
    var _ =
        answer.whenComplete((_, _) -> {
          long nanos = heldUntil.isEmpty() ? 0 : nanosLeft(commands);
          if (nanos > 0) {
            Runnable pass = () -> Futures.forward(answer, later);
            held.add(pass);
            node.execute(() -> node.clock().after(nanos, () -> release(pass)));
          } else {
            Futures.forward(answer, later);
          }
        });
    return later;
  }

  /** Gives all answers now, because the member stops. */
  void releaseAll() {
    held.forEach(this::release);
  }

  private void release(Runnable pass) {
    if (held.remove(pass)) {
      pass.run();
    }
  }

  private long nanosLeft(List<Value> commands) {
    long now = platform.nanoTime();
    heldUntil.values().removeIf(until -> until - now <= 0);
    return commands.stream()
        .mapToLong(each -> heldUntil.getOrDefault(each, now) - now)
        .max()
        .orElse(0);
  }
}
