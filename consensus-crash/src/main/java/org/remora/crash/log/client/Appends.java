package org.remora.crash.log.client;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.SessionEndedException;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.state.LocalSession;
import org.remora.crash.log.state.Sessions;
import org.remora.log.internal.WaitingCommands;
import org.remora.memory.Value;

/**
 * Holds the pending commands of this replica, grouped by client session. A command is pending from
 * the request to append it until this replica sees it applied. If this replica leads, it puts
 * pending commands into its own queue; otherwise it sends them to the leader. It retries until they
 * are applied.
 */
public final class Appends {
  /** The part that owns this one. */
  interface Owner extends RequestContext {
    /** The sessions after the entry {@link LogContext#applied}. */
    Sessions sessions();

    /** A session that this run of the replica has asked for was opened. */
    void sessionOpened();

    /**
     * The number of the marker that will follow a command which is sent now; 0 without a leader.
     */
    long nextMarker();
  }

  private final LogContext core;
  private final Owner owner;
  private final LogSettings settings;

  /** Sessions that are not open yet, by {@link LocalSession#openedAs}. */
  private final Map<Long, LocalSession> byNumber = new LinkedHashMap<>();

  private final Map<Long, LocalSession> byId = new LinkedHashMap<>();
  private final Map<LocalSession, CompletableFuture<Long>> opening = new LinkedHashMap<>();

  /** The session for commands that are appended without one. */
  private @Nullable LocalSession own;

  /** Commands that wait for room in this replica's session, in their order. */
  private final WaitingCommands waitingForRoom = new WaitingCommands();

  private boolean admitSet;

  Appends(LogContext core, Owner owner) {
    this.core = core;
    this.owner = owner;
    settings = core.settings();
  }

  // ---- Requests.

  /** Opens a session. */
  public void open(CompletableFuture<Long> opened) {
    if (!owner.refuses(opened)) {
      opening.put(open(), opened);
    }
  }

  private LocalSession open() {
    // Positive, and unlikely to be generated twice in the life of a log.
    long number = 1 + core.process().nonceBelow(Long.MAX_VALUE - 1);
    LocalSession session = new LocalSession(settings, number, 0);
    byNumber.put(number, session);
    pushOpening(session);
    owner.busy();
    owner.resendLater();
    return session;
  }

  /** Appends the next command of this replica's own session, which is opened for the first one. */
  public void append(Command.Kind kind, Value payload, CompletableFuture<Value> result) {
    if (!owner.refuses(result)) {
      append(ownSession(), kind, payload, result);
    }
  }

  /** Opens this replica's own session, if it has none yet. */
  public void openOwn() {
    ownSession();
  }

  private LocalSession ownSession() {
    LocalSession session = own;
    if (session == null) {
      session = open();
      own = session;
    }
    return session;
  }

  /**
   * Appends a command of this replica's session. If the session has no room, the command waits for
   * it, up to a time.
   */
  public void appendInTime(Value payload, long waitNanosMax, CompletableFuture<Value> result) {
    if (owner.refuses(result)) {
      return;
    }
    if (waitingForRoom.isEmpty() && ownSession().hasRoom()) {
      append(ownSession(), Command.Kind.NEXT, payload, result);
      return;
    }
    if (waitingForRoom.size() >= settings.queueCommands()) {
      owner.overloaded(
          result,
          "command rejected: the session has reached its limit of unanswered commands, and the"
              + " queue for further commands is also full (capacity "
              + settings.queueCommands()
              + ")");
      return;
    }
    waitingForRoom.add(
        payload,
        result,
        expiry -> core.after(waitNanosMax, expiry),
        () ->
            owner.overloaded(
                result,
                "the session still had too many unanswered commands after "
                    + waitNanosMax
                    + " ns"));
    admitLater();
  }

  /**
   * Admits waiting commands soon, because there may be room. Not at once, because this may be
   * called while an entry is applied.
   */
  void admitLater() {
    if (!admitSet && !waitingForRoom.isEmpty()) {
      admitSet = true;
      core.process()
          .execute(() -> {
            admitSet = false;
            admit();
          });
    }
  }

  private void admit() {
    while (!core.isClosed() && !waitingForRoom.isEmpty() && ownSession().hasRoom()) {
      waitingForRoom.sendFirst(
          (payload, result) -> append(ownSession(), Command.Kind.NEXT, payload, result));
    }
  }

  /** Appends the next command of a session that was opened here. */
  public void append(long id, Value payload, CompletableFuture<Value> result) {
    LocalSession session = byId.get(id);
    if (session == null) {
      result.completeExceptionally(new SessionEndedException());
    } else if (!owner.refuses(result)) {
      append(session, Command.Kind.NEXT, payload, result);
    }
  }

  private void append(
      LocalSession session, Command.Kind kind, Value payload, CompletableFuture<Value> result) {
    LocalSession.Pending added = session.add(kind, payload, result);
    if (added == null) {
      owner.overloaded(
          result,
          "command rejected: the session has reached its limit of "
              + settings.sessionCommands()
              + " unanswered commands");
    } else {
      if (session.id != 0) {
        push(session, added);
      }
      owner.busy();
      owner.resendLater();
    }
  }

  /** The key of an open session, for {@link #appendInOrder}; 0 if it has ended. */
  public long keyOf(long id) {
    Sessions.Session session = owner.sessions().peek(id);
    return session == null ? 0 : session.openedAs;
  }

  /**
   * Appends the next commands of a session that keeps their order. All commands before {@code
   * first} must have been applied.
   *
   * @return false if this replica knows no session with that key
   */
  public boolean appendInOrder(
      long key, long first, List<Value> payloads, List<CompletableFuture<Value>> results) {
    Sessions.Session session = owner.sessions().openedAs(key);
    if (session == null) {
      return false;
    }
    LocalSession local = byId.computeIfAbsent(session.id, i -> new LocalSession(settings, 0, i));
    local.isConfirmedByClient = true;
    for (int i = 0; i < payloads.size(); i++) {
      var _ =
          add(
              Command.Kind.NEXT_IF_ROOM,
              session.id,
              first + i,
              first,
              payloads.get(i),
              results.get(i));
    }
    pushAll(local, 0);
    return true;
  }

  /** Appends a command of a session that may have been opened elsewhere, in any order. */
  public void append(
      long id, long sequence, long answeredBelow, Value payload, CompletableFuture<Value> result) {
    LocalSession.Pending added =
        add(Command.Kind.APPLY, id, sequence, answeredBelow, payload, result);
    if (added != null) {
      push(Objects.requireNonNull(byId.get(id)), added);
    }
  }

  /** Takes a command that a client has numbered; null if it need not be sent. */
  private LocalSession.@Nullable Pending add(
      Command.Kind kind,
      long id,
      long sequence,
      long answeredBelow,
      Value payload,
      CompletableFuture<Value> result) {
    if (owner.refuses(result)) {
      return null;
    }
    Sessions.Session session = owner.sessions().peek(id);
    if (session != null && session.isDone(sequence) && !core.isDisputed()) {
      session.answer(sequence, result);
      return null;
    }
    LocalSession local = byId.computeIfAbsent(id, i -> new LocalSession(settings, 0, i));
    if (session != null) {
      session.local = local;
    }
    LocalSession.Pending underWay = local.underWay(sequence);
    if (underWay != null) {
      underWay.addAgain(result);
      return null;
    }
    LocalSession.Pending added = local.add(sequence, answeredBelow, kind, payload, result);
    if (added == null) {
      if (session == null && local.count() == 0) {
        byId.remove(id); // the session may not exist, and then nothing else would remove it
      }
      owner.overloaded(
          result,
          "command rejected: its sequence number "
              + sequence
              + " was already answered, or is too far ahead of the session's oldest unanswered"
              + " command");
    } else {
      owner.busy();
      owner.resendLater();
    }
    return added;
  }

  // ---- Sending.

  /** Tries once to append {@link Command#COMPARE}. */
  public void appendCompare() {
    LeaderTerm current = owner.term();
    if (current == null) {
      forward(List.of(Command.COMPARE));
    } else if (current.isLeading() && current.enqueue(Command.COMPARE)) {
      current.fillSoon();
    }
  }

  private void push(LocalSession session, LocalSession.Pending pending) {
    if (core.isDisputed()) {
      return;
    }
    LeaderTerm current = owner.term();
    if (current == null) {
      pending.marker = owner.nextMarker();
      forward(List.of(session.command(pending)));
    } else if (current.isLeading() && pending.queuedIn != current.proposal) {
      if (current.enqueue(session.command(pending))) {
        pending.queuedIn = current.proposal;
        current.fillSoon();
      }
    }
  }

  private void pushOpening(LocalSession session) {
    LeaderTerm current = owner.term();
    Command command = new Command(Command.Kind.OPEN, session.openedAs, 0, 0, Value.EMPTY);
    if (current == null) {
      forward(List.of(command));
    } else if (current.isLeading() && session.queuedIn != current.proposal) {
      if (current.enqueue(command)) {
        session.queuedIn = current.proposal;
        current.fillSoon();
      }
    }
  }

  private void forward(List<Command> commands) {
    int to = owner.target();
    if (to != 0 && !commands.isEmpty()) {
      core.send(to, new LogMessage.Forward(Command.encodeAll(commands)));
    }
  }

  /**
   * Sends the present leader the pending commands, except those sent after the marker {@code lost}.
   */
  void pushAll(long lost) {
    byNumber.values().forEach(this::pushOpening);
    byId.values().forEach(session -> pushAll(session, lost));
  }

  private void pushAll(LocalSession session, long lost) {
    if (session.count() == 0 || core.isDisputed()) {
      return;
    }
    List<LocalSession.Pending> waiting = session.waiting();
    if (owner.term() != null) {
      waiting.forEach(each -> push(session, each));
      return;
    }
    List<Command> commands = new ArrayList<>();
    int bytes = 0;
    for (LocalSession.Pending each : waiting) {
      if (each.marker > lost) {
        continue;
      }
      each.marker = owner.nextMarker();
      Command command = session.command(each);
      if (bytes + command.bytes() > core.settings().entryBytes()) {
        forward(commands);
        commands.clear();
        bytes = 0;
      }
      commands.add(command);
      bytes += command.bytes();
    }
    forward(commands);
  }

  /** Whether any command, or the opening of a session, is not answered yet. */
  boolean isWaiting() {
    boolean waits = !byNumber.isEmpty();
    for (LocalSession session : byId.values()) {
      waits |= session.count() > 0;
    }
    return waits;
  }

  boolean isWaitingForRoom() {
    return !waitingForRoom.isEmpty();
  }

  // ---- Results.

  /** A session was opened. */
  public void opened(Sessions.Session session) {
    LocalSession local = byNumber.remove(session.openedAs);
    if (local == null) {
      // Opened elsewhere. But its client may have sent a command here before this entry was
      // applied.
      session.local = byId.get(session.id);
    } else {
      local.id = session.id;
      owner.sessionOpened();
      session.local = local;
      byId.put(local.id, local);
      CompletableFuture<Long> waiting = opening.remove(local);
      if (waiting != null) {
        waiting.complete(local.id);
      }
      local.waiting().forEach(each -> push(local, each));
    }
  }

  /** A decided command was not applied: its session has ended, or its number is out of bounds. */
  public void refused(Command command, boolean hasEnded) {
    LocalSession local = byId.get(command.session());
    if (local != null && hasEnded) {
      ended(local); // the session may have ended long ago, and nothing else reports that
    } else if (local != null) {
      local.answered(command.sequence(), null);
    }
  }

  /** A decided command was not applied yet, and must be sent again. */
  public void skipped(Command command, boolean lacksRoom) {
    LocalSession local = byId.get(command.session());
    if (local != null && lacksRoom) {
      local.giveBack(
          command,
          new OverloadedException(
              "command not applied: its client must first take earlier results"));
    } else if (local != null && local.overtook(command.sequence())) {
      pushAll(local, 0);
    }
  }

  /** A session has ended, to make room for another. */
  public void ended(Sessions.Session session) {
    LocalSession local = byId.get(session.id);
    if (local != null) {
      ended(local);
    }
  }

  /**
   * Fails the pending commands of a session that has ended. They may or may not have taken effect.
   */
  private void ended(LocalSession local) {
    byId.remove(local.id);
    if (own == local) {
      own = null;
    }
    local.fail(new SessionEndedException());
    admitLater();
  }

  /** The sessions were replaced by those of a snapshot. */
  public void restored(Sessions sessions) {
    for (LocalSession local : new ArrayList<>(byNumber.values())) {
      Sessions.Session session = sessions.openedAs(local.openedAs);
      if (session != null) {
        opened(session);
      }
    }
    for (LocalSession local : new ArrayList<>(byId.values())) {
      Sessions.Session session = sessions.peek(local.id);
      if (session == null) {
        if (!sessions.mayOpen(local.id)) {
          ended(local);
        }
        continue;
      }
      session.local = local;
      for (LocalSession.Pending each : local.waiting()) {
        if (session.isDone(each.sequence)) {
          local.answered(each.sequence, session);
        }
      }
    }
  }

  /** Fails all pending commands. */
  void fail(RuntimeException why) {
    opening.values().forEach(each -> each.completeExceptionally(why));
    byNumber.values().forEach(each -> each.fail(why));
    byId.values().forEach(each -> each.fail(why));
    waitingForRoom.failAll(result -> result.completeExceptionally(why));
  }
}
