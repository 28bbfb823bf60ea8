package org.remora.group.sparse;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.Value;

/** Starts the two parts of a node over one transport. */
interface Backend {
  /** Starts the memory of a node. It serves all later plans, as long as the node keeps it. */
  Host memory(SparseCluster cluster, int number, NodeDirectory directory) throws IOException;

  /** Starts the process of a node, with connections to the memories of its neighbourhood only. */
  Node process(SparseCluster cluster, int number) throws IOException;

  /**
   * Lets a process answer calls at {@link SparseCluster#commands}.
   *
   * @return closes that port, if it is not the process's own
   */
  Runnable serve(
      SparseCluster cluster, Node process, Function<Value, CompletableFuture<Value>> answers)
      throws IOException;
}
