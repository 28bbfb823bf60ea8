package org.remora.coordination.tree;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;

/**
 * The children of a node in the coordination service's tree, sorted by name. Immutable: a change
 * creates a new map, which shares almost all entries with the old one. It is an AVL tree, so no
 * sequence of names makes it slow or deep.
 */
public final class NodeMap {

  /** The children of a leaf. */
  public static final NodeMap EMPTY = new NodeMap(null);

  /**
   * A name with smaller names on the left and larger ones on the right.
   *
   * @param size how many names there are, here and on both sides
   * @param nodes how many nodes these names have, with all nodes below them
   * @param bytes the length of the data of all these nodes
   */
  private record Entry(
      String name,
      Node node,
      @Nullable Entry left,
      @Nullable Entry right,
      int height,
      int size,
      int nodes,
      long bytes) {
    static Entry of(String name, Node node, @Nullable Entry left, @Nullable Entry right) {
      NodeMap below = node.children();
      return new Entry(
          name,
          node,
          left,
          right,
          1 + Math.max(heightOf(left), heightOf(right)),
          1 + sizeOf(left) + sizeOf(right),
          1 + below.nodes() + nodesOf(left) + nodesOf(right),
          node.data().length() + below.bytes() + bytesOf(left) + bytesOf(right));
    }
  }

  private final @Nullable Entry root;

  private NodeMap(@Nullable Entry root) {
    this.root = root;
  }

  private static int heightOf(@Nullable Entry entry) {
    return entry == null ? 0 : entry.height;
  }

  private static int sizeOf(@Nullable Entry entry) {
    return entry == null ? 0 : entry.size;
  }

  private static int nodesOf(@Nullable Entry entry) {
    return entry == null ? 0 : entry.nodes;
  }

  private static long bytesOf(@Nullable Entry entry) {
    return entry == null ? 0 : entry.bytes;
  }

  int size() {
    return sizeOf(root);
  }

  /** How many nodes there are, with all nodes below them. */
  public int nodes() {
    return nodesOf(root);
  }

  /** The length of the data of all these nodes, with all nodes below them. */
  public long bytes() {
    return bytesOf(root);
  }

  boolean isEmpty() {
    return root == null;
  }

  /** The child with this name; null if there is none. */
  public @Nullable Node get(String name) {
    Entry at = root;
    while (at != null) {
      int order = name.compareTo(at.name);
      if (order == 0) {
        return at.node;
      }
      at = order < 0 ? at.left : at.right;
    }
    return null;
  }

  /**
   * Returns a map with these nodes.
   *
   * @throws MalformedValueException unless the names are distinct and in ascending order
   */
  static NodeMap ofSorted(List<Named> nodes) {
    for (int i = 1; i < nodes.size(); i++) {
      if (nodes.get(i - 1).name.compareTo(nodes.get(i).name) >= 0) {
        throw new MalformedValueException(
            "the snapshot is damaged: the names of a znode's children are unsorted or repeated");
      }
    }
    return nodes.isEmpty() ? EMPTY : new NodeMap(ofSorted(nodes, 0, nodes.size()));
  }

  private static @Nullable Entry ofSorted(List<Named> nodes, int from, int to) {
    if (from == to) {
      return null;
    }
    int middle = (from + to) >>> 1;
    Named at = nodes.get(middle);
    return Entry.of(
        at.name, at.node, ofSorted(nodes, from, middle), ofSorted(nodes, middle + 1, to));
  }

  /** Returns a map in which this name has this node. */
  NodeMap with(String name, Node node) {
    return new NodeMap(with(root, name, node));
  }

  private static Entry with(@Nullable Entry at, String name, Node node) {
    if (at == null) {
      return Entry.of(name, node, null, null);
    }
    int order = name.compareTo(at.name);
    if (order == 0) {
      return Entry.of(name, node, at.left, at.right);
    }
    return order < 0
        ? balance(at.name, at.node, with(at.left, name, node), at.right)
        : balance(at.name, at.node, at.left, with(at.right, name, node));
  }

  /** Returns a map without this name. */
  NodeMap without(String name) {
    return new NodeMap(without(root, name));
  }

  private static @Nullable Entry without(@Nullable Entry at, String name) {
    if (at == null) {
      return null;
    }
    int order = name.compareTo(at.name);
    if (order < 0) {
      return balance(at.name, at.node, without(at.left, name), at.right);
    }
    if (order > 0) {
      return balance(at.name, at.node, at.left, without(at.right, name));
    }
    if (at.left == null || at.right == null) {
      return at.left == null ? at.right : at.left;
    }
    Entry next = at.right;
    while (next.left != null) {
      next = next.left;
    }
    return balance(next.name, next.node, at.left, without(at.right, next.name));
  }

  /** Joins two subtrees whose heights differ by at most 2, so that they differ by at most 1. */
  private static Entry balance(
      String name, Node node, @Nullable Entry left, @Nullable Entry right) {
    if (left != null && left.height > heightOf(right) + 1) {
      Entry inner = left.right;
      if (inner == null || heightOf(left.left) >= inner.height) {
        return Entry.of(left.name, left.node, left.left, Entry.of(name, node, inner, right));
      }
      return Entry.of(
          inner.name,
          inner.node,
          Entry.of(left.name, left.node, left.left, inner.left),
          Entry.of(name, node, inner.right, right));
    }
    if (right != null && right.height > heightOf(left) + 1) {
      Entry inner = right.left;
      if (inner == null || heightOf(right.right) >= inner.height) {
        return Entry.of(right.name, right.node, Entry.of(name, node, left, inner), right.right);
      }
      return Entry.of(
          inner.name,
          inner.node,
          Entry.of(name, node, left, inner.left),
          Entry.of(right.name, right.node, inner.right, right.right));
    }
    return Entry.of(name, node, left, right);
  }

  /** A child and its name. */
  record Named(String name, Node node) {}

  /** Returns the nodes with their names, in the order of the names. */
  Iterator<Named> iterator() {
    return new InOrder(root);
  }

  private static final class InOrder implements Iterator<Named> {
    /** Entries still to be returned, each after its left subtree. */
    private final Deque<Entry> open = new ArrayDeque<>();

    InOrder(@Nullable Entry root) {
      descend(root);
    }

    private void descend(@Nullable Entry from) {
      for (Entry at = from; at != null; at = at.left) {
        open.push(at);
      }
    }

    @Override
    public boolean hasNext() {
      return !open.isEmpty();
    }

    @Override
    public Named next() {
      Entry next = open.pop();
      descend(next.right);
      return new Named(next.name, next.node);
    }
  }

  /** The names, in order. */
  public List<String> names() {
    List<String> names = new ArrayList<>(size());
    forEach((name, node) -> names.add(name));
    return names;
  }

  void forEach(BiConsumer<String, Node> visitor) {
    iterator().forEachRemaining(each -> visitor.accept(each.name, each.node));
  }
}
