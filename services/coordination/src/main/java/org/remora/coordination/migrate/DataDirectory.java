package org.remora.coordination.migrate;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.Adler32;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * Reads the data files of a ZooKeeper server for an import: the newest intact snapshot and every
 * transaction after it. Never changes the files.
 */
public final class DataDirectory {
  /** ZooKeeper's name for the directory of this format. */
  static final String VERSION_2 = "version-2";

  private static final String SNAPSHOT = "snapshot";
  private static final String LOG = "log";
  private static final int LOG_MAGIC = 0x5A4B4C47; // ZKLG
  private static final int LOG_VERSION = 2;

  /** Follows each transaction. If it is missing, the transaction was not written completely. */
  private static final int END = 'B';

  private final Path snapshots;
  private final Path logs;

  /** The last transaction whose effects the snapshot may contain. */
  private long shown;

  /** Human-readable warnings about the files. */
  private final Set<String> notes = new LinkedHashSet<>();

  private final Set<String> gaps = new LinkedHashSet<>();

  /**
   * Finds the files.
   *
   * @param data the directory that {@code zoo.cfg} names as {@code dataDir}
   * @param log the directory that {@code zoo.cfg} names as {@code dataLogDir}; the same if it names
   *     none
   * @throws IOException if there are no such files; the message is human-readable
   */
  public DataDirectory(Path data, Path log) throws IOException {
    snapshots = version2(data);
    logs = version2(log);
    if (files(snapshots, SNAPSHOT).isEmpty() && files(logs, LOG).isEmpty()) {
      throw new IOException(
          hasFiles(data) || hasFiles(log)
              ? "the dataDir %s has no snapshot.* file, and the dataLogDir %s no log.* file: are they swapped?"
                  .formatted(data, log)
              : data + " has no ZooKeeper data: there is neither a snapshot.* nor a log.* file");
    }
  }

  /**
   * Whether a directory has snapshots or log files, intact or not. One that is missing has none.
   *
   * @throws IOException if it cannot be read, so that this is unknown
   */
  public static boolean hasFiles(Path directory) throws IOException {
    return hasOwnFiles(directory.resolve(VERSION_2)) || hasOwnFiles(directory);
  }

  private static boolean hasOwnFiles(Path place) throws IOException {
    try {
      return !files(place, SNAPSHOT).isEmpty() || !files(place, LOG).isEmpty();
    } catch (NoSuchFileException none) {
      return false;
    } catch (IOException e) {
      throw new IOException("cannot look for ZooKeeper's data in " + place + ": " + e, e);
    }
  }

  /** Whether there is any log file. */
  public boolean hasLog() throws IOException {
    return !files(logs, LOG).isEmpty();
  }

  private static Path version2(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(directory + " is not a directory");
    }
    Path inner = directory.resolve(VERSION_2);
    return Files.isDirectory(inner) ? inner : directory;
  }

  /** The files of a kind, by the transaction id in their names. */
  private static NavigableMap<Long, Path> files(Path directory, String kind) throws IOException {
    TreeMap<Long, Path> files = new TreeMap<>();
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file : all.toList()) {
        String[] name = String.valueOf(file.getFileName()).split("\\.", -1);
        if (name.length >= 2 && name[0].equals(kind) && name[1].matches("[0-9a-f]{1,16}")) {
          files.put(Long.parseUnsignedLong(name[1], 16), file);
        }
      }
    }
    return files;
  }

  /**
   * The last transaction in the log; 0 if there is none. Reads only the newest file that has one.
   */
  public long lastLogged() throws IOException {
    for (Path file : files(logs, LOG).descendingMap().values()) {
      long last = readLog(file, 0, null);
      if (last > 0) {
        return last;
      }
    }
    return 0;
  }

  /** The last transaction that the names of the snapshots, or the log, have. */
  public long last() throws IOException {
    NavigableMap<Long, Path> files = files(snapshots, SNAPSHOT);
    // A snapshot that is named after the start of an epoch has no transaction of that epoch.
    long named = files.isEmpty() || files.lastKey().intValue() == 0 ? 0 : files.lastKey();
    return Math.max(named, lastLogged());
  }

  /** Warnings for the operator about incomplete or damaged files that {@link #read} has met. */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  /** Describes the places where {@link #read} had to stop although a log file has more. */
  public List<String> gaps() {
    return List.copyOf(gaps);
  }

  /**
   * Reads the snapshot and the log.
   *
   * @throws IOException if something is damaged or missing; the message is human-readable
   */
  public Replay read() throws IOException {
    Replay replay = readSnapshot();
    NavigableMap<Long, Path> files = files(logs, LOG);
    Long first = files.floorKey(replay.zxid() + 1);
    for (Path file : (first == null ? files : files.tailMap(first)).values()) {
      readLog(file, replay.zxid(), replay);
    }
    if (replay.zxid() < shown) {
      throw new IOException(
          "log files are missing in %s: the log ends at transaction %s, but the snapshot needs the log up to transaction %s"
                  .formatted(logs, hex(replay.zxid()), hex(shown))
              + "; set --import-log to the server's dataLogDir");
    }
    return replay;
  }

  private Replay readSnapshot() throws IOException {
    IOException newest = null;
    for (var entry : files(snapshots, SNAPSHOT).descendingMap().entrySet()) {
      Replay replay = new Replay();
      try (SnapshotReader reader = new SnapshotReader(entry.getValue())) {
        shown = reader.readInto(replay, entry.getKey());
        return replay;
      } catch (IOException damaged) {
        // A killed server leaves an incomplete snapshot. The log reaches back to an older one.
        notes.add(String.valueOf(damaged.getMessage()));
        newest = newest == null ? damaged : newest;
      }
    }
    if (newest != null) {
      throw newest;
    }
    return new Replay();
  }

  /**
   * Reads the transactions of a file that come after one.
   *
   * @param replay applies them; null to only find the last one
   * @return the last transaction; {@code after} if there is no later one
   */
  private long readLog(Path file, long after, @Nullable Replay replay) throws IOException {
    long last = after;
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      int magic;
      int version;
      try {
        magic = in.readInt();
        version = in.readInt();
        in.readLong(); // the database id, which is not used
      } catch (EOFException none) {
        return last; // the server stopped right after it had created the file
      }
      if (magic != LOG_MAGIC || version != LOG_VERSION) {
        throw new IOException(file + " is not a ZooKeeper log of version " + LOG_VERSION);
      }
      for (Value entry = next(in, file, last); entry != null; entry = next(in, file, last)) {
        long zxid = Replay.zxidOf(entry);
        if (zxid > last) {
          if (replay != null) {
            requireNext(last, zxid);
            replay.apply(entry);
          }
          last = zxid;
        }
      }
      return last;
    } catch (MalformedValueException e) {
      throw new IOException(file + " is damaged; the last readable transaction is " + hex(last), e);
    }
  }

  /** The next transaction; null at the end of the file, or if the last one is incomplete. */
  private @Nullable Value next(DataInputStream in, Path file, long last) throws IOException {
    try {
      long sum = in.readLong();
      int length = in.readInt();
      if (length == 0) {
        checkEnd(file, last, !isRestEmpty(in)); // or it is preallocated space
        return null;
      }
      if (length < 0) {
        throw new IOException(file + " is damaged; the last readable transaction is " + hex(last));
      }
      byte[] bytes = in.readNBytes(length);
      if (bytes.length < length || in.read() != END) {
        checkEnd(file, last, !isRestEmpty(in) || hasWholeTransaction(bytes, sum));
        notes.add(
            file
                + " ends in the middle of a transaction; the last complete transaction is "
                + hex(last));
        return null;
      }
      Adler32 checksum = new Adler32();
      checksum.update(bytes);
      if (checksum.getValue() != sum) {
        throw new IOException(
            file
                + " is damaged: a checksum is wrong; the last readable transaction is "
                + hex(last));
      }
      return Value.of(bytes);
    } catch (EOFException end) {
      return null;
    }
  }

  /** A damaged length or end mark looks like the end of the log, but more data follow it. */
  private void checkEnd(Path file, long last, boolean hasMore) {
    if (hasMore) {
      gaps.add(file + " is damaged: it has data after its last readable transaction, " + hex(last));
    }
  }

  private static boolean isRestEmpty(DataInputStream in) throws IOException {
    byte[] zeros = new byte[1 << 16];
    byte[] next = new byte[zeros.length];
    for (int count = in.read(next); count >= 0; count = in.read(next)) {
      if (!Arrays.equals(next, 0, count, zeros, 0, count)) {
        return false;
      }
    }
    return true;
  }

  /** Whether the bytes begin with a complete transaction, whose length was recorded too large. */
  private static boolean hasWholeTransaction(byte[] bytes, long sum) {
    Adler32 checksum = new Adler32();
    for (byte each : bytes) {
      if (each == END && checksum.getValue() == sum) {
        return true;
      }
      checksum.update(each);
    }
    return false;
  }

  /**
   * Checks that no transaction is missing between two. The lower half of a transaction id is a
   * counter. Each new leader increases the upper half and restarts the counter.
   */
  private void requireNext(long last, long next) throws IOException {
    boolean follows = next == last + 1 || (next >>> 32 > last >>> 32 && (int) next == 1);
    if (!follows) {
      throw new IOException(
          "the transactions between %s and %s are missing in %s"
                  .formatted(hex(last), hex(next), logs)
              + ": set --import-log to the server's dataLogDir, or import the files of another"
              + " server");
    }
  }

  /** A transaction id as ZooKeeper prints it, such as {@code 0x14f}. */
  public static String hex(long zxid) {
    return "0x" + Long.toHexString(zxid);
  }
}
