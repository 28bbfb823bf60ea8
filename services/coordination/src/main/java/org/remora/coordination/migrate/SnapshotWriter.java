package org.remora.coordination.migrate;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.Adler32;
import java.util.zip.CheckedOutputStream;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.files.DurableFiles;

/**
 * Writes the state of the service as a ZooKeeper snapshot, in the form that all releases since 3.4
 * read: without the optional records after the tree.
 */
public final class SnapshotWriter {
  private final CheckedOutputStream out;

  /** The access lists by their numbers in the file. */
  private final Map<List<Access>, Long> lists = new LinkedHashMap<>();

  private SnapshotWriter(OutputStream file) {
    out = new CheckedOutputStream(new BufferedOutputStream(file), new Adler32());
  }

  /**
   * Checks that a directory can become a {@code dataDir}. ZooKeeper would mix any files there with
   * the new snapshot.
   *
   * @throws IOException if it has files of ZooKeeper
   */
  public static void requireUnused(Path directory) throws IOException {
    Path inner = directory.resolve(DataDirectory.VERSION_2);
    boolean isUsed = DataDirectory.hasFiles(directory);
    if (!isUsed && Files.isDirectory(inner)) {
      try (Stream<Path> files = Files.list(inner)) {
        isUsed = files.findAny().isPresent();
      }
    }
    if (isUsed) {
      throw new IOException(directory + " already has files of ZooKeeper: choose a new directory");
    }
  }

  /** Writes the snapshot into a {@code dataDir}. It appears once it is complete and on the disk. */
  public static Path write(ReplicatedState state, Path directory) throws IOException {
    requireUnused(directory);
    Path inner = directory.resolve(DataDirectory.VERSION_2);
    DurableFiles.createDirectories(inner);
    Path file = inner.resolve("snapshot." + Long.toHexString(state.zxid()));
    try {
      DurableFiles.replace(file, out -> new SnapshotWriter(out).write(state));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return file;
  }

  /** Whether ZooKeeper accepts the password that the client of a session has. */
  public static boolean canBeResumed(Session session) {
    return session.accepts(Replay.password(session.id));
  }

  private void write(ReplicatedState state) throws IOException {
    RecordWriter head =
        new RecordWriter().putInt(SnapshotReader.MAGIC).putInt(SnapshotReader.VERSION);
    head.putLong(-1); // the database id, which is not used
    head.putInt(state.sessions().size());
    state.sessions().forEach(session -> head.putLong(session.id).putInt(session.timeoutMillis));
    Tree.walk(
        "", state.root(), (path, node) -> lists.putIfAbsent(node.access(), lists.size() + 1L));
    head.putInt(lists.size());
    lists.forEach((list, number) -> Records.putAccess(head.putLong(number), list));
    put(head);
    Tree.walk("", state.root(), this::put);
    put(new RecordWriter().putText("/"));
    put(new RecordWriter().putLong(out.getChecksum().getValue()).putText("/"));
    out.flush();
  }

  private void put(String path, Node node) {
    Node.Birth birth = node.birth();
    put(
        new RecordWriter()
            .putText(path)
            .putValue(node.data())
            .putLong(lists.getOrDefault(node.access(), 0L))
            .putLong(birth.czxid())
            .putLong(node.mzxid())
            .putLong(birth.ctime())
            .putLong(node.mtime())
            .putInt(node.version())
            .putInt(node.created())
            .putInt(node.aversion())
            .putLong(OwnerMark.of(birth))
            .putLong(node.pzxid()));
  }

  private void put(RecordWriter record) {
    try {
      out.write(record.toValue().toBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
