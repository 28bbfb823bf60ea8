package org.remora.coordination.tree;

import org.remora.coordination.wire.Access;

/**
 * Estimates the heap that nodes take, for the limit of the state. All servers must count alike, so
 * the numbers must never change.
 */
public final class Footprint {
  private static final int NODE_BYTES = 384;
  private static final int ACCESS_BYTES = 160;

  private Footprint() {}

  /** The bytes of a whole tree. Visits every node. */
  public static long ofTree(Node root) {
    long[] bytes = {ofData(root)};
    Tree.walk("", root, (path, node) -> bytes[0] += besideData(path, node));
    return bytes[0];
  }

  /** The bytes of the data in a tree. Takes constant time. */
  public static long ofData(Node root) {
    return root.data().length() + root.children().bytes();
  }

  /** The other bytes of one node. The whole path counts, because indexes and walks hold it. */
  static long besideData(String path, Node node) {
    long bytes = NODE_BYTES + 2L * path.length();
    if (!node.access().equals(Access.OPEN)) { // that list is shared
      for (Access access : node.access()) {
        bytes += ACCESS_BYTES + 2L * access.who().id().length();
      }
    }
    return bytes;
  }
}
