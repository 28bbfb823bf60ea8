package org.remora.memory.parts;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Room for the chunks of a state that the state machine encodes into a temporary file. A chunk
 * whose bytes are next in that file is not written again. The bytes are compared, because a wrapper
 * of the machine may change them. Thread-safe.
 */
public final class SharedChunks implements Archive.Staging {

  private final Supplier<Archive.Staging> rooms;
  private final List<Supplier<Value>> chunks = new ArrayList<>();

  /** The chunks that the machine's file lacks, such as the table of requests. */
  private Archive.Staging copies = Archive.Staging.inMemory();

  private int copied;
  private @Nullable Encoding encoding;

  /** No chunks yet. Each has a mark in its first byte, which the machine's file lacks. */
  public SharedChunks(Supplier<Archive.Staging> rooms) {
    this.rooms = rooms;
  }

  /** Room for an attempt of the machine. It replaces the last one, unless a chunk needs that. */
  public synchronized Archive.Staging forMachine() {
    if (encoding != null && encoding.shared > 0) {
      return rooms.get();
    } else if (encoding != null) {
      encoding.release();
    }
    encoding = new Encoding();
    return encoding;
  }

  @Override
  public synchronized void add(Value chunk) {
    Encoding in = encoding;
    int mark = chunk.byteAt(0);
    int length = chunk.length() - 1;
    long from = in == null ? 0 : in.shared;
    if (in != null && from + length <= in.bytes && in.chunk(mark, from, length).equals(chunk)) {
      in.shared += length;
      chunks.add(() -> in.chunk(mark, from, length));
    } else {
      int number = copied++;
      copies = number == 0 ? rooms.get() : copies;
      copies.add(chunk);
      chunks.add(() -> copies.part(number));
    }
  }

  @Override
  public synchronized long spilledBytes() {
    return copies.spilledBytes();
  }

  @Override
  public synchronized Value part(int number) {
    return chunks.get(number).get();
  }

  @Override
  public Iterator<Value> parts() {
    throw new UnsupportedOperationException("chunks are read by their numbers");
  }

  @Override
  public synchronized void close() {
    copies.close();
    if (encoding != null) {
      encoding.release();
    }
  }

  /** The machine's file. Guarded by the lock of the chunks. */
  private final class Encoding implements Archive.Staging {
    private final Archive.Staging room = rooms.get();

    /** The numbers of the parts, by the positions of their first bytes. */
    private final TreeMap<Long, Integer> starts = new TreeMap<>();

    private int count;
    private long bytes;
    private long shared;

    /** The file is freed when neither the machine nor the chunks need it. */
    private boolean isHeld;

    private boolean isReleased;

    /** The part that was read last. It often holds the next chunk too. */
    private Map.Entry<Integer, Value> last = Map.entry(-1, Value.EMPTY);

    Value chunk(int mark, long from, int length) {
      ValueWriter chunk = new ValueWriter(1 + length).putByte(mark);
      for (int done = 0; done < length; ) {
        Map.Entry<Long, Integer> start = Objects.requireNonNull(starts.floorEntry(from + done));
        Value part = part(start.getValue());
        int at = (int) (from + done - start.getKey());
        // At least one byte, so that a damaged length fails in place of looping.
        int taken = Math.max(1, Math.min(length - done, part.length() - at));
        chunk.putBytes(part.slice(at, taken));
        done += taken;
      }
      return chunk.toValue();
    }

    @Override
    public void add(Value part) {
      synchronized (SharedChunks.this) {
        room.add(part);
        starts.put(bytes, count++);
        bytes += part.length();
      }
    }

    @Override
    public long spilledBytes() {
      return room.spilledBytes();
    }

    @Override
    public Value part(int number) {
      synchronized (SharedChunks.this) {
        last = last.getKey() == number ? last : Map.entry(number, room.part(number));
        return last.getValue();
      }
    }

    @Override
    public Iterator<Value> parts() {
      return SharedChunks.this.parts();
    }

    @Override
    public void hold() {
      synchronized (SharedChunks.this) {
        isHeld = true;
      }
    }

    @Override
    public void close() {
      synchronized (SharedChunks.this) {
        isHeld = false;
        if (isReleased) {
          room.close();
        }
      }
    }

    void release() {
      isReleased = true;
      if (!isHeld) {
        room.close();
      }
    }
  }
}
