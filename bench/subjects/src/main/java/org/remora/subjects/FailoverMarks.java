package org.remora.subjects;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Stores a replica's timestamps and counters in a memory-mapped file, so that another process can
 * read them even after the replica was killed. Times are from {@link System#nanoTime}, which on
 * Linux is one clock for all processes of a machine.
 */
record FailoverMarks(ByteBuffer marks) {
  /** A mark. */
  enum Mark {
    /** When Ω named this process the leader; 0 while it names another. */
    NAMED_AT(0),
    /**
     * When the first append of the current term completed; 0 before, and while this process does
     * not lead.
     */
    FIRST_APPEND_AT(8),
    /** When the last append completed. */
    LAST_APPEND_AT(16),
    /** How many terms this process has led. */
    TERMS(24),
    /** The number of silent periods after which its detector suspects another process. */
    PATIENCE(32);

    private final int offset;

    Mark(int offset) {
      this.offset = offset;
    }
  }

  private static final VarHandle LONGS =
      MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

  /** The marks in a file, which is created if it is missing. */
  static FailoverMarks in(Path file) {
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return new FailoverMarks(
          channel.map(FileChannel.MapMode.READ_WRITE, 0, (long) Long.BYTES * Mark.values().length));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void set(Mark mark, long value) {
    LONGS.setVolatile(marks, mark.offset, value);
  }

  long get(Mark mark) {
    return (long) LONGS.getVolatile(marks, mark.offset);
  }

  void clear() {
    for (Mark mark : Mark.values()) {
      set(mark, 0);
    }
  }
}
