package org.remora.group.database;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * The log's state while the database is ahead of it: the restored snapshot, and the commands since.
 * These are the parts of a snapshot, in a temporary file. Thread-safe.
 */
final class Backlog {
  private static final int BATCH_BYTES = 1 << 18;

  private final Archive.Staging room;
  private Value head;
  private ValueWriter batch = new ValueWriter();
  private long batchBytes;
  private int parts;
  private boolean hasCommands;

  /** The machine and the open readers. */
  private int users = 1;

  Backlog(Archive.Staging room, Value head) {
    this.room = room;
    this.head = head;
  }

  synchronized void setHead(Value head) {
    this.head = head;
  }

  synchronized void add(Value part) {
    room.add(part);
    parts++;
  }

  synchronized void add(Logged command) {
    hasCommands = true;
    command.putInto(batch);
    batchBytes += Long.BYTES + command.bytes().length();
    if (batchBytes >= BATCH_BYTES) {
      flush();
    }
  }

  private void flush() {
    if (batchBytes > 0) {
      add(Part.of(Part.COMMANDS, batch.toValue()));
      batch = new ValueWriter();
      batchBytes = 0;
    }
  }

  synchronized boolean hasCommands() {
    return hasCommands;
  }

  /** The parts so far. They stay readable until the source is closed. */
  synchronized Captures.Source read() {
    flush();
    users++;
    int end = parts;
    Value first = head;
    return new Captures.Source() {
      private int next = -1;

      @Override
      public @Nullable Value next() {
        int number = next;
        next = Math.min(number + 1, end);
        return number < 0 ? first : number < end ? part(number) : null;
      }

      @Override
      public void close() {
        release();
      }
    };
  }

  private synchronized Value part(int number) {
    return room.part(number);
  }

  synchronized void release() {
    if (--users == 0) {
      room.close();
    }
  }
}
