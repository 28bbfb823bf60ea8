package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The replicated state after a log entry, in chunks of bounded size. The state consists of several
 * parts: first the table of applied requests, then the parts that the application's state machine
 * supplies. Each part is split into chunks. The first byte of a chunk says whether it is the last
 * chunk of its part.
 */
public final class Snapshot {
  private static final int MORE = 0;
  private static final int LAST = 1;

  /** Identifies this state. Replicas sign it. */
  public final Checkpoint checkpoint;

  private final List<Value> chunks;
  private final HashTree tree;

  private Snapshot(long index, Value history, List<Value> chunks) {
    this.chunks = chunks;
    tree = new HashTree(chunks.stream().map(HashTree::leaf).toList());
    checkpoint = new Checkpoint(index, history, chunks.size(), tree.root());
  }

  /** Makes a snapshot of a state that is given in parts. */
  public static Snapshot of(long index, Value history, Iterator<Value> parts, int chunkBytes) {
    List<Value> chunks = new ArrayList<>();
    while (parts.hasNext()) {
      Value part = parts.next();
      int from = 0;
      do {
        int bytes = Math.min(chunkBytes, part.length() - from);
        boolean last = from + bytes == part.length();
        chunks.add(
            new ValueWriter(1 + bytes)
                .putByte(last ? LAST : MORE)
                .putBytes(part.slice(from, bytes))
                .toValue());
        from += bytes;
      } while (from < part.length());
    }
    return new Snapshot(index, history, chunks);
  }

  /** Makes the snapshot of a checkpoint from all its chunks. */
  public static Snapshot of(Checkpoint checkpoint, List<Value> chunks) {
    return new Snapshot(checkpoint.index(), checkpoint.history(), List.copyOf(chunks));
  }

  /** The size of the state. It is the same at all replicas. */
  public long bytes() {
    return chunks.stream().mapToLong(Value::length).sum();
  }

  /** A chunk with its path in the hash tree, which proves it. */
  public Value proven(int number) {
    Value chunk = chunks.get(number);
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
  public Iterator<Value> parts() {
    return new Iterator<>() {
      private int next;

      @Override
      public boolean hasNext() {
        return next < chunks.size();
      }

      @Override
      public Value next() {
        int end = next;
        int bytes = 0;
        boolean last;
        do {
          Value chunk = chunks.get(end++);
          bytes = Math.addExact(bytes, chunk.length() - 1);
          last = chunk.byteAt(0) == LAST;
        } while (!last && end < chunks.size());
        ValueWriter part = new ValueWriter(bytes);
        while (next < end) {
          Value chunk = chunks.get(next++);
          part.putBytes(chunk.slice(1, chunk.length() - 1));
        }
        return part.toValue();
      }
    };
  }
}
