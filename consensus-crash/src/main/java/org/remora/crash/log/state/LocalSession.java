package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.SessionEndedException;
import org.remora.crash.log.format.Command;
import org.remora.memory.Value;

/**
 * Holds the pending commands of one client session. A command is pending if it was submitted at
 * this replica, and this replica has not yet seen it applied. Pending commands are resent to the
 * leader until they are applied.
 */
public final class LocalSession {
  private final int commandsMax;

  /**
   * The random number by which this replica recognizes the session when it is opened; 0 if it was
   * opened elsewhere.
   */
  public final long openedAs;

  /** The id of the session; 0 until it is open. */
  public long id;

  /** The term in which its opening was put into the leader's queue; 0 for none. */
  public long queuedIn;

  /** Whether only its client confirms results, because that may ask another replica for them. */
  public boolean isConfirmedByClient;

  /** The first pending command when all were last sent again because one was skipped. */
  private long repeatedFrom;

  /** The pending commands, by number modulo the length, which is a power of 2. */
  private @Nullable Pending[] pending = new Pending[8];

  /** All commands with a lower number were answered here. */
  private long answeredBelow = 1;

  /** Whether a client has numbered the last command. It may be remote, and miss an answer. */
  private boolean isNumberedByClient;

  private long next = 1;
  private int count;

  /** A session without pending commands; {@code id} is 0 while it is not open yet. */
  public LocalSession(LogSettings settings, long openedAs, long id) {
    commandsMax = settings.sessionCommands();
    this.openedAs = openedAs;
    this.id = id;
  }

  /** A command and the futures that wait for its result. */
  public static final class Pending {

    /** The number of the command in its session, from 1. */
    public final long sequence;

    final Value payload;
    final Command.Kind kind;
    final CompletableFuture<Value> result;

    /** The futures of callers that have sent the same command again. */
    private List<CompletableFuture<Value>> again = List.of();

    /** The term in which it was put into the leader's queue; 0 for none. */
    public long queuedIn;

    /**
     * The number of the first marker that follows its last copy to a leader; 0 if none was sent.
     */
    public long marker;

    Pending(long sequence, Command.Kind kind, Value payload, CompletableFuture<Value> result) {
      this.sequence = sequence;
      this.kind = kind;
      this.payload = payload;
      this.result = result;
    }

    /** The same command was sent again. */
    public void addAgain(CompletableFuture<Value> other) {
      again = new ArrayList<>(again);
      again.removeIf(CompletableFuture::isDone); // their callers have given up
      again.add(other);
    }

    private void answer(Consumer<CompletableFuture<Value>> answer) {
      answer.accept(result);
      again.forEach(answer);
    }
  }

  /** The pending command with this number; null if there is none. */
  public @Nullable Pending underWay(long sequence) {
    Pending waiting = pending[at(sequence)];
    return waiting != null && waiting.sequence == sequence ? waiting : null;
  }

  /** How many commands are pending. */
  public int count() {
    return count;
  }

  /** Whether {@link #add} would take the next command. */
  public boolean hasRoom() {
    return next - answeredBelow < commandsMax;
  }

  /** Adds the next command; null if too many are unanswered. */
  public @Nullable Pending add(Command.Kind kind, Value payload, CompletableFuture<Value> result) {
    if (isNumberedByClient) {
      confirmBelow(next);
    }
    Pending added = add(next, answeredBelow, kind, payload, result);
    isNumberedByClient = false;
    return added;
  }

  /**
   * Adds a command with a number that the client chose; null if that is out of bounds, or pending
   * already.
   */
  public @Nullable Pending add(
      long sequence,
      long clientAnsweredBelow,
      Command.Kind kind,
      Value payload,
      CompletableFuture<Value> result) {
    long below = Math.min(clientAnsweredBelow, sequence);
    // The client may have used another replica before, so its numbers may jump. A jump over more
    // commands than the table holds clears all of it. The client has the results of those that are
    // still pending here, and this replica may never get them.
    for (long s = Math.max(answeredBelow, below - pending.length); s < below; s++) {
      Pending waiting = pending[at(s)];
      if (waiting != null) {
        forget(s);
        waiting.answer(each -> each.completeExceptionally(new SessionEndedException()));
      }
    }
    answeredBelow = Math.max(answeredBelow, below);
    isNumberedByClient = true;
    confirmBelow(sequence - commandsMax + 1); // for a client that confirms nothing

    if (sequence < answeredBelow || sequence - answeredBelow >= commandsMax) {
      return null;
    }
    if (sequence - answeredBelow >= pending.length) {
      grow(sequence - answeredBelow + 1);
    }
    if (pending[at(sequence)] != null) {
      return null;
    }
    Pending added = new Pending(sequence, kind, payload, result);
    pending[at(sequence)] = added;
    next = Math.max(next, sequence + 1);
    count++;
    return added;
  }

  /** A pending command in the form in which it is sent and stored. */
  public Command command(Pending waiting) {
    return new Command(waiting.kind, id, waiting.sequence, answeredBelow, waiting.payload);
  }

  /**
   * A command was applied, now or some time ago; {@code session} is null if it refused the command.
   */
  public void answered(long sequence, Sessions.@Nullable Session session) {
    Pending waiting = underWay(sequence);
    if (waiting == null) {
      return;
    }
    forget(sequence);
    if (!isNumberedByClient) {
      confirmBelow(next);
    }
    if (session == null) {
      waiting.answer(each -> each.completeExceptionally(new SessionEndedException()));
    } else {
      waiting.answer(each -> session.answer(sequence, each));
    }
  }

  /** Lets the replicas drop the results that were answered here. */
  private void confirmBelow(long sequence) {
    while (openedAs != 0
        && !isConfirmedByClient
        && answeredBelow < Math.min(sequence, next)
        && pending[at(answeredBelow)] == null) {
      answeredBelow++;
    }
  }

  /**
   * A command was skipped, because an earlier one is missing.
   *
   * @return whether all pending commands are to be sent again now. That happens once for each gap,
   *     since all commands behind a gap are skipped
   */
  public boolean overtook(long sequence) {
    Pending skipped = underWay(sequence);
    if (skipped == null) {
      return false;
    }
    skipped.queuedIn = 0;
    long first = answeredBelow;
    while (underWay(first) == null) {
      first++;
    }
    if (first == repeatedFrom) {
      return false;
    }
    repeatedFrom = first;
    for (Pending each : waiting()) {
      each.queuedIn = 0;
      each.marker = 0;
    }
    return true;
  }

  /** Returns the commands from a skipped one on to their client, unless that has confirmed more. */
  public void giveBack(Command skipped, RuntimeException why) {
    if (skipped.answeredBelow() < answeredBelow) {
      return;
    }
    for (Pending waiting : waiting()) {
      if (waiting.sequence >= skipped.sequence()) {
        forget(waiting.sequence);
        waiting.answer(each -> each.completeExceptionally(why));
      }
    }
  }

  /** Fails all pending commands. */
  public void fail(RuntimeException why) {
    for (Pending waiting : pending.clone()) {
      if (waiting != null) {
        forget(waiting.sequence);
        waiting.answer(each -> each.completeExceptionally(why));
      }
    }
    answeredBelow = next;
  }

  /** A copy of the pending commands, in order. */
  public List<Pending> waiting() {
    List<Pending> all = new ArrayList<>();
    for (long sequence = answeredBelow; sequence < next; sequence++) {
      Pending waiting = underWay(sequence);
      if (waiting != null) {
        all.add(waiting);
      }
    }
    return all;
  }

  private void forget(long sequence) {
    if (pending[at(sequence)] != null) {
      pending[at(sequence)] = null;
      count--;
    }
  }

  private int at(long sequence) {
    return (int) sequence & pending.length - 1;
  }

  private void grow(long needed) {
    @Nullable Pending[] old = pending;
    pending = new Pending[Integer.highestOneBit((int) needed - 1) << 1];
    for (Pending waiting : old) {
      if (waiting != null) {
        pending[at(waiting.sequence)] = waiting;
      }
    }
  }
}
