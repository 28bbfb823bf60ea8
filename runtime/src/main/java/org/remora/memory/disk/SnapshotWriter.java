package org.remora.memory.disk;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.files.FileStamp;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LargeFiles;
import org.remora.memory.parts.Parts;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * Writes snapshots one by one on a thread of its own, and deletes the files that each snapshot
 * makes obsolete.
 */
final class SnapshotWriter {
  private final Path directory;
  private final RecordWriter records;
  private final SpareFiles spares;
  private final ReserveFile reserve;
  private final DiskBudget budget;
  private final DiskWatch.Lane disk;
  private final Platform platform = Platform.current();
  private final Worker worker;

  /** The snapshot that is on the disk, but lacks its name. Used by the worker only. */
  private @Nullable Job unnamed;

  /** When the worker began its current snapshot. */
  private long begunAt;

  /** Whether the worker's last file began as a draft. */
  private boolean usedDraft;

  /** A snapshot that waits to be written. */
  private record Job(long number, Iterator<Value> parts, AtomicReference<StagedQueue> draft) {
    /** The application frees an unread draft only after a garbage collection. */
    void freeDraft() {
      StagedQueue room = draft.get();
      if (room != null) {
        room.closeUnlessHeld();
      }
    }
  }

  // Guarded by this object's lock.
  private @Nullable Job next;
  private boolean busy;
  private boolean closing;
  private boolean abandons;
  private long failedAt;
  private boolean failed;
  private boolean finishes;

  /** Whether the last snapshot that was given is not on the disk yet. */
  private boolean unsaved;

  /** Whether the resolution is to end once that snapshot is on the disk. */
  private boolean resolves;

  /** The last record of a history that is to be kept, and has no marker yet; 0 for none. */
  private final AtomicLong unmarked = new AtomicLong();

  private volatile long lastBytes;
  private volatile String trouble = "";

  SnapshotWriter(
      Path directory,
      RecordWriter records,
      SpareFiles spares,
      ReserveFile reserve,
      DiskBudget budget,
      DiskWatch.Lane disk) {
    this.directory = directory;
    this.records = records;
    this.spares = spares;
    this.reserve = reserve;
    this.budget = budget;
    this.disk = disk;
    worker = platform.start("remora-archive-snapshots", this::step);
  }

  long lastBytes() {
    return lastBytes;
  }

  String trouble() {
    return trouble;
  }

  /** Whether no snapshot is being written, and none failed in the last {@code retryNanos}. */
  synchronized boolean isReady(long retryNanos) {
    return !busy && next == null && (!failed || platform.nanoTime() - failedAt > retryNanos);
  }

  /** Writes a snapshot. One that is still being written is abandoned. */
  synchronized void write(long number, Iterator<Value> parts, AtomicReference<StagedQueue> draft) {
    unsaved = true;
    if (next != null) {
      next.freeDraft();
    }
    next = new Job(number, parts, draft);
    worker.wake();
  }

  /** Makes {@link #close} complete the last snapshot. */
  synchronized void finish() {
    finishes = true;
  }

  /** Deletes the operator's resolution once the last snapshot is on the disk. */
  synchronized void resolve() {
    resolves = true;
    worker.wake();
  }

  private synchronized boolean isResolved() {
    return resolves && !unsaved;
  }

  private void endResolution() throws IOException {
    if (isResolved()) {
      new DivergedFiles(directory).endResolution();
      synchronized (this) {
        resolves = false;
      }
    }
  }

  /** Makes later snapshots rename the files up to a record, in place of deleting them. */
  void keepUpTo(long last) {
    unmarked.set(last);
  }

  private void mark() throws IOException {
    long last = unmarked.get();
    if (last != 0) {
      new UncomparedFiles(directory).mark(last);
      unmarked.compareAndSet(last, 0);
    }
  }

  private synchronized boolean isObsolete() {
    return next != null || abandons;
  }

  /** One step writes a snapshot, and the next one puts it in place. */
  private long step() {
    try {
      endResolution();
    } catch (IOException e) {
      // The trouble brings another snapshot, and with it another attempt.
      trouble = "ending the resolution in " + directory + " failed: " + IoErrors.reason(e);
    }
    boolean isWritten = unnamed != null;
    Job job = unnamed;
    unnamed = null;
    synchronized (this) {
      job = job == null ? take() : job;
      if (job == null) {
        return isResolved() && trouble.isEmpty() ? 0 : closing ? Worker.END : Worker.IDLE;
      }
    }
    Path file = ArchiveFiles.file(directory, ArchiveFiles.Kind.SNAPSHOT, job.number);
    Path unfinished = ArchiveFiles.unfinished(file);
    String why = "";
    boolean isCancelled = false;
    disk.begin();
    try {
      if (isWritten) {
        FileStamp draft = FileStamp.of(unfinished);
        records.replacesSnapshot(job.number);
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
        DirectorySync.force(directory);
        synchronized (this) {
          unsaved = next != null;
        }
        endResolution();
        lastBytes = draft.bytes();
        records.setSnapshotBytes(lastBytes);
        records.metrics.snapshots().record(platform.nanoTime() - begunAt, 1);
        records.coveredUpTo(job.number, new FileStamp(file, draft.key(), lastBytes));
        disk.end(); // Freeing large files takes long on a sound disk, too.
        deleteBefore(job.number);
      } else {
        begunAt = platform.nanoTime();
        mark(); // First: once the snapshot has its name, a start deletes older unmarked ones.
        if (write(unfinished, job)) {
          unnamed = job;
          return 0;
        }
      }
    } catch (IOException e) {
      why = "writing a snapshot to " + directory + " failed: " + IoErrors.reason(e);
      spares.refuse();
    } catch (RuntimeException | Error e) {
      // The parts come from the application, which may release the state of an obsolete snapshot.
      isCancelled = (e instanceof CancellationException && !records.hasGap()) || isObsolete();
      why = "a snapshot for " + directory + " could not be made: " + e;
    } finally {
      disk.end();
    }
    try {
      reserve.takeBack(unfinished);
    } catch (IOException e) {
      why =
          why.isEmpty() ? "reserving room in " + directory + " failed: " + IoErrors.reason(e) : why;
    }
    if (!isWritten || !why.isEmpty()) {
      delete(unfinished);
    }
    job.freeDraft();
    trouble = isCancelled ? trouble : why;
    ended(!why.isEmpty());
    return 0;
  }

  private synchronized @Nullable Job take() {
    Job job = abandons ? null : next;
    next = null;
    busy = job != null;
    return job;
  }

  private synchronized void ended(boolean hasFailed) {
    busy = false;
    failed = hasFailed;
    failedAt = platform.nanoTime();
  }

  /** Writes a snapshot; returns false if it was abandoned because it is obsolete. */
  private boolean write(Path file, Job job) throws IOException {
    disk.end(); // The time that the application takes for a part is not the disk's.
    List<Value> first = new ArrayList<>();
    while (first.size() < 2 && !isObsolete() && job.parts.hasNext()) {
      first.add(job.parts.next()); // The second one waits until a draft is whole.
    }
    Iterator<Value> parts = Parts.prepend(first, job.parts);
    first.clear(); // These parts may be large.
    // Failed attempts alternate. Only the reserve may have room for the end of the file, or the
    // disk may have room for the draft, but not for a copy beside it.
    StagedQueue draft = (trouble.isEmpty() || !usedDraft) && !isObsolete() ? job.draft.get() : null;
    disk.begin();
    usedDraft = draft != null && draft.moveTo(file);
    try (ForcedInSteps out = new ForcedInSteps(file, usedDraft)) {
      disk.end();
      boolean done =
          ArchiveFiles.writeState(
              out, ArchiveFiles.Kind.SNAPSHOT, "", job.number, parts, this::isObsolete);
      if (done) {
        disk.begin();
        out.channel.truncate(out.channel.position()); // The reserve may be longer.
        out.channel.force(true);
      }
      return done;
    }
  }

  /**
   * Forces a file while it is written. If the system wrote a large state at once, the memories'
   * forced writes would wait for all of it.
   *
   * <p>Bytes that a draft already has are compared in place of being written. So the snapshot has
   * the given parts, whatever was staged.
   */
  private final class ForcedInSteps extends OutputStream {
    private static final int STEP_BYTES = 1 << 20;

    private final Path file;
    private FileChannel channel;
    private int unforced;

    /** The bytes of the draft that are not compared yet. */
    private long drafted;

    ForcedInSteps(Path file, boolean isDrafted) throws IOException {
      this.file = file;
      drafted = isDrafted ? Files.size(file) : 0;
      channel =
          isDrafted || (budget.isShortNow() && reserve.lendTo(file))
              ? FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)
              : ArchiveFiles.openEmpty(file);
    }

    @Override
    public void write(int oneByte) throws IOException {
      write(new byte[] {(byte) oneByte}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int count = Math.min(length - done, STEP_BYTES - unforced);
        disk.begin();
        ByteBuffer piece = ByteBuffer.wrap(bytes, from + done, count);
        count = drafted > 0 ? compare(piece) : channel.write(piece);
        done += count;
        unforced += count;
        if (unforced == STEP_BYTES) {
          unforced = 0;
          long began = System.nanoTime();
          forceStep();
          LargeFiles.giveWay(began);
        }
        disk.end();
      }
    }

    /** Returns how many of these bytes the draft has. If it has others, a new file replaces it. */
    private int compare(ByteBuffer wanted) throws IOException {
      long equal = channel.position();
      ByteBuffer found = ByteBuffer.allocate(wanted.remaining());
      int count = channel.read(found);
      if (count > 0 && found.flip().equals(wanted.slice(wanted.position(), count))) {
        drafted -= count;
        return count;
      }
      drafted = 0;
      // The draft must stay unchanged, because the remaining parts may come from it.
      try (FileChannel draft = channel) {
        Files.delete(file);
        channel = ArchiveFiles.openEmpty(file);
        DataInputStream in = new DataInputStream(Channels.newInputStream(draft.position(0)));
        for (; equal > 0; equal -= STEP_BYTES) {
          byte[] piece = new byte[(int) Math.min(equal, STEP_BYTES)];
          in.readFully(piece);
          write(piece);
        }
      }
      return 0;
    }

    /** Forces the last step. Only a mapping can do that without the rest of a draft. */
    private void forceStep() throws IOException {
      MappedByteBuffer step = drafted > 0 ? mapStep() : null;
      if (step == null) {
        channel.force(false);
        return;
      }
      try {
        step.force();
      } catch (UncheckedIOException e) {
        throw e.getCause(); // The system may report a failed write only once.
      }
    }

    private @Nullable MappedByteBuffer mapStep() {
      try {
        return channel.map(
            FileChannel.MapMode.READ_WRITE, channel.position() - STEP_BYTES, STEP_BYTES);
      } catch (IOException | UnsupportedOperationException noMapping) {
        return null;
      }
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  /** Deletes the files that the snapshot of everything up to {@code number} replaces. */
  private void deleteBefore(long number) throws IOException {
    UncomparedFiles uncompared = new UncomparedFiles(directory);
    for (long older : ArchiveFiles.numbers(directory, ArchiveFiles.Kind.SNAPSHOT)) {
      if (older < number && !uncompared.keep(ArchiveFiles.Kind.SNAPSHOT, older)) {
        delete(ArchiveFiles.file(directory, ArchiveFiles.Kind.SNAPSHOT, older));
      }
    }
    for (long first : ArchiveFiles.numbers(directory, ArchiveFiles.Kind.RECORDS)) {
      // Each snapshot begins a new file of records, so it includes all records of earlier files.
      if (first <= number && !uncompared.keep(ArchiveFiles.Kind.RECORDS, first)) {
        Path file = ArchiveFiles.file(directory, ArchiveFiles.Kind.RECORDS, first);
        try {
          spares.offer(file);
        } catch (IOException cannotBeKept) {
          delete(file);
        }
      }
    }
  }

  private void delete(Path file) {
    try {
      LargeFiles.delete(file);
    } catch (IOException e) {
      trouble = "deleting " + file + " failed: " + IoErrors.reason(e);
    }
  }

  /** Abandons the current snapshot, and writes no more. */
  synchronized void forget() {
    abandons = true;
    closing = true;
    worker.wake();
  }

  /**
   * Ends the thread. A snapshot that closes a gap is completed first: without it, its state and all
   * later records would be lost. Any other snapshot only repeats the records, and is abandoned
   * unless {@link #finish} or {@link #resolve} waits for it.
   */
  void close() {
    synchronized (this) {
      abandons |= !records.hasGap() && !finishes && !resolves;
      closing = true;
      worker.wake();
    }
    worker.awaitEnd(Long.MAX_VALUE);
  }
}
