package org.remora.verbs.channel;

import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * Sends and receives one process's messages on one numbered stream of {@link ChannelLinks}; the
 * streams share the connections between the processes. Its state belongs to the process's event
 * loop.
 */
final class LinkEndpoint implements Links {
  /**
   * Estimated memory of a waiting message besides its bytes; it may be the first of its channel.
   */
  private static final int EARLY_BYTES = 512;

  private record Early(int from, Value message) {}

  private final ChannelLinks links;
  private final int channel;
  private final Executor process;
  private final Queue<Early> early = new ArrayDeque<>();

  private @Nullable Receiver receiver;
  private IntConsumer breaks = from -> {};

  LinkEndpoint(ChannelLinks links, int channel, Executor process) {
    this.links = links;
    this.channel = channel;
    this.process = process;
  }

  @Override
  public void send(int to, Value message) {
    Objects.requireNonNull(message);
    if (to == links.self()) {
      process.execute(() -> links.arrived(channel, to, message));
    } else {
      links.send(to, channel, message);
    }
  }

  @Override
  public long unreachableNanos(int to) {
    return links.unreachableNanos(to);
  }

  @Override
  public int messageBytesMax() {
    return links.messageBytesMax();
  }

  @Override
  public void broadcast(Value message) {
    for (int to = 1; to <= links.processes(); to++) {
      send(to, message);
    }
  }

  @Override
  public void onReceive(Receiver newReceiver) {
    receiver = Objects.requireNonNull(newReceiver);
    if (!early.isEmpty()) {
      process.execute(this::deliverEarly);
    }
  }

  @Override
  public void onBreak(IntConsumer listener) {
    breaks = Objects.requireNonNull(listener);
  }

  /** Called on the event loop when the connection to a peer has ended. */
  void broken(int peer) {
    breaks.accept(peer);
  }

  private void deliverEarly() {
    // Only those that wait now: the receiver may send to itself, or be replaced.
    for (int left = early.size(); left > 0; left--) {
      Early next = early.remove();
      links.delivered(next.from, earlyBytes(next.message));
      deliver(next.from, next.message);
    }
  }

  /** The bytes that a waiting message counts for. */
  static long earlyBytes(Value message) {
    return message.length() + (long) EARLY_BYTES;
  }

  /** Whether a message that arrives now is delivered at once; on the event loop. */
  boolean receives() {
    return receiver != null && early.isEmpty();
  }

  /** Delivers a message, or keeps it until there is a receiver; on the event loop. */
  void arrived(int from, Value message) {
    if (receives()) {
      deliver(from, message);
    } else {
      early.add(new Early(from, message));
    }
  }

  private void deliver(int from, Value message) {
    Objects.requireNonNull(receiver).received(from, message);
  }
}
