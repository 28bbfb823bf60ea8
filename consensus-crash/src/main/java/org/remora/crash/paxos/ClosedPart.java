package org.remora.crash.paxos;

import java.util.Map;
import java.util.TreeMap;
import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * Answers the questions of late processes for a part that was closed. Ω does not know of instances,
 * and may still name this process. Without an answer the others would ask it for ever.
 */
final class ClosedPart implements Links.Receiver {
  private final Links links;
  private final Links closings;

  /** By process, the questions that came before a decision was known. */
  private final Map<Integer, Long> questions = new TreeMap<>();

  /** ⊥ until it is known. */
  private Value decided;

  ClosedPart(Links links, Links closings, Value decided) {
    this.closings = closings;
    this.links = links;
    this.decided = decided;
  }

  @Override
  public void received(int from, Value bytes) {
    LearningMessage message = LearningMessage.decode(bytes);
    if (message instanceof LearningMessage.Decided told) {
      decided = told.value();
    } else if (message instanceof LearningMessage.Ask) {
      if (!decided.isBottom()) {
        links.send(from, new LearningMessage.Decided(decided).encode());
      } else if (Long.bitCount(questions.merge(from, 1L, Long::sum)) == 1) {
        // Only questions 1, 2, 4 and so on. A process of an earlier release asks for ever, and the
        // unread answers share one bounded buffer with the early messages of its other instances.
        closings.send(from, new LearningMessage.Closed().encode());
      }
    }
  }
}
