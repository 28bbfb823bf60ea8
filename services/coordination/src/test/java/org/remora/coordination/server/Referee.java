package org.remora.coordination.server;

import static org.remora.coordination.server.ModelLog.MILLIS;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.remora.coordination.state.Answer;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Rights;
import org.remora.coordination.state.ServiceClock;
import org.remora.coordination.state.Session;
import org.remora.coordination.state.StateObserver;
import org.remora.coordination.state.Trust;
import org.remora.coordination.tree.Change;
import org.remora.coordination.tree.Node;
import org.remora.log.Origin;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Applies each command of a {@link LiarRun} first, and compares its effects with the truth: who has
 * sent it, what the clients did, and what time it is. It does not use the state's own checks.
 */
final class Referee implements StateObserver {
  /** The most by which a correct clock is wrong, in milliseconds. */
  static final int SKEW = 100;

  /**
   * The true time at the start, in milliseconds since 1970. An outage of all servers adds to it.
   */
  long epoch = 1_800_000_000_000L;

  ReplicatedState state;
  final List<LockClient> clients = new ArrayList<>();

  /** The servers that may open sessions. */
  final Set<Origin> admitted = new HashSet<>();

  /** The creations and deletions of the lock, by transaction. */
  final TreeMap<Long, Change> lock = new TreeMap<>();

  /** When a client asked for each TTL node. */
  final Map<String, Long> requestedAt = new HashMap<>();

  /** The first violation; null if there is none. */
  String violation;

  int endedByOwner;
  int endedByVotes;
  int swept;

  private final Clock clock;
  private final Map<Long, Session> sessions = new HashMap<>();
  private final Map<Origin, Long> lastCommand = new HashMap<>();

  /** For each server, the process that has sent all fragments of its current batch. */
  private final Map<Origin, ModelLog.Port> sending = new HashMap<>();

  private ModelLog.Port sender;

  Referee(Clock clock, Trust trust) {
    this.clock = clock;
    state = new ReplicatedState(trust);
    state.observe(this);
  }

  /** The true time, in milliseconds since 1970. */
  long millis() {
    return epoch + clock.now() / MILLIS;
  }

  void check(boolean holds, String otherwise) {
    if (!holds && violation == null) {
      violation = otherwise + ", at " + clock.now() / MILLIS + " ms";
    }
  }

  /** Continues in a successor of the log. */
  void succeed() {
    Trust old = state.trust();
    ReplicatedState next =
        new ReplicatedState(
            new Trust(
                old.replicas(),
                old.administrator(),
                old.log() + 1,
                old.broken(),
                old.limitsServers()));
    next.restore(state.capture());
    next.observe(this);
    state = next;
    sending.clear();
  }

  void compare(ReplicatedState other) {
    Value snapshot = state.snapshot();
    check(snapshot.equals(other.snapshot()), "snapshots differ between servers");
    check(snapshot.length() < 100_000, "the state has grown without bound");
  }

  Value apply(ModelLog.Port from, Value command) {
    sender = from;
    Origin origin = from.origin();
    long agreed = state.clock().agreed();
    Value rights = from.lies ? state.query(Rights.QUESTION) : null;
    Value result = state.apply(origin, 0, command);
    lastCommand.put(origin, clock.now());
    for (Session session : state.sessions()) {
      if (sessions.put(session.id, session) == null) {
        check(admitted.contains(origin), "a server without the right has opened a session");
      }
    }
    check(state.clock().agreed() >= agreed, "time has gone back");
    check(state.clock().agreed() <= millis() + SKEW, "time is ahead of all correct clocks");
    if (from.lies) {
      check(rights.equals(state.query(Rights.QUESTION)), "a liar has changed rights");
      check(!state.query(Value.EMPTY).asText().contains("liar"), "a liar has imported a state");
      check(state.reconfig() == null, "a liar has begun a reconfig");
      check(
          result.length() > 0 || admitted.contains(origin) || total(command) <= 2 << 20,
          "a server without rights has begun a huge batch");
    } else {
      checkFragment(from, command, result);
    }
    return result;
  }

  private static int total(Value fragment) {
    return fragment.asBuffer().getInt(16);
  }

  private void checkFragment(ModelLog.Port from, Value fragment, Value result) {
    int offset = fragment.asBuffer().getInt(12);
    if (offset == 0) {
      sending.put(from.origin(), from);
    } else if (sending.get(from.origin()) != from) {
      sending.remove(from.origin());
    } else if (offset + fragment.asBuffer().getInt(20) == total(fragment)) {
      check(result.length() > 0, "the batch of a correct server was discarded");
    }
  }

  @Override
  public void changed(Change change) {
    Node node = change.node();
    if (change.path().equals(LockClient.LOCK)) {
      lock.put(change.zxid(), change);
    }
    if (change.type() != Change.Type.DELETED) {
      check(!sender.lies || change.path().equals(Forger.OWN_NODE), "a liar has written a node");
      check(
          node.mtime() >= state.clock().agreed()
              && node.mtime() <= millis() + SKEW + ServiceClock.AHEAD_MILLIS_MAX,
          "a node has a false time");
    } else if (node.birth().kind() == Node.Kind.TTL) {
      swept++;
      check(
          millis() - requestedAt.get(change.path()) >= node.birth().ttlMillis() - 2 * SKEW,
          "a TTL node was deleted early");
    } else if (state.session(node.birth().owner()) != null) {
      check(!sender.lies, "a liar has deleted the node of a live session");
    }
  }

  @Override
  public void ended(long id) {
    Session session = sessions.get(id);
    for (LockClient client : clients) {
      if (client.session != id) {
        continue;
      }
      long timeout = session.timeoutMillis * MILLIS;
      if (session.owner.equals(sender.origin())) {
        endedByOwner++;
        // A sign of life reaches the log with the server's next round.
        check(
            client.longestSilence() >= timeout - LiarRun.TICK * MILLIS,
            "a server has expired its live client");
      } else {
        endedByVotes++;
        check(
            clock.now() - lastCommand.get(session.owner) >= timeout,
            "the session of a live server has ended");
      }
      check(!client.isConnected(), "a session has expired while its client was connected");
    }
  }

  @Override
  public void moved(long id) {
    check(sessions.get(id).owner.equals(sender.origin()), "another server has taken a session");
  }

  @Override
  public void answered(Origin from, long run, int number, Answer answer) {}

  @Override
  public void restored() {}
}
