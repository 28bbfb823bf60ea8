package org.remora.group.sparse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.remora.group.GroupException;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Value;
import org.remora.memory.disk.StartFile;
import org.remora.memory.files.DurableFiles;

/**
 * The files of one node. They keep its process and its memory from voting twice in an instance.
 *
 * <ul>
 *   <li>{@code owner}: {@code remora node}, the format version, the number of the node, and a hash
 *       of the cluster's graph and key.
 *   <li>{@code memory.incarnation}: the record of the memory's first start.
 *   <li>{@code memory.journal}: the contents of a memory behind sockets.
 *   <li>{@code instance-K.started}: exists once the process has joined instance K.
 *   <li>{@code instance-K.decided}: the decision and its CRC32C, in hexadecimal.
 * </ul>
 */
final class NodeDirectory {
  private static final String FORMAT = "remora node 1 ";
  private static final HexFormat HEX = HexFormat.of();

  private final Path path;

  private NodeDirectory(Path path) {
    this.path = path;
  }

  /**
   * Opens the directory of a node, and creates it at the first start.
   *
   * @throws GroupException if it belongs to another node or cluster
   */
  static NodeDirectory open(Path parent, SparseCluster cluster, int number) throws IOException {
    Path path = parent.resolve("node-" + number);
    Path file = path.resolve("owner");
    String owner = FORMAT + number + " " + HEX.formatHex(cluster.derived("owner"), 0, 16);
    try {
      // If the directory vanished in a power failure, the next start would look like the first.
      DurableFiles.createPrivateDirectories(path);
      if (!Files.exists(file)) {
        write(file, owner);
      }
    } catch (FileSystemException e) {
      throw new IOException("cannot write to the directory " + path + ": " + e, e);
    }
    String found = read(file);
    if (!found.startsWith(FORMAT)) {
      throw new GroupException(file + " is damaged, or has the format of a later release");
    }
    if (!found.equals(owner)) {
      throw new GroupException(
          path
              + " belongs to another node, or to a cluster with another graph or key; give a new"
              + " cluster a new directory");
    }
    return new NodeDirectory(path);
  }

  Path incarnation() {
    return path.resolve("memory.incarnation");
  }

  Path journal() {
    return path.resolve("memory.journal");
  }

  /** Records that the process joins an instance, and returns whether it has done so before. */
  EarlierRuns join(int instance) throws IOException {
    return StartFile.record(path.resolve("instance-" + instance + ".started"));
  }

  /** The decision that an earlier run has kept. */
  Optional<Value> decision(int instance) throws IOException {
    Path file = decisionFile(instance);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    String line = read(file);
    if (line.matches("[0-9a-f]{8}:[0-9a-f]*") && line.length() % 2 == 1) {
      Value decided = Value.of(HEX.parseHex(line, line.indexOf(':') + 1, line.length()));
      if (line.equals(line(decided))) {
        return Optional.of(decided);
      }
    }
    throw new IOException(
        file + " is damaged; without this file the node learns the decision from the others");
  }

  void keep(int instance, Value decided) throws IOException {
    write(decisionFile(instance), line(decided));
  }

  private Path decisionFile(int instance) {
    return path.resolve("instance-" + instance + ".decided");
  }

  private static String line(Value value) {
    CRC32C checksum = new CRC32C();
    checksum.update(value.toBytes());
    return HEX.toHexDigits((int) checksum.getValue()) + ":" + HEX.formatHex(value.toBytes());
  }

  private static String read(Path file) throws IOException {
    return Files.readString(file, ISO_8859_1).strip();
  }

  /** The file appears whole or not at all, also if process and memory start at the same time. */
  private static void write(Path file, String line) throws IOException {
    DurableFiles.replace(file, out -> out.write((line + "\n").getBytes(ISO_8859_1)));
  }
}
