package org.remora.byzantine.log.disk;

import java.util.Objects;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The format of a replica's archive. Records are numbered as they are written, not by log index.
 * Each begins with a byte for its kind, and the first one is {@link #HEAD}.
 *
 * <p>The parts of a snapshot are records, too: {@link #HEAD}; unless no checkpoint is stable yet,
 * {@link #STATE} and its chunks; then the records that describe everything after that state.
 *
 * <p>A snapshot with an {@link OwnState} has {@link #ROOT} after its head, and {@link #UNSTABLE}
 * and {@link #OWN} after its entries. It lacks {@link #STATE} if the replica did.
 */
final class Records {
  /**
   * The version of this format. Stores of version 1 differ only in that number, and need no
   * migration.
   */
  static final int VERSION = 2;

  /** The version, the log and the replica. */
  static final int HEAD = 'B';

  /** A stable checkpoint and its proof. The following parts of the snapshot are its chunks. */
  static final int STATE = 1;

  /** The hash of a history, and the entry that follows it. */
  static final int ENTRY = 2;

  /** The hash of a decided history. */
  static final int DECIDED = 3;

  /** The proof of a stable checkpoint. */
  static final int STABLE = 4;

  /** Whether the earlier records hold all that this replica's signatures still promise. */
  static final int COMPLETE = 5;

  /** Signed wishes for an epoch. Only in logs whose memories may lie. */
  static final int WISHES = 6;

  /** The hash of a history, and the outcomes of its last entry. */
  static final int OUTCOMES = 7;

  /** The index and the hash of the history that the entries continue. {@link #OWN} follows. */
  static final int ROOT = 8;

  /** A checkpoint of this replica that was not stable yet. Its chunks follow. */
  static final int UNSTABLE = 9;

  /** The checkpoint and the two numbers of an {@link OwnState}. Its chunks follow. */
  static final int OWN = 10;

  /** The two indexes of {@link Disk#chose}. */
  static final int CHOSEN = 11;

  private Records() {}

  static Value head(Value identity, int replica) {
    return new ValueWriter()
        .putByte(HEAD)
        .putInt(VERSION)
        .putValue(identity)
        .putInt(replica)
        .toValue();
  }

  /** Reads the first record after its kind, and returns the replica. Throws for another log. */
  static int replica(int kind, ValueReader reader, Value identity) {
    if (kind != HEAD) {
      throw new MalformedValueException("it was not written by a Byzantine log");
    }
    int version = reader.takeInt();
    if (version < 1 || version > VERSION) {
      throw new MalformedValueException(
          "it has format " + version + ", and this release reads formats 1 to " + VERSION);
    }
    if (!reader.takeValue().equals(identity)) {
      throw new MalformedValueException(
          "it belongs to another log, which has other keys, other settings or another name");
    }
    return reader.takeInt();
  }

  static Value state(Checkpoint checkpoint, Value proof) {
    return of(STATE, checkpoint.encode(), proof);
  }

  /** Whether a record begins with a checkpoint, and is followed by its chunks. */
  static boolean hasChunks(int kind) {
    return kind == STATE || kind == UNSTABLE || kind == OWN;
  }

  /** Reads the checkpoint of such a record. */
  static Checkpoint checkpoint(ValueReader reader) {
    Checkpoint checkpoint = Checkpoint.decode(reader.takeValue());
    if (checkpoint == null) {
      throw new MalformedValueException("its snapshot has no checkpoint");
    }
    return checkpoint;
  }

  static Value root(Node node) {
    return new ValueWriter().putByte(ROOT).putLong(node.index).putValue(node.hash).toValue();
  }

  static Value unstable(Checkpoint checkpoint) {
    return new ValueWriter().putByte(UNSTABLE).putValue(checkpoint.encode()).toValue();
  }

  static Value own(OwnState own) {
    return new ValueWriter()
        .putByte(OWN)
        .putValue(own.state().checkpoint.encode())
        .putLong(own.appliedBytes())
        .putLong(own.interval())
        .toValue();
  }

  static Value outcomes(Node node) {
    return of(OUTCOMES, node.hash, node.outcomes);
  }

  static Value chosen(long index, long floor) {
    return new ValueWriter().putByte(CHOSEN).putLong(index).putLong(floor).toValue();
  }

  static Value entry(Node node) {
    return of(ENTRY, Objects.requireNonNull(node.parent()).hash, node.entry);
  }

  static Value decided(Node node) {
    return new ValueWriter().putByte(DECIDED).putValue(node.hash).toValue();
  }

  static Value stable(Value proof) {
    return new ValueWriter().putByte(STABLE).putValue(proof).toValue();
  }

  static Value wishes(Value signed) {
    return new ValueWriter().putByte(WISHES).putValue(signed).toValue();
  }

  static Value complete(boolean complete) {
    return new ValueWriter().putByte(COMPLETE).putByte(complete ? 1 : 0).toValue();
  }

  private static Value of(int kind, Value first, Value second) {
    return new ValueWriter(1 + ValueWriter.sizeOf(first) + ValueWriter.sizeOf(second))
        .putByte(kind)
        .putValue(first)
        .putValue(second)
        .toValue();
  }
}
