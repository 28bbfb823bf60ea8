package org.remora.byzantine.log.disk;

import java.util.Iterator;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Reads a replica's archive after a restart, and repeats what the {@link Records} describe. A state
 * is checked against its proof, and an entry is applied only if a later note names its hash. So
 * changed bytes never reach the state machine. Contents that cannot be right cause a {@link
 * MalformedValueException}.
 */
public final class Replay implements Archive.Recovery {
  /** The parts of the replica that take what was found. */
  public interface Listener {
    /** Restores a state, and makes its history the only one that is held. */
    void install(Snapshot snapshot);

    /** A checkpoint is stable, if the proof is valid. */
    void stable(Value proof);

    /** A history is decided. */
    void decide(Node node);
  }

  private final Context context;
  private final History history;
  private final Archive archive;
  private final Listener listener;
  private boolean begun;
  private boolean complete;
  private Value wishes = Value.EMPTY;

  Replay(Context context, History history, Archive archive, Listener listener) {
    this.context = context;
    this.history = history;
    this.archive = archive;
    this.listener = listener;
  }

  /** The last note of the kind {@link Records#COMPLETE}; false if there was none. */
  boolean isComplete() {
    return complete;
  }

  /** The last note of the kind {@link Records#WISHES}; empty if there was none. */
  Value wishes() {
    return wishes;
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    while (parts.hasNext()) {
      Value part = parts.next();
      if (begun && part.length() > 0 && part.byteAt(0) == Records.STATE) {
        state(new ValueReader(part.slice(1, part.length() - 1)), parts);
      } else {
        record(number, part);
      }
    }
  }

  private void state(ValueReader reader, Iterator<Value> parts) {
    Checkpoint checkpoint = Checkpoint.decode(reader.takeValue());
    Value proof = reader.takeValue();
    if (checkpoint == null
        || (context.rules().replacesByStableOnly()
            && !checkpoint.equals(context.proofs().stable(proof)))) {
      throw new MalformedValueException("the signatures of its snapshot are invalid");
    }
    Snapshot.Builder chunks = new Snapshot.Builder(archive.stage());
    int count = 0;
    for (; count < checkpoint.chunks() && parts.hasNext(); count++) {
      chunks.add(parts.next());
    }
    Snapshot snapshot = count == 0 ? null : chunks.build(checkpoint.index(), checkpoint.history());
    if (snapshot == null || !snapshot.checkpoint.equals(checkpoint)) {
      chunks.close();
      throw new MalformedValueException("its snapshot is not the state that the replicas signed");
    }
    listener.stable(proof);
    listener.install(snapshot);
  }

  @Override
  public void record(long number, Value record) {
    if (context.status().isStopped()) {
      return;
    }
    ValueReader reader = new ValueReader(record);
    int kind = reader.takeByte();
    if (!begun) {
      head(kind, reader);
      return;
    }
    switch (kind) {
      case Records.ENTRY -> {
        // Without its parent the entry contradicts a decision, and nobody needs it.
        Node parent = history.find(reader.takeValue());
        Value entry = reader.takeValue();
        if (parent != null) {
          Node node = history.extend(parent, entry);
          node.record = number;
          if (!context.rules().appliesOnlyDecided()) {
            listener.decide(node);
          }
        }
      }
      case Records.DECIDED -> {
        Node node = history.find(reader.takeValue());
        if (node == null) {
          throw new MalformedValueException("record " + number + " names entries that are missing");
        }
        listener.decide(node);
      }
      case Records.STABLE -> listener.stable(reader.takeValue());
      case Records.WISHES -> wishes = reader.takeValue();
      case Records.COMPLETE -> complete = reader.takeByte() == 1;
      default -> throw new MalformedValueException("record " + number + " is of an unknown kind");
    }
    reader.end();
  }

  private void head(int kind, ValueReader reader) {
    int replica = Records.replica(kind, reader, history.identity());
    if (replica != context.self()) {
      throw new MalformedValueException("it belongs to replica " + replica);
    }
    begun = true;
  }
}
