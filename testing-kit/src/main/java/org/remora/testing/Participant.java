package org.remora.testing;

import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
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
 * @param log receives the slot and the value of each {@link #commit}
 */
public record Participant(
    ProcessContext process,
    Input input,
    List<LeaderChange> leaders,
    Consumer<Value> decide,
    Runnable abort,
    BiConsumer<Long, Value> log) {
  /** Copies the list. */
  public Participant {
    leaders = List.copyOf(leaders);
  }

  /** A participant whose commits are ignored. */
  public Participant(
      ProcessContext process,
      Input input,
      List<LeaderChange> leaders,
      Consumer<Value> decide,
      Runnable abort) {
    this(process, input, leaders, decide, abort, (slot, value) -> {});
  }

  /**
   * Reports that the process holds a value as final at a position of its log; to be called on the
   * event loop. A slot may be reported again, as after a restart. Commits do not end a run: see
   * {@link Run#hasCommitted}.
   *
   * @param slot an index, sequence number or height. The first one may be any number
   */
  public void commit(long slot, Value value) {
    log.accept(slot, Objects.requireNonNull(value));
  }
}
