package org.remora.group;

import org.jspecify.annotations.Nullable;
import org.remora.log.Origin;

/**
 * A change of the state of a {@link Service}, usually a record. Its fields are sent through the
 * log, and every replica applies its own copy.
 *
 * @param <S> the type of the state
 * @param <R> the type of the result; {@link Void} for none
 */
public interface Command<S, R extends @Nullable Object> {
  /**
   * Changes the state, on the replica's event loop. The change and the result must depend only on
   * this command and the state: not on a clock, a random number, or the order of a hash table.
   * {@link InContext} offers agreed ones.
   *
   * <p>To refuse the command, throw. A member undoes its changes, which costs nothing if the
   * exception precedes them. The sender's future then fails with a {@link
   * org.remora.crash.log.CommandFailedException}, or with a {@linkplain Service#withRefusal typed
   * refusal}.
   *
   * @return the result; may be null. The sender gets a copy, so it may be a part of the state
   */
  R applyTo(S state);

  /**
   * A command that learns who sent it, and its place in the log.
   *
   * @param <S> the type of the state
   * @param <R> the type of the result
   */
  interface WithOrigin<S, R extends @Nullable Object> extends Command<S, R> {
    /**
     * As {@link Command#applyTo}.
     *
     * @param origin the sender, which is the same at all replicas
     * @param index the index of the command's entry; several commands may share one
     */
    R applyTo(S state, Origin origin, long index);

    /** Applies the command outside a log, as if from {@link Origin#TRUSTED} at index 0. */
    @Override
    default R applyTo(S state) {
      return applyTo(state, Origin.TRUSTED, 0);
    }
  }

  /**
   * A command that uses the agreed time, random numbers, ids, timers or the version.
   *
   * @param <S> the type of the state
   * @param <R> the type of the result
   */
  interface InContext<S, R extends @Nullable Object> extends Command<S, R> {
    /** As {@link Command#applyTo}; the change may also depend on the context. */
    R applyTo(S state, Context context);

    /** Throws an {@link UnsupportedOperationException}: only a service has a context. */
    @Override
    default R applyTo(S state) {
      throw new UnsupportedOperationException(
          "this command needs a context: submit it to a TestGroup");
    }
  }
}
