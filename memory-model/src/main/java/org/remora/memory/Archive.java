package org.remora.memory;

import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The write-ahead log and snapshot store of one process, for recovery after a restart. It holds one
 * snapshot of the process's state, and consecutively numbered records of what happened after that
 * snapshot, such as log entries.
 *
 * <p>Other threads do the writing, so {@link #append} and {@link #snapshot} return at once. All
 * methods except {@link #close} are called on the process's event loop.
 */
public interface Archive extends AutoCloseable {
  /** An archive that stores nothing. */
  @SuppressWarnings("ClassInitializationDeadlock") // no other code uses NoArchive
  Archive NONE = new NoArchive();

  /**
   * Hands over the state that the previous run of this process has left. Call it once, before any
   * other method except {@link #preview}.
   *
   * @return the number of the last record that was found, or that the snapshot holds; 0 for none
   */
  long recover(Recovery recovery);

  /**
   * Hands over the records that {@link #recover} will find after the snapshot, in order. A process
   * uses that only to skip work of its recovery, so by default nothing is handed over.
   */
  default void preview(Consumer<Value> taker) {}

  /** Receives the contents of an archive, in order. */
  interface Recovery {
    /**
     * The snapshot, if there is one: it comes first.
     *
     * @param number the snapshot includes everything up to this record
     * @param parts as they were given to {@link Archive#snapshot}
     */
    void snapshot(long number, Iterator<Value> parts);

    /** The next record. */
    void record(long number, Value record);
  }

  /**
   * Whether the previous run was closed properly, so that none of its records is missing. After a
   * crash the last ones may be.
   */
  boolean isWhole();

  /**
   * Says whether the process may lack records that it had in an earlier run. While it may, closing
   * does not make the archive {@linkplain #isWhole whole}: a restart must not hide a loss. Not set
   * after {@link #recover}. By default the call is ignored.
   */
  default void markIncomplete(boolean incomplete) {}

  /**
   * A line for users for each damage that this or an earlier run has found, as long as the damaged
   * files are kept. {@link #recover} hands over only what comes before the damage. Empty by
   * default. May be called at any time, on any thread.
   */
  default List<String> damage() {
    return List.of();
  }

  /** Stores the next record. Its number follows that of the last record or snapshot. */
  void append(long number, Value record);

  /**
   * The last record up to which everything survives a crash of this process and, if the archive
   * forces its writes to the disk, of its machine. Grows soon after {@link #append}. It falls if
   * the archive finds that a file is lost, until a snapshot has replaced that.
   */
  long kept();

  /**
   * Sets a listener that runs after {@link #kept} has grown. It runs on any thread, and must not
   * block. Only speed may depend on it: by default it never runs, so callers also poll.
   */
  default void onKept(Runnable listener) {}

  /**
   * Runs long work on a state, such as hashing it, on another thread. Jobs run one at a time, in
   * the order of these calls, and must not throw. They may call {@link #stage} and {@link
   * #identify}. By default a job runs at once, on the calling thread.
   */
  default void offload(Runnable job) {
    job.run();
  }

  /** Whether a new snapshot is due, for example because the records take too much space. */
  boolean wantsSnapshot();

  /**
   * Says whether the archive may leave records unforced for a few seconds, and ask for a snapshot
   * in their place. At first it may not. By default the call is ignored.
   */
  default void allowDeferral(boolean allowed) {}

  /** Whether a snapshot is due if a Byzantine log has a newer stable state; by default not. */
  default boolean wantsCheckpoint() {
    return false;
  }

  /**
   * Replaces all records up to a number by a snapshot.
   *
   * @param number the last record's, or a higher one if the process has received a newer state as a
   *     whole
   * @param parts the parts for {@link Recovery#snapshot}. Another thread iterates over them while
   *     the state keeps changing, so they must be of the state at the time of this call. If they
   *     throw a {@link java.util.concurrent.CancellationException}, the records stay, and that is
   *     no {@link #trouble} unless some are missing
   */
  void snapshot(long number, Iterator<Value> parts);

  /**
   * Makes {@link #close} write the last {@link #snapshot}, even if it only repeats stored records.
   * By default the call is ignored.
   */
  default void finishSnapshot() {}

  /**
   * Keeps the present contents for an operator when the next snapshot replaces them. No run reads
   * them again. An archive may limit how many such copies it has. By default nothing is kept.
   *
   * @return where the contents will be, as text for users; empty if they are not kept
   */
  default String keepReplaced() {
    return "";
  }

  /**
   * Room for the parts of a snapshot that arrives from another process, until all are there. They
   * are not part of this archive's contents: {@link #recover} never finds them.
   */
  Staging stage();

  /**
   * Announces a {@link #snapshot} with this number and first part, and supplies rooms for its other
   * parts, on any thread. If the last room has them all when the second part is taken, the archive
   * may use its file as the snapshot. Read the room only for that snapshot. Only speed depends on
   * this call; by default the rooms are those of {@link #stage}.
   */
  default Supplier<Staging> stageSnapshot(long number, Value first) {
    return this::stage;
  }

  /** Parts that are kept for a while, in the order of their arrival. */
  interface Staging extends AutoCloseable {
    /** Keeps the parts in memory. Each is freed as soon as it was taken. */
    static Staging inMemory() {
      return new StagedInMemory();
    }

    /** Adds a part. Does not fail: a part that cannot be stored is kept in memory. */
    void add(Value part);

    /** The bytes of the parts that are kept in memory because they could not be stored. */
    default long spilledBytes() {
      return 0;
    }

    /** Whether {@link #add} may soon wait for the disk. An event loop should then fetch no more. */
    default boolean isBacklogged() {
      return false;
    }

    /** Returns all parts, to be iterated over once; nothing may be added afterwards. */
    Iterator<Value> parts();

    /**
     * Returns one part, by its number from 0, and keeps it. Further parts may be added afterwards.
     * Once all parts are added, several threads may call this. It must not be mixed with {@link
     * #parts}.
     *
     * @throws java.io.UncheckedIOException if the part cannot be read
     * @throws UnsupportedOperationException by default
     */
    default Value part(int number) {
      throw new UnsupportedOperationException("this archive cannot read single parts of a state");
    }

    /**
     * Keeps the parts readable until {@link #close}, even if a log that shares this room no longer
     * needs them.
     */
    default void hold() {}

    /** Frees the room. Parts that were not yet taken are lost. */
    @Override
    void close();
  }

  /**
   * Whether many records wait on the heap for a disk that works; by default not. The process should
   * then fetch no more.
   */
  default boolean isBacklogged() {
    return false;
  }

  /** Asks for {@link #kept} to grow as soon as possible, because a caller waits for it. */
  void hurry();

  /**
   * Limits how many records the archive may gather before it writes them. An archive that gathers
   * records needs fewer writes, but {@link #kept} lags further behind. Only speed depends on this
   * limit. By default the call is ignored.
   */
  default void gatherAtMost(int records) {}

  /**
   * Records which log the contents belong to. By default the call is ignored.
   *
   * @return why that failed, for example because the archive names another log; else empty
   */
  default String identify(String log) {
    return "";
  }

  /**
   * Keeps the contents, but lets no later run use them until an operator allows it. By default the
   * call is ignored.
   *
   * @param why a sentence without its full stop, for the refusal of that run
   * @return why that could not be recorded; else empty
   */
  default String bar(String why) {
    return "";
  }

  /**
   * Records for later runs that the contents differ from those of another process, and that it is
   * open which are right. By default the call is ignored.
   *
   * @param note the result of {@link #tie} from now on; empty if the tie has ended
   * @return why that could not be recorded; else empty
   */
  default String noteTie(String note) {
    return "";
  }

  /** The last {@link #noteTie} of any run, or why it is unreadable; empty if there is none. */
  default String tie() {
    return "";
  }

  /**
   * Records for later runs that the state was fetched from another process. A {@linkplain #offload
   * job} may call it. By default the call is ignored.
   *
   * @param note the result of {@link #source} from now on; empty if the state is confirmed
   * @return why that could not be recorded; else empty
   */
  default String noteSource(String note) {
    return "";
  }

  /** The last {@link #noteSource} of any run, or why it is unreadable; empty if there is none. */
  default String source() {
    return "";
  }

  /**
   * Saves the state of a process that differs from others beside the contents, so that an operator
   * can choose it. Another thread takes the parts, and {@link #close} waits for it. By default
   * nothing is saved.
   *
   * <p>Call it before {@link #bar}: an operator's decision lifts only the bar of a run that has
   * called this method. An unresolved state of the same or a later entry stays in place of this
   * one.
   *
   * @return the operator's next steps, as text for users; empty if nothing is saved
   */
  default String keepDiverged(long index, Iterator<Value> parts) {
    return "";
  }

  /** As {@link #keepDiverged}, for the result of a failed replay. Any later call replaces it. */
  default String keepReplayed(long index, Iterator<Value> parts) {
    return keepDiverged(index, parts);
  }

  /**
   * Takes back this run's {@link #keepDiverged} and {@link #bar}, because the process was right.
   *
   * @return the reason for a failure, as text for users; otherwise empty
   */
  default String liftBar() {
    return "";
  }

  /** An operator's decision about a state that differed. */
  sealed interface Resolution {
    /** The process must fetch the state of the others, and must not compute it from its records. */
    record Follow() implements Resolution {}

    /** The process continues from what this or another process gave to {@link #keepDiverged}. */
    record Take(long index, Iterable<Value> parts) implements Resolution {}
  }

  /**
   * The decision that this run must carry out; empty if there is none, and by default. Every run
   * gets it until one calls {@link #resolved}. The former contents are still in the archive, and a
   * copy of them is kept. May be called before {@link #recover}.
   */
  default Optional<Resolution> resolution() {
    return Optional.empty();
  }

  /** Ends the {@link #resolution} as soon as the last {@link #snapshot} is on the disk. */
  default void resolved() {}

  /**
   * The reason why nothing can be written now, or why a restart would lack something, as text for
   * users; empty if there is none.
   */
  String trouble();

  /**
   * Checks the stored files now, and returns whether only a {@link #snapshot} can replace a lost
   * one; by default not. It may wait for the disk, so call it only before the process stops.
   */
  default boolean findsLoss() {
    return false;
  }

  /**
   * Says that the disk may soon be too full, as text for users; otherwise empty, and by default.
   * May be called on any thread.
   */
  default String shortage() {
    return "";
  }

  /**
   * Names a disk of this process that does not answer, or a lost file of its memory, as text for
   * users; empty if there is none, and by default. May be called on any thread.
   */
  default String hang() {
    return "";
  }

  /**
   * Sets a listener that runs about ten times a second while a write is slow, and once when a hang
   * has ended. It also runs if an idle process should ask for {@link #trouble} and {@link
   * #wantsSnapshot}. Its argument names the archive's disk while that hangs, and is empty
   * otherwise. It runs on one other thread, and must not block. By default it never runs.
   */
  default void onSlow(Consumer<String> listener) {}

  /**
   * Waits until everything is written and all jobs have ended, and closes the archive with its
   * {@linkplain #stage staged parts}. If writing fails, {@link #trouble} says so. A snapshot that
   * only repeats stored records may be left out. Thread-safe, but not for a job.
   */
  @Override
  void close();
}
