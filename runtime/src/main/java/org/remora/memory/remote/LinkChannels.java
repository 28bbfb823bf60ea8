package org.remora.memory.remote;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * Manages all message channels of one process. A channel is a numbered stream of messages, which
 * the process uses through {@link Links}. This class checks and counts the messages that the
 * process sends, and passes those that arrive to their receivers. A subclass carries them between
 * processes. Used on the event loop, except for the constructor and {@link #channel}.
 *
 * <p>Arriving messages are buffered until their channel has a receiver. This class limits the
 * buffered bytes per sender. The limit covers all channels together, because a sender could flood
 * any number of channels. So a flood takes bounded memory, and only the flooding process loses
 * messages.
 */
public abstract class LinkChannels {
  /** The approximate size of an early message besides its payload, with a channel of its own. */
  private static final int EARLY_BYTES = 512;

  private record Early(int from, Value message) {}

  private final int self;
  private int processes;
  private final LinkOwner owner;
  private final int messageBytesMax;
  private final long earlyBytesMax;
  private final Consumer<String> warnings;
  private final Map<Integer, Channel> channels = new ConcurrentHashMap<>();

  /** The bytes of the early messages, by sender. */
  private long[] earlyBytes;

  /** Whether early messages of a sender were dropped, which is reported once. */
  private boolean[] dropped;

  /**
   * Creates the channels of process {@code self} of {@code processes}.
   *
   * @param earlyBytesMax how many bytes of one sender may wait for a receiver
   * @param warnings gets one line for each sender whose early messages are dropped
   */
  protected LinkChannels(
      int self,
      int processes,
      LinkOwner owner,
      int messageBytesMax,
      long earlyBytesMax,
      Consumer<String> warnings) {
    this.self = self;
    this.processes = processes;
    this.owner = owner;
    this.messageBytesMax = messageBytesMax;
    this.earlyBytesMax = earlyBytesMax;
    this.warnings = warnings;
    earlyBytes = new long[processes + 1];
    dropped = new boolean[processes + 1];
  }

  /** Sends a checked message to another process. */
  protected abstract void transmit(int to, int channel, Value message);

  /** Sends a checked message to this process; it arrives in a later task. */
  protected void transmitToSelf(int channel, Value message) {
    owner.execute(() -> arrived(channel, self, message));
  }

  /** As {@link Links#unreachableNanos}, for another process. */
  protected abstract long unreachableNanos(int to);

  /** Called just before a receiver gets a message. */
  protected void delivering(int from, Value message) {}

  /** Admits the processes up to this number. */
  public final void growTo(int number) {
    processes = Math.max(processes, number);
    earlyBytes = Arrays.copyOf(earlyBytes, processes + 1);
    dropped = Arrays.copyOf(dropped, processes + 1);
  }

  /** One channel; every call returns the same object. From any thread. */
  public final Links channel(int number) {
    return known(number);
  }

  private Channel known(int number) {
    return channels.computeIfAbsent(number, n -> new Channel(n));
  }

  /** Delivers a message, or keeps it until its channel has a receiver. */
  public final void arrived(int channel, int from, Value message) {
    Channel known = channels.get(channel);
    if (known != null && known.receiver != null) {
      known.deliverEarly(); // they must not be overtaken
      known.deliver(from, message);
    } else if (sizeOf(message) <= earlyBytesMax - earlyBytes[from]) {
      earlyBytes[from] += sizeOf(message);
      known(channel).early.add(new Early(from, message));
    } else if (!dropped[from]) {
      dropped[from] = true;
      warnings.accept(
          "process %s drops messages from process %s: no receiver is registered for channel %s"
              .formatted(self, from, channel));
    }
  }

  private static long sizeOf(Value message) {
    return message.length() + (long) EARLY_BYTES;
  }

  /** Notifies all channels that the connection from a process has ended. */
  public final void broken(int from) {
    if (!owner.isStopped()) {
      channels.values().forEach(channel -> channel.breaks.accept(from));
    }
  }

  private final class Channel implements Links {
    private final int number;
    private final Queue<Early> early = new ArrayDeque<>();
    private @Nullable Receiver receiver;
    private IntConsumer breaks = from -> {};

    Channel(int number) {
      this.number = number;
    }

    @Override
    public void send(int to, Value message) {
      owner.check();
      Objects.requireNonNull(message);
      if (to < 1 || to > processes) {
        throw new IndexOutOfBoundsException("process " + to + " is not in 1.." + processes);
      }
      if (message.length() > messageBytesMax) {
        throw new IllegalArgumentException(
            "a message of %s bytes is too long; links carry at most %s"
                .formatted(message.length(), messageBytesMax));
      }
      if (owner.isStopped()) {
        return;
      }
      if (to == self) {
        transmitToSelf(number, message);
      } else {
        owner.count(message.length());
        transmit(to, number, message);
      }
    }

    @Override
    public void broadcast(Value message) {
      for (int to = 1; to <= processes; to++) {
        send(to, message);
      }
    }

    @Override
    public long unreachableNanos(int to) {
      return to == self ? 0 : LinkChannels.this.unreachableNanos(to);
    }

    @Override
    public int messageBytesMax() {
      return messageBytesMax;
    }

    @Override
    public void onReceive(Receiver newReceiver) {
      owner.check();
      receiver = Objects.requireNonNull(newReceiver);
      if (!early.isEmpty()) {
        owner.execute(this::deliverEarly);
      }
    }

    @Override
    public void onBreak(IntConsumer listener) {
      owner.check();
      breaks = Objects.requireNonNull(listener);
    }

    private void deliverEarly() {
      for (Early next = early.poll(); next != null; next = early.poll()) {
        earlyBytes[next.from] -= sizeOf(next.message);
        deliver(next.from, next.message);
      }
    }

    private void deliver(int from, Value message) {
      if (!owner.isStopped()) {
        delivering(from, message);
        Objects.requireNonNull(receiver).received(from, message);
      }
    }
  }
}
