package org.remora.memory.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * Keeps copies of the small files that a restart needs, and writes one again if it is missing or
 * shortened. A cleaner of old files deletes such notes first, because they are rarely written.
 *
 * <p>Files are repaired in the reverse order of their first {@link #keep}, and none after one that
 * fails. So the first file can stand for a complete directory.
 *
 * <p>Any other change counts as a new version from the file's owner. An unchanged file is not read.
 * Thread-safe.
 */
public final class KeptNotes {
  /** The time between two checks of the files that a restart needs. */
  public static final long PERIOD_NANOS = 1_000_000_000L;

  /** Checks and repairs further files of the same owner. */
  public interface Repair {
    /** Throws with a message for users if a file stays lost. */
    void run() throws IOException;
  }

  private record Version(@Nullable Object key, long bytes, FileTime modified) {}

  private static final class Note {
    @Nullable Version version;

    /** Null until the file was found. */
    @Nullable Volume volume;

    byte @Nullable [] contents;
  }

  // Guarded by this object's lock.
  private final Map<Path, Note> notes = new HashMap<>();
  private final Deque<Path> order = new ArrayDeque<>();
  private Repair further = () -> {};
  private boolean closed;

  private volatile @Nullable Worker worker;
  private volatile String trouble = "";

  /** Keeps a file from now on, or its new version. A file that does not exist may appear later. */
  public synchronized void keep(Path file) {
    if (notes.putIfAbsent(file, new Note()) == null) {
      order.push(file);
    }
    try {
      var _ = inspect(file); // The next check repairs a loss.
    } catch (IOException e) {
      trouble = String.valueOf(e.getMessage());
    }
  }

  /** Keeps those of some files that are not null, and checks them in the background. */
  public static KeptNotes watch(@Nullable Path... files) {
    KeptNotes kept = new KeptNotes();
    Arrays.stream(files).filter(Objects::nonNull).forEach(kept::keep);
    if (Arrays.stream(files).anyMatch(Objects::nonNull)) {
      kept.start(() -> {});
    }
    return kept;
  }

  /** Checks the files from now on in the background. Each check ends with {@code others}. */
  public synchronized void start(Repair others) {
    further = others;
    worker = Platform.current().start("remora-notes", this::step);
  }

  private synchronized long step() {
    check();
    return closed ? Worker.END : PERIOD_NANOS;
  }

  /** Checks and repairs all files, unless this object is closed. */
  public synchronized void check() {
    if (closed) {
      return;
    }
    try {
      for (Path file : order) {
        restore(file, inspect(file));
      }
      further.run();
      trouble = "";
    } catch (IOException e) {
      if (trouble.isEmpty()) {
        warn(IoErrors.reason(e));
      }
      trouble = IoErrors.reason(e);
    }
  }

  /** Copies a new version of a file. Returns how the file was lost; empty if it was not. */
  private String inspect(Path file) throws IOException {
    Note note = Objects.requireNonNull(notes.get(file));
    byte[] kept = note.contents;
    try {
      BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
      Version version = new Version(now.fileKey(), now.size(), now.lastModifiedTime());
      if (!version.equals(note.version)) {
        byte[] found = Files.readAllBytes(file);
        if (kept != null
            && found.length < kept.length
            && Arrays.mismatch(kept, found) == found.length) {
          return file + " was shortened";
        }
        note.volume = Volume.around(file);
        note.version = version;
        note.contents = found;
      }
      return "";
    } catch (NoSuchFileException missing) {
      return kept == null ? "" : file + " is missing";
    } catch (IOException e) {
      throw new IOException("cannot check " + file + ": " + IoErrors.reason(e), e);
    }
  }

  private void restore(Path file, String loss) throws IOException {
    Note note = Objects.requireNonNull(notes.get(file));
    byte[] contents = note.contents;
    if (!loss.isEmpty() && contents != null) {
      writeAgain(file, Objects.requireNonNull(note.volume), loss, out -> out.write(contents));
    }
  }

  /** Replaces a lost file, with its directory, and logs that. */
  static void writeAgain(Path file, Volume volume, String loss, DurableFiles.Content content)
      throws IOException {
    try {
      volume.restoreDirectory();
      DurableFiles.replace(file, content);
    } catch (IOException e) {
      throw new IOException(loss + ", and cannot be written again: " + IoErrors.reason(e), e);
    }
    warn(loss + ", so it was written again");
  }

  private static void warn(String text) {
    System.getLogger(KeptNotes.class.getName()).log(System.Logger.Level.WARNING, text);
  }

  /** Names a file that the last check could not repair, as text for users; otherwise empty. */
  public String trouble() {
    return trouble;
  }

  /** Checks the files a last time. None is written afterwards. */
  public synchronized void close() {
    check();
    closed = true;
    Worker started = worker;
    if (started != null) {
      started.wake();
    }
  }
}
