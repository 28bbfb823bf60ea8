package org.remora.byzantine.log.catchup;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the state of a stable checkpoint from replicas that may lie. It asks one replica at a
 * time for one chunk at a time, and checks each chunk on arrival against the checkpoint's signed
 * root. After a wrong chunk or a timeout, the next replica has its turn. The chunks that have
 * arrived are kept.
 *
 * <p>A subclass supplies the messages of its protocol, and the lengths of turns and pauses.
 */
public abstract class ChunkFetcher {
  private final Clock clock;
  private final int replicas;
  private final int self;
  private final boolean checks;

  private @Nullable Checkpoint target;
  private final List<Value> chunks = new ArrayList<>();
  private int source;

  /** How many turns have begun since the last chunk. */
  private int turns;

  private int silentTurns;
  private Clock.@Nullable Timer timer;

  /**
   * An idle fetcher.
   *
   * @param self the replica that is never asked; 0 if all are. At least one other must exist
   * @param checks whether chunks are checked; false only for a broken rule
   */
  protected ChunkFetcher(Clock clock, int replicas, int self, boolean checks) {
    this.clock = clock;
    this.replicas = replicas;
    this.self = self;
    this.checks = checks;
    source = self;
  }

  /**
   * A replica's turn begins. Must call {@link #limitTurn}, because it may answer slowly or never.
   */
  protected abstract void beginTurn();

  /** Asks the {@link #source} for the {@link #missing} chunk. */
  protected abstract void ask();

  /**
   * The source has answered without the chunk.
   *
   * @param lied whether it has sent a wrong chunk, and not just an empty answer
   */
  protected abstract void refused(boolean lied);

  /**
   * The next chunk has arrived and is right.
   *
   * @return what stands for it in the list of {@link #fetched}; by default the chunk itself
   */
  protected Value arrived(Value chunk) {
    return chunk;
  }

  /** All chunks have arrived. */
  protected abstract void fetched(Checkpoint checkpoint, List<Value> all);

  /**
   * Every replica has had a turn since the last chunk, so they may have discarded this state.
   *
   * @return whether the next turn begins all the same
   */
  protected boolean stalled() {
    return true;
  }

  /** The checkpoint whose state is being fetched; null if there is none. */
  protected final @Nullable Checkpoint target() {
    return target;
  }

  /**
   * Changes the target. The chunks are kept, so {@link #discard} them unless the root is the same.
   */
  protected final void aimAt(@Nullable Checkpoint checkpoint) {
    target = checkpoint;
  }

  /** The replica whose turn it is. */
  protected final int source() {
    return source;
  }

  /** The number of the first chunk that has not arrived, from 0. */
  protected final int missing() {
    return chunks.size();
  }

  /** How often since the last chunk the time of {@link #limitTurn} has passed without a chunk. */
  protected final int silentTurns() {
    return silentTurns;
  }

  /** Gives the turn to the next replica. */
  protected final void next() {
    cancel();
    if (++turns > replicas && !stalled()) {
      return;
    }
    do {
      source = 1 + source % replicas;
    } while (source == self);
    beginTurn();
  }

  /** Ends this turn after a time, in place of any earlier limit. */
  protected final void limitTurn(long nanos) {
    cancel();
    int before = chunks.size();
    timer =
        clock.after(
            Math.max(1, nanos),
            () -> {
              silentTurns += chunks.size() == before ? 1 : 0;
              next();
            });
  }

  /**
   * Ends this turn after a pause. The source has answered, so the turn does not count as silent.
   */
  protected final void pause(long nanos) {
    cancel();
    timer = clock.after(nanos, this::next);
  }

  /** Checks the source's answer to {@link #ask}. Any input is safe. */
  protected final void check(Value answer) {
    boolean empty = answer.length() == 0;
    Value chunk =
        empty || target == null ? null : Snapshot.chunk(target, missing(), answer, checks);
    if (chunk == null) {
      refused(!empty);
      return;
    }
    turns = 0;
    silentTurns = 0;
    chunks.add(arrived(chunk));
    proceed();
  }

  /** Asks for the next chunk, or passes on the state if it is complete. */
  protected final void proceed() {
    if (target == null || missing() < target.chunks()) {
      ask();
    } else {
      fetched(target, List.copyOf(chunks));
    }
  }

  /** Drops the chunks that have arrived. */
  protected final void discard() {
    chunks.clear();
    turns = 0;
  }

  /** Stops, and forgets the target and its chunks. */
  public final void end() {
    cancel();
    discard();
    target = null;
    silentTurns = 0;
  }

  private void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
