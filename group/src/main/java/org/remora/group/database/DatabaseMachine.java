package org.remora.group.database;

import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.StateMachine;
import org.remora.group.Database;
import org.remora.group.Service;
import org.remora.group.codec.Schema;
import org.remora.group.database.Notes.Receipt;
import org.remora.group.database.Notes.RefusedException;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.platform.Platform;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents a database to either log as a state machine that begins in its initial state. The log
 * restores and replays as usual; this class compares the log's position with that of the database.
 *
 * <pre>
 *                 database is level     database is ahead                  behind, or partial
 * restore         nothing               copy the snapshot to the backlog   load it
 * apply           one transaction       answer from the receipt
 * capture         a view                the backlog
 * query           run it                fail
 * </pre>
 *
 * <p>A database that is ahead cannot always stand in for the log's state. The receipt may be gone.
 * The Byzantine log needs equal bytes in each capture, and its queries may be part of its state. In
 * these cases the machine <em>rewinds</em>: it loads the backlog, which makes the database level.
 * Its data goes to {@link KeptViews} first, because the log may never reach its position.
 *
 * <p>The machine stops its replica by a {@link LinkageError}, which neither log takes for the
 * result of a command. It is no {@code CheckedMachine}, because the Byzantine log captures one
 * after each replay: that would rewind after nearly every crash.
 */
public final class DatabaseMachine implements StateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(Database.class);

  private final Database database;
  private final Requests requests;
  private final Notes notes;
  private final Captures captures = new Captures(Platform.current()::nanoTime);
  private final MessageDigest digest;
  private Place place = new Place("", () -> "", false, Archive.NONE, null, () -> {});

  /** The log's position. */
  private volatile Position at = Position.START;

  /** Whether the database has the state after {@code notes.position}. */
  private volatile boolean isValid;

  /** Whether an operator has rejected the database's state, and no other has been loaded yet. */
  private boolean isResolving;

  private boolean hasCheckedLog;
  private boolean isClosed;

  /** The state at {@link #at}; null unless the database is ahead. */
  private @Nullable Backlog backlog;

  /** Null without a store. */
  private @Nullable KeptViews kept;

  private long bytesSinceRequest;
  private volatile @Nullable String failure;

  /**
   * Where a machine runs.
   *
   * @param group the name of the group
   * @param log the identity of a crash log, once that is known; else empty
   * @param directory that of the store; null if it has none
   * @param requestSnapshot asks the store for a snapshot, after which older receipts are not needed
   */
  public record Place(
      String group,
      Supplier<String> log,
      boolean amongLiars,
      Archive store,
      @Nullable Path directory,
      Runnable requestSnapshot) {}

  /** The failure of a command. The class is the same in a replay: the Byzantine log compares it. */
  static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    Refusal(String text) {
      super(text, null, false, false);
    }
  }

  /** The failure of a query among liars. It has one class, because that log compares the class. */
  static final class QueryFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    QueryFailure(Throwable cause) {
      super(Thrown.text(cause), cause, false, false);
    }
  }

  /** A machine that does not use the database before {@link #open}. */
  public DatabaseMachine(Database database, Schema schema, Service.Senders<Object> senders) {
    this.database = database;
    requests = new Requests(database, schema, senders);
    notes = new Notes(database);
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /**
   * Reads the database's position. Call it before the log starts.
   *
   * @throws IOException if the database fails, or cannot belong to this member
   */
  public void open(Place where) throws IOException {
    place = where;
    try {
      notes.open(where.group);
    } catch (RefusedException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException("cannot use the database: " + e, e);
    }
    kept = where.directory == null ? null : new KeptViews(where.directory);
    isResolving = where.store.resolution().isPresent();
    isValid = !notes.isPartial && !isResolving;
  }

  /** The codecs. */
  public Schema schema() {
    return requests.schema();
  }

  /** The number of commands that the database has. For any thread. */
  public long position() {
    return isValid ? notes.position.count() : 0;
  }

  /** Whether the database has commands that the log has not passed in this run. For any thread. */
  public boolean isAhead() {
    return position() > at.count();
  }

  /** Why this machine has stopped its replica. For any thread. */
  public Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** The failure of a read while the database {@linkplain #isAhead is ahead}. */
  public static IllegalStateException unconfirmed() {
    return new IllegalStateException(
        "the database has commands that the log has not confirmed since this member's start");
  }

  /** A query's own exception, or a command's with a message that begins with its own class. */
  public static Throwable original(Throwable failed) {
    if (failed instanceof QueryFailure) {
      return Objects.requireNonNull(failed.getCause());
    }
    String prefix = Refusal.class.getName() + ": ";
    String text = String.valueOf(failed.getMessage());
    return failed instanceof CommandFailedException && text.startsWith(prefix)
        ? new CommandFailedException(text.substring(prefix.length()))
        : failed;
  }

  // ---- Commands and queries.

  @Override
  public Value apply(long index, Value command) {
    return apply(Origin.TRUSTED, index, command);
  }

  @Override
  public Value apply(Origin origin, long index, Value command) {
    captures.sweep();
    Receipt receipt = orStop(() -> step(new Logged(origin, index, command)));
    // The store must have a snapshot before the receipts since its last one are removed.
    bytesSinceRequest += receipt.bytes();
    if (bytesSinceRequest > notes.budgetBytes() / 2) {
      bytesSinceRequest = 0;
      place.requestSnapshot.run();
    }
    if (receipt.failed()) {
      throw new Refusal(receipt.value().asText());
    }
    return receipt.value();
  }

  private Receipt step(Logged command) throws Exception {
    Position next = at.after(command, digest);
    checkLog(next);
    if (isAhead()) {
      Receipt receipt = checkedReceipt(next);
      if (receipt != null) {
        backlog().add(command);
        moveTo(next);
        if (!isAhead()) {
          dropBacklog();
          database.rollback(); // An open read would hold locks or old versions of rows.
        }
        return receipt;
      }
      rewind("it no longer has the result of command " + next.count());
    }
    repair();
    notes.checkUnchanged();
    Receipt receipt = requests.apply(command, next.hash());
    moveTo(next); // first, or other threads would see a database that is ahead
    notes.commit(next, receipt);
    return receipt;
  }

  private void moveTo(Position ofLog) {
    at = ofLog;
    if (kept != null) {
      kept.reached(ofLog);
    }
  }

  @Override
  public Value query(Value question) {
    // The query would get an emptied database. The Byzantine log refuses such a read itself.
    if (isResolving && !place.amongLiars) {
      throw new IllegalStateException(
          "the database waits for the state that 'remora resolve' has chosen");
    }
    if (!orStop(this::prepareQuery)) {
      throw unconfirmed();
    }
    try {
      return requests.answer(question);
    } catch (Throwable thrown) {
      // A client's bad argument reaches every replica through the log, so it must not stop one.
      // The rollback below detects a dead database.
      if (place.amongLiars && !Thrown.isOfThisJvm(thrown)) {
        throw new QueryFailure(thrown);
      }
      throw thrown;
    } finally {
      orStop(
          () -> {
            database.rollback();
            return true;
          });
    }
  }

  /** Gives the open transaction the log's state; false if the query is to fail instead. */
  private boolean prepareQuery() throws Exception {
    checkLog(at);
    repair();
    if (!isAhead()) {
      notes.checkUnchanged();
    } else if (!place.amongLiars) {
      return false;
    } else if (at.count() > 0) {
      rewind("a client has asked about an earlier state");
    } else {
      // Nothing shows yet that the database is of this log, so a rewind must not destroy it. The
      // log's state is the empty one, and the query's rollback undoes this.
      database.clear();
    }
    return true;
  }

  /** Runs a step. If it fails, the state of the database is unknown, and no further step runs. */
  private <T> T orStop(Callable<T> step) {
    if (failure != null) {
      throw new LinkageError(failure);
    }
    try {
      return step.call();
    } catch (Throwable thrown) {
      failure =
          thrown instanceof RefusedException
              ? thrown.getMessage()
              : "the database has failed: " + thrown + ". Mend that, and start the member again";
      throw new LinkageError(failure, thrown);
    }
  }

  // ---- Whose database it is.

  /** Refuses the database of another log, whichever of the two is ahead. */
  private void checkLog(Position ofLog) throws RefusedException {
    String log = hasCheckedLog ? "" : place.log.get();
    if (!log.isEmpty()) {
      if (!notes.log.isEmpty() && !notes.log.equals(log)) {
        throw foreign("it belongs to log " + notes.log + ", but this member to log " + log);
      }
      notes.log = log;
      hasCheckedLog = true;
    }
    Position own = notes.position;
    if (own.count() > 0 && ofLog.count() > 0 && own.first() != ofLog.first()) {
      throw foreign("it began with another command than the log");
    }
  }

  /** Compares the histories up to a position that the database has; null without its receipt. */
  private @Nullable Receipt checkedReceipt(Position ofLog) throws Exception {
    Receipt receipt = notes.receipt(ofLog.count());
    Position own = notes.position;
    if ((receipt != null && receipt.hash() != ofLog.hash())
        || (own.count() == ofLog.count() && own.hash() != ofLog.hash())) {
      throw foreign("its first " + ofLog.count() + " commands are not those of the log");
    }
    return receipt;
  }

  private static RefusedException foreign(String why) {
    return new RefusedException(
        "the database is refused, and kept: "
            + why
            + ". Name the right database, or move this one to a safe place: the member then fills a new one");
  }

  // ---- Snapshots.

  @Override
  public Iterator<Value> capture() {
    orStop(
        () -> {
          checkLog(at);
          repair();
          // The crash log takes any bytes that lead to the state, but checkpoints must be equal.
          if (isAhead() && place.amongLiars && backlog().hasCommands()) {
            rewind("the store lacks the checkpoint after command " + at.count());
          }
          notes.checkUnchanged();
          database.rollback();
          return true;
        });
    if (isAhead()) {
      return captures.of(backlog().read());
    }
    try {
      return captures.of(new Dump(Part.head(at), database.view()));
    } catch (Exception e) {
      throw new IllegalStateException("cannot open a view of the database: " + e, e);
    }
  }

  /** The parts of a view: as a snapshot if it has a head, and otherwise as they are. */
  private final class Dump implements Captures.Source {
    private final Database.View view;
    private final boolean isSnapshot;
    private @Nullable Value head;
    private long bytes;

    Dump(@Nullable Value head, Database.View view) {
      isSnapshot = head != null;
      this.head = head;
      this.view = view;
    }

    @Override
    public @Nullable Value next() throws Exception {
      Value first = head;
      if (first != null) {
        head = null;
        return first;
      }
      byte[] data = view.next();
      if (data == null) {
        notes.stateBytes = bytes;
        return null;
      }
      bytes += data.length;
      return isSnapshot ? Part.of(Part.DATA, Value.of(data)) : Value.of(data);
    }

    @Override
    public void close() throws Exception {
      view.close();
    }
  }

  @Override
  public void restore(Iterator<Value> parts) {
    Position base = Part.position(parts.next());
    orStop(
        () -> {
          checkLog(base);
          boolean loads = !isValid || position() < base.count();
          if (loads) {
            LOG.info("the database is loaded from the snapshot after command {}", base.count());
          } else {
            checkedReceipt(base);
          }
          install(base, parts, loads);
          database.rollback();
          return true;
        });
  }

  private void install(Position base, Iterator<Value> parts, boolean loads) throws Exception {
    dropBacklog();
    moveTo(base);
    if (loads) {
      isValid = false;
      notes.beginLoad(base);
    }
    Value part = parts.hasNext() ? parts.next() : null;
    while (part != null && part.byteAt(0) == Part.DATA) {
      if (loads) {
        notes.load(Part.contents(part));
      } else if (isAhead()) {
        backlog().add(part);
      }
      part = parts.hasNext() ? parts.next() : null;
    }
    if (loads) {
      notes.endLoad();
      isValid = true;
      isResolving = false;
    }
    while (part != null) {
      for (ValueReader in = new ValueReader(Part.contents(part)); !in.isAtEnd(); ) {
        bytesSinceRequest += step(Logged.take(in)).bytes();
      }
      part = parts.hasNext() ? parts.next() : null;
    }
  }

  /** Empties a database that is not valid. The log has had no snapshot for it, so it is at 0. */
  private void repair() throws Exception {
    if (!isValid) {
      rewind("its contents are incomplete, or were rejected");
    }
  }

  /** Makes the database level with the log. */
  private void rewind(String why) throws Exception {
    if (isAhead()) {
      keepView(why);
    }
    LOG.info("the database is loaded again, because {}", why);
    Iterator<Value> parts = captures.of(backlog().read());
    install(Part.position(parts.next()), parts, true);
  }

  /** Saves the data of a database that is ahead. Only a prefix of its history was compared. */
  private void keepView(String why) throws Exception {
    String trouble = "this member has no store. Give it one";
    if (kept != null) {
      try {
        Iterator<Value> parts = captures.of(new Dump(null, database.view()));
        kept.keep(notes.position, parts);
        return;
      } catch (IOException e) {
        trouble = e.getMessage() + ". Mend that";
      }
    }
    throw new RefusedException(
        "the database is unchanged, but must be loaded again, because "
            + why
            + ". It is ahead of the log, and its data cannot be saved first: "
            + trouble
            + ", or move the database to a safe place: the member then fills a new one");
  }

  private Backlog backlog() {
    if (backlog == null) {
      backlog = new Backlog(place.store.stage(), at);
    }
    return backlog;
  }

  private void dropBacklog() {
    if (backlog != null) {
      backlog.release();
      backlog = null;
    }
  }

  /** Only replicas of releases without databases ask for this. */
  @Override
  public Value snapshot() {
    throw new UnsupportedOperationException("a database has snapshots only in parts");
  }

  @Override
  public void restore(Value snapshot) {
    throw new UnsupportedOperationException("the snapshot is not that of a DatabaseService");
  }

  /**
   * Closes the views, after the log has stopped. The database stays open. No effect the second
   * time.
   */
  public void close() throws Exception {
    if (isClosed) {
      return;
    }
    isClosed = true;
    captures.close();
    dropBacklog();
    try {
      database.rollback(); // Some drivers commit when they are closed.
    } catch (Exception e) { // usual after a failure, which may have ended the transaction
      LOG.warn("cannot roll back before closing the database: {}", e.toString());
    }
  }
}
