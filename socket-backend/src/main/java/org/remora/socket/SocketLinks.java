package org.remora.socket;

import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Links;
import org.remora.memory.Value;
import org.remora.memory.remote.Inbox;

/**
 * Sends and receives one process's messages on one numbered channel (an independent stream of
 * messages between the processes), over sockets. Only the event loop accesses the state of this
 * object.
 */
final class SocketLinks implements Links {
  /** The approximate size of a message in a queue besides its payload. */
  static final int MESSAGE_BYTES = 64;

  /**
   * The same for a message that arrives before a receiver is set. It may be the first of its
   * channel.
   */
  private static final int EARLY_BYTES = 512;

  private final SocketProcess process;
  private final int channel;
  private final Queue<Early> early = new ArrayDeque<>();
  private @Nullable Receiver receiver;
  private IntConsumer breaks = from -> {};

  private record Early(int from, Value message) {}

  SocketLinks(SocketProcess process, int channel) {
    this.process = process;
    this.channel = channel;
  }

  /** How many bytes an early message counts for. */
  static long earlyBytes(Value message) {
    return message.length() + (long) EARLY_BYTES;
  }

  @Override
  public void send(int to, Value message) {
    process.loop().check();
    Objects.requireNonNull(message);
    Objects.checkIndex(to - 1, process.processes());
    if (message.length() > process.messageBytesMax()) {
      throw new IllegalArgumentException(
          "a message of "
              + message.length()
              + " bytes is too long; links carry at most "
              + process.messageBytesMax());
    }
    if (process.loop().isStopped()) {
      return;
    }
    if (to == process.self()) {
      process
          .loop()
          .put(
              new Inbox.Item() {
                @Override
                public void run() {
                  process.arrived(channel, to, message);
                }
              });
    } else {
      process.costs().messages(1, message.length());
      process.sender(to).send(channel, message);
    }
  }

  @Override
  public long unreachableNanos(int to) {
    return to == process.self() ? 0 : process.sender(to).unreachableNanos();
  }

  @Override
  public int messageBytesMax() {
    return process.messageBytesMax();
  }

  @Override
  public void broadcast(Value message) {
    for (int to = 1; to <= process.processes(); to++) {
      send(to, message);
    }
  }

  @Override
  public void onReceive(Receiver newReceiver) {
    process.loop().check();
    receiver = Objects.requireNonNull(newReceiver);
    if (!early.isEmpty()) {
      process.execute(this::deliverEarly);
    }
  }

  @Override
  public void onBreak(IntConsumer listener) {
    process.loop().check();
    breaks = Objects.requireNonNull(listener);
  }

  /** Called on the event loop when the connection from another process has ended. */
  void broken(int from) {
    breaks.accept(from);
  }

  /** Whether a receiver is set, so that messages need not wait. Called on the event loop. */
  boolean receives() {
    return receiver != null;
  }

  /** Called on the event loop when a message has arrived. */
  void arrived(int from, Value message) {
    Receiver known = receiver;
    if (known != null) {
      known.received(from, message);
    } else {
      early.add(new Early(from, message));
    }
  }

  private void deliverEarly() {
    // Only those that are there now: the receiver may send to its own process, or be replaced.
    for (int left = early.size(); left > 0 && !process.loop().isStopped(); left--) {
      Early next = early.remove();
      process.peer(next.from).earlyBytes -= earlyBytes(next.message);
      Objects.requireNonNull(receiver).received(next.from, next.message);
    }
  }
}
