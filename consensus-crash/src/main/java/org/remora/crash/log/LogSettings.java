package org.remora.crash.log;

import java.util.Objects;
import java.util.function.Consumer;
import org.remora.crash.log.format.Command;

/**
 * The settings of a log. All its replicas must have the same settings, except for the timing and
 * {@code keptBy}.
 *
 * @param number the number of the log, from 1. No other log or consensus instance that uses the
 *     same processes and memories may have this number. The ids of the log's memory region and
 *     message channel are derived from this number
 * @param ring R: the minimum number of recent entries that the ring buffer of a memory holds. A
 *     replica that lags by more entries may need a snapshot
 * @param window W: the maximum number of entries that the leader has proposed but not yet decided;
 *     must not exceed R
 * @param partialEntries limits when the leader may propose a partly filled entry. An entry holds a
 *     batch of commands. While at least this many entries are undecided, the leader proposes only
 *     full entries. Commands then wait until they fill an entry, or until fewer entries are
 *     undecided. While memories are slow because they force their writes, 2 counts as 1, and the
 *     leader waits briefly for the clients that it has just answered. A larger value turns that off
 * @param entryBytes the largest size of an entry, with its commands and their headers; a command
 *     has at most {@link #commandBytes}
 * @param queueCommands how many commands may wait at the leader for room in the window; if the
 *     queue is full, the sender tries again later
 * @param sessionCommands how many commands of one session may be unanswered at once
 * @param sessions how many client sessions are kept; opening a session beyond this limit ends the
 *     least recently used session
 * @param tailBytes about how many bytes of decided entries each replica keeps for others that are
 *     behind; while another replica fetches a snapshot, this limit grows by the snapshot's size. A
 *     {@link CheckedMachine} with a store also keeps up to a ring of entries whose results no other
 *     replica has reported
 * @param chunkBytes the most bytes in one message of a state transfer; up to four messages of a
 *     snapshot are in flight at once
 * @param snapshotBytesMax the largest snapshot that a replica accepts
 * @param timing the intervals and timeouts
 * @param processes how many processes, counted from process 1, get space in the log's memory region
 *     from the start; 0 means all processes. Any other process gets space when it becomes a replica
 *     ({@link Replica#change}). Adding a replica does not change this setting
 * @param keptBy whose stores must have an entry before the memories overwrite it. The leader's
 *     value counts, so a rolling restart can change it
 */
public record LogSettings(
    int number,
    int ring,
    int window,
    int partialEntries,
    int entryBytes,
    int queueCommands,
    int sessionCommands,
    int sessions,
    int tailBytes,
    int chunkBytes,
    long snapshotBytesMax,
    Timing timing,
    int processes,
    KeptBy keptBy) {

  /**
   * The stores that must have an entry before the leader overwrites it in the memories' rings. A
   * replica without a store counts once it has applied the entry.
   */
  public enum KeptBy {
    /**
     * The leader's store, and with it those of a majority of the replicas. No answered command is
     * lost with a minority of the replicas. Commands wait while no majority keeps up.
     */
    MAJORITY,
    /**
     * The leader's store alone. One replica is enough to go on. While the others are down or more
     * than a ring behind, the loss of its store loses answered commands.
     */
    LEADER
  }

  /**
   * Checks the numbers.
   *
   * @throws IllegalArgumentException if one is out of its range
   */
  public LogSettings {
    Objects.requireNonNull(timing);
    Objects.requireNonNull(keptBy);
    if (number < 1) {
      throw new IllegalArgumentException("logs are numbered from 1, not " + number);
    }
    if (window < 1 || ring < window || ring > 1 << 24) {
      throw new IllegalArgumentException(
          "expected 1 <= window <= ring <= 2^24, but window is " + window + " and ring is " + ring);
    }
    if (partialEntries < 1) {
      throw new IllegalArgumentException("partialEntries must be at least 1");
    }
    if (entryBytes <= Command.HEADER_BYTES || entryBytes > 1 << 28) {
      throw new IllegalArgumentException(
          "an entry must have from "
              + (Command.HEADER_BYTES + 1)
              + " to 2^28 bytes, not "
              + entryBytes);
    }
    if (queueCommands < 1 || sessionCommands < 1 || sessions < 1 || sessionCommands > 1 << 20) {
      throw new IllegalArgumentException(
          "queueCommands and sessions must be at least 1, and sessionCommands from 1 to 2^20");
    }
    if (tailBytes < 0 || chunkBytes < 1 || snapshotBytesMax < 1) {
      throw new IllegalArgumentException(
          "chunkBytes and snapshotBytesMax must be positive, and tailBytes must not be negative");
    }
    if (processes < 0) {
      throw new IllegalArgumentException("the number of processes must not be negative");
    }
  }

  /**
   * Log {@code number} with a ring of 1,024 entries of up to 64 KiB, a window of 64, snapshots of
   * any size, and the default timing. Replicas with stores should also state {@link #withKeptBy}.
   */
  public static LogSettings of(int number) {
    return new LogSettings(
        number,
        1024,
        64,
        2,
        64 * 1024,
        64 * 1024,
        1024,
        4096,
        16 << 20,
        256 * 1024,
        Long.MAX_VALUE,
        Timing.DEFAULT,
        0,
        KeptBy.MAJORITY);
  }

  /** These settings with another ring and window. */
  public LogSettings withRing(int newRing, int newWindow) {
    return with(copy -> {
      copy.ring = newRing;
      copy.window = newWindow;
    });
  }

  /**
   * These settings with another bound on entries that are not full: a higher one answers many
   * callers sooner, a lower one puts more into each write.
   */
  public LogSettings withPartialEntries(int newPartialEntries) {
    return with(copy -> copy.partialEntries = newPartialEntries);
  }

  /** These settings with entries of up to so many bytes. */
  public LogSettings withEntryBytes(int bytes) {
    return with(copy -> copy.entryBytes = bytes);
  }

  /**
   * These settings with other bounds on the commands that wait at the leader, the unanswered
   * commands of a session, and the number of sessions.
   */
  public LogSettings withQueues(int atLeader, int inSession, int newSessions) {
    return with(copy -> {
      copy.queueCommands = atLeader;
      copy.sessionCommands = inSession;
      copy.sessions = newSessions;
    });
  }

  /** These settings with other bounds on state transfer. */
  public LogSettings withTransfer(int newTailBytes, int newChunkBytes) {
    return with(copy -> {
      copy.tailBytes = newTailBytes;
      copy.chunkBytes = newChunkBytes;
    });
  }

  /**
   * These settings with another bound on the size of snapshots that travel between replicas. A
   * replica whose state does not fit into its memory should rather stay behind.
   */
  public LogSettings withSnapshotBytesMax(long bytes) {
    return with(copy -> copy.snapshotBytesMax = bytes);
  }

  /** These settings with another timing. */
  public LogSettings withTiming(Timing newTiming) {
    return with(copy -> copy.timing = newTiming);
  }

  /**
   * These settings for a log that began when the machine had so many processes. The others were
   * added since, and have the highest numbers.
   */
  public LogSettings withProcesses(int newProcesses) {
    return with(copy -> copy.processes = newProcesses);
  }

  /** These settings with another rule for overwriting entries. */
  public LogSettings withKeptBy(KeptBy newKeptBy) {
    return with(copy -> copy.keptBy = newKeptBy);
  }

  private LogSettings with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return copy.toSettings();
  }

  /** A mutable copy of these settings. */
  private final class Copy {
    int ring = ring();
    int window = window();
    int partialEntries = partialEntries();
    int entryBytes = entryBytes();
    int queueCommands = queueCommands();
    int sessionCommands = sessionCommands();
    int sessions = sessions();
    int tailBytes = tailBytes();
    int chunkBytes = chunkBytes();
    long snapshotBytesMax = snapshotBytesMax();
    Timing timing = timing();
    int processes = processes();
    KeptBy keptBy = keptBy();

    LogSettings toSettings() {
      return new LogSettings(
          number,
          ring,
          window,
          partialEntries,
          entryBytes,
          queueCommands,
          sessionCommands,
          sessions,
          tailBytes,
          chunkBytes,
          snapshotBytesMax,
          timing,
          processes,
          keptBy);
    }
  }

  /** The most bytes of one command. */
  public int commandBytes() {
    return entryBytes - Command.HEADER_BYTES;
  }

  /**
   * How long a replica waits, in nanoseconds of its clock. Only speed depends on these, never
   * safety.
   *
   * @param pollNanos how often a follower reads its memory while entries come
   * @param pollNanosMax how often it does when none have come for a while. While the whole group is
   *     {@linkplain org.remora.crash.Omega#isIdle idle}, once a second is enough
   * @param noticeNanos how long the leader waits for a further entry to announce a decision before
   *     it sends a message. A replica that waits for the decision is notified at once
   * @param retryNanos the first bound of the random wait before a leader that met a rival tries
   *     again; doubles with each attempt
   * @param retryNanosMax the longest such wait
   * @param resendNanos how long a command waits for its decision before this replica checks whether
   *     it was lost; doubles up to 16 times that
   * @param silenceNanos how long a memory or a replica may leave a request unanswered before
   *     another one is asked, at first. Most waits then grow with the measured times
   * @param holdBackNanos how long a replica that does not report progress may keep the leader from
   *     reusing the ring, unless {@link KeptBy#MAJORITY} needs its store. Also the shortest time
   *     for which the entries after a snapshot are kept for its receiver
   */
  public record Timing(
      long pollNanos,
      long pollNanosMax,
      long noticeNanos,
      long retryNanos,
      long retryNanosMax,
      long resendNanos,
      long silenceNanos,
      long holdBackNanos) {
    /** For memories with round trips of microseconds. */
    public static final Timing DEFAULT =
        new Timing(
            50_000, 1_000_000, 200_000, 4_000, 1_000_000, 20_000_000, 20_000_000, 100_000_000);

    /**
     * For memories with round trips of tens of microseconds, on machines where a waiting process
     * should sleep.
     */
    public static final Timing NETWORK =
        new Timing(
            1_000_000,
            4_000_000,
            1_000_000,
            100_000,
            4_000_000,
            50_000_000,
            50_000_000,
            200_000_000);

    /**
     * Checks the numbers.
     *
     * @throws IllegalArgumentException unless all are positive and no maximum is below its first
     *     value
     */
    public Timing {
      if (pollNanos < 1
          || pollNanosMax < pollNanos
          || noticeNanos < 1
          || retryNanos < 1
          || retryNanosMax < retryNanos
          || resendNanos < 1
          || silenceNanos < 1
          || holdBackNanos < 1) {
        throw new IllegalArgumentException(
            "invalid timing of the log: all times must be positive, pollNanosMax must "
                + "be at least pollNanos, and retryNanosMax must be at least retryNanos");
      }
    }
  }
}
