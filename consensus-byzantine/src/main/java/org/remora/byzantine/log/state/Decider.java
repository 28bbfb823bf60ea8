package org.remora.byzantine.log.state;

import org.remora.byzantine.log.state.History.Node;

/** Decides histories. Each part that learns of a decision reports it here. */
@FunctionalInterface
public interface Decider {
  /** Decides a history and applies its new entries. Does nothing if it is decided already. */
  void decide(Node node);
}
