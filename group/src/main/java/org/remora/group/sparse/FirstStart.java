package org.remora.group.sparse;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.remora.group.GroupException;
import org.remora.memory.ProcessSet;
import org.remora.memory.disk.StartFile;
import org.remora.memory.files.DurableFiles;
import org.slf4j.LoggerFactory;

/**
 * Tells the first start of a node from one after the loss of its directory. Its memory would then
 * vote a second time. A file beside the plan shows an earlier start, and so does each running
 * {@linkplain SparseCluster#witnesses witness} that has met the node.
 */
final class FirstStart {
  private static final Duration ANSWER_MAX = Duration.ofSeconds(5);

  private FirstStart() {}

  static void refuseLostDirectory(SparseCluster cluster, int number, Path parent)
      throws IOException {
    if (NodeDirectory.exists(parent, number)) {
      return;
    }
    Optional<String> witness =
        file(cluster, number).filter(Files::exists).map(file -> file + " shows");
    ProcessSet others = cluster.witnesses(number);
    if (witness.isEmpty() && !others.isEmpty()) {
      try (SparseClient client = cluster.client(others, ANSWER_MAX)) {
        List<Integer> knowing = client.knowing(number, cluster.since(number));
        witness = knowing.stream().findFirst().map(node -> "node " + node + " knows");
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the start of node " + number + " was interrupted");
      }
    }
    // Its other part may have started meanwhile.
    if (witness.isPresent() && !NodeDirectory.exists(parent, number)) {
      throw new GroupException(
          "node %s has run before, as %s, but %s lacks its directory. It could vote twice. Mount its disk, or %s"
              .formatted(number, witness.get(), parent, replacement(number)));
    }
  }

  static String replacement(int number) {
    return "give it a new machine by 'remora cluster change --replace " + number + "'";
  }

  /** Notes beside the plan that a node has its directory. */
  static void record(SparseCluster cluster, int number) {
    Path file = file(cluster, number).orElse(null);
    try {
      if (file != null) {
        DurableFiles.createDirectories(file.resolveSibling(""));
        var unused = StartFile.record(file);
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(SparseNode.class)
          .warn(
              "node {} cannot write {}, so only other nodes would notice the loss of its directory: {}",
              number,
              file,
              e.toString());
    }
  }

  private static Optional<Path> file(SparseCluster cluster, int number) {
    return cluster
        .files()
        .map(Deployment::starts)
        .map(
            folder ->
                folder.resolve("node-" + NodeDirectory.owner(cluster, number).replace(' ', '-')));
  }
}
