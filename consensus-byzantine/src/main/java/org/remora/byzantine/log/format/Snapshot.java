package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;
import org.remora.memory.parts.Rereadable;

/**
 * The replicated state after a log entry, in chunks of bounded size. The state consists of several
 * parts: first the table of applied requests, then the parts that the application's state machine
 * supplies. Each part is split into chunks. The first byte of a chunk says whether it is the last
 * chunk of its part.
 */
public final class Snapshot {
  private static final int MORE = 0;
  private static final int LAST = 1;

  /** A small state outlasts a full disk on the heap. A large one would exhaust the heap. */
  private static final long SPILLED_BYTES_MAX = 8 << 20;

  /** Identifies this state. Replicas sign it. */
  public final Checkpoint checkpoint;

  private final Archive.Staging chunks;
  private final long bytes;
  private final HashTree tree;

  private Snapshot(long index, Value history, Builder from) {
    chunks = from.chunks;
    bytes = from.bytes;
    tree = new HashTree(from.leaves);
    checkpoint = new Checkpoint(index, history, from.leaves.size(), tree.root());
  }

  /** A state fits neither on the disk nor into the part of the heap that may stand in for it. */
  public static final class NoRoomException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    NoRoomException() {
      super(
          "a temporary copy of the state cannot be written to the replica's store: the disk is full"
              + " or has failed. Free space or repair the disk, and start the replica again");
    }
  }

  /** Collects the chunks of a snapshot. Only their hashes need to be on the heap. */
  public static final class Builder {
    private final Archive.Staging chunks;
    private final List<Value> leaves = new ArrayList<>();
    private long bytes;

    /** A builder that keeps the chunks in {@code room}, which must be empty. */
    public Builder(Archive.Staging room) {
      chunks = room;
    }

    /**
     * Adds the next chunk.
     *
     * @throws NoRoomException if too many chunks could not be stored
     */
    public void add(Value chunk) {
      chunks.add(chunk);
      if (chunks.spilledBytes() > SPILLED_BYTES_MAX) {
        throw new NoRoomException();
      }
      leaves.add(HashTree.leaf(chunk));
      bytes += chunk.length();
    }

    /** The state after a history. At least one chunk must have been added. */
    public Snapshot build(long index, Value history) {
      return new Snapshot(index, history, this);
    }

    /** Frees the room of a snapshot that will not be built. */
    public void close() {
      chunks.close();
    }
  }

  /** Makes a snapshot of a state that is given in parts, on the heap. */
  public static Snapshot of(long index, Value history, Iterator<Value> parts, int chunkBytes) {
    return of(index, history, parts, chunkBytes, Archive.Staging.inMemory());
  }

  /** Makes a snapshot of a state that is given in parts, and keeps its chunks in {@code room}. */
  public static Snapshot of(
      long index, Value history, Iterator<Value> parts, int chunkBytes, Archive.Staging room) {
    Builder chunks = new Builder(room);
    Value rest = Value.EMPTY;
    while (parts.hasNext()) {
      Value part = parts.next();
      if (rest.length() > 0) {
        part =
            new ValueWriter(rest.length() + part.length()).putBytes(rest).putBytes(part).toValue();
      }
      int from = 0;
      for (; part.length() - from > chunkBytes; from += chunkBytes) {
        chunks.add(marked(MORE, part.slice(from, chunkBytes)));
      }
      rest = part.slice(from, part.length() - from);
      if (!(parts instanceof LastPartInPieces pieces && pieces.continues())) {
        chunks.add(marked(LAST, rest));
        rest = Value.EMPTY;
      }
    }
    return chunks.build(index, history);
  }

  /** Whether a chunk is the last one of its part. */
  public static boolean endsPart(Value chunk) {
    return chunk.byteAt(0) == LAST;
  }

  private static Value unmarked(Value chunk) {
    return chunk.slice(1, chunk.length() - 1);
  }

  private static Value marked(int mark, Value bytes) {
    return new ValueWriter(1 + bytes.length()).putByte(mark).putBytes(bytes).toValue();
  }

  /**
   * Parts of which the last one comes in pieces. They give the same chunks as that part in one
   * piece, so the checkpoint does not depend on how a replica cuts it.
   */
  public static final class LastPartInPieces implements Iterator<Value> {
    private final Iterator<Value> whole;
    private final Iterator<Value> pieces;
    private boolean isInPieces;

    /** {@code pieces} has at least one value. */
    public LastPartInPieces(List<Value> whole, Iterator<Value> pieces) {
      this.whole = whole.iterator();
      this.pieces = pieces;
    }

    @Override
    public boolean hasNext() {
      return whole.hasNext() || pieces.hasNext();
    }

    @Override
    public Value next() {
      isInPieces = !whole.hasNext();
      return isInPieces ? pieces.next() : whole.next();
    }

    private boolean continues() {
      return isInPieces && pieces.hasNext();
    }
  }

  /**
   * Makes the snapshot of a checkpoint that reads its chunks from a list, which must not change.
   */
  public static Snapshot viewOf(Checkpoint checkpoint, List<Value> chunks) {
    Builder builder = new Builder(new Listed(chunks));
    chunks.forEach(builder::add);
    return builder.build(checkpoint.index(), checkpoint.history());
  }

  /** A room that has all chunks already, and does not own them. */
  private record Listed(List<Value> chunks) implements Archive.Staging {
    @Override
    public void add(Value part) {}

    @Override
    public Iterator<Value> parts() {
      return chunks.iterator();
    }

    @Override
    public Value part(int number) {
      return chunks.get(number);
    }

    @Override
    public void close() {}
  }

  /** Makes the snapshot of a checkpoint from all its chunks. */
  public static Snapshot of(Checkpoint checkpoint, List<Value> chunks) {
    Builder builder = new Builder(Archive.Staging.inMemory());
    chunks.forEach(builder::add);
    return builder.build(checkpoint.index(), checkpoint.history());
  }

  /** The size of the state. It is the same at all replicas. */
  public long bytes() {
    return bytes;
  }

  /** A chunk, by its number from 0. For any thread. */
  public Value chunk(int number) {
    return chunks.part(number);
  }

  /** Frees the room of the chunks. They cannot be read afterwards. */
  public void close() {
    chunks.close();
  }

  /** A chunk with its path in the hash tree, which proves it. */
  public Value proven(int number) {
    Value chunk = chunk(number);
    Value path = tree.path(number);
    return new ValueWriter(ValueWriter.sizeOf(chunk) + ValueWriter.sizeOf(path))
        .putValue(chunk)
        .putValue(path)
        .toValue();
  }

  /**
   * Extracts a chunk from the result of {@link #proven}.
   *
   * @param checks whether to check the chunk against the checkpoint's root
   * @return the chunk; null if the message is malformed or the check fails
   */
  public static @Nullable Value chunk(
      Checkpoint checkpoint, int number, Value message, boolean checks) {
    try {
      ValueReader reader = new ValueReader(message);
      Value chunk = reader.takeValue();
      Value path = reader.takeValue();
      reader.end();
      Value root = HashTree.root(HashTree.leaf(chunk), number, checkpoint.chunks(), path);
      return Objects.equals(root, checkpoint.root()) || !checks ? chunk : null;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  /** The parts of the state. */
  public Reader parts() {
    return new Reader();
  }

  /** Joins the chunks to parts. */
  public final class Reader implements Iterator<Value> {
    private int next;

    private Reader() {}

    /** The remaining parts, chunk by chunk. */
    public Iterator<Value> inPieces() {
      return new Rereadable() {
        @Override
        public boolean hasNext() {
          return Reader.this.hasNext();
        }

        @Override
        public Value next() {
          return unmarked(chunk(next++));
        }

        @Override
        public IntFunction<Value> fromHere() {
          int from = next;
          return number -> unmarked(chunk(from + number));
        }
      };
    }

    @Override
    public boolean hasNext() {
      return next < checkpoint.chunks();
    }

    @Override
    public Value next() {
      List<Value> pieces = new ArrayList<>();
      boolean last;
      do {
        Value chunk = chunk(next++);
        pieces.add(unmarked(chunk));
        last = endsPart(chunk);
      } while (!last && hasNext());
      return Parts.join(pieces);
    }
  }
}
