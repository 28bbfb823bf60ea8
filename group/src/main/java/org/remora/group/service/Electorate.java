package org.remora.group.service;

import org.jspecify.annotations.Nullable;
import org.remora.group.Command;
import org.remora.log.Origin;

/** A state of one of Remora's own services that counts the votes of a Byzantine log's replicas. */
public interface Electorate {
  /**
   * Drops all votes, because the state continues in another log. The numbers belong to other
   * replicas there, and the liars of two logs must not add up.
   */
  void clearVotes();

  /**
   * A command that learns the size of the log. The state cannot hold that size, because a successor
   * or a restored group may have another one.
   *
   * @param <S> the type of the state
   * @param <R> the type of the result
   */
  interface Vote<S, R extends @Nullable Object> extends Command<S, R> {
    /**
     * As {@link Command#applyTo}.
     *
     * @param replicas the number of replicas of a Byzantine log; otherwise 0
     */
    R count(S state, Origin sender, int replicas);

    @Override
    default R applyTo(S state) {
      return count(state, Origin.TRUSTED, 0);
    }
  }
}
