package org.remora.crash.log.state;

import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.SessionEndedException;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.format.Command;
import org.remora.log.internal.FeatureTable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.release.Release;

/**
 * The client sessions with the results of their commands. This part of the replicated state makes a
 * command take effect once, however often it is sent. Every replica has the same table of sessions
 * after the same entries.
 *
 * <p>A session keeps the results of its commands until a later command says that the client has
 * received these results. The table is bounded: when it is full, opening a new session ends the
 * session whose last use is earliest in the log. Commands of a session that has ended are not
 * applied.
 */
public final class Sessions {
  /** Without the feature {@link Release#LIMITS}, so many sessions stay with all their results. */
  private static final int SESSIONS_MIN = 64;

  /**
   * With that feature, so many bytes of results stay. Replicas with another number would differ.
   */
  private static final long RESULT_BYTES_MIN = 8 << 20;

  /** With {@link Release#UNDO}, a session keeps at most so many, or else only its newest result. */
  private static final long SESSION_BYTES_MAX = 8 << 20;

  /** {@link Command.Kind#NEXT_IF_ROOM} waits beyond so many. One answer to a client has no more. */
  private static final long UNCONFIRMED_BYTES_MAX = 1 << 20;

  private final int sessionsMax;
  private final int commandsMax;

  /** In the order of their last use, the one used last at the end. */
  private final Map<Long, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

  /** The same sessions, to look one up without using it. */
  private final Map<Long, Session> byId = new LinkedHashMap<>();

  /** The session used last: it need not be moved to the end. */
  private @Nullable Session last;

  private long opened;

  /**
   * The bytes of all kept results. The texts of failures do not count: they may differ among JVMs.
   */
  private long resultBytes;

  /** An empty table. */
  public Sessions(LogSettings settings) {
    sessionsMax = settings.sessions();
    commandsMax = settings.sessionCommands();
  }

  /** One session. */
  public final class Session {

    /** The number that the log has given the session, from 1. */
    public final long id;

    /** The random number under which a replica asked for the session. */
    public final long openedAs;

    /** All commands with a lower number have been answered. */
    private long answeredBelow = 1;

    /** All commands with a lower number are done. It only shortens {@link #firstMissing}. */
    private long doneBelow = 1;

    /** By the command's number, modulo the length, which is a power of 2; 0 where there is none. */
    private long[] sequences = new long[8];

    private @Nullable Value[] results = new Value[8];

    /** Whether a result is the text of an exception from {@code apply}. */
    private boolean[] failed = new boolean[8];

    /** This session's part of {@link #resultBytes}. */
    private long bytes;

    /** The commands of this session that this replica has been asked for; not replicated. */
    public @Nullable LocalSession local;

    private Session(long id, long openedAs) {
      this.id = id;
      this.openedAs = openedAs;
    }

    /** Whether a command was applied. */
    public boolean isDone(long sequence) {
      return sequence < answeredBelow || sequences[at(sequence)] == sequence;
    }

    private long firstMissing() {
      doneBelow = Math.max(doneBelow, answeredBelow);
      while (isDone(doneBelow)) {
        doneBelow++;
      }
      return doneBelow;
    }

    private long highest() {
      return Arrays.stream(sequences).max().orElseThrow();
    }

    /**
     * Whether a command has overtaken an earlier one. The order of entries does not prevent that: a
     * new leader can replace an entry by a no-op, and adopt the next one.
     */
    boolean isOvertakenBy(Command command) {
      return command.kind().keepsOrder() && command.sequence() > firstMissing();
    }

    /** Whether a command must wait until its client has taken earlier results. */
    boolean lacksRoomFor(Command command) {
      return command.kind() == Command.Kind.NEXT_IF_ROOM
          && bytes > UNCONFIRMED_BYTES_MAX
          && command.sequence() == firstMissing();
    }

    /** Drops more than it must, so that the next commands need no search. */
    private void dropOldest() {
      long newest = highest();
      while (bytes > SESSION_BYTES_MAX - SESSION_BYTES_MAX / 4 && answeredBelow < newest) {
        // Safety: the commands still count as applied, so a repeat is not applied again.
        answered(answeredBelow + 1);
      }
    }

    /** Whether a command was applied, and failed. */
    boolean hasFailed(long sequence) {
      return sequences[at(sequence)] == sequence && failed[at(sequence)];
    }

    /** Completes a future with the answer to a command that was applied. */
    public void answer(long sequence, CompletableFuture<Value> future) {
      Value result = sequences[at(sequence)] == sequence ? results[at(sequence)] : null;
      if (result == null) {
        future.completeExceptionally(new SessionEndedException()); // the result is no longer kept
      } else if (hasFailed(sequence)) {
        future.completeExceptionally(new CommandFailedException(result.asText()));
      } else {
        future.complete(result);
      }
    }

    private int at(long sequence) {
      return (int) sequence & sequences.length - 1;
    }

    private void answered(long below) {
      // A jump over more commands than the table holds clears all of it.
      for (long s = Math.max(answeredBelow, below - sequences.length); s < below; s++) {
        if (sequences[at(s)] < below) {
          count(-bytesAt(at(s)));
          sequences[at(s)] = 0;
          results[at(s)] = null;
        }
      }
      answeredBelow = Math.max(answeredBelow, below);
    }

    /** A command was applied. */
    void done(long sequence, Value result, boolean hasFailed) {
      if (sequence - answeredBelow >= sequences.length) {
        grow(sequence - answeredBelow + 1);
      }
      count((hasFailed ? 0 : result.length()) - bytesAt(at(sequence)));
      sequences[at(sequence)] = sequence;
      results[at(sequence)] = result;
      failed[at(sequence)] = hasFailed;
    }

    private void count(long added) {
      bytes += added;
      resultBytes += added;
    }

    private int bytesAt(int place) {
      Value result = results[place];
      return result == null || failed[place] ? 0 : result.length();
    }

    private void grow(long needed) {
      long[] oldSequences = sequences;
      @Nullable Value[] oldResults = results;
      boolean[] oldFailed = failed;
      int length = Integer.highestOneBit((int) needed - 1) << 1;
      sequences = new long[length];
      results = new Value[length];
      failed = new boolean[length];
      for (int i = 0; i < oldSequences.length; i++) {
        if (oldSequences[i] != 0) {
          sequences[at(oldSequences[i])] = oldSequences[i];
          results[at(oldSequences[i])] = oldResults[i];
          failed[at(oldSequences[i])] = oldFailed[i];
        }
      }
    }
  }

  private void put(Session session) {
    sessions.put(session.id, session);
    byId.put(session.id, session);
  }

  /** Opens a session. If another one has to end for it, that one is given to {@code ended}. */
  public Session open(long openedAs, Consumer<Session> ended) {
    Session session = new Session(++opened, openedAs);
    put(session);
    if (sessions.size() > sessionsMax) {
      ended.accept(endEldest());
    }
    last = session;
    return session;
  }

  /**
   * Bounds the kept results after a command, as {@link StateMachine#keptResultBytesMax} describes.
   *
   * @param ended gets the sessions that end for it
   */
  void limitResults(long bytesMax, FeatureTable features, Consumer<Session> ended) {
    if (last != null && last.bytes > SESSION_BYTES_MAX && features.isOn(Release.UNDO)) {
      last.dropOldest();
    }
    if (resultBytes <= bytesMax) {
      return;
    }
    if (features.isOn(Release.LIMITS)) {
      dropOldResults(Math.max(RESULT_BYTES_MIN, bytesMax));
      return;
    }
    // Stored entries from before the feature ended whole sessions, and their replay must do the
    // same. No migration can apply them in advance, because that needs the user's state machine.
    while (resultBytes > bytesMax && sessions.size() > SESSIONS_MIN) {
      ended.accept(endEldest());
    }
  }

  /** Spares the session of the last command, whose client may not have had its results yet. */
  private void dropOldResults(long bytesMax) {
    long spared = last == null ? 0 : last.bytes;
    // It drops more than it must, so that the next commands need no search.
    long target = spared + bytesMax - bytesMax / 4;
    if (resultBytes > spared + bytesMax) {
      dropResults(target, Session::firstMissing);
    }
    // A missing command of these sessions is then never applied, and its outcome is unknown.
    if (resultBytes > spared + bytesMax) {
      dropResults(target, session -> session.highest() + 1);
    }
  }

  private void dropResults(long target, ToLongFunction<Session> below) {
    for (Iterator<Session> eldest = sessions.values().iterator();
        resultBytes > target && eldest.hasNext(); ) {
      Session session = eldest.next();
      if (session.bytes > 0 && !session.equals(last)) {
        // Safety: the commands still count as applied, so a repeat is not applied again.
        session.answered(below.applyAsLong(session));
      }
    }
  }

  /** Ends the session that was used longest ago. */
  private Session endEldest() {
    Iterator<Session> eldest = sessions.values().iterator();
    Session unused = eldest.next();
    eldest.remove();
    byId.remove(unused.id);
    resultBytes -= unused.bytes;
    return unused;
  }

  /** The session of a command, which is used now; null if it has ended. */
  @Nullable Session use(long id) {
    Session known = last;
    if (known != null && known.id == id) {
      return known;
    }
    known = sessions.get(id);
    if (known != null) {
      last = known;
    }
    return known;
  }

  /**
   * Drops the results that the command says were answered; false if its number is out of bounds.
   */
  boolean accepts(Session session, Command command) {
    if (command.answeredBelow() > session.answeredBelow) {
      session.answered(Math.min(command.answeredBelow(), command.sequence()));
    }
    return command.sequence() - session.answeredBelow < commandsMax;
  }

  /** The session that was opened under a number; null if there is none. */
  public @Nullable Session openedAs(long number) {
    for (Session session : sessions.values()) {
      if (session.openedAs == number) {
        return session;
      }
    }
    return null;
  }

  /** A session, without using it; null if there is none. */
  public @Nullable Session peek(long id) {
    return byId.get(id);
  }

  /** Whether a session with this id may be opened by a later entry. */
  public boolean mayOpen(long id) {
    return id > opened;
  }

  /** How many sessions are open. */
  public int size() {
    return sessions.size();
  }

  void encodeTo(ValueWriter writer) {
    writer.putLong(opened).putInt(sessions.size());
    for (Session session : sessions.values()) {
      writer.putLong(session.id).putLong(session.openedAs).putLong(session.answeredBelow);
      writer.putInt((int) Arrays.stream(session.sequences).filter(s -> s != 0).count());
      for (int i = 0; i < session.sequences.length; i++) {
        Value result = session.results[i];
        if (result != null) {
          // Numbers are positive, and a minus marks a failure.
          long sequence = session.sequences[i];
          writer.putLong(session.failed[i] ? -sequence : sequence).putValue(result);
        }
      }
    }
  }

  /** Replaces the table by that of a snapshot. */
  void decodeFrom(ValueReader reader) {
    sessions.clear();
    byId.clear();
    last = null;
    resultBytes = 0;
    opened = reader.takeLong();
    for (int left = reader.takeInt(); left > 0; left--) {
      Session session = new Session(reader.takeLong(), reader.takeLong());
      session.answeredBelow = reader.takeLong();
      for (int results = reader.takeInt(); results > 0; results--) {
        long signed = reader.takeLong();
        long sequence = Math.abs(signed);
        Value result = reader.takeValue();
        if (sequence < session.answeredBelow
            || sequence - session.answeredBelow >= commandsMax
            || result.isBottom()) {
          throw new MalformedValueException(
              "corrupt snapshot: the stored result of command " + sequence + " is invalid");
        }
        session.done(sequence, result, signed < 0);
      }
      put(session);
    }
  }
}
