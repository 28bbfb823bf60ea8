package org.remora.byzantine.log.request;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.AnswerLimits;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Report;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Value;

/**
 * Answers the {@linkplain Poll polls} of learners at one replica.
 *
 * <p>A learner cannot slow the log down. No step of the protocol waits for one, and no entry is
 * kept for one. A learner has two polls here at most: one for decisions, and one for entries or a
 * chunk. A newer poll takes the place of the older one. All learners together have the quota of one
 * replica ({@link AnswerLimits}), and are served in turns.
 *
 * <p>A poll for decisions is answered as soon as there is a new one. Short entries go with the
 * answer; the learner fetches longer ones from one replica at a time.
 */
public final class LearnerFeed extends ReplicaPart {
  /** The most learners that a replica serves at a time. */
  public static final int LEARNERS_MAX = 1024;

  /** A learner polls once in each timeout. After so many without a poll, it counts as gone. */
  private static final int TIMEOUTS_OF_A_LEARNER = 4;

  /** A short answer counts as this many bytes. */
  private static final int ANSWER_BYTES_MIN = AnswerLimits.ANSWER_BYTES_MIN / 4;

  private static final Value LATER = Reply.LATER.encode();

  private final History history;
  private final RequestExecutor executor;
  private final Checkpoints checkpoints;
  private final Disk disk;
  private final AnswerLimits limits;
  private final Strangers strangers;

  /** The head of the highest certificate. Only {@code BrokenRule.REPORT_CERTIFIED} needs it. */
  private final Supplier<LogHead> certified;

  /** By sender. */
  private final Map<Integer, Learner> learners = new LinkedHashMap<>();

  /** The polls that wait for a decision, and those that wait for their turn. */
  private final Set<Slot> parked = new LinkedHashSet<>();

  private final Set<Slot> due = new LinkedHashSet<>();

  /** Whether {@link #serveSome} is going to run. */
  private boolean serves;

  private static final class Learner {
    final Slot decisions = new Slot(this);
    final Slot fetch = new Slot(this);

    /** The ticket whose signature was checked, as it was sent and decoded. */
    Value encoded;

    Request ticket;
    long heard;

    Learner(Value encoded, Request ticket) {
      this.encoded = encoded;
      this.ticket = ticket;
    }
  }

  private static final class Slot {
    final Learner owner;
    @Nullable Asked asked;

    Slot(Learner owner) {
      this.owner = owner;
    }
  }

  private record Asked(Poll poll, CompletableFuture<Value> reply) {}

  /** A feed without learners. It sets no timer and sends nothing until one polls. */
  public LearnerFeed(
      Context context,
      History history,
      RequestExecutor executor,
      Checkpoints checkpoints,
      Disk disk,
      Reads reads,
      AnswerLimits limits,
      Supplier<LogHead> certified) {
    super(context);
    this.history = history;
    this.executor = executor;
    this.checkpoints = checkpoints;
    this.disk = disk;
    this.limits = limits;
    this.certified = certified;
    strangers = new Strangers(config, executor, reads, (ticket, reply) -> reply.complete(LATER));
  }

  /** A learner has sent a poll. Any input is safe. */
  void received(Value bytes, CompletableFuture<Value> reply) {
    Poll poll = Poll.decode(bytes);
    Request ticket = poll == null ? null : ticket(poll);
    if (poll == null || ticket == null) {
      reply.complete(Reply.refused("the request is malformed").encode());
      return;
    }
    Learner known = learners.get(ticket.client());
    boolean isChecked = known != null && known.encoded.equals(poll.ticket());
    if (!isChecked && !proofs.isProven(ticket)) {
      String why = "the signature is not for this log. The log may have a successor";
      // If this log has ended, the learner may be one of the successor, which is about to run here.
      // A replica with an old or foreign disk knows of no end, but its epoch does not begin.
      boolean isCurrent = executor.successor() == null && status.hasBegun();
      reply.complete(isCurrent ? Reply.refused(why).encode() : LATER);
    } else if (!mayLearn(ticket)) {
      strangers.received(ticket, reply);
    } else if (known != null
        && known.ticket.run() > ticket.run()
        && !isGone(known)
        && mayLearn(known.ticket)) {
      String why = "another learner with the same key has started after this one";
      reply.complete(Reply.refused(why).encode());
    } else if (known == null && !hasRoom()) {
      reply.complete(LATER);
    } else {
      Learner learner = known == null ? new Learner(poll.ticket(), ticket) : known;
      learner.encoded = poll.ticket();
      learner.ticket = ticket;
      learner.heard = clock.now();
      learners.put(ticket.client(), learner);
      keep(poll.kind() == Poll.Kind.DECISIONS ? learner.decisions : learner.fetch, poll, reply);
    }
  }

  /**
   * The ticket of a poll, without a check of its signature; null if it is none for this replica.
   */
  private @Nullable Request ticket(Poll poll) {
    Request ticket = Request.decode(poll.ticket());
    if (ticket == null) {
      return null;
    }
    boolean isForThis =
        ticket.command().equals(Poll.admission(self)) || !rules.holds(Rule.CHECKS_TICKETS);
    return isForThis && ticket.number() == 0 && ticket.client() > config.processes()
        ? ticket
        : null;
  }

  private boolean mayLearn(Request ticket) {
    return executor.knows(ticket) || !rules.holds(Rule.FEEDS_CLIENTS_ONLY);
  }

  private boolean isGone(Learner learner) {
    return clock.now() - learner.heard > TIMEOUTS_OF_A_LEARNER * config.patienceNanos();
  }

  private boolean hasRoom() {
    if (learners.size() >= LEARNERS_MAX) {
      List<Learner> gone = learners.values().stream().filter(this::isGone).toList();
      gone.forEach(this::forget);
    }
    return learners.size() < LEARNERS_MAX;
  }

  private void forget(Learner learner) {
    learners.remove(learner.ticket.client());
    for (Slot slot : List.of(learner.decisions, learner.fetch)) {
      parked.remove(slot);
      due.remove(slot);
      answer(slot, LATER);
    }
  }

  private void keep(Slot slot, Poll poll, CompletableFuture<Value> reply) {
    answer(slot, LATER);
    slot.asked = new Asked(poll, reply);
    if (isDue(slot)) {
      parked.remove(slot);
      due.add(slot);
      serveSoon();
    } else {
      due.remove(slot);
      parked.add(slot);
    }
  }

  private static void answer(Slot slot, Value answer) {
    Asked asked = slot.asked;
    slot.asked = null;
    if (asked != null) {
      asked.reply.complete(answer);
    }
  }

  private boolean isDue(Slot slot) {
    Asked asked = slot.asked;
    return asked == null
        || asked.poll.kind() != Poll.Kind.DECISIONS
        || asked.poll.index() < reported().index;
  }

  /** The longest history that this replica reports. */
  private Node reported() {
    // The next epoch may drop a history whose certificate is not at a quorum of the memories.
    Node node =
        rules.holds(Rule.REPORTS_ONLY_DECIDED) ? null : history.find(certified.get().hash());
    return node == null || node.index < history.decided().index ? history.decided() : node;
  }

  /** This replica has applied further entries, or has installed a state. */
  public void decided() {
    if (!parked.isEmpty()) {
      parked.removeIf(slot -> isDue(slot) && due.add(slot));
      serveSoon();
    }
  }

  /** The replica has stopped. Answers all polls. */
  public void close() {
    List.copyOf(learners.values()).forEach(this::forget);
  }

  /** Serves after the current step, so that the replica's own work comes first. */
  private void serveSoon() {
    if (!serves && !due.isEmpty()) {
      serves = true;
      Runnable limited = () -> limits.serve(AnswerLimits.LEARNERS, this::serveSome);
      process.execute(rules.holds(Rule.LIMITS_LEARNERS) ? limited : this::serveSome);
    }
  }

  /** Answers the polls that have waited longest, and returns the bytes that they count for. */
  private int serveSome() {
    int bytes = 0;
    while (bytes < AnswerLimits.ANSWER_BYTES_MIN && !due.isEmpty()) {
      Slot slot = due.iterator().next();
      due.remove(slot);
      Asked asked = slot.asked;
      // The state that is reported decides. A removed learner is refused at its next poll.
      Value answer =
          asked != null && mayLearn(slot.owner.ticket)
              ? new Reply(Reply.Kind.RESULT, content(asked.poll)).encode()
              : LATER;
      bytes += Math.max(ANSWER_BYTES_MIN, answer.length());
      answer(slot, answer);
    }
    serves = false;
    serveSoon();
    return bytes;
  }

  private Value content(Poll poll) {
    if (poll.kind() == Poll.Kind.CHUNK) {
      return checkpoints.serveLearner(poll.index(), poll.chunk());
    }
    // A new learner may have another initial state or program than the first entries have met.
    boolean isNew = poll.index() == 0 && checkpoints.index() > 0 && executor.checks.exist();
    if (isNew || poll.index() < Math.max(history.root().index, disk.floor())) {
      return new Report(List.of(), List.of(), checkpoints.proof()).encode();
    }
    return report(config, poll, reported()).encode();
  }

  /** The answer to a poll, if the history {@code last} is decided and its entries are held. */
  public static Report report(Config config, Poll poll, Node last) {
    Node end = last.upTo(Math.min(poll.index(), last.index) + Report.HASHES_MAX);
    List<Value> hashes = new ArrayList<>();
    List<Value> entries = new ArrayList<>();
    long room = Report.room(config, poll.kind());
    room = poll.chunk() > 0 ? Math.min(room, poll.chunk()) : room;
    for (Node node : end.since(end.upTo(poll.index()))) {
      room -= node.entry.length();
      if (room >= 0 || (hashes.isEmpty() && poll.kind() == Poll.Kind.ENTRIES)) {
        entries.add(node.entry);
      } else if (poll.kind() == Poll.Kind.ENTRIES) {
        break; // The polls for decisions get the further hashes.
      }
      hashes.add(node.hash);
    }
    return new Report(hashes, entries, Value.EMPTY);
  }
}
