package org.remora.crash.paxos;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Instance;
import org.remora.crash.internal.RightToVote;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;
import org.remora.memory.registers.Quorum;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether this process took part in an instance of Paxos or Aligned Paxos before a
 * restart. Each life of a process, from its start to its end, is called a <em>run</em>. The check
 * is used where the backend cannot tell whether there were earlier runs. The agents are the voters:
 * the processes and, in Aligned Paxos, the memories. A quorum is a majority of the agents. In
 * Aligned Paxos each process has a slot at every memory, which it writes when it proposes. An agent
 * <i>knows</i> a run if it is a process that has received the run's Hello, or a memory in which the
 * run has written its slot.
 *
 * <pre>
 * when process p joins the instance:
 *   p sends Hello(a random number) to the other processes, and reads its slot at every memory
 *   each process answers whether it has already received a Hello with another number from p
 *   if a process has, or if one of p's slots is not empty, p ran before and never votes
 *   otherwise p waits in three steps, and then starts to vote:
 *     1. without a time limit, until quorum − 1 other agents have answered
 *     2. until all other processes have answered, and either all memories have or at most
 *        quorum − 2 agents are silent. This step times out WAIT_NANOS after the check began.
 *     3. without a time limit, until quorum − 1 other agents know this run.
 *        If too few processes have answered for that, p writes its slots ({@link RunMarks}).
 * </pre>
 *
 * <p>In step 2, p does not wait for a process that had already been unreachable for {@link
 * #WAIT_NANOS} when the check began.
 *
 * <p>Safety. The check is correct as long as only a minority of the agents, counting p, has
 * restarted or is still silent at its end. Proof: suppose that an earlier run voted. By step 3,
 * quorum − 1 other agents knew it before that. The check misses the run only if each of them has
 * restarted or is silent. Together with p, which has restarted too, they are a majority.
 *
 * <p>A vote matters only as a part of some proposer's quorum. If that proposer is another process,
 * it knows the run too: p handles another process's messages only after that process has answered
 * the run's Hello. So step 2 waits for all processes.
 *
 * <p>Limit. Suppose that every agent that knew an earlier run has restarted too, or is silent. If
 * quorum − 1 other agents answer, the check misses that run, and p votes. This cannot be avoided: p
 * cannot tell the situation from a real first start while a minority is down. At a real first start
 * p must vote, or there might be no quorum.
 */
final class RestartCheck {
  /** Longer than a process may need before it sends its first message. */
  static final long WAIT_NANOS = Run.SETTLING_NANOS + 1_000_000_000;

  /** Operators may filter by this name, so it does not follow the package. */
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.crash.RestartCheck");

  /** One crashed process would otherwise cause a warning in every instance. For logging only. */
  private static boolean warnedOfUnreachable;

  private final ProcessContext process;
  private final Instance instance;
  private final Links links;
  private final RightToVote right;

  private final int memories;
  private final int quorum;
  private final BitSet silentMemories = new BitSet();

  /** The memories that have acknowledged a write of this run. */
  private final BitSet markedMemories = new BitSet();

  private Runnable writeMarks = () -> {};

  /** For each process that has not answered: the handling of its other messages. */
  private final Map<Integer, List<Runnable>> held = new TreeMap<>();

  private ProcessSet awaited = ProcessSet.none();
  private PaxosMessage.Hello hello = new PaxosMessage.Hello(-1);

  /** Null before the start, and after the result. */
  private Clock.@Nullable Timer timeout;

  /** Whether {@link #WAIT_NANOS} have passed since the start. */
  private boolean overdue;

  /**
   * Prepares the check.
   *
   * @param memories how many memories are agents; the caller reports on each with {@link #read}
   */
  RestartCheck(
      ProcessContext process, Instance instance, Links links, RightToVote right, int memories) {
    this.process = process;
    this.instance = instance;
    this.links = links;
    this.right = right;
    silentMemories.set(1, memories + 1);
    this.memories = memories;
    quorum = Quorum.majority(process.processes() + memories);
  }

  /** Starts the check, on the event loop. */
  void start() {
    hello = new PaxosMessage.Hello(process.nonceBelow(Long.MAX_VALUE) | Long.MIN_VALUE);
    for (int other = 1; other <= process.processes(); other++) {
      if (other != process.self()) {
        held.put(other, new ArrayList<>());
        links.send(other, hello.encode());
        // Otherwise one crashed process would delay every further instance.
        if (links.unreachableNanos(other) < WAIT_NANOS) {
          awaited = awaited.union(ProcessSet.of(other));
        }
      }
    }
    timeout = process.clock().after(WAIT_NANOS, this::expired);
    answered(false);
  }

  /** Takes an answer to the Hello, or runs {@code handling} once the sender has answered. */
  void received(int from, PaxosMessage message, Runnable handling) {
    List<Runnable> waiting = held.get(from);
    if (message.proposal() == hello.proposal()) {
      held.remove(from);
      awaited = awaited.without(ProcessSet.of(from));
      answered(message instanceof PaxosMessage.RanBefore);
      if (waiting != null) {
        waiting.forEach(Runnable::run);
      }
    } else if (waiting == null) {
      handling.run();
    } else {
      waiting.add(handling);
      // The first Hello may have gone to an earlier run of the sender.
      links.send(from, hello.encode());
    }
  }

  /**
   * Repeats the Hello to a process that has sent its own, unless it knows this run. A process that
   * has restarted must learn of this run again. Otherwise restarts of all processes, one after the
   * other, would leave nobody who knows it.
   */
  void greeted(int from, boolean restarted) {
    if (restarted || held.containsKey(from)) {
      links.send(from, hello.encode());
    }
  }

  /**
   * Takes the result of a read of this process's slot. Only the first result of a memory counts,
   * because later ones may show writes of this run.
   */
  void read(int memory, boolean written) {
    if (silentMemories.get(memory)) {
      silentMemories.clear(memory);
      answered(written);
    }
  }

  /** Sets the action for step 3. Only Aligned Paxos needs one: in Paxos, step 1 implies step 3. */
  void onMarksNeeded(Runnable action) {
    writeMarks = action;
  }

  /** Whether only step 3 is left. */
  boolean needsMarks() {
    return right.isOpen() && hasHeardEnough() && !isKnown();
  }

  boolean isMarked(int memory) {
    return markedMemories.get(memory);
  }

  /** Notes that a memory has acknowledged a write of this process's slot. */
  void marked(int memory) {
    markedMemories.set(memory);
    answered(false);
  }

  private void answered(boolean found) {
    if (found) {
      right.searched(true);
    }
    if (needsMarks()) {
      writeMarks.run();
    } else if (timeout != null && (!right.isOpen() || hasHeardEnough())) {
      timeout.cancel();
      timeout = null;
      if (right.isOpen() && !isConclusive()) {
        warnOfDoubt();
      }
      right.searched(false);
    }
  }

  /** Whether this process and the agents that know its run are a quorum. */
  private boolean isKnown() {
    return process.processes() - held.size() + markedMemories.cardinality() >= quorum;
  }

  private boolean hasHeardEnough() {
    boolean complete = awaited.isEmpty() && (silentMemories.isEmpty() || isConclusive());
    // No time limit applies to the quorum. Without one, nothing could be decided anyway.
    return hasQuorum() && (complete || overdue);
  }

  /** Whether this process and the agents that have answered are a quorum. */
  private boolean hasQuorum() {
    return process.processes() + memories - silentAgents() >= quorum;
  }

  private int silentAgents() {
    return held.size() + silentMemories.cardinality();
  }

  /** Whether the silent agents are too few to be all that know an earlier run. */
  private boolean isConclusive() {
    return silentAgents() < Math.max(1, quorum - 1);
  }

  private void expired() {
    overdue = true;
    if (!hasQuorum()) {
      LOG.warn(
          "process {} does not vote in instance {} yet, because it may have voted before a"
              + " restart. It needs answers from a majority to check that, and has no answer yet"
              + " from {}",
          process.self(),
          instance.number(),
          silent());
    }
    answered(false);
  }

  private void warnOfDoubt() {
    if (!overdue) {
      if (warnedOfUnreachable) {
        return;
      }
      warnedOfUnreachable = true;
    }
    LOG.warn(
        "process {} assumes that it has not voted in instance {} before, but could not verify this"
            + " because {} did not answer. If the assumption is wrong, two values may be decided."
            + " To rule that out, call earlierRuns(StartFile.record(path)) on the backend's"
            + " settings, for example SocketProcess.Settings. After a restart the process then"
            + " votes in no instance, not even in a new one",
        process.self(),
        instance.number(),
        silent());
  }

  private String silent() {
    List<String> names = new ArrayList<>();
    held.keySet().forEach(other -> names.add("process " + other));
    silentMemories.stream().forEach(memory -> names.add("memory " + memory));
    return String.join(", ", names);
  }
}
