package org.remora.byzantine.log.catchup;

import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.state.Decider;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * Fetches the state of a stable checkpoint ({@link Checkpoints}) when the log entries before that
 * checkpoint are not available. A replica with a disk collects the chunks in a temporary file.
 */
public final class StateTransfer extends ChunkFetcher {
  private static final int DOUBLINGS_MAX = 5;

  private final Config config;
  private final Status status;
  private final Peers peers;
  private final History history;
  private final Decider decider;
  private final Supplier<@Nullable Checkpoint> stable;
  private final Supplier<Archive.Staging> room;
  private final Consumer<Snapshot> installer;

  /** The chunks that have arrived; null before the first one. */
  private Snapshot.@Nullable Builder chunks;

  /**
   * A transfer that is idle until {@link #begin}.
   *
   * @param stable supplies the newest stable checkpoint, if there is one
   * @param room supplies room for the chunks of a state
   * @param installer gets the state once it is complete
   */
  public StateTransfer(
      Context context,
      History history,
      Decider decider,
      Supplier<@Nullable Checkpoint> stable,
      Supplier<Archive.Staging> room,
      Consumer<Snapshot> installer) {
    super(
        context.clock(),
        context.config().processes(),
        context.self(),
        context.rules().checksChunks());
    config = context.config();
    status = context.status();
    peers = context.peers();
    this.history = history;
    this.decider = decider;
    this.stable = stable;
    this.room = room;
    this.installer = installer;
  }

  /**
   * Starts a transfer if a stable checkpoint is ahead of this process. Called when other processes
   * do not send the entries that it misses.
   */
  public void begin() {
    Checkpoint newest = stable.get();
    if (target() == null
        && newest != null
        && newest.index() > history.decided().index
        && config.processes() > 1) {
      aimAt(newest);
      next();
    }
  }

  @Override
  protected boolean stalled() {
    Checkpoint newest = stable.get();
    if (newest != null && !newest.equals(target())) {
      aimAt(newest);
      discard();
      dropChunks();
    }
    return true;
  }

  @Override
  protected void beginTurn() {
    // If nobody answers in time, the links may be overloaded, and more requests make that worse.
    int doublings = Math.min(DOUBLINGS_MAX, silentTurns() / (config.processes() - 1));
    limitTurn(config.turnNanos() << doublings);
    ask();
  }

  @Override
  protected void ask() {
    Checkpoint wanted = target();
    if (wanted == null || status.isStopped() || hasEntries(wanted)) {
      end();
      dropChunks();
    } else {
      peers.send(
          source(),
          new Message(
              Kind.FETCH, missing(), wanted.index(), wanted.root(), Value.EMPTY, Value.EMPTY));
    }
  }

  /** A process has sent a chunk. It counts only if it answers the last request. */
  public void received(int from, Message answer) {
    Checkpoint wanted = target();
    if (wanted != null
        && from == source()
        && answer.epoch() == missing()
        && answer.hash().equals(wanted.root())) {
      check(answer.body());
    }
  }

  @Override
  protected void refused(boolean lied) {
    if (lied) {
      peers.guilty(source(), Finding.Guilt.FALSE_STEP);
      next();
    } else {
      pause(config.pauseNanos());
    }
  }

  @Override
  protected Value arrived(Value chunk) {
    if (chunks == null) {
      chunks = new Snapshot.Builder(room.get());
    }
    try {
      chunks.add(chunk);
    } catch (Snapshot.NoRoomException full) {
      status.stop(full);
    }
    return Value.EMPTY;
  }

  @Override
  protected void fetched(Checkpoint checkpoint, List<Value> all) {
    end();
    if (status.isStopped() || hasEntries(checkpoint)) {
      dropChunks();
      return;
    }
    Snapshot.Builder complete = Objects.requireNonNull(chunks);
    chunks = null;
    installer.accept(complete.build(checkpoint.index(), checkpoint.history()));
  }

  private void dropChunks() {
    if (chunks != null) {
      chunks.close();
      chunks = null;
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
    return node != null || history.decided().index >= wanted.index();
  }
}
