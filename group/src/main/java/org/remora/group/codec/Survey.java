package org.remora.group.codec;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.Ranking.Node;

/**
 * Turns one encoding of a state into a graph for {@link Ranking}. The nodes are the mutable objects
 * and the entries of hash tables. The label of a node is its bytes, without those of other nodes.
 */
final class Survey extends OutputStream {
  /** Stands in a label for an edge. No CBOR value begins with this byte. */
  private static final int EDGE = 0xfc;

  private final IdentityHashMap<Object, Node> objects = new IdentityHashMap<>();
  private final Map<byte[], List<Node>> byLabel = new TreeMap<>(Arrays::compareUnsigned);
  private final Deque<Open> open = new ArrayDeque<>();

  private record Open(Node node, ByteArrayOutputStream label) {}

  /** Ends an encoding whose keys cannot be sorted by their bytes: they tie, or lead to a cycle. */
  static final class Needed extends RuntimeException {
    private static final long serialVersionUID = 1;

    static boolean caused(@Nullable Throwable e) {
      return e instanceof Needed || (e != null && caused(e.getCause()));
    }
  }

  Survey() {
    open.push(new Open(new Node(), new ByteArrayOutputStream()));
  }

  @Override
  public void write(int oneByte) {
    open.element().label.write(oneByte);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    open.element().label.write(bytes, offset, length);
  }

  /** Notes a reference. Returns true if the object is new: then write it, and call {@link #end}. */
  boolean beginObject(Object value, Output out) {
    out.flush();
    write(EDGE);
    boolean known = objects.containsKey(value);
    begin(objects.computeIfAbsent(value, any -> new Node()), out);
    if (known) {
      out.writeNull(); // The generator needs a value. It goes into no label.
      out.flush();
      open.pop();
    }
    return !known;
  }

  /** Begins an entry. The edges to all entries of a table get the same label. */
  void beginEntry(Output out) {
    begin(new Node(), out);
  }

  private void begin(Node node, Output out) {
    out.flush();
    open.element().node.link(open.element().label.size(), node);
    open.push(new Open(node, new ByteArrayOutputStream()));
  }

  void end(Output out) {
    out.flush();
    Open ended = open.pop();
    byLabel.computeIfAbsent(ended.label.toByteArray(), any -> new ArrayList<>(1)).add(ended.node);
  }

  /** The rank of each mutable object, once the whole state was written. */
  IdentityHashMap<Object, Integer> ranks() {
    List<Node> nodes = new ArrayList<>(List.of(open.element().node));
    for (List<Node> equal : byLabel.values()) {
      equal.forEach(node -> node.colour = nodes.size());
      nodes.addAll(equal);
    }
    Map<Node, Integer> places = Ranking.of(nodes);
    IdentityHashMap<Object, Integer> ranks = new IdentityHashMap<>(objects.size());
    objects.forEach((object, node) -> ranks.put(object, places.get(node)));
    return ranks;
  }
}
