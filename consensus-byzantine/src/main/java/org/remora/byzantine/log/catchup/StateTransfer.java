package org.remora.byzantine.log.catchup;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.Rule;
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
  /** After so many reads of the marks without a request for entries, the state is fetched. */
  private static final int LOOKS_BEFORE_STATE = 4;

  private final Status status;
  private final Peers peers;
  private final History history;
  private final Decider decider;
  private final Supplier<@Nullable Checkpoint> stable;
  private final Supplier<Archive.Staging> room;
  private final Consumer<Snapshot> installer;

  /** The decided index at the last call of {@link #behind}, and the idle calls in a row with it. */
  private long stuckAt;

  private int looks;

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
        context.config(),
        context.clock(),
        context.self(),
        context.rules().holds(Rule.CHECKS_CHUNKS));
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
    long first = status.awaitedState() > 0 ? status.awaitedState() : history.decided().index + 1;
    if (newest != null && newest.index() >= first) {
      start();
    }
  }

  /**
   * This process has missed decisions for another half timeout. Their entries may be far smaller
   * than the state, so the transfer begins only if none are requested for a while.
   */
  public void behind(boolean fetchesEntries) {
    looks = fetchesEntries || stuckAt != history.decided().index ? 0 : looks + 1;
    stuckAt = history.decided().index;
    if (looks >= LOOKS_BEFORE_STATE) {
      begin();
    }
  }

  /** Decides the entries up to the stable checkpoint, if they have arrived after its proof. */
  public void useEntries() {
    Checkpoint newest = stable.get();
    if (newest != null && hasEntries(newest)) {
      end();
    }
  }

  @Override
  protected void choose(int replica) {
    aim(replica, stable.get());
  }

  @Override
  protected void ask(int replica, Checkpoint wanted, int chunk) {
    if (status.isStopped() || hasEntries(wanted)) {
      end();
    } else {
      peers.send(
          replica,
          new Message(Kind.FETCH, chunk, wanted.index(), wanted.root(), Value.EMPTY, Value.EMPTY));
    }
  }

  /** A process has sent a chunk. It counts only if that process was asked for it. */
  public void received(int from, Message answer) {
    check(from, answer.index(), answer.epoch(), answer.body());
  }

  @Override
  protected void lied(int replica) {
    peers.guilty(replica, Finding.Guilt.FALSE_STEP);
  }

  @Override
  protected Sink open(Checkpoint checkpoint) {
    Archive.Staging staging = room.get();
    Snapshot.Builder chunks = new Snapshot.Builder(staging);
    return new Sink() {
      @Override
      public boolean isBacklogged() {
        return staging.isBacklogged();
      }

      @Override
      public void add(Value chunk) {
        try {
          chunks.add(chunk);
        } catch (Snapshot.NoRoomException full) {
          status.stop(full);
        }
      }

      @Override
      public void complete() {
        end();
        if (status.isStopped() || hasEntries(checkpoint)) {
          abandon();
        } else {
          installer.accept(chunks.build(checkpoint.index(), checkpoint.history()));
        }
      }

      @Override
      public void abandon() {
        chunks.close();
      }
    };
  }

  /**
   * Whether this process has reached the checkpoint without its state. If the entries up to it have
   * arrived, this method decides them. Installing the state instead would cut off entries that were
   * already appended to them.
   */
  private boolean hasEntries(Checkpoint wanted) {
    if (status.awaitedState() > 0) {
      return false; // Its own entries have led this replica to a wrong state.
    }
    Node node = history.find(wanted.history());
    if (node != null) {
      decider.decide(node);
    }
    return node != null || history.decided().index >= wanted.index();
  }
}
