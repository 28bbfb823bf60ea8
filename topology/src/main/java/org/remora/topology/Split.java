package org.remora.topology;

import java.util.Arrays;

/**
 * Two equally large groups of processes, A and B, such that no memory is accessible to both groups.
 * Such a pair proves that no consensus algorithm survives n − |A| crashes on a given graph of
 * shared-memory links between n processes.
 *
 * <p>A process can access only its own memory and the memories of its neighbours. Suppose that all
 * processes outside A and B crash at the start, and that messages between the groups are delayed.
 * Then neither group can tell that the other group is alive: to each group, it looks as if all n −
 * |A| other processes had crashed. An algorithm that survives so many crashes must let each group
 * decide its own input, and the two decisions may differ. Proof: docs/THEOREMS.md.
 */
public final class Split {
  private final int[] left;
  private final int[] right;

  /**
   * Takes two groups of nodes, counted from 0; the larger one is cut to the size of the smaller.
   *
   * @param left distinct nodes
   * @param right distinct nodes
   */
  public Split(int[] left, int[] right) {
    int size = Math.min(left.length, right.length);
    this.left = Arrays.copyOf(left, size);
    this.right = Arrays.copyOf(right, size);
    Arrays.sort(this.left);
    Arrays.sort(this.right);
  }

  /** One group, ascending, a copy. */
  public int[] left() {
    return left.clone();
  }

  /** The other group, ascending, a copy. */
  public int[] right() {
    return right.clone();
  }

  /** How many nodes each group has. */
  public int size() {
    return left.length;
  }

  /** How many crashes this shows to be fatal to every algorithm, in a graph of so many nodes. */
  public int crashes(int nodes) {
    return nodes - left.length;
  }

  /** Checks from the edges alone that the groups are sets of nodes that share no memory. */
  public boolean separates(CompactGraph graph) {
    if (!graph.areNodes(left) || !graph.areNodes(right)) {
      return false;
    }
    boolean[] a = graph.adjacency().closedNeighbourhood(left);
    boolean[] b = graph.adjacency().closedNeighbourhood(right);
    for (int v = 0; v < a.length; v++) {
      if (a[v] && b[v]) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Split split
        && Arrays.equals(left, split.left)
        && Arrays.equals(right, split.right);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(left) + Arrays.hashCode(right);
  }

  @Override
  public String toString() {
    return "Split" + Arrays.toString(left) + Arrays.toString(right);
  }
}
