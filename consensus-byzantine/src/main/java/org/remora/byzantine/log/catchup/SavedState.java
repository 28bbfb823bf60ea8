package org.remora.byzantine.log.catchup;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * The parts that a replica gives to {@link Archive#keepDiverged}: a head, the entries after the
 * stable checkpoint, and the state. The entries tie the state to the history of a replica that is
 * behind.
 */
public final class SavedState {
  private static final Value FORMAT = Value.of("Byzantine state 1");

  private SavedState() {}

  static Iterator<Value> parts(History history, Checkpoints checkpoints, RequestExecutor executor) {
    Node base = history.decided().upTo(checkpoints.index());
    List<Value> first = new ArrayList<>();
    first.add(mark(history));
    first.add(
        new ValueWriter()
            .putValue(checkpoints.proof())
            .putLong(base.index)
            .putValue(base.hash)
            .toValue());
    history.decided().since(base).forEach(node -> first.add(node.entry));
    return Parts.concat(List.of(first.iterator(), executor.capture()));
  }

  private static Value mark(History history) {
    return new ValueWriter().putValue(FORMAT).putValue(history.identity()).toValue();
  }

  /**
   * Reads the parts before the state of an entry, and returns its history, which is then held.
   *
   * @param decided the last decision of this replica
   * @throws MalformedValueException if this replica must not continue from that state
   */
  public static Node history(
      long index, Iterator<Value> parts, History history, Checkpoints checkpoints, Node decided) {
    if (!parts.hasNext() || !parts.next().equals(mark(history))) {
      throw new MalformedValueException("it is of another log or a later release");
    }
    ValueReader head = new ValueReader(parts.next());
    checkpoints.found(head.takeValue());
    long base = head.takeLong();
    Value hash = head.takeValue();
    Checkpoint stable = checkpoints.stable();
    if (index < checkpoints.index()) {
      throw new MalformedValueException(
          "the replicas have agreed on a later state, after entry " + checkpoints.index());
    }
    Node own = decided;
    if (stable != null && stable.index() > own.index && history.find(stable.history()) == null) {
      own = history.restart(stable.index(), stable.history()); // as after a state transfer
    }
    for (long next = base; next < index; next++) {
      Node parent = history.find(hash);
      Value entry = parts.next();
      hash = parent == null ? History.hash(hash, entry) : history.extend(parent, entry).hash;
    }
    Node node = history.find(hash);
    if (node == null || node.index != index || !(node.continues(own) || own.continues(node))) {
      throw new MalformedValueException("it is of another history of this log");
    }
    return node;
  }
}
