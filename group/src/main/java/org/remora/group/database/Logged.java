package org.remora.group.database;

import java.util.List;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** A command as the log has passed it. */
record Logged(Origin origin, long index, Value bytes) {
  /** The codes of the kinds of senders, in snapshots and hashes. */
  private static final List<Origin.Kind> KINDS =
      List.of(Origin.Kind.TRUSTED, Origin.Kind.REPLICA, Origin.Kind.CLIENT);

  int kind() {
    return KINDS.indexOf(origin.kind());
  }

  void putInto(ValueWriter out) {
    out.putByte(kind()).putInt(origin.number()).putLong(index).putValue(bytes);
  }

  static Logged take(ValueReader in) {
    Origin origin = new Origin(KINDS.get(in.takeByte()), in.takeInt());
    return new Logged(origin, in.takeLong(), in.takeValue());
  }
}
