package org.remora.group.database;

import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The parts of a snapshot: a head with a position and the service's frame, the database's data at
 * that position, and perhaps later commands. The first byte of a part is its kind.
 */
final class Part {
  static final byte DATA = 1;
  static final byte COMMANDS = 2;

  private static final byte HEAD = 'D';
  private static final byte VERSION = 2;
  private static final int FRAME_AT = 2 + 3 * Long.BYTES;

  private Part() {}

  static Value of(byte kind, Value contents) {
    return new ValueWriter(1 + contents.length()).putByte(kind).putBytes(contents).toValue();
  }

  static Value contents(Value part) {
    return part.slice(1, part.length() - 1);
  }

  /** A head without a frame has version 1, because signed checkpoints cover such heads. */
  static Value head(Position position, Value frame) {
    ValueWriter out = new ValueWriter().putByte(HEAD).putByte(frame.length() == 0 ? 1 : VERSION);
    return position.putInto(out).putBytes(frame).toValue();
  }

  static Value frame(Value head) {
    var _ = position(head);
    return head.slice(FRAME_AT, head.length() - FRAME_AT);
  }

  static Position position(Value head) {
    if (head.length() < 2 || head.byteAt(0) != HEAD) {
      throw new MalformedValueException("the snapshot is not that of a DatabaseService");
    }
    if (head.byteAt(1) < 1 || head.byteAt(1) > VERSION) {
      throw new MalformedValueException(
          "the snapshot has version "
              + head.byteAt(1)
              + ", but this Remora reads 1 and "
              + VERSION);
    }
    return Position.take(new ValueReader(head.slice(2, head.length() - 2)));
  }
}
