package org.remora.byzantine.log.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Stores the entries that a replica of the Byzantine log holds, decided or not, as a tree. The
 * decided entries form one chain. After them the tree can branch, because different entries may be
 * proposed for the same index. The sequence of entries from the start of the log to any node is
 * called a history.
 *
 * <p>The history up to entry i is identified by its hash, H(i) = SHA-256(H(i − 1), SHA-256(entry
 * i)). A replica that holds a history holds all entries of that history, except for old entries
 * that the replica has discarded.
 */
public final class History {

  /** The length of a history's hash. */
  public static final int HASH_BYTES = Statement.DIGEST_BYTES;

  private final Map<Value, Node> byHash = new LinkedHashMap<>();

  /** The undecided histories, by index. */
  private final TreeMap<Long, List<Node>> undecided = new TreeMap<>();

  private final Value identity;

  /**
   * The shortest history that is held: the last one whose entries were discarded, or initially the
   * empty one.
   */
  private Node root;

  private Node decided;

  /** A tree that holds only the empty history, whose hash is the log's identity. */
  public History(Value identity) {
    this.identity = identity;
    root = restart(0, identity);
    decided = root;
  }

  /** Discards everything, and then holds only one decided history, without its entries. */
  public Node restart(long index, Value hash) {
    byHash.clear();
    undecided.clear();
    root = new Node(index, hash, null, Value.BOTTOM);
    root.settled = true;
    byHash.put(hash, root);
    decided = root;
    return root;
  }

  /** Discards the entries up to an index, all of which are decided. */
  public void forget(long index) {
    Node node = decided.upTo(index);
    if (node.index > index || node == root) {
      return;
    }
    root = node;
    while (node != null) {
      Node before = node.parent;
      node.parent = null;
      if (before != null) {
        byHash.remove(before.hash);
      }
      node = before;
    }
  }

  /** The number of histories that are held. */
  public int size() {
    return byHash.size();
  }

  /** All histories that are held, each after its prefixes. */
  public Collection<Node> held() {
    return Collections.unmodifiableCollection(byHash.values());
  }

  /** The hash of the empty history. */
  public Value identity() {
    return identity;
  }

  /** A history, by its last entry. */
  public static final class Node {

    /** The index of the last entry; 0 for the empty history. */
    public final long index;

    /** Covers all entries of this history and the identity of the log. */
    public final Value hash;

    private @Nullable Node parent;

    /** Whether it is decided here. */
    private boolean settled;

    /** The last entry; ⊥ for the history of a {@link History#restart}. */
    public final Value entry;

    /** The bytes of all entries since the last {@link History#restart}. */
    public final long bytes;

    /** The number of the record that has this history on the replica's disk; 0 for none. */
    public long record;

    /** The entry's {@link MachineChecks#outcomes}, as applied or stored; empty if unknown. */
    public Value outcomes = Value.EMPTY;

    private Node(long index, Value hash, @Nullable Node parent, Value entry) {
      this.index = index;
      this.hash = hash;
      this.parent = parent;
      this.entry = entry;
      bytes = parent == null ? 0 : parent.bytes + entry.length();
    }

    /** The history without its last entry; null if this one is empty or that one was discarded. */
    public @Nullable Node parent() {
      return parent;
    }

    /** The prefix that ends at an index; the shortest one that is held if that one is not. */
    public Node upTo(long last) {
      Node node = this;
      while (node.parent != null && node.index > last) {
        node = node.parent;
      }
      return node;
    }

    /** Whether {@code other} is this history or a prefix of it. */
    public boolean continues(Node other) {
      Node node = this;
      while (node != null && node.index > other.index) {
        node = node.parent;
      }
      // Discarded entries were decided, and every history that is held continues them. So it also
      // continues {@code other} if that was decided.
      return node == other || (node == null && other.settled);
    }

    /**
     * The entries after {@code earlier}, a prefix of this history, in order. Discarded entries are
     * left out.
     */
    public List<Node> since(Node earlier) {
      List<Node> nodes = new ArrayList<>();
      for (Node node = this;
          node != null && node != earlier && node.parent != null;
          node = node.parent) {
        nodes.add(node);
      }
      Collections.reverse(nodes);
      return nodes;
    }
  }

  /** The hash of the history that adds an entry to the one with the hash {@code before}. */
  public static Value hash(Value before, Value entry) {
    return Statement.digest(
        new ValueWriter(2 * HASH_BYTES)
            .putBytes(before)
            .putBytes(Statement.digest(entry))
            .toValue());
  }

  /** The shortest history that is held. All other relevant histories continue it. */
  public Node root() {
    return root;
  }

  /** The longest history that is decided here. */
  public Node decided() {
    return decided;
  }

  /** The history with that hash; null if it is not held. */
  public @Nullable Node find(Value hash) {
    return byHash.get(hash);
  }

  /** The histories that are held and continue the one with that hash. */
  public List<Node> extensions(Value hash) {
    Node prefix = byHash.get(hash);
    return byHash.values().stream()
        .filter(node -> prefix != null && node.continues(prefix))
        .toList();
  }

  /** Adds an entry to a history, and returns the longer one. */
  public Node extend(Node parent, Value entry) {
    Value hash = hash(parent.hash, entry);
    Node known = byHash.get(hash);
    if (known != null) {
      return known;
    }
    Node node = new Node(parent.index + 1, hash, parent, entry);
    byHash.put(hash, node);
    undecided.computeIfAbsent(node.index, i -> new ArrayList<>(1)).add(node);
    return node;
  }

  /** Decides all new entries of a history, whose state comes from elsewhere. */
  public void skipTo(Node node) {
    node.since(decided).forEach(this::decide);
  }

  /** Marks a history as decided, and discards the histories that contradict it. */
  public void decide(Node node) {
    decided = node;
    Map<Long, List<Node>> settled = undecided.headMap(node.index, true);
    for (List<Node> rivals : settled.values()) {
      for (Node rival : rivals) {
        if (node.continues(rival)) {
          rival.settled = true;
        } else {
          byHash.remove(rival.hash);
        }
      }
    }
    settled.clear();
  }
}
