package org.remora.crash.hybrid;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** An immutable set of nodes whose size follows its members, and not the cluster. */
final class NodeSet {
  static final NodeSet EMPTY = new NodeSet(new int[0]);

  private final int[] ascending;

  private NodeSet(int[] ascending) {
    this.ascending = ascending;
  }

  static NodeSet of(int node) {
    return new NodeSet(new int[] {node});
  }

  /** The set of these distinct nodes. */
  static NodeSet of(IntStream nodes) {
    return new NodeSet(nodes.sorted().toArray());
  }

  int size() {
    return ascending.length;
  }

  NodeSet union(NodeSet other) {
    int[] all = new int[size() + other.size()];
    int count = 0;
    for (int i = 0, j = 0; i < size() || j < other.size(); count++) {
      all[count] = Math.min(at(i), other.at(j));
      i += at(i) == all[count] ? 1 : 0;
      j += other.at(j) == all[count] ? 1 : 0;
    }
    return count == size() ? this : new NodeSet(Arrays.copyOf(all, count));
  }

  private int at(int place) {
    return place < size() ? ascending[place] : Integer.MAX_VALUE;
  }

  /** Writes a list or a bitmap, whichever is shorter. */
  ValueWriter put(ValueWriter out) {
    if (size() == 0 || Integer.SIZE * size() < at(size() - 1)) {
      out.putInt(size());
      Arrays.stream(ascending).forEach(out::putInt);
      return out;
    }
    BitSet bits = new BitSet();
    Arrays.stream(ascending).forEach(bits::set);
    return out.putInt(-1).putValue(Value.of(bits.toByteArray()));
  }

  static NodeSet take(ValueReader in) {
    int size = in.takeInt();
    return of(
        size < 0
            ? BitSet.valueOf(in.takeValue().toBytes()).stream()
            : IntStream.generate(in::takeInt).limit(size));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof NodeSet that && Arrays.equals(ascending, that.ascending);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(ascending);
  }
}
