package org.remora.group.service;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.parts.Parts;
import org.remora.memory.parts.Rereadable;

/**
 * The bytes of a large state in a temporary file, which can be read several times. For one thread
 * at a time.
 */
final class Spool {
  /** Garbage collectors treat larger arrays as special, and free them late. */
  static final int PART_BYTES = 256 * 1024;

  /** The heap may stand in for a full disk up to this size. */
  private static final long SPILLED_BYTES_MAX = 8 << 20;

  private final Supplier<Archive.Staging> rooms;
  private Archive.Staging room = Archive.Staging.inMemory();

  /** Reads the parts of a source that stores them itself; otherwise null. */
  private @Nullable IntFunction<Value> inSource;

  private final List<Integer> checksums = new ArrayList<>();
  private int count;
  private long bytes;
  private volatile boolean isHeld;

  /** Whether the disk has refused the bytes. */
  boolean isFull;

  Spool(Supplier<Archive.Staging> rooms) {
    this.rooms = rooms;
  }

  /** Replaces the contents by a head, and returns a stream for the rest, which must be closed. */
  OutputStream rewrite(Value head) {
    clear();
    if (head.length() > 0) {
      add(head);
    }
    return new OutputStream() {
      private final ByteBuffer part = ByteBuffer.allocate(PART_BYTES);

      @Override
      public void write(int oneByte) {
        write(new byte[] {(byte) oneByte}, 0, 1);
      }

      @Override
      public void write(byte[] source, int from, int length) {
        for (int done = 0; done < length; ) {
          int taken = Math.min(length - done, part.remaining());
          part.put(source, from + done, taken);
          done += taken;
          if (!part.hasRemaining()) {
            close();
          }
        }
      }

      @Override
      public void close() {
        if (part.position() > 0) {
          add(Value.copyOf(part, 0, part.position()));
          part.clear();
        }
        if (room.spilledBytes() > SPILLED_BYTES_MAX) {
          isFull = true;
          throw new IllegalArgumentException("the disk is full or has failed");
        }
      }
    };
  }

  /** Adds a part. Returns false if the disk has refused too many. */
  boolean append(Value part) {
    add(part);
    return room.spilledBytes() <= SPILLED_BYTES_MAX;
  }

  private void add(Value part) {
    if (inSource == null) {
      room = count == 0 ? rooms.get() : room;
      room.add(part);
      checksums.add(checksum(part));
    }
    count++;
    bytes += part.length();
  }

  long bytes() {
    return bytes;
  }

  /** The stored parts. */
  Iterator<Value> parts() {
    return parts(Collections.emptyIterator());
  }

  /** The stored parts, and then those of a source, which are copied unless it can reread them. */
  Iterator<Value> parts(Iterator<Value> source) {
    if (count == 0 && source instanceof Rereadable stored) {
      inSource = stored.fromHere();
    }
    AtomicInteger next = new AtomicInteger();
    return Parts.of(
        () -> next.get() < count || source.hasNext(), () -> part(next.getAndIncrement(), source));
  }

  private Value part(int number, Iterator<Value> source) {
    if (number < count) {
      return inSource == null ? stored(number) : inSource.apply(number);
    } else if (!source.hasNext()) {
      throw new NoSuchElementException();
    }
    Value part = source.next();
    add(part);
    return part;
  }

  /** A file may be read long after it was written, and a damaged one must not give a state. */
  private Value stored(int number) {
    Value part = room.part(number);
    if (checksum(part) != checksums.get(number)) {
      throw new UncheckedIOException(new IOException("a temporary file of the store is damaged"));
    }
    return part;
  }

  static int checksum(Value bytes) {
    CRC32C sum = new CRC32C();
    bytes.addTo(sum);
    return (int) sum.getValue();
  }

  /** The bytes after the head of {@link #rewrite}. */
  InputStream openAfter(Value head) {
    Iterator<Value> parts = parts();
    if (head.length() > 0) {
      parts.next();
    }
    return new PartsInput(Value.EMPTY, parts);
  }

  /** The bytes after a head, which now stay until the base is freed. */
  RedoLog.Base asBase(Value head) {
    isHeld = true;
    room.hold();
    return new RedoLog.Base(() -> openAfter(head), bytes - head.length(), this::clear);
  }

  void clearUnlessHeld() {
    if (!isHeld) {
      clear();
    }
  }

  /** Frees the file. */
  void clear() {
    room.close();
    checksums.clear();
    count = 0;
    bytes = 0;
  }
}
