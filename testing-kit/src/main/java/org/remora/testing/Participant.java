package org.remora.testing;

import java.util.List;
import java.util.function.Consumer;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Everything that the testing kit passes to the algorithm at one process: the context of the
 * process, its input, the leader changes that it will see, and the callbacks for its result.
 *
 * @param process the context of the process: its memories, links, clock, coin (random source) and
 *     signer
 * @param input what the process proposes, and when
 * @param leaders the leader changes that the process sees; until the first change it sees process 1
 *     as the leader
 * @param decide receives the decision; to be called on the event loop
 * @param abort to be called when the process gives up without a decision. The run does not wait for
 *     the process any longer. The test's requirements determine whether giving up is allowed
 */
public record Participant(
    ProcessContext process,
    Input input,
    List<LeaderChange> leaders,
    Consumer<Value> decide,
    Runnable abort) {
  /** Copies the list. */
  public Participant {
    leaders = List.copyOf(leaders);
  }
}
