package org.remora.byzantine.log.disk;

import java.util.Iterator;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.Rule;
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
 *
 * <p>If the archive has a {@linkplain Archive#resolution resolution}, its states and outcomes do
 * not count. The replica then only gets the entries, and applies none.
 */
public final class Replay implements Archive.Recovery {
  /** The parts of the replica that take what was found. */
  public interface Listener {
    /** Restores a state, and makes its history the only one that is held. */
    void install(Snapshot snapshot);

    /** A checkpoint is stable, if the proof is valid. */
    void stable(Value proof);

    /** A later record will call {@link #stable} with this proof. */
    void foresee(Value proof);

    /** A history is decided. */
    void decide(Node node);

    /** The state of a checkpoint is held, but a later one will be restored. */
    void hold(Snapshot snapshot);

    /** Restores the replica's own state, whose history is decided. */
    void resume(OwnState own);

    /** An earlier run has got these outcomes from an entry. */
    void outcomes(Node node, Value stored);

    /** As {@link Disk#chose}. */
    void chosen(long index, long floor);

    /**
     * The replica has applied entries from the initial state on, and has noted no outcome. Comes
     * just before {@link #end}.
     */
    void hadNoOutcomes();

    /** All is read, and nothing is written yet. {@code decided} is the last noted decision. */
    void end(Node decided);
  }

  private final Context context;
  private final History history;
  private final Archive archive;
  private final Listener listener;
  private final boolean resolves;
  private Node decided;
  private Value proof = Value.EMPTY;

  /** The body of the archive's last record of the kind {@link Records#STABLE}; else empty. */
  private Value lastStable = Value.EMPTY;

  /** Whether an own state follows, which replaces the stable one. */
  private boolean awaitsOwn;

  private boolean hasStateOrOutcome;

  /**
   * Whether the outcomes of a decided entry would be here. They follow the note of the decision, so
   * a crash can cut them off after the first note, but not in a snapshot or before a second note.
   */
  private boolean areOutcomesDue;

  private boolean begun;
  private boolean complete;
  private Value wishes = Value.EMPTY;

  Replay(Context context, History history, Archive archive, Listener listener) {
    this.context = context;
    this.history = history;
    this.archive = archive;
    this.listener = listener;
    resolves = archive.resolution().isPresent();
    decided = history.decided();
  }

  /** Reads the archive, and returns the number of its last record. */
  long run() {
    archive.preview(record -> {
      if (record.length() > 0 && record.byteAt(0) == Records.STABLE) {
        lastStable = record.slice(1, record.length() - 1);
      }
    });
    return archive.recover(this);
  }

  /** The archive has handed over everything. */
  void end() {
    if (resolves) {
      listener.stable(proof);
    } else if (areOutcomesDue && !hasStateOrOutcome && !context.status().isStopped()) {
      listener.hadNoOutcomes();
    }
    if (context.status().isStopped()) {
      return;
    } else if (awaitsOwn) {
      throw new MalformedValueException("its snapshot lacks the replica's state");
    }
    listener.end(decided.index > history.decided().index ? decided : history.decided());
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
      if (begun && part.length() > 0 && Records.hasChunks(part.byteAt(0))) {
        state(new ValueReader(part), parts);
      } else {
        record(number, part);
      }
    }
    areOutcomesDue = decided.index > 0;
  }

  private void state(ValueReader reader, Iterator<Value> parts) {
    hasStateOrOutcome = true;
    int kind = reader.takeByte();
    Checkpoint checkpoint = Records.checkpoint(reader);
    if (kind == Records.STATE) {
      proof = reader.takeValue();
      if (context.rules().holds(Rule.REPLACES_BY_STABLE_ONLY)
          && !checkpoint.equals(context.proofs().stable(proof))) {
        throw new MalformedValueException("the signatures of its snapshot are invalid");
      }
    }
    Snapshot snapshot = chunks(checkpoint, parts);
    awaitsOwn &= kind != Records.OWN;
    if (resolves) {
      archive.offload(snapshot::close);
      if (kind == Records.STATE) {
        history.restart(checkpoint.index(), checkpoint.history());
      }
    } else if (kind == Records.OWN) {
      history.skipTo(named(checkpoint.history(), "its snapshot"));
      listener.resume(new OwnState(snapshot, reader.takeLong(), reader.takeLong()));
    } else {
      listener.stable(proof);
      if (awaitsOwn) {
        listener.hold(snapshot);
      } else {
        listener.install(snapshot);
      }
    }
  }

  private Node named(Value hash, String where) {
    Node node = history.find(hash);
    if (node == null) {
      throw new MalformedValueException(where + " names entries that are missing");
    }
    return node;
  }

  private Snapshot chunks(Checkpoint checkpoint, Iterator<Value> parts) {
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
    return snapshot;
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
          if (!context.rules().holds(Rule.APPLIES_ONLY_DECIDED)) {
            listener.decide(node);
          }
        }
      }
      case Records.DECIDED -> {
        areOutcomesDue |= decided.index > 0;
        decided = named(reader.takeValue(), "record " + number);
        if (!resolves) {
          listener.decide(decided);
        }
      }
      case Records.STABLE -> {
        proof = reader.takeValue();
        if (!resolves) {
          listener.stable(proof);
        }
      }
      case Records.OUTCOMES -> {
        hasStateOrOutcome = true;
        // An entry that is no longer held lies before a stable checkpoint, which is compared.
        Node node = history.find(reader.takeValue());
        Value stored = reader.takeValue();
        if (node != null && !resolves) {
          listener.outcomes(node, stored);
        }
      }
      case Records.ROOT -> {
        history.restart(reader.takeLong(), reader.takeValue());
        awaitsOwn = true;
      }
      case Records.CHOSEN -> listener.chosen(reader.takeLong(), reader.takeLong());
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
    if (lastStable.length() > 0) {
      listener.foresee(new ValueReader(lastStable).takeValue());
    }
  }
}
