package org.remora.group.database;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A place in the sequence of commands. An entry's index is none, because commands share entries.
 *
 * @param count the number of commands so far
 * @param hash of all these commands, with their senders and indexes
 * @param first the hash after the first command, which tells logs apart at any count; 0 before it
 */
record Position(long count, long hash, long first) {
  static final Position START = new Position(0, 0, 0);

  Position after(Logged command, MessageDigest digest) {
    digest.update(
        ByteBuffer.allocate(24)
            .putLong(hash)
            .putLong(command.index())
            .putInt(command.kind())
            .putInt(command.origin().number())
            .flip());
    digest.update(command.bytes().asBuffer());
    long next = ByteBuffer.wrap(digest.digest()).getLong();
    return new Position(count + 1, next, count == 0 ? next : first);
  }

  ValueWriter putInto(ValueWriter out) {
    return out.putLong(count).putLong(hash).putLong(first);
  }

  static Position take(ValueReader in) {
    return new Position(in.takeLong(), in.takeLong(), in.takeLong());
  }
}
