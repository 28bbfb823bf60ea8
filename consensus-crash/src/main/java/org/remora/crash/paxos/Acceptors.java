package org.remora.crash.paxos;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Instance;
import org.remora.crash.internal.Instances;
import org.remora.crash.internal.RightToVote;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Connects one process's Paxos proposer to the acceptors of all processes, and runs the process's
 * own acceptor.
 *
 * <p><b>After a restart</b> the process's own acceptor has forgotten its promises, so it no longer
 * answers ({@link PaxosRules#mayVote}) and counts as crashed. If the backend does not report
 * restarts, {@link RestartCheck} detects them.
 *
 * <p>The proposer of a restarted process still works, but must not reuse a proposal number. An
 * acceptor may have promised or accepted that number before the restart. So the proposer first asks
 * each acceptor for the highest number that the acceptor knows. It asks with a prepare message
 * whose number is negative, and thus below all real proposal numbers. The acceptor rejects it and
 * changes nothing. The rejection carries the acceptor's highest number, and echoes the negative
 * one. The negative number is random, so a late answer from before the restart cannot pass as this
 * answer.
 *
 * <p>The proposer handles each answer as it arrives. If its proposal number is above the acceptor's
 * highest, it sends that acceptor the real prepare or accept message. Otherwise the proposal counts
 * as rejected.
 *
 * <p>No message from before the restart can make such an answer out of date. Once an acceptor has
 * received a message of the restarted process, the backend no longer delivers to it any message
 * that the process sent before the restart ({@link ProcessContext#earlierRuns}).
 */
final class Acceptors {
  private final Links links;
  private final ProcessContext process;
  private final PaxosRules rules;
  private final RightToVote right;
  private final boolean firstRun;
  private final Acceptor own = new Acceptor();
  private @Nullable Proposer proposer;
  private final @Nullable RestartCheck check;

  /** By process: the number in the first Hello that it sent. */
  private final Map<Integer, Long> firstRuns = new TreeMap<>();

  /** By process: the number in the last Hello that it sent. */
  private final Map<Integer, Long> lastRuns = new TreeMap<>();

  /** The number of the prepare that asks what the acceptors know; 0 if they are not asked. */
  private long question;

  /** The acceptors that have answered it. After a restart, messages of others are ignored. */
  private ProcessSet asked = ProcessSet.none();

  /** The value of the proposal's phase 2; ⊥ before that. */
  private Value current = Value.BOTTOM;

  /** For an algorithm that has this many {@code memories} among its agents. */
  Acceptors(ProcessContext process, Instance instance, PaxosRules rules, int memories) {
    this.rules = rules;
    this.process = process;
    right = new RightToVote(process, instance.number(), rules);
    firstRun = rules.isFirstRun(process.earlierRuns());
    links =
        process.links(
            Instances.accepting(instance), message -> PaxosMessage.decode(message).toString());
    check = right.isOpen() ? new RestartCheck(process, instance, links, right, memories) : null;
  }

  /** Receives the acceptors' answers to one proposal. */
  interface Proposer {
    /** The number of the proposal. */
    long proposal();

    /** {@code process} promises, and accepted {@code slot} last. */
    void promised(int process, Slot slot);

    /** {@code process} has accepted. */
    void accepted(int process);

    /** Some process has promised a higher number. */
    void rejected(long minProposal);
  }

  void start() {
    if (check != null) {
      check.start();
    }
    links.onReceive((from, message) -> arrived(from, PaxosMessage.decode(message)));
  }

  /**
   * Drops the proposer. The acceptor and the answers to Hello must stay: they may be the only
   * record that another process has voted, and without it that process could vote again after a
   * restart. A check for a restart also goes on, because the acceptor depends on its result.
   */
  void dropProposer() {
    proposer = null;
    current = Value.BOTTOM;
  }

  /** Null if the backend reports restarts. */
  @Nullable RestartCheck restartCheck() {
    return check;
  }

  /** As {@link RestartCheck#marked}. */
  void ownSlotWritten(int memory) {
    if (check != null) {
      check.marked(memory);
    }
  }

  /** As {@link RestartCheck#read}. */
  void ownSlotRead(int memory, boolean written) {
    if (check != null) {
      check.read(memory, written);
    }
  }

  /** Sends phase 1a to all acceptors. From now on, only {@code next} receives their answers. */
  void prepare(Proposer next) {
    proposer = next;
    current = Value.BOTTOM;
    long number = next.proposal();
    if (!firstRun) {
      question = -1 - process.nonceBelow(Long.MAX_VALUE);
      asked = ProcessSet.none();
      number = question;
    }
    links.broadcast(new PaxosMessage.Prepare(number).encode());
  }

  /** Sends phase 2a to all acceptors; after a restart, to each once it has answered. */
  void accept(Proposer next, Value value) {
    proposer = next;
    current = value;
    Value message = new PaxosMessage.Accept(next.proposal(), value).encode();
    if (firstRun) {
      links.broadcast(message);
    } else {
      asked.stream().forEach(acceptor -> links.send(acceptor, message));
    }
  }

  private void arrived(int from, PaxosMessage message) {
    if (message instanceof PaxosMessage.Hello) {
      long run = message.proposal();
      PaxosMessage answer =
          firstRuns.computeIfAbsent(from, sender -> run) == run
              ? new PaxosMessage.FirstRun(run)
              : new PaxosMessage.RanBefore(run);
      links.send(from, answer.encode());
      Long last = lastRuns.put(from, run);
      if (check != null) {
        check.greeted(from, last != null && last != run);
      }
    } else if (check != null) {
      check.received(from, message, () -> received(from, message));
    } else {
      received(from, message);
    }
  }

  private void received(int from, PaxosMessage message) {
    if (message instanceof PaxosMessage.Prepare || message instanceof PaxosMessage.Accept) {
      right.use(() -> links.send(from, own.answer(message).encode()));
      return;
    }
    Proposer hearing = proposer;
    if (hearing != null && question != 0 && message.proposal() == question) {
      answered(hearing, from, message.slot().minProposal());
      return;
    }
    // Ignore answers to our earlier proposals. Ignore also an acceptor that has not answered the
    // question yet: its message is for the earlier run, which may have used the same number.
    if (hearing == null
        || hearing.proposal() != message.proposal()
        || !(firstRun || asked.contains(from))) {
      return;
    }
    if (message instanceof PaxosMessage.Promise promise) {
      hearing.promised(from, promise.slot());
    } else if (message instanceof PaxosMessage.Accepted) {
      hearing.accepted(from);
    } else {
      hearing.rejected(message.slot().minProposal());
    }
  }

  /**
   * Gets the highest number that an acceptor knows. If ours is new, sends it the present phase: the
   * other agents may have been enough for phase 1 already, but not for phase 2.
   */
  private void answered(Proposer hearing, int from, long known) {
    if (rules.isUsed(known, hearing.proposal())) {
      hearing.rejected(known);
    } else {
      asked = asked.union(ProcessSet.of(from));
      long number = hearing.proposal();
      PaxosMessage next =
          current.isBottom()
              ? new PaxosMessage.Prepare(number)
              : new PaxosMessage.Accept(number, current);
      links.send(from, next.encode());
    }
  }
}
