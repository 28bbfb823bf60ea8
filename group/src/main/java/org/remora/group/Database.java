package org.remora.group;

import org.jspecify.annotations.Nullable;
import org.remora.group.database.Failures;

/**
 * One member's own database, as the state of a {@link DatabaseService}. Commands and queries get
 * this object, and work in its open transaction. Only the member ends that transaction, so turn
 * auto-commit off.
 *
 * <p>The member keeps <em>notes</em> in the database, and commits them with each command's changes.
 * They say which position the database has, so it gets only later commands after a restart. Notes
 * are opaque: a table with a 64-bit key and a column of bytes holds them.
 *
 * <p>Commits must be atomic, but need not be forced to the disk. The log repeats the last ones if a
 * power failure loses them. A new database must be empty.
 *
 * <p>The methods are called one at a time, mostly on the member's event loop. An exception stops
 * this member, unless it comes from a view on the crash log; that snapshot is then tried again.
 * docs/DATABASE.md has the rest.
 */
@SuppressWarnings("try") // The member closes it, and handles every exception.
public interface Database extends AutoCloseable {
  /** The note with this key, as the open transaction sees it; null if there is none. */
  byte @Nullable [] note(long key) throws Exception;

  /** Inserts or replaces a note, in the open transaction. It may be as large as a result. */
  void putNote(long key, byte[] note) throws Exception;

  /** Deletes a note if it exists, in the open transaction. */
  void removeNote(long key) throws Exception;

  /** Commits the open transaction. The next call begins another one. */
  void commit() throws Exception;

  /** Undoes the open transaction, if there is one. */
  void rollback() throws Exception;

  /**
   * Opens a view of the application's data after the last commit, without the notes. Return
   * quickly, but fix the contents now: later commits must neither change the view nor wait for it.
   * Several views may be open at once.
   */
  View view() throws Exception;

  /** Deletes the application's data and all notes, in the open transaction. Keeps the schema. */
  void clear() throws Exception;

  /**
   * Inserts one part of any member's {@link View}, in the open transaction. The parts come in their
   * order, after {@link #clear}.
   */
  void load(byte[] part) throws Exception;

  /**
   * Whether an exception of a command means that this database has failed. That stops this member.
   * Any other exception refuses the command, and must occur at all members alike.
   *
   * <p>By default it is a failure if the exception or any of its causes is a checked one, such as
   * {@code SQLException} or {@code IOException}. But an {@code SQLException} that follows from the
   * statement and the data is a refusal, such as that for a missing row, a violated constraint or a
   * key that is too long. Override this method for a driver that gives those no SQLState, other
   * than SQLite's.
   */
  default boolean isFailure(Throwable thrown) {
    return Failures.isFailure(thrown);
  }

  /**
   * Whether equal data always gives equal parts in a {@link View}, at all members and with all
   * their programs. The Byzantine log needs that in any case. The crash log compares the members'
   * data only if this is true; by default it compares only their results.
   */
  default boolean sortsViews() {
    return false;
  }

  /**
   * The size of the application's data in the open transaction, for a {@code state-limit} with a
   * size; negative if it is unknown, as by default. It is called before and after each command, so
   * keep a count in a table. It must follow from the data alone, not from the size of a file.
   */
  default long bytes() throws Exception {
    return -1;
  }

  /** The data at one moment, in parts. Any thread may use it, but only one at a time. */
  interface View extends AutoCloseable {
    /**
     * The next part; null after the last. An empty database has none, and about 1 MiB is a good
     * size. On the Byzantine log equal data must give equal parts, so sort the rows.
     */
    byte @Nullable [] next() throws Exception;
  }
}
