package org.remora.coordination.migrate;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.Adler32;
import java.util.zip.CheckedInputStream;
import java.util.zip.GZIPInputStream;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.NodeMap;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Reads a snapshot that a ZooKeeper server has written: the sessions, the access lists, and the
 * nodes, each after its parent.
 */
final class SnapshotReader implements AutoCloseable {
  static final int MAGIC = 0x5A4B534E; // ZKSN
  static final int VERSION = 2;
  static final int STAT_BYTES = 6 * Long.BYTES + 3 * Integer.BYTES;

  /** The id of the access list that gives every client all permissions. */
  private static final long OPEN = -1;

  /**
   * The size of the digest that may follow the tree: a transaction, a version and the digest
   * itself.
   */
  private static final int DIGEST_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /** The size of a seal: a checksum and the text {@code /}. */
  private static final int SEAL_BYTES = Long.BYTES + Integer.BYTES + 1;

  private final Path file;
  private final CheckedInputStream checked;
  private final DataInputStream in;
  private final Map<Long, List<Access>> lists = new HashMap<>();

  SnapshotReader(Path file) throws IOException {
    this.file = file;
    InputStream raw = new BufferedInputStream(Files.newInputStream(file));
    try {
      String name = String.valueOf(file.getFileName());
      if (name.endsWith(".gz")) {
        raw = new BufferedInputStream(new GZIPInputStream(raw));
      } else if (name.endsWith(".snappy")) {
        raw = new BufferedInputStream(new SnappyInput(raw));
      }
    } catch (IOException e) {
      raw.close();
      throw e;
    }
    checked = new CheckedInputStream(raw, new Adler32());
    in = new DataInputStream(checked);
  }

  @Override
  public void close() throws IOException {
    in.close();
  }

  /**
   * Reads the whole file.
   *
   * @param zxid the transaction id in the file's name; all transactions up to it are in the
   *     snapshot
   * @return the last transaction whose effects the snapshot may contain
   * @throws IOException if the file is damaged or not a snapshot; the message is human-readable
   */
  long readInto(Replay replay, long zxid) throws IOException {
    try {
      if (in.readInt() != MAGIC) {
        throw new IOException(file + " is not a ZooKeeper snapshot");
      }
      int version = in.readInt();
      if (version != VERSION) {
        throw new IOException(
            file + " has version " + version + ", but this release reads only version " + VERSION);
      }
      in.readLong(); // the database id, which is not used
      TreeMap<Long, Integer> sessions = new TreeMap<>();
      for (int left = in.readInt(); left > 0; left--) {
        sessions.put(in.readLong(), in.readInt());
      }
      readLists();
      replay.begin(zxid, sessions);
      for (String path = text(); !path.equals("/"); path = text()) {
        replay.add(path, node());
      }
      checkSeal();
      return Math.max(zxid, takeShown(replay));
    } catch (EOFException | MalformedValueException e) {
      throw new IOException(file + " is damaged or incomplete", e);
    }
  }

  /** Reads a length and that many bytes. Allocates no more memory than the file has bytes. */
  private Value buffer() throws IOException {
    int length = in.readInt();
    if (length == -1) {
      return Value.BOTTOM;
    }
    if (length < 0) {
      throw new MalformedValueException("a field of the snapshot has an invalid length: " + length);
    }
    return bytes(length);
  }

  private Value bytes(int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException();
    }
    return Value.of(bytes);
  }

  private String text() throws IOException {
    Value text = buffer();
    if (text.isBottom()) {
      throw new MalformedValueException("a required string is missing in the snapshot");
    }
    return text.asText();
  }

  private void readLists() throws IOException {
    for (int lists = in.readInt(); lists > 0; lists--) {
      long number = in.readLong();
      RecordWriter list = new RecordWriter();
      int entries = in.readInt();
      list.putInt(entries);
      for (int left = entries; left > 0; left--) {
        list.putInt(in.readInt()).putValue(buffer()).putValue(buffer());
      }
      this.lists.put(number, Replay.access(Records.takeAccess(new ValueReader(list.toValue()))));
    }
  }

  private Node node() throws IOException {
    Value data = buffer();
    long list = in.readLong();
    ValueReader stat = new ValueReader(bytes(STAT_BYTES));
    long czxid = stat.takeLong();
    long mzxid = stat.takeLong();
    long ctime = stat.takeLong();
    long mtime = stat.takeLong();
    int version = stat.takeInt();
    int created = stat.takeInt();
    int aversion = stat.takeInt();
    long owner = stat.takeLong();
    long pzxid = stat.takeLong();
    return new Node(
        OwnerMark.birth(czxid, ctime, owner),
        data.length() == 0 && !data.isBottom() ? Value.EMPTY : data,
        list == OPEN ? Access.OPEN : lists.getOrDefault(list, Replay.UNKNOWN),
        mzxid,
        mtime,
        version,
        aversion,
        pzxid,
        created,
        NodeMap.EMPTY);
  }

  private void checkSeal() throws IOException {
    long sum = checked.getChecksum().getValue();
    if (in.readLong() != sum || !text().equals("/")) {
      throw new IOException(file + " is damaged: its checksum is wrong");
    }
  }

  /**
   * The last transaction that the snapshot may contain, which servers since release 3.6 record
   * after the tree; 0 if there is none. Passes on the digest that stands beside it.
   */
  private long takeShown(Replay replay) throws IOException {
    // Each record has its own seal, and may be missing.
    byte[] rest = in.readNBytes(DIGEST_BYTES + Long.BYTES + 2 * SEAL_BYTES + 1);
    ValueReader notes = new ValueReader(Value.of(rest));
    long shown = 0;
    if (rest.length >= DIGEST_BYTES + SEAL_BYTES) {
      shown = notes.takeLong();
      int version = notes.takeInt();
      long digest = notes.takeLong();
      if (shown != 0) {
        replay.noteDigest(version, digest);
      }
      notes.takeLong();
      notes.takeValue();
    }
    int left = rest.length % (DIGEST_BYTES + SEAL_BYTES);
    return left == Long.BYTES + SEAL_BYTES ? Math.max(shown, notes.takeLong()) : shown;
  }
}
