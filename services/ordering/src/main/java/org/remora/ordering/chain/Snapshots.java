package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.remora.memory.Value;

/** Lists in a snapshot, and the snapshot's division into parts. */
final class Snapshots {
  private static final int PART_BYTES = 1 << 20;

  interface Writer<T> {
    void write(T element) throws IOException;
  }

  interface Reader<T> {
    T read() throws IOException;
  }

  private Snapshots() {}

  static <T> void writeAll(CodedOutputStream out, Collection<T> all, Writer<T> writer)
      throws IOException {
    out.writeUInt32NoTag(all.size());
    for (T element : all) {
      writer.write(element);
    }
  }

  /** Allocates only for elements that are there, whatever count the input states. */
  static <T> List<T> readAll(CodedInputStream in, Reader<T> reader) throws IOException {
    List<T> all = new ArrayList<>();
    for (int left = in.readUInt32(); left > 0; left--) {
      all.add(reader.read());
    }
    return all;
  }

  static <T> void writeMap(CodedOutputStream out, SortedMap<Integer, T> all, Writer<T> writer)
      throws IOException {
    out.writeUInt32NoTag(all.size());
    for (Map.Entry<Integer, T> entry : all.entrySet()) {
      out.writeInt32NoTag(entry.getKey());
      writer.write(entry.getValue());
    }
  }

  static <T> SortedMap<Integer, T> readMap(CodedInputStream in, Reader<T> reader)
      throws IOException {
    SortedMap<Integer, T> all = new TreeMap<>();
    for (int left = in.readUInt32(); left > 0; left--) {
      all.put(in.readInt32(), reader.read());
    }
    return all;
  }

  /** The parts of a state. {@code first} runs on the thread that takes the first part. */
  static Iterator<Value> split(ByteString state, Runnable first) {
    return new Iterator<>() {
      private int taken;

      @Override
      public boolean hasNext() {
        return taken < state.size();
      }

      @Override
      public Value next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        if (taken == 0) {
          first.run();
        }
        int bytes = Math.min(PART_BYTES, state.size() - taken);
        ByteString part = state.substring(taken, taken + bytes);
        taken += bytes;
        return Value.of(part.toByteArray());
      }
    };
  }

  static CodedInputStream join(Iterator<Value> parts) {
    List<ByteString> all = new ArrayList<>();
    parts.forEachRemaining(part -> all.add(UnsafeByteOperations.unsafeWrap(part.toBytes())));
    return ByteString.copyFrom(all).newCodedInput();
  }
}
