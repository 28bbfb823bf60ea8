package org.remora.byzantine.log.memory;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.Detour;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Clock;

/**
 * Holds back the writes that no decision waits for: those to the memories outside the fastest
 * quorum. They start together, when they are many or after {@link Config#promptNanos}. The quorum
 * is then chosen anew, so a memory that stops delays decisions by about that time.
 *
 * <p>For safety this is only a slower connection. As with messages, nothing is held back until the
 * log {@linkplain Peers#servesClients serves clients}.
 *
 * <p>A lying memory could be fast whenever the choice is made, and stall in between. So where
 * memories may lie, the mean of all writes since the last choice counts, and each change of the
 * quorum makes more writes go to all memories ({@link Detour}).
 */
final class HeldWrites extends ReplicaPart {

  /** By memory, from 0. */
  private final List<Connection> connections = new ArrayList<>();

  private final List<Runnable> held = new ArrayList<>();
  private final Detour detour = new Detour();
  private final boolean distrusts;
  private Clock.@Nullable Timer timer;

  private static final class Connection {
    boolean spare;

    /** The mean duration of the last {@code measured} writes. A failed one takes a timeout. */
    long took;

    long measured;

    /** The number of writes in flight, and since when none of them has ended. */
    int pending;

    long since;

    /** Counts double for a spare memory, so that equally fast ones do not change places. */
    long delay(long now) {
      return (pending == 0 ? took : Math.max(took, now - since)) * (spare ? 2 : 1);
    }
  }

  HeldWrites(Context context) {
    super(context);
    distrusts = !config.trustsMemories() && rules.holds(Rule.AVOIDS_STALLING_MEMORIES);
    for (int memory = 1, present = 0; memory <= process.memories(); memory++) {
      Connection connection = new Connection();
      boolean isRemoved = config.removedMemories().contains(memory);
      connection.spare = isRemoved || ++present > quorum;
      connection.took = isRemoved ? Long.MAX_VALUE / 2 : 0; // never among the fastest
      connections.add(connection);
    }
  }

  /** Starts a write now or soon. */
  void submit(int memory, Runnable write) {
    Connection connection = connections.get(memory - 1);
    boolean unmeasured = connection.took == 0 && connection.pending == 0;
    if (!peers.holds() || !connection.spare || unmeasured || detour.take()) {
      write.run();
      return;
    }
    held.add(write);
    if (held.size() > config.ring() / 4) {
      flush();
    } else if (timer == null) {
      timer = clock.after(config.promptNanos(), this::flush);
    }
  }

  /** A write leaves for a memory. Returns the time, for {@link #ended}. */
  long started(int memory) {
    if (!peers.holds()) {
      return -1;
    }
    Connection connection = connections.get(memory - 1);
    long now = clock.now();
    if (connection.pending++ == 0) {
      connection.since = now;
    }
    return now;
  }

  void ended(int memory, long started, boolean acknowledged) {
    if (started >= 0) {
      Connection connection = connections.get(memory - 1);
      connection.pending--;
      connection.since = clock.now();
      long took = acknowledged ? connection.since - started : config.patienceNanos();
      connection.took += (took - connection.took) / (distrusts ? ++connection.measured : 1);
    }
  }

  /** Starts the writes of this turn at its end, so that no lying memory can delay them. */
  void hurry() {
    if (distrusts) {
      clock.after(0, this::flush);
    }
  }

  private void flush() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    long now = clock.now();
    if (distrusts) {
      demoteIdle();
    }
    List<Connection> fastestFirst = new ArrayList<>(connections);
    fastestFirst.sort((one, other) -> Long.compare(one.delay(now), other.delay(now)));
    if (distrusts) {
      detour.tried(fastestFirst.subList(0, quorum).stream().noneMatch(each -> each.spare));
    }
    for (int place = 0; place < fastestFirst.size(); place++) {
      fastestFirst.get(place).spare = place >= quorum;
      fastestFirst.get(place).measured = 0;
    }
    List<Runnable> due = List.copyOf(held);
    held.clear();
    due.forEach(Runnable::run);
  }

  /**
   * An unanswered write blocks later ones to its register, so a liar can look fast by getting few.
   * A memory that has ended clearly fewer writes than a correct one counts as failed.
   */
  private void demoteIdle() {
    long[] ended = connections.stream().mapToLong(each -> each.spare ? 0 : each.measured).toArray();
    long usual = EpochVotes.highestOf(config.lyingMemories() + 1, ended);
    for (Connection each : connections) {
      if (!each.spare && 4 * each.measured < 3 * usual) {
        each.took = config.patienceNanos();
      }
    }
  }
}
