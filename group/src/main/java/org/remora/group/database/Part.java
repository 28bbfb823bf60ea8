package org.remora.group.database;

import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The parts of a snapshot: a head with a position, the database's data at that position, and
 * perhaps later commands. The first byte of a part is its kind.
 */
final class Part {
  static final byte DATA = 1;
  static final byte COMMANDS = 2;

  private static final byte HEAD = 'D';
  private static final byte VERSION = 1;

  private Part() {}

  static Value of(byte kind, Value contents) {
    return new ValueWriter(1 + contents.length()).putByte(kind).putBytes(contents).toValue();
  }

  static Value contents(Value part) {
    return part.slice(1, part.length() - 1);
  }

  static Value head(Position position) {
    return position.putInto(new ValueWriter().putByte(HEAD).putByte(VERSION)).toValue();
  }

  static Position position(Value head) {
    if (head.length() < 2 || head.byteAt(0) != HEAD) {
      throw new MalformedValueException("the snapshot is not that of a DatabaseService");
    }
    if (head.byteAt(1) != VERSION) {
      throw new MalformedValueException(
          "the snapshot has version " + head.byteAt(1) + ", but this Remora reads " + VERSION);
    }
    return Position.take(new ValueReader(head.slice(2, head.length() - 2)));
  }
}
