package org.remora.memory.disk;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.files.UninterruptibleFile;

/**
 * Buffers the parts of an incoming snapshot in a temporary file, each prefixed with its length. The
 * file has no name, so its disk space is freed when the file is closed or the process ends. From
 * the first failed write on, further parts are kept in memory: a full disk must not keep a replica
 * from catching up.
 *
 * <p>A <em>draft</em> also begins as a snapshot does, and has a name, so that it can become one.
 * The name is that of an unfinished snapshot, which the next start deletes.
 *
 * <p>An event loop can run on an application's thread, which may be interrupted. An interrupt would
 * close a {@code FileChannel}, and all parts would be lost. This class therefore does not use a
 * {@code FileChannel}.
 */
final class StagedFile implements Archive.Staging {
  /** No archive has a snapshot of this number, so the name of its unfinished file is free. */
  private static final long NO_NUMBER = Long.MAX_VALUE;

  private static final int WRITE_BYTES = 1 << 18;

  private final @Nullable UninterruptibleFile file;

  /** The positions of the parts that are in the file; later parts are in memory. */
  private final List<Long> starts = new ArrayList<>();

  /** The name of a draft, until it is moved or deleted. */
  private @Nullable Path name;

  private long end;

  /** How many of those parts {@link #parts} has returned. */
  private int taken;

  private boolean failed;
  private volatile boolean closed;
  private long spilled;
  private final Archive.Staging inMemory = Archive.Staging.inMemory();

  StagedFile(Path directory) {
    file = create(directory);
    failed = file == null;
  }

  /** The draft with a positive serial number, for the snapshot with this number and first part. */
  StagedFile(Path directory, long serial, long number, Value first) {
    Path path = path(directory, serial);
    name = path;
    UninterruptibleFile created = null;
    try {
      created = UninterruptibleFile.writing(path);
      created.write(ArchiveFiles.header(ArchiveFiles.Kind.SNAPSHOT, number).array(), 0);
      end = ArchiveFiles.HEADER_BYTES;
      write(created, first);
      end += Integer.BYTES + (long) first.length();
    } catch (IOException noRoom) {
      failed = true; // as below
    }
    file = created;
  }

  private static Path path(Path directory, long serial) {
    return ArchiveFiles.unfinished(
        ArchiveFiles.file(directory, ArchiveFiles.Kind.SNAPSHOT, NO_NUMBER - serial));
  }

  /** Gives a draft to the caller, unless a write has failed. Its parts stay readable. */
  synchronized boolean moveTo(Path target) {
    if (name == null || failed) {
      return false;
    }
    try {
      Files.move(name, target, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException gone) {
      return false; // The caller copies the parts, and reports a failing disk.
    }
    name = null;
    failed = true; // No further part may be written to the caller's file.
    return true;
  }

  /** Synchronized, because all these files have the same name for a moment. */
  private static synchronized @Nullable UninterruptibleFile create(Path directory) {
    Path path = path(directory, 0);
    try {
      UninterruptibleFile created = UninterruptibleFile.writing(path);
      try {
        Files.delete(path);
        return created;
      } catch (IOException inUse) { // some systems delete no open file
        created.close();
        throw inUse;
      }
    } catch (IOException noRoom) {
      return null; // if the disk is the cause, the archive's own writes fail, too, and name it
    }
  }

  @Override
  public synchronized void add(Value part) {
    if (file != null && !failed) {
      try {
        write(file, part);
        starts.add(end);
        end += Integer.BYTES + (part.isBottom() ? 0L : part.length());
        return;
      } catch (IOException noRoom) {
        failed = true; // as above
      }
    }
    inMemory.add(part);
    spilled += part.isBottom() ? 0 : part.length();
  }

  @Override
  public synchronized long spilledBytes() {
    return spilled;
  }

  private void write(UninterruptibleFile file, Value part) throws IOException {
    int length = part.isBottom() ? -1 : part.length();
    file.write(ByteBuffer.allocate(Integer.BYTES).putInt(length).array(), end);
    // In pieces, because each one is copied.
    for (int at = 0; at < part.length(); at += WRITE_BYTES) {
      file.write(
          part.slice(at, Math.min(WRITE_BYTES, part.length() - at)).toBytes(),
          end + Integer.BYTES + at);
    }
  }

  @Override
  public Iterator<Value> parts() {
    return new Parts();
  }

  @Override
  public synchronized Value part(int number) {
    if (file == null || number >= starts.size()) {
      return inMemory.part(number - starts.size());
    }
    try {
      DataInputStream in = file.from(starts.get(number));
      int length = in.readInt();
      if (length < -1 || length > end) {
        throw new IOException("its length is damaged");
      }
      byte[] bytes = new byte[Math.max(0, length)];
      in.readFully(bytes);
      return length < 0 ? Value.BOTTOM : Value.of(bytes);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  static UncheckedIOException unreadable(IOException e) {
    return new UncheckedIOException("cannot read a snapshot part from its temporary file", e);
  }

  private final class Parts implements Iterator<Value> {
    private final Iterator<Value> rest = inMemory.parts();
    private @Nullable DataInputStream in;

    @Override
    public boolean hasNext() {
      boolean hasNext = taken < starts.size() || rest.hasNext();
      if (closed) { // The parts so far must not pass for the whole state.
        throw unreadable(new IOException("the file is closed"));
      }
      return hasNext;
    }

    @Override
    public Value next() {
      if (file == null || taken >= starts.size()) {
        return rest.next();
      }
      taken++;
      try {
        if (in == null) {

          in =
              new DataInputStream(
                  new BufferedInputStream(
                      file.from(starts.isEmpty() ? 0 : starts.get(0)), 1 << 16));
        }
        return ArchiveFiles.readPart(in, in.readInt());
      } catch (IOException e) {
        throw unreadable(e);
      }
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    starts.clear();
    inMemory.close();
    if (file != null) {
      Path draft = name;
      name = null; // At a second call, the name may belong to the next run.
      try (file) {
        if (draft != null) {
          Files.deleteIfExists(draft);
        }
      } catch (IOException nothingLost) {
        // Nobody reads the file again, and the next start deletes a draft.
        failed = true;
      }
    }
  }
}
