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
 */
final class Records {
  /** The version of this format. */
  static final int VERSION = 1;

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
    if (version != VERSION) {
      throw new MalformedValueException(
          "it has format " + version + ", and this release reads format " + VERSION);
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
