package org.remora.group.database;

import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CommandFailedException;
import org.remora.group.Database;
import org.remora.group.StateLimit;
import org.remora.group.database.Notes.Receipt;
import org.remora.group.database.Notes.RefusedException;
import org.remora.group.service.ApplicationState;
import org.remora.group.service.CoreMachine;
import org.remora.group.service.Frame;
import org.remora.group.service.Futures;
import org.remora.group.service.Program;
import org.remora.group.service.ServiceCore;
import org.remora.log.Origin;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.hash.Sha256;
import org.remora.memory.platform.Platform;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents a database to either log as a state machine that begins in its initial state. The log
 * restores and replays as usual; this class compares the log's position with that of the database.
 *
 * <pre>
 *                 database is level     database is ahead                  behind, or partial
 * restore         compare, among liars  copy the snapshot to the backlog   load it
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
 * <p>The service's frame stays on the heap, and always follows the log. A position counts only the
 * steps that use the database. While that is ahead, their receipts repeat their timers and events.
 *
 * <p>The machine stops its replica by a {@link LinkageError}, which neither log takes for the
 * result of a command.
 */
public final class DatabaseMachine implements CoreMachine {
  private static final Logger LOG = LoggerFactory.getLogger(Database.class);

  private static final String INVALID = "its contents are incomplete, or were rejected";

  private final Database database;
  private final ServiceCore core;
  private final Notes notes;
  private final HistoryCheck history;
  private final Captures captures = new Captures(Platform.current()::nanoTime);
  private final MessageDigest digest = Sha256.create();
  private Place place = new Place("", () -> "", false, Archive.NONE, null, () -> {});

  private Reads reads = new CrashReads();

  /** The log's position. */
  private volatile Position at = Position.START;

  /** Whether the database has the state after {@code notes.position}. */
  private volatile boolean isValid;

  /** Whether an operator has rejected the database's state, and no other has been loaded yet. */
  private boolean isResolving;

  private boolean isClosed;

  /** The state at {@link #at}; null while the database is level. */
  private @Nullable Backlog backlog;

  /** Null without a store. */
  private @Nullable KeptViews kept;

  /** The log's command that is being applied. */
  private Logged current = new Logged(Origin.TRUSTED, 0, Value.EMPTY);

  /** Whether the present transaction has found the database at its position. */
  private boolean isChecked;

  private boolean hasSize;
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

  private static final String FULL = new StateLimit.FullException("").toString();

  /** Ends a command that needs a rewind first. The core lets a linkage error pass. */
  private static final class RewindNeeded extends LinkageError {
    private static final long serialVersionUID = 1;

    RewindNeeded(String why) {
      super(why);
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
  public DatabaseMachine(Database database, Program program) {
    this.database = database;
    notes = new Notes(database);
    history = new HistoryCheck(notes, () -> place.log.get());
    Value initial = program.schema().initial();
    core = new ServiceCore(program, owner -> new DatabaseState(database, this, owner, initial));
  }

  @Override
  public ServiceCore core() {
    return core;
  }

  /**
   * Reads the database's position. Call it before the log starts.
   *
   * @throws IOException if the database fails, or cannot belong to this member
   */
  public void open(Place where) throws IOException {
    place = where;
    reads = where.amongLiars ? new ByzantineReads() : new CrashReads();
    boolean isRejected;
    try {
      notes.open(where.group);
      notes.resolution.open(where.directory);
      isRejected = notes.resolution.isMissing();
      hasSize = database.bytes() >= 0;
      database.rollback();
    } catch (RefusedException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException("cannot use the database: " + e, e);
    }
    kept = where.directory == null ? null : new KeptViews(where.directory);
    isResolving = where.store.resolution().isPresent();
    isValid = !notes.isPartial && !isResolving && !isRejected;
    reads.opened();
  }

  /** Whether the database reports its size, so that it can have a limit. */
  public boolean hasSize() {
    return hasSize;
  }

  /** A snapshot at each stop would copy the whole database, which a replay rarely changes. */
  @Override
  public boolean hasStableReplay() {
    return true;
  }

  @Override
  public boolean hasComparableState() {
    return database.sortsViews() && isLevel();
  }

  @Override
  public boolean takeSnapshotRequest() {
    return core.takeSnapshotRequest();
  }

  private boolean isLevel() {
    return isValid && !isAhead();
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

  /** An answer that fails with the {@link #original} exception. */
  public static <R extends @Nullable Object> CompletableFuture<R> withOriginalFailure(
      CompletableFuture<R> answer) {
    return answer.exceptionally(thrown -> {
      throw new CompletionException(original(Futures.cause(thrown)));
    });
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
    try {
      return run(new Logged(origin, index, command));
    } finally {
      // The store must have a snapshot before the receipts since its last one are removed.
      if (bytesSinceRequest > notes.budgetBytes() / 2) {
        bytesSinceRequest = 0;
        place.requestSnapshot.run();
      }
    }
  }

  private Value run(Logged command) {
    if (!isLevel()) {
      var _ = orStop(this::backlog); // now, because it begins with the frame as it is
    }
    current = command;
    try {
      return core.apply(command.origin(), command.index(), command.bytes());
    } catch (RewindNeeded needed) {
      // The rewind also undoes what this command has done to the frame.
      runOrStop(() -> rewind(String.valueOf(needed.getMessage())));
      return run(command);
    } finally {
      if (backlog != null && failure == null) {
        runOrStop(() -> follow(command));
      }
    }
  }

  private void follow(Logged command) throws Exception {
    if (isLevel()) {
      dropBacklog();
      database.rollback(); // An open read would hold locks or old versions of rows.
    } else {
      backlog().add(command);
    }
  }

  /** As {@link ApplicationState#transact}; the frame is null for a step without effects. */
  Value transact(@Nullable Frame frame, Supplier<Value> step) {
    return transact(frame, step, true);
  }

  /** The same for a command, which checks the database's position after it has run. */
  Value transactCommand(Frame frame, Supplier<Value> step) {
    return transact(frame, step, false);
  }

  /**
   * Throws unless the open transaction can be committed. PostgreSQL aborts a transaction at its
   * first error, even if the command has caught that. The next statement then fails at all members
   * alike.
   */
  void checkTransaction() {
    try {
      notes.checkUnchanged();
      isChecked = true;
    } catch (RefusedException e) {
      rollBack();
      throw stop(e);
    } catch (Exception e) {
      throw new IllegalStateException("the transaction cannot go on: " + e.getMessage(), e);
    }
  }

  private Value transact(@Nullable Frame frame, Supplier<Value> step, boolean checksFirst) {
    Position next = at.after(current, digest);
    Receipt receipt =
        orStop(() ->
            isLevelBefore(next) ? commit(next, frame, step, checksFirst) : repeat(next, frame));
    bytesSinceRequest += receipt.bytes();
    if (receipt.failed()) {
      throw failure(receipt.value().asText());
    }
    return receipt.value();
  }

  /** A client of the Byzantine log learns only the class, and must be able to tell a full state. */
  private static RuntimeException failure(String text) {
    return text.startsWith(FULL)
        ? new StateLimit.FullException(text.substring(FULL.length()))
        : new Refusal(text);
  }

  private boolean isLevelBefore(Position next) throws RefusedException {
    history.checkLog(next);
    if (!isValid) {
      throw new RewindNeeded(INVALID);
    }
    return !isAhead();
  }

  private Receipt repeat(Position next, @Nullable Frame frame) throws Exception {
    Receipt receipt = history.checkedReceipt(next);
    if (receipt == null) {
      throw new RewindNeeded("it no longer has the result of command " + next.count());
    }
    if (frame != null) {
      frame.redo(receipt.effects());
    }
    moveTo(next);
    return receipt;
  }

  private Receipt commit(
      Position next, @Nullable Frame frame, Supplier<Value> step, boolean checksFirst)
      throws Exception {
    isChecked = checksFirst;
    if (checksFirst) {
      notes.checkUnchanged();
    }
    if (frame != null) {
      frame.recordEffects();
    }
    Receipt receipt;
    try {
      Value result = step.get();
      receipt =
          new Receipt(
              next.hash(), false, result, frame == null ? Value.EMPTY : frame.takeEffects());
    } catch (Throwable thrown) {
      undo(thrown);
      receipt = new Receipt(next.hash(), true, Value.of(Thrown.text(thrown)), Value.EMPTY);
    }
    if (!isChecked) {
      notes.checkUnchanged(); // A refusal by a database that has lost commits must not count.
    }
    moveTo(next); // first, or other threads would see a database that is ahead
    notes.commit(next, receipt);
    return receipt;
  }

  /** Rolls back after an exception, unless that is a fault of this replica: then it stops. */
  void undo(Throwable thrown) {
    if (Thrown.isOfThisJvm(thrown) || database.isFailure(thrown)) {
      throw stop(thrown);
    }
    rollBack();
  }

  private void rollBack() {
    runOrStop(database::rollback);
  }

  /** Runs a step and rolls it back. Does nothing unless the database has the log's state. */
  void tryOut(Supplier<Value> step) {
    if (isLevel()) {
      try {
        var _ = step.get();
      } catch (Throwable thrown) {
        // Nothing is decided yet, so a bad statement is the migration's fault. The rollback below
        // detects a dead database.
        if (Thrown.isOfThisJvm(thrown)) {
          throw stop(thrown);
        }
        throw thrown;
      } finally {
        rollBack();
      }
    }
  }

  void clearInTransaction() throws Exception {
    notes.clear(at);
    // A replay from an earlier snapshot would miss the receipts, and load the database again.
    bytesSinceRequest = notes.budgetBytes();
  }

  /** Whether the log's state has no data. */
  @SuppressWarnings("try") // orStop handles every exception.
  boolean isEmpty() {
    return !isLevel()
        ? at.count() == 0
        : orStop(() -> {
          try (Database.View view = database.view()) {
            return view.next() == null;
          }
        });
  }

  private void moveTo(Position ofLog) {
    at = ofLog;
    if (kept != null) {
      kept.reached(ofLog);
    }
  }

  @Override
  public Value query(Value question) {
    return ServiceCore.needsState(question)
        ? reads.query(() -> core.query(question))
        : core.query(question);
  }

  @Override
  public Value queryInLog(Value question) {
    return reads.query(() -> core.queryInLog(question));
  }

  private void prepareQuery() throws Exception {
    history.checkLog(at);
    repair();
    if (!isAhead()) {
      notes.checkUnchanged();
    }
  }

  /** The queries and captures, which are all that differs between the logs. */
  private interface Reads {
    /** Called once the database is open. */
    default void opened() {}

    /** Runs a query on the log's state, and rolls it back. */
    Value query(Supplier<Value> query);

    /** Called before the backlog stands in for a view. */
    default void prepareBacklog() throws Exception {}
  }

  /** A query fails unless the database has the log's state. */
  private final class CrashReads implements Reads {
    @Override
    public void opened() {
      if (!database.sortsViews()) {
        LOG.info("the replicas compare their results, but not their data: see Database.sortsViews");
      }
    }

    @Override
    public Value query(Supplier<Value> query) {
      // The query would get an emptied database. The Byzantine log refuses such a read itself.
      if (isResolving) {
        throw new IllegalStateException(
            "the database waits for the state that 'remora resolve' has chosen");
      }
      runOrStop(DatabaseMachine.this::prepareQuery);
      if (isAhead()) {
        throw unconfirmed();
      }
      try {
        return query.get();
      } finally {
        rollBack();
      }
    }
  }

  /** All replicas must give the same bytes, so a database that is ahead goes back. */
  private final class ByzantineReads implements Reads {
    @Override
    public Value query(Supplier<Value> query) {
      runOrStop(this::prepare);
      try {
        return query.get();
      } catch (Throwable thrown) {
        // A client's bad argument reaches every replica through the log, so it must not stop one.
        // The rollback below detects a dead database.
        if (!Thrown.isOfThisJvm(thrown)) {
          throw new QueryFailure(thrown);
        }
        throw thrown;
      } finally {
        rollBack();
      }
    }

    /** Gives the open transaction the log's state. */
    private void prepare() throws Exception {
      prepareQuery();
      if (isAhead() && at.count() > 0) {
        rewind("a client has asked about an earlier state");
      } else if (isAhead()) {
        // Nothing shows yet that the database is of this log, so a rewind must not destroy it.
        // The log's state is the empty one, and the query's rollback undoes this.
        database.clear();
      }
    }

    /** The crash log takes any bytes that lead to the state, but checkpoints must be equal. */
    @Override
    public void prepareBacklog() throws Exception {
      if (backlog().hasCommands()) {
        rewind("the store lacks the checkpoint after command " + at.count());
      }
    }
  }

  /** A use of the database without a result. */
  interface Work extends Callable<Value> {
    void run() throws Exception;

    @Override
    default Value call() throws Exception {
      run();
      return Value.EMPTY;
    }
  }

  /** As {@link #orStop}. */
  void runOrStop(Work step) {
    var _ = orStop(step);
  }

  /** Runs a step. If it fails, the state of the database is unknown, and no further step runs. */
  <T> T orStop(Callable<T> step) {
    if (failure != null) {
      throw new LinkageError(failure);
    }
    try {
      return step.call();
    } catch (RewindNeeded needed) {
      throw needed;
    } catch (Throwable thrown) {
      throw stop(thrown);
    }
  }

  private LinkageError stop(Throwable thrown) {
    if (failure == null) {
      failure =
          thrown instanceof RefusedException || thrown.getClass() == LinkageError.class
              ? thrown.getMessage()
              : "the database has failed: " + thrown + ". Mend that, and start the member again";
    }
    return new LinkageError(failure, thrown);
  }

  // ---- Snapshots.

  /** A backup cannot have commands, and a survivor's log never reaches the database. */
  @Override
  public void prepareBackup() {
    CoreMachine.super.prepareBackup();
    runOrStop(() -> {
      history.checkLog(at);
      if (isAhead() && backlog().hasCommands()) {
        rewind("a backup needs the state after command " + at.count());
      }
    });
  }

  @Override
  public Iterator<Value> capture() {
    runOrStop(() -> {
      history.checkLog(at);
      repair();
      if (isAhead()) {
        reads.prepareBacklog();
      }
      notes.checkUnchanged();
      database.rollback();
    });
    if (isAhead()) {
      return captures.of(backlog().read());
    }
    try {
      return captures.of(new Dump(Part.head(at, core.framePrefix()), database.view()));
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
    Value head = parts.next();
    Position base = Part.position(head);
    core.restoreFrame(Part.frame(head)); // first: a program that is too old must change nothing
    runOrStop(() -> {
      history.checkLog(base);
      boolean loads = !isValid || position() < base.count();
      if (loads) {
        LOG.info("the database is loaded from the snapshot after command {}", base.count());
      } else {
        history.checkedReceipt(base);
      }
      if (!loads && place.amongLiars && position() == base.count()) {
        installIfOther(base, parts);
      } else {
        install(base, parts, loads);
      }
      database.rollback();
    });
  }

  /**
   * Compares the rows with a snapshot of the same position, and loads it if they differ. Equal
   * positions prove only equal commands: a database with outvoted rows can reach a successor, whose
   * new store is not barred.
   */
  @SuppressWarnings("try") // orStop handles every exception.
  private void installIfOther(Position base, Iterator<Value> parts) throws Exception {
    dropBacklog();
    moveTo(base);
    boolean isSame = true;
    try (Database.View view = database.view()) {
      while (parts.hasNext()) {
        Value part = parts.next();
        backlog().add(part);
        isSame = isSame && Arrays.equals(view.next(), Part.contents(part).toBytes());
      }
      isSame = isSame && view.next() == null;
    }
    if (isSame) {
      dropBacklog();
    } else {
      LOG.warn("the database differs from the group's state after command {}", base.count());
      rewind("its rows were wrong");
    }
  }

  private void install(Position base, Iterator<Value> parts, boolean loads) throws Exception {
    dropBacklog();
    moveTo(base);
    if (loads) {
      isValid = false;
      if (isResolving) {
        notes.resolution.renew();
      }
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
      ValueReader commands = new ValueReader(Part.contents(part));
      core.replay(() -> replay(commands));
      part = parts.hasNext() ? parts.next() : null;
    }
  }

  private void replay(ValueReader commands) {
    while (!commands.isAtEnd()) {
      Logged command = Logged.take(commands);
      try {
        var _ = run(command);
      } catch (RuntimeException refused) {
        LOG.debug("a command of entry {} is refused again", command.index(), refused);
      }
    }
  }

  /** Empties a database that is not valid. The log has had no snapshot for it, so it is at 0. */
  private void repair() throws Exception {
    if (!isValid) {
      rewind(INVALID);
    }
  }

  /** Makes the database level with the log. */
  private void rewind(String why) throws Exception {
    if (isAhead()) {
      keepView(why);
    }
    LOG.info("the database is loaded again, because {}", why);
    Iterator<Value> parts = captures.of(backlog().read());
    Value head = parts.next();
    core.restoreFrame(Part.frame(head));
    install(Part.position(head), parts, true);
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
      backlog = new Backlog(place.store.stage(), Part.head(at, core.framePrefix()));
    }
    return backlog;
  }

  /** Keeps a rewind from bringing back the frame that was restored. No command came since. */
  void renewHead() {
    if (backlog != null) {
      backlog.setHead(Part.head(at, core.framePrefix()));
    }
  }

  private void dropBacklog() {
    if (backlog != null) {
      backlog.release();
      backlog = null;
    }
  }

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
