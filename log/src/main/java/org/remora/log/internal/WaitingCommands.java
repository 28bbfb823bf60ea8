package org.remora.log.internal;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/** The commands that wait for room in a log, in their order. Used on the event loop. */
public final class WaitingCommands {
  private final Set<Waiting> all = new LinkedHashSet<>();

  /** A class and not a record, so that equal commands stay apart in the set. */
  private static final class Waiting {
    final Value command;
    final CompletableFuture<Value> result;
    Clock.@Nullable Timer timer;

    Waiting(Value command, CompletableFuture<Value> result) {
      this.command = command;
      this.result = result;
    }
  }

  /** Whether no command waits. */
  public boolean isEmpty() {
    return all.isEmpty();
  }

  /** The number of waiting commands. */
  public int size() {
    return all.size();
  }

  /**
   * Adds a command.
   *
   * @param timeout starts the timer that ends the wait
   * @param expired runs if the command has left the queue for that reason
   */
  public void add(
      Value command,
      CompletableFuture<Value> result,
      Function<Runnable, Clock.@Nullable Timer> timeout,
      Runnable expired) {
    Waiting waiting = new Waiting(command, result);
    all.add(waiting);
    waiting.timer =
        timeout.apply(() -> {
          if (all.remove(waiting)) {
            expired.run();
          }
        });
  }

  /** Removes the first command, and sends it. There must be one. */
  public void sendFirst(BiConsumer<Value, CompletableFuture<Value>> send) {
    Waiting first = all.iterator().next();
    all.remove(first);
    if (first.timer != null) {
      first.timer.cancel();
    }
    send.accept(first.command, first.result);
  }

  /** Removes all commands, and has their futures failed. */
  public void failAll(Consumer<CompletableFuture<Value>> fail) {
    List<Waiting> failed = List.copyOf(all);
    all.clear();
    failed.forEach(each -> fail.accept(each.result));
  }
}
