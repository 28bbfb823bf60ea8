package org.remora.socket.journal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.JournalNote;
import org.remora.memory.files.LargeFiles;
import org.remora.memory.files.OperatingSystem;
import org.remora.memory.files.Volume;
import org.remora.memory.metrics.DiskMetrics;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;
import org.remora.memory.remote.Authentication;
import org.remora.memory.remote.LogThrottle;
import org.remora.socket.Durability;
import org.remora.socket.MemoryHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes to a memory host's contents, recorded in a file ({@link JournalFile} describes the
 * format). As soon as a record is written, it survives a crash of the host's process. Once the
 * record has been forced to the disk, it also survives a crash of the operating system.
 *
 * <p>When the file has grown large or may be incomplete on the disk, it is replaced by a new file
 * that holds only the current contents. The file may be incomplete after a disk error. If the
 * operating system fails to write a page, it reports the error once and then treats the page as
 * written. Forcing the page again succeeds, but proves nothing. The whole journal is therefore
 * rewritten from the contents in RAM after an error, and also after an unclean stop of the host,
 * which may have hidden an error. A file that has only grown large is replaced in the background,
 * while the memory goes on answering. If each write is forced, a {@link Recycler} mostly avoids
 * that. On a full disk the new file takes the room of a {@link Reserve}. Without one, a start
 * rewrites the file {@linkplain InPlace in place}.
 *
 * <p>The file records the boot id, which changes each time the operating system starts. If the boot
 * id has changed and not all records were forced, the file may lack acknowledged writes. The host
 * then discards the recorded contents and starts empty. That is safer: processes can detect that a
 * memory was emptied, but they could not detect that its contents are outdated.
 */
public final class Journal {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  /** A region was defined. The bytes are its descriptor. */
  public static final int DEFINE = 1;

  /** A register was written. The bytes are its new value. */
  public static final int WRITE = 2;

  /** A region's permission has changed. The bytes encode the new one. */
  public static final int PERMISSION = 3;

  /** A run of a process was admitted. The process's number is in the place of the region. */
  public static final int RUN = 4;

  /** Like {@link #DEFINE}, for a region with a fence. */
  public static final int DEFINE_FENCED = 5;

  /** A process wishes for an epoch. Its number is in the place of the register. */
  public static final int WISH = 6;

  /** A register behind an RDMA card was found torn, and reads as ⊥. */
  public static final int ERASE = 16;

  /** The memory acknowledges writes without the journal from here on. */
  public static final int INCOMPLETE = 17;

  /** The journal has all acknowledged writes again. */
  public static final int COMPLETE = 18;

  private static final long INTERVAL_MILLIS = 10;

  /** Receives the records that recovery finds. */
  public interface Contents {
    /** Called for each complete record, in the order of the file. */
    void recovered(int type, int region, int register, Value value) throws IOException;
  }

  /** Writes all present contents into a file. */
  public interface Snapshot {
    /** Appends the records from which recovery rebuilds the contents. */
    void writeTo(JournalFile copy) throws IOException;

    /** About how many bytes a new file would have; 0 if that is unknown. */
    default long bytes() {
      return 0;
    }

    /** The contents that {@link #writeTo} has just left out, to be copied in steps. */
    default Rest rest() {
      return copy -> false;
    }
  }

  /** Contents that are copied while the memory changes. */
  public interface Rest {
    /** Appends one more register with its present value; false if none is left. */
    boolean writeNext(JournalFile copy) throws IOException;

    /**
     * The bytes that are left; any larger number if they are more than {@code most}, or unknown.
     */
    default long bytes(long most) {
      return Long.MAX_VALUE;
    }
  }

  /** The measurements of this journal. */
  public final DiskMetrics metrics;

  private final JournalLock lock;
  private final Path file;
  private final Volume volume;
  private final Durability.Policy policy;
  private final int number;
  private volatile long incarnation;
  private final Snapshot snapshot;
  private final JournalRules rules;
  private @Nullable JournalFile current;
  private @Nullable Recycler recycler;
  private final Compactor compactor;
  private final JournalWatch watch;
  private final Reserve reserve;
  final Upkeep upkeep;

  /** The highest number that a file of this journal has got. */
  private long fileNumber;

  /** The position up to which the file has been forced. */
  private long forced;

  /** The end of the last record that must be forced before an answer. */
  private long due;

  /** Held while the file is forced to the disk. Taken before this object's own lock. */
  public final Object forcing = new Object();

  /**
   * Held while the memory shows a change that is not in the journal yet. Taken while holding this
   * object's own lock. An answer waits for this lock only, and so not for a compaction.
   */
  public final Object showing = new Object();

  /**
   * Why nothing may be answered until the file has been written anew; null if nothing has failed.
   */
  private volatile @Nullable String failure;

  /**
   * The system's identifier of the last file that {@link #install} has given the journal's name. If
   * that failed afterwards, {@link #current} is still the previous file.
   */
  private @Nullable Object placed;

  private final LogThrottle throttle = new LogThrottle();
  private volatile boolean closed;

  /** Has no file yet. New files get numbers above {@code fileNumber}. */
  Journal(
      JournalLock lock,
      Durability durability,
      int number,
      long incarnation,
      long fileNumber,
      Snapshot snapshot,
      JournalRules rules)
      throws IOException {
    this.rules = rules;
    this.lock = lock;
    file = lock.file;
    volume = Volume.around(file);
    metrics = new DiskMetrics(file, Platform.current()::nanoTime);
    policy = durability.policy();
    this.number = number;
    this.incarnation = incarnation;
    this.fileNumber = fileNumber;
    this.snapshot = snapshot;
    compactor = new Compactor(this, file, number);
    watch = new JournalWatch(file, number);
    reserve = new Reserve(file);
    upkeep = new Upkeep(this, reserve, file, JournalNote.copyOf(durability.file()), number);
  }

  /**
   * Opens a journal, and passes on its contents. It is empty if there was none, or if it may hold a
   * past state.
   *
   * @throws IOException if it is in use, not a journal of this memory, or cannot be read or
   *     created; the message says which, and an existing file stays as it was
   */
  public static Journal open(
      Durability durability, int number, Contents contents, Snapshot snapshot) throws IOException {
    return open(durability, number, contents, snapshot, JournalRules.KEPT);
  }

  /** As above, under given rules. */
  static Journal open(
      Durability durability, int number, Contents contents, Snapshot snapshot, JournalRules rules)
      throws IOException {
    Journal journal = new Opening(durability, number, contents, snapshot, rules).open();
    journal.startWorkers();
    return journal;
  }

  /** Goes on in the file that recovery has read, which is on the disk. */
  void continueIn(JournalFile continued) {
    use(continued);
    forcedUpTo(continued.position());
  }

  /** Whether a new file has got the journal's name, perhaps in an attempt that has then failed. */
  boolean hasPlacedFile() {
    return placed != null;
  }

  /** Whether each record is forced to the disk before an answer reports it. */
  public boolean isEach() {
    return policy == Durability.Policy.EACH;
  }

  private void use(JournalFile next) {
    current = next;
    // On macOS a synchronous write stays in the drive's cache, so a new map could be overtaken.
    recycler = isEach() && !OperatingSystem.isMac() ? new Recycler(next, snapshot, rules) : null;
  }

  private JournalFile current() {
    return Objects.requireNonNull(current);
  }

  /** The incarnation of the contents: the recorded one, or a new one if they were lost. */
  public long incarnation() {
    return incarnation;
  }

  /**
   * Gives the contents a new incarnation, and returns it. Nothing is answered until the file has
   * it, so that no later start can bring back the old one.
   */
  public synchronized long renew() {
    incarnation = Authentication.unique();
    try {
      if (!closed) {
        replace();
      }
    } catch (IOException e) {
      fail("recording a new incarnation failed", e);
    }
    return incarnation;
  }

  /**
   * Reserves room for a record with {@code bytes} bytes of content, so that {@link #put} has it.
   *
   * @throws FullException if there is none
   */
  public synchronized void reserve(int bytes) throws FullException {
    compactor.awaitIfLate();
    String failed = failure;
    if (failed != null || closed) {
      throw new FullException(failed == null ? "the memory's journal is closed" : failed);
    }
    if (current().fits(bytes)) {
      return;
    }
    watch.writes.begin();
    try {
      grow(bytes);
    } finally {
      watch.writes.end();
    }
  }

  private void grow(int bytes) throws FullException {
    compactor.beginIfDue();
    reserve.fit(bytes(), snapshot::bytes);
    try {
      // New room would hide that records are missing.
      if (current().isShortened()) {
        throw new IOException("it was shortened");
      }
      if (recycler != null && !compactor.isRunning() && recycler.step(forced)) {
        metrics.countCompaction();
      }
    } catch (IOException | RuntimeException | Error e) {
      fail("writing to " + file + " failed", e);
      throw new FullException("the memory's journal could not be written");
    }
    boolean forcesRoom;
    try {
      forcesRoom = growOrCompact(bytes);
    } catch (IOException e) {
      if (!current().isOpen()) {
        // The calling thread was interrupted, which closes the channel. Only a new file helps.
        fail(file + " was closed because a thread was interrupted during I/O", e);
      }
      throw new FullException(
          String.valueOf(JournalLock.explained("no room in", file, e).getMessage()));
    }
    try {
      if (forcesRoom) {
        current().force();
      }
    } catch (IOException e) {
      // After an error nobody knows which records are on the disk.
      fail("forcing " + file + " to the disk failed", e);
      throw new FullException("the memory's journal could not be forced to the disk");
    }
  }

  private boolean growOrCompact(int bytes) throws IOException {
    try {
      return current().grow(bytes);
    } catch (JournalFile.NoRoomException full) {
      if (current().fits(bytes)) {
        return false;
      } else if (!current().isOpen() || !makeRoom()) {
        throw full;
      }
      return !current().fits(bytes) && current().grow(bytes);
    }
  }

  /** Frees room on a disk that is short of it; false if that is not possible now. */
  synchronized boolean makeRoom() {
    if (closed || failure != null || !compactor.makeRoom(reserve)) {
      return false;
    }
    upkeep.refill();
    return true;
  }

  /** Puts a record into the room that was reserved for it. */
  public synchronized void put(int type, int region, int register, Value value) {
    watch.writes.begin();
    if (rules.addsToCompaction()) {
      compactor.add(type, region, register, value);
    }
    try {
      current().append(type, region, register, value);
    } catch (IOException | RuntimeException | Error e) {
      // The memory has the write, but the journal does not. No answer may report it until
      // everything has been written anew.
      fail("writing to " + file + " failed", e);
    }
    watch.writes.end();
    due = current().position();
  }

  /**
   * Waits until everything that an answer may report is in the journal, and forces it to the disk
   * if the policy requires that. Called before the answer is sent.
   *
   * @throws IOException if that failed, now or before
   */
  public void settle() throws IOException {
    // An answer must not report anything that is lost when this process ends. Another thread may
    // have changed the memory, and be about to record the change here.
    synchronized (showing) {
      requireIntact();
    }
    if (isEach()) {
      force();
    }
  }

  private void force() throws IOException {
    JournalFile mine;
    long end;
    synchronized (this) {
      mine = current();
      end = due;
      if (forced >= end) {
        return;
      }
    }
    synchronized (forcing) {
      long from;
      synchronized (this) {
        // Another thread may have forced the file for both. A new file was forced as a whole.
        if (current() != mine || forced >= end) {
          requireIntact();
          return;
        }
        from = forced;
        end = mine.position();
      }
      Throwable error = null;
      watch.forces.begin();
      metrics.beforeForce();
      try {
        mine.force(from, end);
      } catch (IOException | RuntimeException | Error e) {
        error = e;
      }
      watch.forces.end();
      metrics.afterForce();
      synchronized (this) {
        if (current() == mine && error != null) {
          fail("forcing " + file + " to the disk failed", error);
        }
        // Of all threads that force a page, only one gets its error. The others succeed, although
        // the page is not on the disk.
        requireIntact();
        if (current() == mine) {
          forcedUpTo(end);
        }
      }
    }
  }

  private void forcedUpTo(long end) {
    forced = end;
    if (isEach()) { // Other journals are not read after a power failure.
      current().forcedUpTo(end);
    }
  }

  private void requireIntact() throws IOException {
    String failed = failure;
    if (failed != null) {
      throw new IOException(failed);
    }
  }

  private void fail(String why, @Nullable Throwable cause) {
    if (failure == null) {
      failure = why;
      LOG.error(
          "memory {} does not answer requests until its journal has been rewritten: {}{}",
          number,
          why,
          cause == null ? "" : " (" + cause + ")");
    }
  }

  boolean isClosed() {
    return closed;
  }

  /** The facts that no crash can undo; null if the file has failed, or has no number. */
  synchronized @Nullable JournalNote note() {
    JournalFile mine = current();
    // Records that are not forced count too, because a power failure discards their whole file.
    return failure != null || mine.fileNumber == 0
        ? null
        : new JournalNote(
            mine.incarnation,
            mine.fileNumber,
            isEach() ? forced : mine.position(),
            mine.forcedLength());
  }

  /** Names the disk while it does not answer; otherwise empty. Never waits. */
  public String hang() {
    return watch.disk.hang();
  }

  /** Whether nothing may be answered until the file has been written anew. */
  public boolean hasFailed() {
    return failure != null;
  }

  /**
   * Checks the file. Called regularly. If the file has failed, or somebody has removed it, all
   * contents of the memory are written anew as soon as possible.
   */
  public void inspect() {
    synchronized (this) {
      if (closed) {
        return;
      }
      watch.writes.begin();
      try {
        checkFile();
        if (failure != null) {
          replace();
          LOG.info(
              "memory {} has recovered from a journal failure and answers again: {} was rewritten",
              number,
              file);
        }
        markIdle();
      } catch (IOException | RuntimeException e) {
        fail(String.valueOf(e.getMessage()), null);
        if (throttle.isDue("")) {
          LOG.error("memory {} answers nothing: {}", number, e.getMessage());
        }
      }
      watch.writes.end();
    }
  }

  /** Fails the journal if a restart would not find its records. */
  private void checkFile() throws IOException {
    if (failure == null && !isInPlace()) {
      fail(file + " is gone", null);
    } else if (failure == null && current().isShortened()) {
      fail(file + " was shortened", null);
    }
  }

  /** An idle memory has no next record to carry its force mark. */
  private void markIdle() throws IOException {
    try {
      current().appendForceMark();
    } catch (IOException e) {
      throw JournalLock.explained("cannot write", file, e);
    }
  }

  /**
   * Whether the journal's name leads to its file; false if there is no file of that name.
   *
   * @throws IOException if the name leads to another file, which this host must not replace
   */
  private boolean isInPlace() throws IOException {
    Object there = keyOf(file);
    JournalFile mine = current;
    if (there != null && mine != null && !there.equals(mine.key) && !there.equals(placed)) {
      throw new IOException("another file has taken the place of the journal " + file);
    }
    return there != null;
  }

  /** Forces everything, and marks the file as complete. */
  public void close() {
    closed = true;
    watch.disk.close();
    synchronized (forcing) {
      synchronized (this) {
        compactor.abandon();
        try {
          checkFile();

          if (failure != null) {
            replace();
          }
          current().force();
          forced = current().position();
          JournalNote last = note();
          if (last != null) {
            upkeep.writeLast(last);
          }
          current().end(isEach());
        } catch (IOException | RuntimeException e) {
          LOG.error("{}: closing failed; the next start will treat this as a crash", file, e);
        }
        upkeep.close();
        try {
          current().close();
          lock.release();
        } catch (IOException e) {
          LOG.debug("closing {} failed", file, e); // the descriptors are closed all the same
        }
      }
    }
  }

  private void startWorkers() {
    try {
      if (policy == Durability.Policy.INTERVAL) {
        Platform.current().start("remora-memory-" + number + "-force", this::forceInIntervals);
      }
      watch.disk.start();
      upkeep.start();
    } catch (RuntimeException | Error e) { // such as a limit on the number of threads
      close();
      throw e;
    }
  }

  private long forceInIntervals() {
    try {
      if (failure == null && !closed) {
        force();
      }
    } catch (IOException e) {
      LOG.debug("{}", file, e); // reported already, and repaired by inspect()
    } catch (RuntimeException | Error e) {
      synchronized (this) {
        fail("forcing " + file + " to the disk failed", e);
      }
    }
    return closed ? Worker.END : TimeUnit.MILLISECONDS.toNanos(INTERVAL_MILLIS);
  }

  /** Writes all present contents into a new file at once. That repairs every failure. */
  public synchronized void replace() throws IOException {
    compactor.abandon();
    isInPlace();
    try {
      install(beginReplacement()).release();
    } catch (IOException e) {
      if (!reserve.exists()) {
        throw e;
      }
      // Java does not tell a full disk from other errors.
      install(beginReplacement(reserve)).release();
    }
  }

  synchronized Replacement beginReplacement() throws IOException {
    return beginReplacement(null);
  }

  private Replacement beginReplacement(@Nullable Reserve room) throws IOException {
    // Safety: no directory is made here. If it was only moved, its journal must stay complete.
    volume.checkMounted();
    if (recycler != null) {
      recycler.abandon(); // The snapshot serves one copy at a time.
    }
    return Replacement.begin(file, number, incarnation, ++fileNumber, isEach(), snapshot, room);
  }

  /** About the size of a file with only the present contents. */
  synchronized long contentBytes() {
    return snapshot.bytes();
  }

  /** About the size of the file. */
  synchronized long bytes() {
    return current().bytes();
  }

  /**
   * Completes a new file, which then replaces the old one in one step, on the disk too. After a
   * failure the new file is closed.
   */
  synchronized Replacement.Former install(Replacement next) throws IOException {
    boolean moved = false;
    // The directory is opened before the file is moved, because a failure can still be undone then.
    try (DirectorySync directory = Replacement.openDirectory(file, isEach())) {
      for (boolean more = true; more; ) {
        watch.writes.begin();
        more = next.copySome();
      }
      next.file.growIfPossible();
      next.file.cutOffUnfilled();
      if (isEach()) {
        // This mark may precede the force, because the file gets the journal's name only after it.
        next.file.forcedUpTo(next.file.position());
        next.file.appendForceMark();
      }
      next.file.forceNew();
      var former = new Replacement.Former(current, isInPlace() && LargeFiles.hasOneName(file));
      Files.move(
          next.path, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      moved = true;
      placed = next.file.key;
      if (directory != null) {
        // The new file survives a power failure only when its directory has been forced.
        directory.force();
      }
      use(next.file);
      forced = next.file.position();
      due = forced;
      compactor.replaced();
      reserve.replaced();
      failure = null;
      upkeep.replaced();
      return former;
    } catch (IOException | RuntimeException | Error e) {
      if (moved) {
        // The old file has no name any more, so nobody would ever find what is put there now.
        fail("replacing " + file + " failed", e);
      }
      next.abandon();
      throw JournalLock.explained("cannot write", file, e);
    } finally {
      watch.writes.end();
    }
  }

  /** The system's own identifier of the file with that name; null if there is none. */
  static @Nullable Object keyOf(Path file) throws IOException {
    try {
      Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
      return key == null ? file : key;
    } catch (NoSuchFileException none) {
      return null;
    }
  }
}
