package org.remora.memory.remote;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * The message links between the processes of one JVM. A message is passed to the receiver's event
 * loop without a copy.
 *
 * <p>If too many bytes of one sender wait at a receiver, further messages of that sender are
 * dropped, as on a link to a crashed process. The limit is per sender, so that only a flooding
 * process loses messages.
 */
public final class LocalLinks {
  private final Member[] members;
  private final long waitingBytesMax;
  private final Consumer<String> warnings;

  /**
   * Creates the links of processes 1 to {@code processes}.
   *
   * @param waitingBytesMax how many bytes of one sender may wait at one receiver
   * @param warnings gets one line for each link that drops messages
   */
  public LocalLinks(int processes, long waitingBytesMax, Consumer<String> warnings) {
    members = new Member[processes];
    this.waitingBytesMax = waitingBytesMax;
    this.warnings = warnings;
  }

  /** Adds a process. All must be added before the first loop starts. */
  public void add(int process, EventLoop loop, CostCounter costs) {
    members[process - 1] = new Member(process, loop, costs);
  }

  /** One channel of a process; from any thread. */
  public Links channel(int process, int channel) {
    return members[process - 1].channel(channel);
  }

  private final class Member extends LinkChannels {
    final int self;
    final EventLoop loop;

    /** The bytes that this process has sent to each process so far. */
    final long[] sent = new long[members.length + 1];

    /** Whether messages to a process have been dropped. */
    final boolean[] dropped = new boolean[members.length + 1];

    /** The bytes from each process that this process's program has received so far. */
    final AtomicLongArray taken = new AtomicLongArray(members.length + 1);

    Member(int self, EventLoop loop, CostCounter costs) {
      // Early messages need no limit of their own: they count as waiting until they are delivered.
      super(
          self,
          members.length,
          LinkOwner.of(loop, costs),
          Integer.MAX_VALUE,
          Long.MAX_VALUE,
          warnings);
      this.self = self;
      this.loop = loop;
    }

    @Override
    protected void transmit(int number, int channel, Value message) {
      Member to = members[number - 1];
      if (sent[to.self] - to.taken.get(self) <= waitingBytesMax) {
        sent[to.self] += LinkOutbox.sizeOf(message);
        to.loop.put(to.arrival(channel, self, message));
      } else if (!dropped[to.self] && !to.loop.isStopped()) {
        dropped[to.self] = true;
        warnings.accept(
            "process %s drops messages to process %s: over %s bytes of earlier messages are queued"
                .formatted(self, to.self, waitingBytesMax));
      }
    }

    @Override
    protected void transmitToSelf(int channel, Value message) {
      transmit(self, channel, message);
    }

    @Override
    protected long unreachableNanos(int to) {
      return 0;
    }

    @Override
    protected void delivering(int from, Value message) {
      taken.lazySet(from, taken.getPlain(from) + LinkOutbox.sizeOf(message));
    }

    /** A message in transit, for the inbox of this process. */
    private Inbox.Item arrival(int channel, int from, Value message) {
      return new Inbox.Item() {
        @Override
        public void run() {
          arrived(channel, from, message);
        }
      };
    }
  }
}
