package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.History.Node;
import org.remora.byzantine.log.Message.Kind;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the state of a stable checkpoint ({@link Checkpoints}) when the log entries before that
 * checkpoint are not available. This class requests one chunk at a time from one process, and
 * checks each chunk on arrival. After a wrong chunk or a timeout, it asks the next process, and
 * keeps the chunks that it has.
 */
final class StateTransfer {
  private static final int DOUBLINGS_MAX = 5;

  private final Config config;
  private final Clock clock;
  private final ByzantineLogRules rules;
  private final Status status;
  private final Peers peers;
  private final int self;
  private final History history;
  private final Decider decider;
  private final Supplier<@Nullable Checkpoint> stable;
  private final Consumer<Snapshot> installer;

  /** The checkpoint whose state is being fetched; null if there is none. */
  private @Nullable Checkpoint target;

  private final List<Value> chunks = new ArrayList<>();

  /** The process that is asked. */
  private int asked;

  /** How many processes in a row have not helped. */
  private int helpless;

  /** How often since the last chunk the time of a process has ended without a chunk from it. */
  private int silentTurns;

  private Clock.@Nullable Timer timer;

  /**
   * A transfer that is idle until {@link #begin}.
   *
   * @param stable supplies the newest stable checkpoint, if there is one
   * @param installer gets the state once it is complete
   */
  StateTransfer(
      Context context,
      History history,
      Decider decider,
      Supplier<@Nullable Checkpoint> stable,
      Consumer<Snapshot> installer) {
    config = context.config();
    clock = context.clock();
    rules = context.rules();
    status = context.status();
    peers = context.peers();
    self = context.self();
    this.history = history;
    this.decider = decider;
    this.stable = stable;
    this.installer = installer;
    asked = self;
  }

  /**
   * Starts a transfer if a stable checkpoint is ahead of this process. Called when other processes
   * do not send the entries that it misses.
   */
  void begin() {
    Checkpoint newest = stable.get();
    if (target == null
        && newest != null
        && newest.index() > history.decided().index
        && config.processes() > 1) {
      target = newest;
      next();
    }
  }

  /** Asks the next process, for a bounded time: it may answer as slowly as it can. */
  private void next() {
    cancel();
    Checkpoint newest = stable.get();
    // The others may have moved on and discarded this state.
    if (++helpless > config.processes() && newest != null && !newest.equals(target)) {
      target = newest;
      chunks.clear();
      helpless = 0;
    }
    do {
      asked = 1 + asked % config.processes();
    } while (asked == self);
    // If nobody answers in time, the links may be overloaded, and more requests make that worse.
    int doublings = Math.min(DOUBLINGS_MAX, silentTurns / (config.processes() - 1));
    int before = chunks.size();
    timer =
        clock.after(
            config.turnNanos() << doublings,
            () -> {
              silentTurns += chunks.size() == before ? 1 : 0;
              next();
            });
    ask();
  }

  private void ask() {
    Checkpoint wanted = target;
    if (wanted == null || status.isStopped()) {
      cancel();
      return;
    }
    if (hasEntries(wanted)) {
      end();
      return;
    }
    peers.send(
        asked,
        new Message(
            Kind.FETCH, chunks.size(), wanted.index(), wanted.root(), Value.EMPTY, Value.EMPTY));
  }

  void received(int from, Message answer) {
    Checkpoint wanted = target;
    if (wanted == null
        || from != asked
        || answer.epoch() != chunks.size()
        || !answer.hash().equals(wanted.root())) {
      return;
    }
    if (answer.body().length() == 0) {
      cancel();
      timer = clock.after(config.pauseNanos(), this::next);
      return;
    }
    Value chunk = Snapshot.chunk(wanted, chunks.size(), answer.body(), rules.checksChunks());
    if (chunk == null) {
      peers.guilty(from, Finding.Guilt.FALSE_STEP);
      next();
      return;
    }
    helpless = 0;
    silentTurns = 0;
    chunks.add(chunk);
    if (chunks.size() < wanted.chunks()) {
      ask();
    } else {
      Snapshot whole = Snapshot.of(wanted, chunks);
      end();
      if (!hasEntries(wanted)) {
        installer.accept(whole);
      }
    }
  }

  /**
   * Whether this process has reached the checkpoint without its state. If the entries up to it have
   * arrived, this method decides them. Installing the state instead would cut off entries that were
   * already appended to them.
   */
  private boolean hasEntries(Checkpoint wanted) {
    Node node = history.find(wanted.history());
    if (node != null) {
      decider.decide(node);
    }
    return history.decided().index >= wanted.index();
  }

  private void end() {
    cancel();
    target = null;
    silentTurns = 0;
    chunks.clear();
    helpless = 0;
  }

  private void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
