package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Batches the requests of clients and the answers of replicas. Everything that is sent to the same
 * process in one turn of the event loop travels as one message, up to a size limit. Used on the
 * process's event loop only.
 */
final class Bundles {
  private static final int BYTES_MAX = 64 * 1024;

  private final ProcessContext process;
  private final Links links;
  private final Map<Integer, Bundle> waiting = new TreeMap<>();

  Bundles(ProcessContext process, Links links) {
    this.process = process;
    this.links = links;
  }

  private static final class Bundle {
    final List<Part> parts = new ArrayList<>();
    int bytes;
  }

  private record Part(long number, Value content) {
    int bytes() {
      return Long.BYTES + ValueWriter.sizeOf(content);
    }
  }

  /** Gets the parts of a message. */
  interface Receiver {
    void received(long number, Value content);
  }

  /** Sends a part with the others of this turn, or before them if they are large. */
  void add(int to, long number, Value content) {
    if (waiting.isEmpty()) {
      process.execute(this::sendAll);
    }
    Part part = new Part(number, content);
    Bundle bundle = waiting.computeIfAbsent(to, each -> new Bundle());
    if (bundle.bytes > 0 && bundle.bytes + part.bytes() > BYTES_MAX) {
      send(to, bundle);
      bundle = new Bundle();
      waiting.put(to, bundle);
    }
    bundle.parts.add(part);
    bundle.bytes += part.bytes();
  }

  private void sendAll() {
    Map<Integer, Bundle> bundles = new TreeMap<>(waiting);
    waiting.clear();
    bundles.forEach(this::send);
  }

  private void send(int to, Bundle bundle) {
    ValueWriter message = new ValueWriter(bundle.bytes);
    for (Part part : bundle.parts) {
      message.putLong(part.number).putValue(part.content);
    }
    links.send(to, message.toValue());
  }

  /**
   * Gives the parts of a message to a receiver, up to the first malformed one, and no more than a
   * correct sender bundles: each part costs the receiver far more memory than its bytes.
   */
  static void open(Value message, Receiver receiver) {
    ValueReader reader = new ValueReader(message);
    for (long bytes = 0; bytes < BYTES_MAX && !reader.isAtEnd(); ) {
      long number;
      Value content;
      try {
        number = reader.takeLong();
        // A copy, because a part that is kept would keep the memory of the whole message.
        content = Value.of(reader.takeValue().toBytes());
      } catch (MalformedValueException garbage) {
        return;
      }
      bytes += Long.BYTES + ValueWriter.sizeOf(content);
      receiver.received(number, content);
    }
  }
}
