package org.remora.coordination.tree;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.parts.Parts;

/**
 * Encodes a snapshot of the node tree as a sequence of parts. Each node comes after its children.
 * With this order, the tree can be rebuilt with a stack and without recursion, however deep it is.
 */
public final class TreeParts {
  /** A part ends once it has this many bytes. */
  private static final int PART_BYTES = 1 << 20;

  /** Added to the kind of a node that has a payer. */
  private static final int CHARGED = 16;

  /** A node whose children are being visited. */
  private record Visit(String name, Node node, Iterator<NodeMap.Named> children) {
    static Visit of(String name, Node node) {
      return new Visit(name, node, node.children().iterator());
    }
  }

  private TreeParts() {}

  /** Encodes the tree as its parts are requested. */
  public static Iterator<Value> encode(Node root) {
    Deque<Visit> open = new ArrayDeque<>();
    open.push(Visit.of("", root));
    return Parts.of(() -> !open.isEmpty(), () -> nextPart(open));
  }

  private static Value nextPart(Deque<Visit> open) {
    if (open.isEmpty()) {
      throw new NoSuchElementException();
    }
    RecordWriter part = new RecordWriter(1 << 12);
    while (!open.isEmpty() && part.length() < PART_BYTES) {
      Visit visit = open.element();
      if (visit.children.hasNext()) {
        NodeMap.Named child = visit.children.next();
        open.push(Visit.of(child.name(), child.node()));
      } else {
        open.pop();
        part.putBoolean(true);
        put(part, visit.name, visit.node);
      }
    }
    return part.putBoolean(false).toValue();
  }

  private static void put(RecordWriter part, String name, Node node) {
    Node.Birth birth = node.birth();
    part.putText(name)
        .putInt(node.children().size())
        .putLong(birth.czxid())
        .putLong(birth.ctime())
        .putByte(birth.kind().code | (birth.payer() == 0 ? 0 : CHARGED))
        .putLong(birth.owner())
        .putLong(birth.ttlMillis());
    if (birth.payer() != 0) {
      part.putInt(birth.payer()).putLong(birth.charge());
    }
    part.putValue(node.data());
    if (node.access().equals(Access.OPEN)) {
      part.putInt(0);
    } else {
      Records.putAccess(part, node.access());
    }
    part.putLong(node.mzxid())
        .putLong(node.mtime())
        .putInt(node.version())
        .putInt(node.aversion())
        .putLong(node.pzxid())
        .putInt(node.created());
  }

  /**
   * Rebuilds the tree and returns its root.
   *
   * @param charged whether the nodes keep their payers
   * @throws MalformedValueException if the parts do not form one tree
   */
  public static Node restore(Iterator<Value> parts, boolean charged) {
    List<NodeMap.Named> done = new ArrayList<>();
    while (parts.hasNext()) {
      ValueReader reader = new ValueReader(parts.next());
      while (Records.takeBoolean(reader)) {
        take(reader, done, charged);
      }
      reader.end();
    }
    if (done.size() != 1) {
      throw new MalformedValueException("the snapshot has " + done.size() + " root nodes, not 1");
    }
    return done.get(0).node();
  }

  private static void take(ValueReader reader, List<NodeMap.Named> done, boolean charged) {
    String name = Records.takePath(reader);
    int count = Records.takeCount(reader);
    if (count > done.size()) {
      throw new MalformedValueException(
          "the snapshot is damaged: some children of a znode are missing");
    }
    List<NodeMap.Named> last = done.subList(done.size() - count, done.size());
    NodeMap children = NodeMap.ofSorted(last);
    last.clear();
    long czxid = reader.takeLong();
    long ctime = reader.takeLong();
    int kind = reader.takeByte();
    Node.Birth birth =
        new Node.Birth(
            czxid, ctime, Node.Kind.of(kind & ~CHARGED), reader.takeLong(), reader.takeLong());
    if ((kind & CHARGED) != 0) {
      Node.Birth paid = birth.chargedTo(reader.takeInt(), reader.takeLong());
      birth = charged ? paid : birth;
    }
    Value data = Records.takeCopy(reader);
    List<Access> access = Records.takeAccess(reader);
    done.add(
        new NodeMap.Named(
            name,
            new Node(
                birth,
                data,
                access.isEmpty() ? Access.OPEN : List.copyOf(access),
                reader.takeLong(),
                reader.takeLong(),
                reader.takeInt(),
                reader.takeInt(),
                reader.takeLong(),
                reader.takeInt(),
                children)));
  }
}
