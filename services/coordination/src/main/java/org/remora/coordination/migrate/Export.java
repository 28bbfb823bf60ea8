package org.remora.coordination.migrate;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.FrameReader;

/**
 * Writes the data of a coordination service as files that a ZooKeeper server starts from: the nodes
 * with their data, {@code Stat} and access lists, and the sessions with their ephemeral nodes.
 */
public final class Export {
  private final Path directory;

  /**
   * Prepares an export. Writes nothing yet.
   *
   * @param directory the future {@code dataDir}; it is created if it is missing
   * @throws IOException if it has files of ZooKeeper already
   */
  public Export(Path directory) throws IOException {
    SnapshotWriter.requireUnused(directory);
    this.directory = directory;
  }

  /**
   * Writes a state.
   *
   * @param copy a state that no log applies commands to, restored from a backup or a capture
   * @return lines for the operator: what was written, and what ZooKeeper needs to serve it
   * @throws IOException if the service never had data, or the files cannot be written. No snapshot
   *     exists then
   */
  public List<String> write(CoordinationState copy) throws IOException {
    ReplicatedState state = copy.replicated().forAnotherService();
    if (state.zxid() == 0) {
      throw new IOException("there is nothing to export: no client has ever used this service");
    }
    Path file = SnapshotWriter.write(state, directory);
    List<String> lines = new ArrayList<>();
    lines.add(
        "exported %s nodes and %s sessions, up to transaction %s, to %s"
            .formatted(
                state.nodes(), state.sessions().size(), DataDirectory.hex(state.zxid()), file));
    if (state.expirable().stream()
        .anyMatch(path -> Tree.get(state.root(), path).birth().kind() == Node.Kind.TTL)) {
      lines.add(
          "start ZooKeeper with extendedTypesEnabled=true, or it deletes the nodes that have a time"
              + " to live");
    }
    int largest = Tree.get(state.root(), Tree.largest(state.root())).data().length();
    if (largest > FrameReader.BYTES_MAX) {
      lines.add("start ZooKeeper with -Djute.maxbuffer=" + (largest + 1_024) + " or more");
    }
    long ending = state.sessions().stream().filter(s -> !SnapshotWriter.canBeResumed(s)).count();
    if (ending > 0) {
      lines.add(
          ending
              + " sessions have passwords that ZooKeeper does not accept: they will time out"
              + " there, and their clients must open new ones");
    }
    return lines;
  }
}
