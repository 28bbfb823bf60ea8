package org.remora.byzantine.log.memory;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.format.Config;
import org.remora.memory.Clock;

/**
 * Holds back the writes that no decision waits for: those to the memories outside the fastest
 * quorum. They start together, when they are many or after {@link Config#promptNanos}. The quorum
 * is then chosen anew, so a memory that stops delays decisions by about that time.
 *
 * <p>For safety this is only a slower connection. As with messages, nothing is held back until the
 * log {@linkplain Peers#servesClients serves clients}. Nor is it if memories may lie: one could be
 * the fastest whenever the choice is made, and then stall.
 */
final class HeldWrites {
  private final Config config;
  private final Clock clock;
  private final Peers peers;
  private final int quorum;

  /** By memory, from 0. */
  private final List<Connection> connections = new ArrayList<>();

  private final List<Runnable> held = new ArrayList<>();
  private Clock.@Nullable Timer timer;

  private static final class Connection {
    boolean spare;

    /** The duration of the last write; a timeout if it failed. */
    long took;

    /** The number of writes in flight, and since when none of them has ended. */
    int pending;

    long since;

    /** Counts double for a spare memory, so that equally fast ones do not change places. */
    long delay(long now) {
      return (pending == 0 ? took : Math.max(took, now - since)) * (spare ? 2 : 1);
    }
  }

  HeldWrites(Context context) {
    config = context.config();
    clock = context.clock();
    peers = context.peers();
    quorum = context.quorum();
    for (int memory = 0; memory < context.process().memories(); memory++) {
      connections.add(new Connection());
      connections.get(memory).spare = memory >= quorum;
    }
  }

  /** Starts a write now or soon. */
  void submit(int memory, Runnable write) {
    Connection connection = connections.get(memory - 1);
    boolean unmeasured = connection.took == 0 && connection.pending == 0;
    if (!holds() || !connection.spare || unmeasured) {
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
    if (!holds()) {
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
      connection.took = acknowledged ? connection.since - started : config.patienceNanos();
    }
  }

  private boolean holds() {
    return peers.holds() && config.trustsMemories();
  }

  private void flush() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    long now = clock.now();
    List<Connection> fastestFirst = new ArrayList<>(connections);
    fastestFirst.sort((one, other) -> Long.compare(one.delay(now), other.delay(now)));
    for (int place = 0; place < fastestFirst.size(); place++) {
      fastestFirst.get(place).spare = place >= quorum;
    }
    List<Runnable> due = List.copyOf(held);
    held.clear();
    due.forEach(Runnable::run);
  }
}
