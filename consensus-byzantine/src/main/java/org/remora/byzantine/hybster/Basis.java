package org.remora.byzantine.hybster;

import java.util.List;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * The batches of earlier views that the leader of a new view must propose again.
 *
 * @param view the new view
 * @param stable the index of the stable checkpoint before these batches
 * @param batches the batches in order, starting at index {@code stable + 1}
 */
record Basis(long view, long stable, List<Value> batches) {
  /** The first view begins with nothing. */
  static final Basis FIRST = new Basis(0, 0, List.of());

  /** The index of the last batch. */
  long last() {
    return stable + batches.size();
  }

  /** The batch at an index after {@link #stable}, up to {@link #last}. */
  Value batch(long index) {
    return batches.get((int) (index - stable - 1));
  }

  /** The digest that processes certify when they join the view. */
  Value digest() {
    ValueWriter writer = new ValueWriter().putLong(view).putLong(stable);
    batches.forEach(batch -> writer.putBytes(Statement.digest(batch)));
    return Statement.digest(writer.toValue());
  }
}
