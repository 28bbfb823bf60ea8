package org.remora.byzantine.broadcast;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.common.Digests;
import org.remora.byzantine.common.Sizes;
import org.remora.byzantine.common.Statement;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The message that {@link TrustedLinks} broadcasts, so that receivers can replay and check the
 * sender's steps in a protocol such as Paxos. The papers call such a broadcast T-send [CJKR12,
 * ABGMZ19].
 *
 * <p>The message has two lists. The first holds the sender's events since its previous broadcast.
 * An event is an input to the protocol: a received message, an expired timer, or a local input such
 * as a proposal. The second list holds the messages that the protocol sent in response.
 *
 * <p>Older events are not repeated. An event for a received message holds only a reference to that
 * message, not its content. So broadcasts do not grow as the run goes on.
 *
 * @param events the events, in order
 * @param outputs the messages of the protocol, in order
 */
public record HistoryMessage(List<Event> events, List<Output> outputs) {
  /** The largest number of events in one message. */
  static final int EVENTS_MAX = 32;

  /** The size in bytes of {@link #EVENTS_MAX} events, none of them local. */
  static final int SMALL_EVENTS_BYTES =
      EVENTS_MAX * (1 + 2 * Integer.BYTES + Statement.DIGEST_BYTES);

  /** Every message has room for this many outputs of the largest size. */
  private static final int LARGE_OUTPUTS = 3;

  private static final int OUTPUT_HEADER_BYTES = 3 * Integer.BYTES;

  /** An event at a process. */
  public sealed interface Event {
    /**
     * The process received all outputs for it in the {@code k}-th message of {@code sender}.
     *
     * @param sender the sender of that message
     * @param k the number of that message
     * @param digest the digest of that message
     */
    record Received(int sender, int k, Value digest) implements Event {}

    /**
     * A timer expired. The process may choose the time, as it may for any message.
     *
     * @param timer its number, counted from 1 in the order in which the timers were set
     */
    record Expired(int timer) implements Event {}

    /**
     * An event that follows from no message: the process's own input, or a change of leader.
     *
     * @param what the event, as the protocol encodes it
     */
    record Local(Value what) implements Event {}

    /** An upper bound on the size of the event, in bytes. */
    default int bytes() {
      if (this instanceof Local local) {
        return 1 + ValueWriter.sizeOf(local.what());
      }
      return 1 + 2 * Integer.BYTES + Statement.DIGEST_BYTES;
    }
  }

  /**
   * A message of the protocol.
   *
   * @param to the receiver; 0 for all
   * @param channel the channel
   * @param payload the message
   */
  public record Output(int to, int channel, Value payload) {
    /** Whether {@code process} is a receiver. */
    boolean isFor(int process) {
      return to == 0 || to == process;
    }

    int bytes() {
      return OUTPUT_HEADER_BYTES + payload.length();
    }
  }

  /** The largest size of a message, in bytes. */
  public static int bytes(ByzantineInstance instance) {
    return eventBytes(instance)
        + 2 * Integer.BYTES
        + LARGE_OUTPUTS * (OUTPUT_HEADER_BYTES + Sizes.carrierBytes(instance));
  }

  /** The largest size of the events of one message, in bytes. */
  static int eventBytes(ByzantineInstance instance) {
    return SMALL_EVENTS_BYTES + 1 + Integer.BYTES + Sizes.carrierBytes(instance);
  }

  /**
   * The number of outputs that fit into a message of {@code bytes} bytes, next to events of {@code
   * eventBytes}. It depends only on the history, so other processes can check it.
   */
  static int fitting(Iterable<Output> outputs, int eventBytes, int bytes) {
    int left = bytes - eventBytes - 2 * Integer.BYTES;
    int count = 0;
    for (Output output : outputs) {
      left -= output.bytes();
      if (left < 0) {
        break;
      }
      count++;
    }
    return count;
  }

  /** An upper bound on the size of these events, in bytes. */
  static int bytesOf(List<Event> events) {
    return events.stream().mapToInt(Event::bytes).sum();
  }

  /** The bytes to broadcast. */
  public Value encode() {
    ValueWriter writer = new ValueWriter().putInt(events.size());
    for (Event event : events) {
      if (event instanceof Event.Received received) {
        writer.putByte(1).putInt(received.sender).putInt(received.k).putBytes(received.digest);
      } else if (event instanceof Event.Expired expired) {
        writer.putByte(2).putInt(expired.timer);
      } else if (event instanceof Event.Local local) {
        writer.putByte(3).putValue(local.what);
      }
    }
    writer.putInt(outputs.size());
    for (Output output : outputs) {
      writer.putInt(output.to).putInt(output.channel).putValue(output.payload);
    }
    return writer.toValue();
  }

  /** Decodes a message; null if the bytes are malformed. Any input is safe. */
  static @Nullable HistoryMessage decode(Value message, int processes) {
    try {
      ValueReader reader = new ValueReader(message);
      int eventCount = reader.takeInt();
      if (eventCount < 0 || eventCount > EVENTS_MAX) {
        return null;
      }
      List<Event> events = new ArrayList<>();
      for (int i = 0; i < eventCount; i++) {
        Event event = decodeEvent(reader, processes);
        if (event == null) {
          return null;
        }
        events.add(event);
      }
      int outputCount = reader.takeInt();
      // Each output takes some bytes, so the loop ends with the message whatever the count is.
      List<Output> outputs = new ArrayList<>();
      for (int i = 0; i < outputCount; i++) {
        int to = reader.takeInt();
        int channel = reader.takeInt();
        Value payload = reader.takeValue();
        if (to < 0 || to > processes || payload.isBottom()) {
          return null;
        }
        outputs.add(new Output(to, channel, payload));
      }
      reader.end();
      return outputCount < 0 ? null : new HistoryMessage(events, outputs);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  private static @Nullable Event decodeEvent(ValueReader reader, int processes) {
    return switch (reader.takeByte()) {
      case 1 -> {
        int sender = reader.takeInt();
        int k = reader.takeInt();
        Value digest = Digests.take(reader);
        yield sender < 1 || sender > processes || k < 1
            ? null
            : new Event.Received(sender, k, digest);
      }
      case 2 -> new Event.Expired(reader.takeInt());
      case 3 -> {
        Value what = reader.takeValue();
        yield what.isBottom() ? null : new Event.Local(what);
      }
      default -> null;
    };
  }
}
