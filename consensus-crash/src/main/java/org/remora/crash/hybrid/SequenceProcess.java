package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Plan;
import org.remora.crash.HybridSequence.Store;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The rounds of {@link HybridBenOr} for a sequence of decisions. It differs in three ways. A memory
 * keeps only its latest vote ({@link VoteCell}). A process that sees a vote of a later phase skips
 * to that phase. And votes go only to the processes that have asked, the <i>drivers</i>, so a
 * decision with one driver costs 5n messages.
 *
 * <pre>
 * a process with a proposal, or with a decision that is overdue, drives v = (index, phase, entry):
 *   send ASK(v) to all; wait for votes of that phase on behalf of more than n/2 nodes
 *   phase R: x ← the entry with a majority, else "?" with the entry that the coin ranks first
 *   phase P: if a majority is for the same x ≠ "?", decide x, and send it to all
 *            else begin the next round with some x ≠ "?", or else with the coin's first entry
 * on ASK(v): offer v to the own memory, or to all of N[p] if the driver has had to wait;
 *            send the votes of these memories to the driver
 * on any vote of a later phase or index: adopt it as v
 * </pre>
 *
 * <p>Agreement. (1) A node casts at most one vote in each phase. (2) So at most one entry has a
 * majority in phase R, and only that entry or "?" is offered in phase P. (3) Each vote after the
 * first phase was computed from a majority of the phase before, or is a copy of such a vote. If a
 * process decides x in some round, each majority of that phase P has a vote for x. So all votes of
 * later phases are for x. No step depends on the state of a process, so a restart needs no record.
 *
 * <p>Plans. Each vote carries the previous decision, which names the plan. A process offers and
 * counts only votes of its own plan. So all majorities of one index are those of one set of nodes.
 *
 * <p>Termination. Let more than n/2 nodes be represented. Every process that knows of an undecided
 * index drives it in the end. The drivers learn the highest phase from each other and from the
 * memories, and each represented node votes there, unless a later phase has begun. A round without
 * a majority in phase R drops the entry that the coin ranks last. In a round with a majority for x,
 * every driver sees x, and all continue with x if the coin ranks it first. So the drivers come to
 * one entry with probability 1, and the next round decides.
 *
 * <p>Overwriting loses no decision that the next one needs, because votes carry it. Earlier ones
 * are only in the stores ({@link DecisionExchange}).
 */
public final class SequenceProcess {
  private static final int CHANNEL = 0;
  private static final int ASK = 1;
  private static final int VOTES = 2;

  /** The intervals between repeated requests double up to so many timeouts. */
  private static final int TIMEOUTS_MAX = 32;

  /** After a timeout, a driver asks for all neighbours' votes for so many decisions. */
  private static final int WIDE_DECISIONS = 64;

  private final ProcessContext process;
  private final Plan plan;
  private final Store store;
  private final Proposals proposals;
  private final HybridRules rules;
  private final Links links;
  private final DecisionExchange decisions;
  private final List<VoteCell> cells = new ArrayList<>();

  /** The vote that this process offers; null unless it knows of an undecided index of its plan. */
  private @Nullable Vote current;

  private boolean drives;

  /** By node, its vote in the phase of {@link #current}. Only a driver counts. */
  private final Map<Integer, Vote> tally = new TreeMap<>();

  /** The drivers of the current index, and the nodes whose votes they have not been sent. */
  private final BitSet drivers = new BitSet();

  private final BitSet unsent = new BitSet();
  private long wideUntil;
  private int timeouts;
  private Clock.@Nullable Timer overdue;
  private Clock.@Nullable Timer gathering;

  /** The part of one process under one plan; it does nothing before {@link #start}. */
  public SequenceProcess(
      ProcessContext process,
      Plan plan,
      Entry beginning,
      Store store,
      Proposals proposals,
      HybridRules rules) {
    this.process = process;
    this.plan = plan;
    this.store = store;
    this.proposals = proposals;
    this.rules = rules;
    links = process.links(CHANNEL, message -> "sequence " + message.byteAt(0));
    decisions = new DecisionExchange(process, links, plan, beginning, store, rules, this::learned);
    for (int i = 0; i < plan.graph().size(process.self()); i++) {
      int node = plan.graph().member(process.self(), i);
      cells.add(
          new VoteCell(
              process.memory(node),
              plan.regions(node),
              process.self(),
              rules,
              vote -> found(node, vote)));
    }
  }

  /** Begins, on the event loop. */
  public void start() {
    links.onReceive(this::received);
    decisions.start();
    // If all processes have restarted, only the memories know of the last decision.
    cells.forEach(cell -> cell.offer(null));
    propose();
  }

  /** Looks at the proposals soon. Any thread may call this. */
  public void wake() {
    process.execute(this::propose);
  }

  private boolean isOwnPlan(Entry previous) {
    return previous.plan() == plan.id() || !rules.votesOnlyInItsPlan();
  }

  // Proposals.

  private void propose() {
    List<Runnable> answers = new ArrayList<>();
    proposals.removeIf(proposal -> isSettled(proposal, answers));
    answers.forEach(Runnable::run);
    Entry last = decisions.last();
    Proposal next = proposals.first();
    if (next == null || current != null || !isOwnPlan(last)) {
      return;
    }
    if (next.id == 0) {
      long id =
          next.value.isBottom()
              ? next.toPlan | 1L << 63
              : 1 + process.nonceBelow(Long.MAX_VALUE - 1);
      next.named(id, last.index());
    }
    // A decision that is missing here may be this proposal.
    if (next.checked == last.index() || !rules.proposesOnlyWithoutGaps()) {
      long after = next.value.isBottom() ? next.toPlan : last.plan();
      drives = true;
      adopt(new Vote(last, 0, false, new Entry(last.index() + 1, after, next.id, next.value)));
    }
  }

  private boolean isSettled(Proposal proposal, List<Runnable> answers) {
    while (proposal.id != 0) {
      Entry entry = store.get(proposal.checked + 1);
      if (entry == null) {
        break;
      } else if (entry.id() == proposal.id) {
        answers.add(() -> proposal.decided().complete(entry));
        return true;
      }
      proposal.checked++;
    }
    Entry last = decisions.last();
    if (proposal.value.isBottom()
        && proposal.fromPlan != last.plan()
        && (proposal.id == 0 || proposal.checked == last.index())) {
      IllegalStateException why = new IllegalStateException("another change of plan came first");
      answers.add(() -> proposal.decided().completeExceptionally(why));
      return true;
    }
    return false;
  }

  private void learned() {
    if (current != null && current.entry().index() <= decisions.last().index()) {
      drivers.clear();
      current = null;
      drives = false;
      tally.clear();
      cancelOverdue();
    }
    if (proposals.size() > 0) {
      wake();
    }
  }

  // The rounds.

  /** Learns what a vote shows. Returns whether it is of the current phase then. */
  private boolean see(int from, Vote vote) {
    decisions.learn(from, List.of(vote.previous()));
    if (vote.entry().index() <= decisions.last().index() || !isOwnPlan(vote.previous())) {
      return false;
    }
    if (current == null || vote.tag() > current.tag()) {
      adopt(vote);
    }
    return vote.tag() == Objects.requireNonNull(current).tag();
  }

  private void adopt(Vote vote) {
    current = vote;
    tally.clear();
    timeouts = 0;
    watch();
    if (drives) {
      links.broadcast(ask(vote));
    }
  }

  private Value ask(Vote vote) {
    boolean isWide = vote.entry().index() <= wideUntil;
    return vote.put(new ValueWriter().putByte(ASK).putByte(isWide ? 1 : 0)).toValue();
  }

  /** The others wait longer than the driver, each for another time, so that few take over. */
  private void watch() {
    cancelOverdue();
    long nanos = plan.timeoutNanos() * Math.min(TIMEOUTS_MAX, 1L << Math.min(timeouts, 30));
    long turn = nanos * 4 * process.self() / plan.graph().processes();
    overdue = process.clock().after(drives ? nanos : 3 * nanos + turn, this::expired);
  }

  private void cancelOverdue() {
    if (overdue != null) {
      overdue.cancel();
      overdue = null;
    }
  }

  private void expired() {
    Vote vote = Objects.requireNonNull(current);
    timeouts++;
    drives = true;
    wideUntil = vote.entry().index() + WIDE_DECISIONS;
    watch();
    links.broadcast(ask(vote));
  }

  private void count(Vote vote, List<Integer> nodes) {
    nodes.forEach(node -> tally.put(rules.countsProcesses() ? node : -tally.size(), vote));
    if (!isMajority(tally.size())) {
      return;
    }
    boolean isR = vote.phase() % 2 == 0;
    Map<Entry, Integer> counts = new LinkedHashMap<>();
    tally.values().stream()
        .filter(each -> isR || each.confirmed())
        .forEach(each -> counts.merge(each.entry(), 1, Integer::sum));
    Entry most = counts.keySet().stream().max(Comparator.comparing(counts::get)).orElse(null);
    boolean hasMajority = most != null && isMajority(counts.getOrDefault(most, 0));
    if (most != null && hasMajority && (!isR || !rules.confirmsMajorities())) {
      decisions.decide(most);
    } else if (vote.phase() + 1 == 1 << Vote.PHASE_BITS) {
      throw new IllegalStateException("no decision in " + (vote.phase() + 1) / 2 + " rounds");
    } else {
      boolean keeps = isR ? hasMajority : rules.adoptsConfirmed();
      Entry next = most != null && keeps ? most : coin(vote);
      adopt(new Vote(vote.previous(), vote.phase() + 1, isR && hasMajority, next));
    }
  }

  private boolean isMajority(int nodes) {
    return rules.isMajority(nodes, plan.graph().processes());
  }

  /** The counted entry that ranks first in this round. All processes rank alike. */
  private Entry coin(Vote vote) {
    long salt = mix(plan.coin() ^ mix(vote.tag() / 2));
    return tally.values().stream()
        .map(Vote::entry)
        .max(Comparator.comparingLong(entry -> mix(salt ^ entry.id())))
        .orElseThrow();
  }

  /** The finaliser of SplitMix64, after a step of its sequence. */
  public static long mix(long bits) {
    long mixed = bits + 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ mixed >>> 30) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ mixed >>> 27) * 0x94D049BB133111EBL;
    return mixed ^ mixed >>> 31;
  }

  // Votes on behalf of the neighbours.

  private void asked(int driver, boolean isWide, Vote vote) {
    see(driver, vote);
    Vote offered = current;
    if (offered == null || offered.entry().index() > vote.entry().index()) {
      decisions.tell(driver);
      return;
    }
    drivers.set(driver);
    for (VoteCell cell : cells) {
      if (isWide || cell.node() == process.self()) {
        cell.offer(offered);
      }
    }
    send(driver, cells.stream().filter(cell -> !unsent.get(cell.node())).toList());
  }

  private void found(int node, Vote vote) {
    see(process.self(), vote);
    unsent.set(node);
    if (cells.stream().noneMatch(VoteCell::isBusy)) {
      flush();
    } else if (gathering == null) {
      gathering = process.clock().after(plan.timeoutNanos() / 64, this::flush);
    }
  }

  private void flush() {
    if (gathering != null) {
      gathering.cancel();
      gathering = null;
    }
    List<VoteCell> fresh = cells.stream().filter(cell -> unsent.get(cell.node())).toList();
    unsent.clear();
    drivers.stream().forEach(driver -> send(driver, fresh));
  }

  /** Sends the votes of the current phase. Equal votes share their bytes. */
  private void send(int driver, List<VoteCell> from) {
    Map<Vote, List<Integer>> nodes = new LinkedHashMap<>();
    for (VoteCell cell : from) {
      Vote vote = cell.known();
      if (vote != null && current != null && vote.tag() == current.tag()) {
        nodes.computeIfAbsent(vote, any -> new ArrayList<>()).add(cell.node());
      }
    }
    nodes.forEach(
        (vote, voters) -> {
          ValueWriter out = vote.put(new ValueWriter().putByte(VOTES));
          voters.forEach(out::putInt);
          links.send(driver, out.toValue());
        });
  }

  private void received(int from, Value message) {
    ValueReader in = new ValueReader(message);
    int kind = in.takeByte();
    if (kind == ASK) {
      asked(from, in.takeByte() == 1, Vote.take(in));
    } else if (kind == VOTES) {
      Vote vote = Vote.take(in);
      List<Integer> nodes = new ArrayList<>();
      while (!in.isAtEnd()) {
        nodes.add(in.takeInt());
      }
      if (see(from, vote) && drives) {
        count(vote, nodes);
      }
    } else if (decisions.received(from, kind, in) && drives && current != null) {
      links.send(from, ask(current)); // That process has just started.
    }
  }
}
