package org.remora.memory.disk;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.BootId;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.FileStamp;
import org.remora.memory.files.IoErrors;
import org.remora.memory.metrics.DiskMetrics;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * Writes the records of a {@link FileArchive} to disk, in order, on a thread of its own.
 *
 * <p>While records arrive, the thread polls for them every few milliseconds. The event loop
 * therefore need not wake the thread for each record that it submits. A wake-up would cost more
 * than all the other work for the record.
 */
final class RecordWriter {
  /** The thread offers its processor to other threads after each write of about this size. */
  private static final int PIECE_BYTES = 32 << 10;

  /** The thread stops yielding after this time, because each yield is slow on a busy machine. */
  private static final long YIELDING_NANOS = 10_000_000;

  private static final int BUFFER_BYTES = 256 << 10;

  /** How far a file is filled with zeros ahead of its records, if callers wait for each write. */
  private static final int AHEAD_BYTES = 1 << 20;

  /**
   * From this size on, the queue slows down those who can wait. Its limit is at least twice that.
   */
  private static final long BACKLOG_BYTES = 8L << 20;

  private static final long QUEUE_BYTES_MAX = 256L << 20;

  /** The queue's part of the heap. The records that are being written can take as much again. */
  private static final int HEAP_DIVISOR = 8;

  private static final long LOOK_MILLIS = 10;

  /**
   * How long records are gathered if they must be forced to the disk. Forcing delays all other
   * users of the disk, such as a memory host that forces each append.
   */
  private static final long FORCED_GATHER_MILLIS = 100;

  private static final int EMPTY_LOOKS_MAX = 10;
  private static final long RETRY_MILLIS = 500;

  /** How many failed writes are retried while the archive closes. */
  private static final int TRIES_AT_END = 4;

  private final Path directory;
  private final boolean forces;
  private final long gatherMillis;
  private final SpareFiles spares;
  private final DiskWatch.Lane disk;
  private final Value bootId;

  /** The last record of earlier runs. The start has forced it. */
  private final long recovered;

  private final Platform platform = Platform.current();
  private final Worker worker;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);

  /** A second view of the buffer, for the checksum. */
  private final ByteBuffer view = buffer.duplicate();

  private final CRC32C crc = new CRC32C();

  /** A record, or the beginning of a new file if {@code record} is null. */
  private record Item(long number, @Nullable Value record) {}

  // Guarded by this object's lock.
  private List<Item> queue = new ArrayList<>();
  private long queueBytes;
  private long queueBytesMax = queueBytesFor(Runtime.getRuntime().maxMemory());
  private int gatherMax = Integer.MAX_VALUE;
  private boolean asleep;
  private boolean hurried;
  private boolean closing;

  /**
   * Whether records are missing: only a snapshot can complete the archive then. Read without the
   * lock, too: the event loop asks at each record.
   */
  private volatile boolean gap;

  private boolean dropped;
  private boolean forgets;

  /** The first record after the gap. */
  private long resumesAt;

  /** The last record that was written. */
  private long written;

  /** A complete snapshot has everything up to this record. Older files are deleted. */
  private long covered;

  /** The highest value that {@link #kept} has had. */
  private long keptMax;

  /** The record that the next call of {@link #add} brings. */
  private long expected;

  private final NeededFiles needed;

  /** Names a needed file that was lost, until a snapshot has replaced it; otherwise empty. */
  private volatile String loss = "";

  /** The last record that was submitted. */
  private long added;

  private final ForceDeferral deferral = new ForceDeferral();

  final DiskMetrics metrics;

  private volatile long kept;
  private volatile boolean incomplete;
  private volatile String trouble = "";
  private volatile Runnable keptListener = () -> {};
  private volatile boolean fillsAhead;

  // Used by the thread only.
  /** The items that were taken from the queue. Some stay here while their write fails. */
  private final List<Item> taken = new ArrayList<>();

  private int done;
  private int emptyLooks;
  private int triesAtEnd;
  private boolean pauses;
  private long pausedAt;
  private @Nullable FileChannel channel;

  /** Whether the taken records stay unforced. */
  private boolean defers;

  /** The last record that is written but not kept yet; 0 for none. */
  private long unforced;

  /** The file before the open one, while it has unforced records, and the last of them. */
  private record Previous(FileChannel channel, @Nullable Path file, long first, long last) {}

  private @Nullable Previous previous;

  /** The file of the {@link ForcedNote}, once this run has forced it. */
  private @Nullable FileChannel forcedNote;

  /** That file, while it is open. Any thread may read this. */
  private volatile @Nullable FileStamp forcedStamp;

  /** The open file, or the last one. */
  private @Nullable Path file;

  /** The mask of the checksums in the open file. */
  private int mask = platform.random().nextInt();

  /** The first record of the open file. */
  private long begunAt;

  private long end;

  /** The end of what was written to the open file, also by writes that have failed since. */
  private long reached;

  /** The size of the open file, as far as {@link #fillAhead} knows. */
  private long filled;

  /** The size that the open file must have, with its zeros or the rest of a spare file. */
  private long size;

  RecordWriter(
      Path directory,
      boolean forces,
      long last,
      NeededFiles needed,
      SpareFiles spares,
      DiskWatch.Lane disk) {
    this(
        directory, forces, last, needed, spares, disk, forces ? FORCED_GATHER_MILLIS : LOOK_MILLIS);
  }

  RecordWriter(
      Path directory,
      boolean forces,
      long last,
      NeededFiles needed,
      SpareFiles spares,
      DiskWatch.Lane disk,
      long gatherMillis) {
    this.directory = directory;
    metrics = new DiskMetrics(directory, Platform.current()::nanoTime);
    this.forces = forces;
    this.gatherMillis = gatherMillis;
    this.needed = needed;
    this.spares = spares;
    this.disk = disk;
    bootId = BootId.current(directory);
    recovered = last;
    written = last;
    kept = last;
    keptMax = last;
    expected = last + 1;
    queue.add(new Item(last + 1, null));
    worker = platform.start("remora-archive-records", this::step);
  }

  long kept() {
    return kept;
  }

  void onKept(Runnable listener) {
    keptListener = listener;
    fillsAhead = forces;
  }

  String trouble() {
    return trouble;
  }

  String loss() {
    return loss;
  }

  /** While set, closing writes no note that nothing is missing. */
  void markIncomplete(boolean value) {
    incomplete = value;
  }

  /** Whether only a snapshot can complete the archive. */
  boolean hasGap() {
    return gap;
  }

  synchronized void add(long number, Value record) {
    expected = number + 1;
    if (dropped) {
      return;
    }
    queue.add(new Item(number, record));
    queueBytes += record.length() + ArchiveFiles.RECORD_HEADER_BYTES;
    added = number;
    deferral.added(record.length());
    // A single large record is no sign of a slow disk.
    if (queueBytes - record.length() > queueBytesMax) {
      drop();
    }
    if (asleep || queue.size() == gatherMax) {
      worker.wake();
    }
  }

  synchronized boolean isBacklogged() {
    return queueBytes > BACKLOG_BYTES;
  }

  synchronized void setHeapBytes(long bytes) {
    queueBytesMax = queueBytesFor(bytes);
  }

  private static long queueBytesFor(long heapBytes) {
    return Math.max(2 * BACKLOG_BYTES, Math.min(QUEUE_BYTES_MAX, heapBytes / HEAP_DIVISOR));
  }

  /** Limits how many records wait for others before they are written. */
  synchronized void gatherAtMost(int records) {
    gatherMax = Math.max(1, records);
    worker.wake();
  }

  /** Allows {@link ForceDeferral}, for snapshots that replace at least so many bytes. */
  synchronized void deferForces(long bytesMin) {
    deferral.bytesMin = forces ? bytesMin : 0;
  }

  synchronized void allowDeferral(boolean allowed) {
    deferral.isAllowed = allowed;
  }

  synchronized void setSnapshotBytes(long bytes) {
    deferral.snapshotBytes = bytes;
    metrics.setSnapshotBytes(bytes);
  }

  /** Whether a snapshot now would save forcing many records. */
  synchronized boolean wantsSnapshot() {
    return deferral.isActive() && deferral.isSnapshotDue(gatherMax, platform.nanoTime());
  }

  /** Drops all records until the next snapshot. */
  private synchronized void drop() {
    dropped = true;
    gap = true;
    queue.clear();
    queueBytes = 0;
  }

  /** Checks that nobody else has deleted or cut a file that the next run needs. For any thread. */
  void checkFiles() throws IOException {
    List<NeededFiles.Needed> files;
    synchronized (this) {
      files = needed.all();
    }
    for (NeededFiles.Needed each : files) {
      String why = each.stamp().loss();
      if (!why.isEmpty()) {
        found(each, why);
      }
    }
    FileStamp note = forcedStamp;
    if (note != null && !note.loss().isEmpty()) {
      beginAnew();
    }
  }

  private synchronized void found(NeededFiles.Needed lost, String why) {
    if (!needed.isCurrent(lost)) {
      return; // This archive has changed the file meanwhile.
    }
    if (lost.first() < expected) {
      lose(lost.first(), why);
    } else { // It has no record yet.
      needed.remove(lost.first());
      beginAnew();
    }
  }

  /** Begins a new file with the next record, and writes the {@link ForcedNote} if it is lost. */
  private synchronized void beginAnew() {
    Item start = new Item(expected, null);
    if (!dropped && (queue.isEmpty() || !queue.get(queue.size() - 1).equals(start))) {
      queue.add(start);
      worker.wake();
    }
  }

  /**
   * Gives up a file. The records after it do not count until a snapshot has replaced it.
   *
   * @param first its key in {@link NeededFiles}
   */
  private synchronized void lose(long first, String why) {
    needed.remove(first);
    gap = true;
    // Each snapshot begins a new file, so one that includes the first record includes them all.
    resumesAt = Math.max(resumesAt, first + 1);
    // Safety: the log gives up its other copies of the records that count as kept.
    kept = Math.min(kept, Math.max(0, first - 1));
    if (loss.isEmpty()) {
      loss = why + ". A new snapshot must replace it before this replica stops";
      System.getLogger(FileArchive.class.getName()).log(System.Logger.Level.WARNING, loss);
    }
  }

  /** Drops all records from now on. */
  synchronized void forget() {
    drop();
    forgets = true;
  }

  /**
   * Begins a new file for the records from a number on, because a snapshot holds all before it.
   *
   * @param leavesGap whether records before it are missing, so that those after it cannot be used
   *     until the snapshot is complete
   */
  synchronized void roll(long first, boolean leavesGap) {
    gap |= leavesGap;
    if (gap) {
      resumesAt = first;
    }
    dropped = forgets;
    expected = first;
    deferral.snapshotBegins(platform.nanoTime());
    queue.add(new Item(first, null));
    worker.wake();
  }

  /** Called before a snapshot gets its name. The present snapshot may have the same one. */
  synchronized void replacesSnapshot(long number) {
    needed.removeSnapshot(number);
  }

  /** Called when a snapshot of everything up to {@code number} is complete. */
  void coveredUpTo(long number, FileStamp snapshot) {
    synchronized (this) {
      covered = number;
      needed.snapshot(number, snapshot);
      deferral.snapshotEnded();
      if (!dropped && number + 1 >= resumesAt) {
        gap = false;
        loss = "";
      }
      keep(gap ? number : Math.max(number, written));
    }
    // Outside the lock: the listener may run the event loop, which may wait for the StoreGuard.
    keptListener.run();
  }

  private synchronized void keep(long number) {
    kept = Math.max(kept, number); // A later snapshot may have been complete first.
    keptMax = Math.max(keptMax, kept);
  }

  synchronized void hurry() {
    // An earlier call may have found no record, and the thread then went back to waiting.
    if (!hurried || !queue.isEmpty()) {
      hurried = true;
      worker.wake();
    }
  }

  private long step() {
    long nanos = take();
    if (nanos == Worker.END) {
      closeFiles();
      note();
      disk.end();
    }
    if (nanos != 0) {
      return nanos;
    }
    try {
      boolean hasWork = !taken.isEmpty() || unforced != 0;
      while (done < taken.size()) {
        disk.begin();
        done = write(taken, done);
        trouble = "";
      }
      keepUnlessDeferred();
      if (forcedNote != null && hasWork && !defers) {
        ForcedNote.write(forcedNote, bootId, forced());
        trouble = "";
      }
      taken.clear();
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      String why = e instanceof IOException failure ? IoErrors.reason(failure) : e.toString();
      trouble = "writing to " + directory + " failed: " + why;
      spares.refuse();
      if (!retries()) {
        closeFiles();
        return Worker.END;
      }
    } finally {
      disk.end();
    }
    return 0;
  }

  private synchronized boolean retries() {
    hurried = false;
    return !closing || ++triesAtEnd <= TRIES_AT_END;
  }

  /** Takes the items to write now, and returns 0; otherwise the result of this step. */
  private synchronized long take() {
    boolean hasFailed = !taken.isEmpty();
    if (!hasFailed && queue.isEmpty() && !deferral.isActive()) {
      asleep = ++emptyLooks > EMPTY_LOOKS_MAX;
      return closing ? Worker.END : asleep ? Worker.IDLE : MILLISECONDS.toNanos(LOOK_MILLIS);
    }
    asleep = false;
    emptyLooks = 0;
    long now = platform.nanoTime();
    pausedAt = pauses ? pausedAt : now;
    // Records that arrive soon after each other share a write, unless a caller waits for them.
    long millis = hasFailed ? RETRY_MILLIS : queue.size() < gatherMax ? gatherMillis : 0;
    long left = MILLISECONDS.toNanos(millis) - (now - pausedAt);
    pauses = left > 0 && !hurried && !closing;
    if (pauses) {
      return left;
    }
    if (hasFailed || hurried || closing || gap) {
      deferral.end();
      defers = false;
    } else {
      defers = deferral.defers(queueBytes, queue.size(), added - kept, gatherMax, now);
    }
    if (!hasFailed) {
      hurried = false;
      done = 0;
      taken.addAll(queue);
      queue = new ArrayList<>();
      queueBytes = 0;
    } else if (dropped) {
      taken.clear(); // The next snapshot has these records.
    }
    // On a full disk, these records would take the room that their snapshot has made.
    while (hasFailed && done < taken.size() && isCovered(taken.get(done).number)) {
      done++;
    }
    return 0;
  }

  /**
   * Writes items from {@code first} on, up to the end or the next file.
   *
   * @return how many items are done
   */
  private int write(List<Item> items, int first) throws IOException {
    Item item = items.get(first);
    if (item.record == null) {
      begin(item.number);
      return first + 1;
    }
    FileChannel to = channel;
    if (to == null) {
      begin(item.number);
      return first;
    }
    buffer.clear();
    long from = end;
    long at = end;
    int next = first;
    long begin = System.nanoTime();
    for (; next < items.size(); next++) {
      Item each = items.get(next);
      Value record = each.record;
      if (record == null) {
        break;
      }
      if (buffer.position() >= PIECE_BYTES
          || buffer.remaining() < ArchiveFiles.RECORD_HEADER_BYTES + record.length()) {
        at = flush(to, at);
        giveWay(begin);
      }
      if (ArchiveFiles.RECORD_HEADER_BYTES + record.length() <= buffer.remaining()) {
        put(each.number, record);
      } else {
        ArchiveFiles.putRecordHeader(buffer, each.number, record, mask);
        at = flush(to, at);
        at = write(to, record.asBuffer(), at);
      }
    }
    at = flush(to, at);
    needs(size);
    unforced = items.get(next - 1).number;
    keepUnlessDeferred();
    end = at;
    fillAhead(to, at - from);
    return next;
  }

  /** Counts the written records as kept, after forcing them if this archive forces. */
  private void keepUnlessDeferred() throws IOException {
    long number = unforced;
    if (defers || number == 0) {
      return;
    }
    unforced = 0;
    disk.begin();
    closePrevious();
    if (forces && channel != null) {
      force(channel);
    }
    if (isInPlace(file, begunAt)) {
      wrote(number);
      keptListener.run();
    }
  }

  /** Later records are useless without those of the previous file, or a snapshot of them. */
  private void closePrevious() throws IOException {
    Previous before = previous;
    previous = null;
    if (before != null) {
      try (FileChannel open = before.channel) {
        if (isInPlace(before.file, before.first) && !isCovered(before.last)) {
          force(open);
        }
      }
    }
  }

  private synchronized boolean isCovered(long number) {
    return number <= covered;
  }

  /**
   * Writes zeros after the records. Forcing an overwrite takes about half as long as forcing a file
   * that grows, because the file system need not write its own journal. Long writes gain nothing.
   */
  private void fillAhead(FileChannel to, long lastBytes) {
    if (!fillsAhead || lastBytes > PIECE_BYTES || end + PIECE_BYTES <= filled) {
      return;
    }
    try {
      checkSize(to);
      filled = size;
      while (filled < end + AHEAD_BYTES) {
        filled += to.write(ByteBuffer.allocate(PIECE_BYTES), filled);
        size = filled;
      }
      needs(size);
    } catch (IOException noRoom) {
      filled = Long.MAX_VALUE; // The records go on without, and report a failure if they meet it.
    }
  }

  /**
   * Lets other threads run first. On a machine without a free core, an append would otherwise wait
   * until this thread has written all records.
   */
  @SuppressWarnings("ThreadPriorityCheck") // only speed depends on the scheduler
  private static void giveWay(long begin) {
    if (System.nanoTime() - begin < YIELDING_NANOS) {
      Thread.yield();
    }
  }

  /** Appends a record to the buffer, which has room for it, without allocating anything. */
  private void put(long number, Value record) {
    int start = buffer.position();
    buffer.putInt(record.length()).putInt(0).putLong(number);
    record.putInto(buffer);
    view.clear().position(start + 2 * Integer.BYTES).limit(buffer.position());
    crc.reset();
    crc.update(view);
    buffer.putInt(start + Integer.BYTES, (int) crc.getValue() ^ mask);
  }

  /**
   * False if somebody else has deleted an open file that is needed, which then counts as lost. The
   * system still writes to it, but the next run would not find it.
   */
  private boolean isInPlace(@Nullable Path path, long first) {
    return (path != null && Files.exists(path)) || !loseUnlessCovered(first, " is missing");
  }

  private synchronized boolean loseUnlessCovered(long first, String how) {
    if (!isCovered(first)) {
      lose(first, fileOf(first) + how);
    }
    return !isCovered(first);
  }

  private Path fileOf(long first) {
    return ArchiveFiles.file(directory, ArchiveFiles.Kind.RECORDS, first);
  }

  private synchronized void wrote(long number) {
    written = number;
    if (!gap) {
      keep(number);
    }
  }

  /**
   * Forces the file to the disk. After a failure, the next attempt may succeed although the data
   * was never written. So the records in the file no longer count.
   */
  private void force(FileChannel to) throws IOException {
    metrics.beforeForce();
    try {
      to.force(false);
    } catch (IOException e) {
      drop();
      throw e;
    } finally {
      metrics.afterForce();
    }
  }

  private long flush(FileChannel to, long at) throws IOException {
    long after = write(to, buffer.flip(), at);
    buffer.clear();
    return after;
  }

  private long write(FileChannel to, ByteBuffer bytes, long at) throws IOException {
    if (at + bytes.remaining() >= size) {
      checkSize(to);
    }
    long position = at;
    while (bytes.hasRemaining()) {
      position += to.write(bytes, position);
      reached = Math.max(reached, position);
      size = Math.max(size, position);
      disk.begin();
    }
    return position;
  }

  /**
   * Precedes each write at the end of the file, which would hide a cut from {@link #checkFiles}.
   * Other writes go without it: after a stat, Linux updates the file's time with the next write,
   * and forcing that write takes a third longer.
   */
  private void checkSize(FileChannel to) throws IOException {
    if (size > 0 && to.size() < size) {
      loseUnlessCovered(begunAt, " was shortened");
    }
  }

  /** Cuts off the zeros, or the rest of a spare file. */
  private void trim(FileChannel open) throws IOException {
    checkSize(open);
    size = reached;
    needs(size);
    open.truncate(size);
  }

  private synchronized void needs(long bytes) {
    needed.setSize(begunAt, bytes);
  }

  private void begin(long number) throws IOException {
    FileChannel last = channel;
    if (last != null && unforced != 0) {
      closePrevious();
      trim(last);
      previous = new Previous(last, file, begunAt, unforced);
      channel = null;
    }
    closeChannel();
    synchronized (this) {
      needed.remove(number); // A file of that name has no records.
    }
    Path path = fileOf(number);
    FileChannel made =
        spares.moveTo(path)
            ? FileChannel.open(path, StandardOpenOption.WRITE)
            : ArchiveFiles.openEmpty(path);
    try {
      reached = 0;
      filled = 0;
      size = 0;
      FileStamp stamp = FileStamp.of(path);
      closeLostNote();
      mask++; // the leftovers of other files must not match
      end = write(made, ArchiveFiles.header(number, mask), 0);
      // The header is forced with the first records. The first file of a run needs its name before
      // the new note, which no longer excuses a torn tail in the previous file.
      if (forces || forcedNote == null) {
        DirectorySync.force(directory);
      }
      if (forcedNote == null) {
        forcedNote = openForcedNote();
      }
      size = Math.max(size, stamp.bytes());
      channel = made;
      file = path;
      begunAt = number;
      synchronized (this) {
        needed.records(number, stamp.withBytes(0));
      }
    } catch (IOException e) {
      made.close();
      throw e;
    }
  }

  private void closeLostNote() throws IOException {
    FileChannel open = forcedNote;
    FileStamp stamp = forcedStamp;
    if (open != null && stamp != null && !stamp.loss().isEmpty()) {
      forcedStamp = null;
      forcedNote = null;
      open.close();
    }
  }

  private FileChannel openForcedNote() throws IOException {
    Path path = ForcedNote.file(directory);
    FileChannel opened =
        FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    try {
      ForcedNote.write(opened, bootId, forced());
      DurableFiles.force(path);
      forcedStamp = FileStamp.of(path);
      return opened;
    } catch (IOException e) {
      opened.close();
      throw e;
    }
  }

  /** The record up to which all have reached the disk. A start takes a loss there for damage. */
  private synchronized long forced() {
    return forces ? keptMax : Math.max(recovered, covered);
  }

  private void closeFiles() {
    closeChannel();
    try {
      if (previous != null) {
        previous.channel.close();
      }
      if (forcedNote != null) {
        forcedNote.close();
      }
    } catch (IOException e) {
      trouble = "closing a file in " + directory + " failed: " + IoErrors.reason(e);
    }
  }

  private void closeChannel() {
    FileChannel open = channel;
    channel = null;
    if (open != null) {
      try (open) {
        trim(open);
      } catch (IOException e) {
        trouble = "closing a file in " + directory + " failed: " + IoErrors.reason(e);
      }
    }
  }

  /** Writes the note that no record is missing. */
  private void note() {
    long number;
    try {
      // Safety: the next run would take a store without its snapshot for a whole one.
      checkFiles();
      synchronized (this) {
        if (gap || incomplete) {
          return;
        }
        number = kept; // a snapshot may reach further than the last record
      }
      // A power failure must not leave the note without the records: that would count as damage.
      ArchiveFiles.forceRecords(directory);
    } catch (IOException e) {
      trouble = "closing " + directory + " failed: " + IoErrors.reason(e);
      return;
    }
    try (FileChannel note = ArchiveFiles.openEmpty(directory.resolve(ArchiveFiles.CLOSED))) {
      write(note, ArchiveFiles.header(ArchiveFiles.Kind.CLOSED, number), 0);
      note.force(true);
      DirectorySync.force(directory);
      Files.deleteIfExists(ForcedNote.file(directory));
    } catch (IOException e) {
      trouble = "closing " + directory + " failed: " + IoErrors.reason(e);
    }
  }

  /** Writes the waiting records, and ends the thread. */
  void close() {
    synchronized (this) {
      closing = true;
      worker.wake();
    }
    worker.awaitEnd(Long.MAX_VALUE);
  }
}
