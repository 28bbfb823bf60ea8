package org.remora.byzantine.log.catchup;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Fetches the state of a stable checkpoint from replicas that may lie. Each chunk is checked on
 * arrival against the checkpoint's signed root.
 *
 * <p>All replicas are asked at once, each for another chunk, and for the next one when it has
 * answered. So each link sets its own pace. A chunk is requested twice only if it is overdue
 * ({@link AnswerTimes}), and nothing else is left to request. Late chunks count.
 *
 * <p>A replica is asked for one state until it refuses, and then for the newest one. So several
 * states may be under way, at most one for each replica. A liar can therefore neither hold the
 * fetcher at a state that the others have discarded, nor make it give up one that they still send.
 *
 * <p>A subclass supplies the messages of its protocol.
 */
public abstract class ChunkFetcher {
  /** The most chunks of a state, and about the most bytes, that wait for an earlier chunk. */
  private static final int WINDOW_MAX = 64;

  private static final int WINDOW_BYTES = 4 << 20;
  private static final int DOUBLINGS_MAX = 5;

  /** Collects the chunks of one state. */
  protected interface Sink {
    /** Takes the next chunk, which is checked. */
    void add(Value chunk);

    /** All chunks were added. The fetcher goes on until {@link ChunkFetcher#end}. */
    void complete();

    /** Whether further chunks would make the event loop wait for a disk. */
    default boolean isBacklogged() {
      return false;
    }

    /** The state is given up. */
    default void abandon() {}
  }

  private ProcessSet replicas;
  private final long pauseNanos;
  private final Clock clock;
  private final int self;
  private final boolean checks;
  private final int window;
  private final AnswerTimes times;

  /** By replica; empty while the fetcher is idle. */
  private final Map<Integer, Source> sources = new TreeMap<>();

  /**
   * An idle fetcher.
   *
   * @param self the replica that is never asked; 0 if all are
   * @param checks whether chunks are checked; false only for a broken rule
   */
  protected ChunkFetcher(Config config, Clock clock, int self, boolean checks) {
    this(config.processes(), config.patienceNanos(), config.chunkBytes(), clock, self, checks);
    replicas = config.replicas();
  }

  /** As the other constructor, for another protocol. */
  protected ChunkFetcher(
      int replicas, long timeoutNanos, int chunkBytes, Clock clock, int self, boolean checks) {
    this.replicas = ProcessSet.all(replicas);
    pauseNanos = Math.max(1, timeoutNanos >> DOUBLINGS_MAX);
    this.clock = clock;
    this.self = self;
    this.checks = checks;
    window = Math.max(2, Math.min(WINDOW_MAX, WINDOW_BYTES / chunkBytes));
    times = new AnswerTimes(replicas, () -> timeoutNanos);
  }

  /** Finds the state to ask a replica for, and passes it to {@link #aim}, now or later. */
  protected abstract void choose(int replica);

  /** Asks a replica for a chunk. The answer goes to {@link #check}. */
  protected abstract void ask(int replica, Checkpoint checkpoint, int chunk);

  /** Makes room for a state. */
  protected abstract Sink open(Checkpoint checkpoint);

  /** A replica has sent a wrong chunk. */
  protected void lied(int replica) {}

  /**
   * A sink that keeps the chunks on the heap. With the last one it ends this fetcher, and passes
   * them on.
   */
  protected final Sink collecting(Consumer<List<Value>> receiver) {
    List<Value> chunks = new ArrayList<>();
    return new Sink() {
      @Override
      public void add(Value chunk) {
        chunks.add(chunk);
      }

      @Override
      public void complete() {
        end();
        receiver.accept(chunks);
      }
    };
  }

  /** Starts to fetch, unless it has started. */
  protected final void start() {
    if (sources.isEmpty()) {
      replicas.stream().filter(p -> p != self).forEach(p -> sources.put(p, new Source(p)));
      List.copyOf(sources.values()).forEach(Source::proceed);
    }
  }

  /** Answers {@link #choose}; null if the replica has no useful state. */
  protected final void aim(int replica, @Nullable Checkpoint checkpoint) {
    Source source = sources.get(replica);
    if (source == null || !source.chooses) {
      return;
    } else if (checkpoint == null) {
      source.pause();
      return;
    }
    if (!source.sends(checkpoint)) {
      source.leave();
      source.state =
          sources.values().stream()
              .filter(other -> other.sends(checkpoint))
              .findFirst()
              .map(other -> other.state)
              .orElseGet(() -> new State(checkpoint));
    }
    source.chooses = false;
    source.proceed();
  }

  /** Checks a replica's answer for a chunk of the state after an entry. Any input is safe. */
  protected final void check(int replica, long index, long chunk, Value answer) {
    Source source = sources.get(replica);
    State state = source == null ? null : source.state;
    if (source != null
        && state != null
        && state.checkpoint.index() == index
        && chunk == (int) chunk) {
      source.received(state, (int) chunk, answer);
    }
  }

  /** Stops, and gives up all incomplete states. */
  public final void end() {
    for (Source source : sources.values()) {
      source.cancel();
      source.leave();
    }
    sources.clear();
  }

  /** A state that is under way. */
  private final class State {
    final Checkpoint checkpoint;
    final Sink sink;

    /** The chunks that wait for earlier ones, by number. */
    final Map<Integer, Value> early = new TreeMap<>();

    /** By number, when a missing chunk was first requested. */
    final Map<Integer, Long> since = new TreeMap<>();

    /** The first chunk that has not arrived. */
    int missing;

    State(Checkpoint checkpoint) {
      this.checkpoint = checkpoint;
      sink = open(checkpoint);
    }

    void add(int number, Value chunk) {
      if (number >= missing) {
        early.put(number, chunk);
        since.remove(number);
      }
      for (Value next = early.remove(missing); next != null; next = early.remove(missing)) {
        missing++;
        sink.add(next);
      }
    }

    boolean isComplete() {
      return missing == checkpoint.chunks();
    }

    List<Source> senders() {
      return sources.values().stream().filter(source -> source.sends(checkpoint)).toList();
    }
  }

  /** The requests to one replica. */
  private final class Source {
    final int replica;

    /** By number, the unanswered requests for chunks of {@link #state}, with their times. */
    final TreeMap<Integer, Long> asked = new TreeMap<>();

    @Nullable State state;
    boolean chooses = true;

    /** Whether it waits because all missing chunks are under way. */
    private boolean idle;

    private int refusals;
    private Clock.@Nullable Timer timer;

    Source(int replica) {
      this.replica = replica;
    }

    boolean sends(Checkpoint checkpoint) {
      return state != null && state.checkpoint.equals(checkpoint);
    }

    void proceed() {
      if (!equals(sources.get(replica))) {
        return; // The fetcher has ended.
      }
      if (chooses || state == null) {
        awaitAnswer();
        choose(replica);
      } else {
        askFor(state);
      }
    }

    /** Asks for the first missing chunk with the fewest open requests, if it is new or overdue. */
    private void askFor(State wanted) {
      if (wanted.sink.isBacklogged()) {
        after(pauseNanos, this::proceed);
        return;
      }
      List<Source> senders = wanted.senders();
      long now = clock.now();
      long wait = times.takeOverNanos(replica);
      long fewest = Long.MAX_VALUE;
      int best = -1;
      int end = Math.min(wanted.checkpoint.chunks(), wanted.missing + window);
      for (int next = wanted.missing; next < end && fewest > 0; next++) {
        int number = next;
        long open = senders.stream().filter(each -> each.asked.containsKey(number)).count();
        long left = wanted.since.getOrDefault(number, now) + times.takeOverNanos(replica) - now;
        if (open > 0 && left > 0) {
          wait = Math.min(wait, left);
        } else if (open < fewest && !wanted.early.containsKey(number)) {
          fewest = open;
          best = number;
        }
      }
      if (best < 0) {
        after(wait, this::proceed);
        idle = true;
        return;
      }
      wanted.since.putIfAbsent(best, now);
      asked.put(best, now);
      if (asked.size() > window) {
        asked.pollFirstEntry();
      }
      awaitAnswer();
      ask(replica, wanted.checkpoint, best);
    }

    void received(State wanted, int number, Value answer) {
      Long sent = asked.remove(number);
      if (sent == null) {
        return;
      }
      boolean empty = answer.length() == 0;
      Value chunk = empty ? null : Snapshot.chunk(wanted.checkpoint, number, answer, checks);
      if (chunk == null) {
        pause();
        if (!empty) {
          lied(replica);
        }
      } else {
        refusals = 0;
        times.answered(replica, clock.now() - sent);
        wanted.add(number, chunk);
        // A late chunk must not add to the requests in flight.
        idle |= asked.values().stream().noneMatch(time -> time > sent);
      }
      if (wanted.isComplete()) {
        for (Source each : wanted.senders()) {
          each.leave();
          each.pause();
        }
        wanted.sink.complete();
      } else {
        wanted.senders().stream().filter(each -> each.idle).forEach(Source::proceed);
      }
    }

    /** Chooses a state again, after a pause that grows while the replica refuses. */
    void pause() {
      chooses = true;
      after(pauseNanos << refusals, this::proceed);
      refusals = Math.min(DOUBLINGS_MAX, refusals + 1);
    }

    void leave() {
      State left = state;
      state = null;
      asked.clear();
      if (left != null && !left.isComplete() && left.senders().isEmpty()) {
        left.sink.abandon();
      }
    }

    private void awaitAnswer() {
      after(
          times.lostNanos(replica),
          () -> {
            times.missed(replica);
            proceed();
          });
    }

    private void after(long nanos, Runnable step) {
      cancel();
      timer = clock.after(nanos, step);
    }

    void cancel() {
      idle = false;
      if (timer != null) {
        timer.cancel();
        timer = null;
      }
    }
  }
}
