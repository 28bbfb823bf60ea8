package org.remora.coordination.state;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.group.StateLimit;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Collects the state that the coordination service imports from a ZooKeeper server. The state
 * arrives in pieces, as commands of the log. Every replica collects the same pieces, and switches
 * to the imported state when it applies the last piece.
 */
final class StateImport {
  private long series;
  private final List<Value> pieces = new ArrayList<>();
  private String origin = "";
  private long zxid;

  /** Where the imported state came from, human-readable; empty if none was imported. */
  String origin() {
    return origin;
  }

  /** The last transaction of the imported state. */
  long zxid() {
    return zxid;
  }

  /** The pieces received so far; empty once the import is complete. */
  List<Value> pieces() {
    return pieces;
  }

  /** Adds a piece. Returns all pieces if this was the last one, else an empty list. */
  List<Value> add(Command.ImportPiece next, StateLimit limit) {
    if (next.number() == 0) {
      pieces.clear();
      series = next.series();
    }
    if (series != next.series() || pieces.size() != next.number()) {
      // Another import has started meanwhile, or a piece is missing.
      throw new Refusal(Errors.BAD_VERSION);
    }
    pieces.add(Records.copy(next.piece()));
    // The first piece has the sessions, which the size leaves out.
    requireRoom(pieces.stream().skip(1).mapToLong(Value::length).sum(), limit);
    return next.last() ? List.copyOf(pieces) : List.of();
  }

  /** Gives the import up if a state of this size exceeds the limit. */
  void requireRoom(long bytes, StateLimit limit) {
    if (!limit.admits(bytes - limit.size())) {
      drop();
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }

  /** Records that the import is complete, and frees the pieces. */
  void end(String from, long last) {
    origin = from;
    zxid = last;
    drop();
  }

  void drop() {
    pieces.clear();
  }

  void encode(RecordWriter head) {
    head.putText(origin).putLong(zxid).putLong(series).putInt(pieces.size());
  }

  /** Writes nothing without a running or complete import, unless further fields follow. */
  void encodeIfNeeded(RecordWriter head, boolean moreFollows) {
    if (!pieces.isEmpty() || !origin.isEmpty()) {
      encode(head);
    } else if (moreFollows) {
      // A replica that was restored from a snapshot lacks the series of a dropped import.
      new StateImport().encode(head);
    }
  }

  /** Reads what {@link #encode} wrote, and the pieces after it. */
  void restore(ValueReader head, Iterator<Value> parts) {
    origin = "";
    pieces.clear();
    if (!head.isAtEnd()) {
      origin = Records.takePath(head);
      zxid = head.takeLong();
      series = head.takeLong();
      for (int left = Records.takeCount(head); left > 0; left--) {
        if (!parts.hasNext()) {
          throw new MalformedValueException("the snapshot lacks pieces of an unfinished import");
        }
        pieces.add(parts.next());
      }
    }
  }
}
