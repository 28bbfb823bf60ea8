package org.remora.coordination.state;

import org.remora.coordination.tree.Change;
import org.remora.log.Origin;

/**
 * A listener for changes to the coordination service's replicated state. It is called on the event
 * loop, in log order, while each command is applied. The server fires watches from this listener,
 * so a client's watch fires before any answer can show the change to that client. Implementations
 * must not throw.
 */
public interface StateObserver {
  /** Ignores everything. */
  StateObserver NONE = new StateObserver() {};

  /**
   * A batch is about to take effect.
   *
   * @param server the number of its server; negative for a learner
   */
  default void begins(int server, Batch batch) {}

  /** A node has changed. */
  default void changed(Change change) {}

  /**
   * A command took effect, or was refused.
   *
   * @param sender the server that has appended it
   * @param run {@link Batch#run} of the command's batch
   * @param number the index of the command in the batch, from 0
   */
  default void answered(Origin sender, long run, int number, Answer answer) {}

  /** A session has ended. */
  default void ended(long session) {}

  /** A session belongs to another connection from now on. */
  default void moved(long session) {}

  /** The whole state was replaced. Changes and answers in between are unknown. */
  default void restored() {}
}
