package org.remora.crash.paxos;

import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * Answers the questions of late processes for a part that was closed. Ω does not know of instances,
 * and may still name this process. Without an answer the others would ask it for ever.
 */
final class ClosedPart implements Links.Receiver {
  private final Links links;

  /** ⊥ until it is known. */
  private Value decided;

  ClosedPart(Links links, Value decided) {

    this.links = links;
    this.decided = decided;
  }

  @Override
  public void received(int from, Value bytes) {
    switch (LearningMessage.decode(bytes)) {
      case LearningMessage.Decided(Value value) -> decided = value;
      case LearningMessage.Ask _ -> {
        LearningMessage answer =
            decided.isBottom()
                ? new LearningMessage.Closed()
                : new LearningMessage.Decided(decided);
        links.send(from, answer.encode());
      }
      case LearningMessage.Closed _ -> {}
    }
  }
}
