package org.remora.coordination.server;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.remora.coordination.wire.RecordWriter;
import org.remora.memory.Value;

/** The answer to a read. It refers to long values, so all their readers share one copy. */
final class Reply {
  /** Shorter values are copied, which costs less than sharing them. */
  static final int SHARED_BYTES_MIN = 4096;

  /** The frame without the shared values. */
  final RecordWriter record;

  private final List<Insert> inserts = new ArrayList<>();
  private int insertedBytes;

  private record Insert(int position, Value value) {}

  Reply(RecordWriter record) {
    this.record = record;
  }

  int length() {
    return record.length() + insertedBytes;
  }

  /** As {@link RecordWriter#putValue}. */
  void putValue(Value value) {
    record.putInt(value.isBottom() ? -1 : value.length());
    putBytes(value);
  }

  /** As {@link RecordWriter#putBytes}. */
  void putBytes(Value value) {
    if (value.length() < SHARED_BYTES_MIN) {
      record.putBytes(value);
    } else {
      inserts.add(new Insert(record.length(), value));
      insertedBytes += value.length();
    }
  }

  /** Sends the frame. The reply must not be used again. */
  void sendTo(Connection connection) {
    int length = length();
    ByteBuffer own = record.toFrame();
    if (inserts.isEmpty()) {
      connection.send(own);
      return;
    }
    own.putInt(0, length - Integer.BYTES);
    List<Connection.Part> parts = new ArrayList<>();
    int from = 0;
    for (Insert insert : inserts) {
      parts.add(new Connection.Part(own.slice(from, insert.position - from), 0, null));
      parts.add(new Connection.Part(insert.value.asBuffer(), 0, insert.value));
      from = insert.position;
    }
    // The whole buffer stays on the heap until its last piece is sent.
    parts.add(new Connection.Part(own.slice(from, own.limit() - from), own.capacity(), null));
    connection.send(parts, length);
  }
}
