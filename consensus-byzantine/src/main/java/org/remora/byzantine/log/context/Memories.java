package org.remora.byzantine.log.context;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.format.Roster.Seat;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Machine;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Decides which incarnations of the memories count in a quorum. A memory that restarts without its
 * contents is a new incarnation: it has lost entries, marks and its epoch.
 *
 * <p>Each epoch has a {@link Roster}, which its actives sign. A replica counts only the
 * incarnations in the roster of the highest certificate that it has seen. An epoch takes over the
 * roster of the certificate with which it begins, its <em>base</em>, and may change each seat by
 * one step:
 *
 * <ol>
 *   <li>It <em>announces</em> a new incarnation. Then no incarnation of that memory counts.
 *   <li>It <em>admits</em> the announced one. A correct active signs that only if the base's roster
 *       was <em>committed</em>: its own mark with that roster has reached a quorum.
 *   <li>It writes down the number of a first incarnation, which counted before as well.
 * </ol>
 *
 * <p>Call an epoch committed if a correct replica's mark of that epoch has reached a quorum. Every
 * decision is made in such an epoch. By induction over the epochs, each certificate descends from
 * all earlier committed epochs:
 *
 * <ul>
 *   <li>If two rosters count different incarnations of a memory, then one of them was admitted
 *       after an epoch that was committed between the two. Otherwise their quorums intersect.
 *   <li>A reader has answers from a quorum of the roster of a certificate C, and no answer shows a
 *       higher epoch. It would have found the first committed epoch after C, so there is none
 *       before its own epoch. So its quorum also intersects that of the last committed epoch.
 * </ul>
 *
 * <p>An admitted memory needs no copy of the others: the certificate that admits it covers all
 * earlier decisions. The argument holds even if the old incarnation still serves some replicas.
 *
 * <p>Before the first certificate no roster has numbers. Then the log relies on the hosts to
 * {@linkplain Memory#hasRestarted report} a restart. Used on the event loop.
 */
public final class Memories {
  private final Config config;
  private final ProcessContext process;
  private final ByzantineLogRules rules;
  private final ActiveSets sets;
  private final Proofs proofs;
  private final Status status;
  private final History history;
  private final List<MemoryClient> clients = new ArrayList<>();
  private final List<SeatBudget> budgets = new ArrayList<>();

  /** The roster of the highest certificate that was seen, and that certificate's epoch. */
  private Roster roster = Roster.FIRST;

  private long seenIn;
  private long changes;

  /** The highest epoch in which this run's mark has reached a quorum. */
  private long committed;

  /** If memories may lie: the memory of this leader's last proposed change; 0 for all, or −1. */
  private int lastChanged = -1;

  /** The memories whose seats this replica has wanted to change at any time in this epoch. */
  private final BitSet pursued = new BitSet();

  private Runnable restartable = () -> {};

  Memories(
      Config config,
      ProcessContext process,
      ByzantineLogRules rules,
      ActiveSets sets,
      Proofs proofs,
      Status status,
      History history) {
    this.config = config;
    this.process = process;
    this.rules = rules;
    this.sets = sets;
    this.proofs = proofs;
    this.status = status;
    this.history = history;
    for (int memory = 1; memory <= process.memories(); memory++) {
      budgets.add(new SeatBudget(process.clock(), config.patienceNanos(), sets.round()));
      Memory first =
          rules.ignored(config.removedMemories()).contains(memory)
              ? new RemovedMemory(memory)
              : process.memory(memory);
      if (first.connection() != 0 && rules.holds(Rule.CHECKS_RESTARTED_MEMORIES)) {
        first = new WatchedMemory(config, process, first);
      }
      clients.add(new MemoryClient(process, first, status, this));
    }
  }

  /**
   * The newest known incarnation of a memory. Reads and writes end as refused unless it counts.
   * Operations that were in flight at a lost incarnation end with an unknown outcome.
   */
  public Memory get(int memory) {
    return client(memory).untagged();
  }

  private MemoryClient client(int memory) {
    return clients.get(memory - 1);
  }

  /**
   * Lets the hosts compare their regions with this log's, if that is named. A memory of another log
   * then executes nothing for this replica. If too many refuse, the replica stops.
   */
  public void compareRegions() {
    process.distrustMemories(config.lyingMemories());
    if (config.isNamed() && process instanceof Machine machine) {
      var _ =
          machine
              .defineAtQuorum(config.region(), config.lyingMemories(), config.removedMemories())
              .exceptionally(refusal -> {
                // Other failures report the end of the process, which stops the replica anyway.
                if (refusal instanceof IllegalArgumentException) {
                  status.stop(new RefusedException(refusal));
                }
                return null;
              });
    }
  }

  /** Too many memories have another log's region. That log may be this one's successor. */
  public static final class RefusedException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    private RefusedException(Throwable refusal) {
      super(
          "the memories belong to another log, and were left unchanged: "
              + refusal.getMessage()
              + ". Use the keys and settings with which that log began. After a change of"
              + " machines, a replica that reaches no other one needs the group's '.note' files",
          refusal);
    }
  }

  /** Turns to the next incarnation of a memory; false if there is none. */
  public boolean follow(int memory) {
    return client(memory).follow();
  }

  /** Sets a task that runs whenever a memory answers that can restart without its contents. */
  public void onRestartable(Runnable task) {
    restartable = task;
  }

  void answered() {
    restartable.run();
  }

  /** Whether the newest known incarnation of a memory counts. */
  public boolean counts(int memory) {
    MemoryClient client = client(memory);
    if (client.wentBack()) {
      return false;
    }
    Seat seat = roster.seat(memory);
    if (seat.pending() || seat.incarnation() != 0) {
      return !seat.pending() && seat.incarnation() == client.incarnation();
    }
    // A replica with decided entries knows that the log has a certificate, and waits for one.
    boolean mayBeNew = seenIn > 0 || history.decided().index == 0;
    return client.incarnation() == 0 || (mayBeNew && isFirst(client));
  }

  private boolean isFirst(MemoryClient client) {
    return !client.hasRestarted() || !rules.holds(Rule.BEGINS_ON_FIRST_INCARNATIONS);
  }

  boolean countsRead(int memory) {
    return counts(memory) || !rules.holds(Rule.READS_THE_ROSTER);
  }

  boolean countsWrite(int memory) {
    return counts(memory) || !rules.holds(Rule.WRITES_TO_THE_ROSTER);
  }

  /** Takes the roster from registers that were read, if they are marks with a later one. */
  void read(int first, List<Value> registers) {
    if (!config.isMark(first)) {
      return;
    }
    for (Value register : registers) {
      CertificateRecord mark = CertificateRecord.decode(register, config.processes());
      // The roster of a later epoch says nothing about the quorums of this one.
      if (mark != null
          && mark.head().epoch() > seenIn
          && mark.head().epoch() <= status.epoch()
          && proofs.certified(mark.certificate()) != null) {
        certified(mark.certificate(), mark.head());
      }
    }
  }

  /** Takes the roster of a valid certificate, if its epoch is the highest so far. */
  public void certified(Certificate certificate, LogHead head) {
    if (head.epoch() > seenIn) {
      seenIn = head.epoch();
      Roster next = Roster.of(certificate);
      if (!next.equals(roster)) {
        roster = next;
        changes++;
      }
    }
  }

  /** How often the roster has changed here. A read that began before a change must be repeated. */
  public long changes() {
    return changes;
  }

  /** This replica's mark of the current epoch has reached a quorum. */
  public void committed() {
    committed = status.epoch();
  }

  /** Whether this replica's mark with the roster has reached a quorum. */
  public boolean isCommitted() {
    return committed >= roster.since();
  }

  /** The seat that this replica wants for a memory in an epoch with that base. */
  private Seat wanted(Roster base, int memory) {
    MemoryClient client = client(memory);
    Seat seat = base.seat(memory);
    long answering = client.incarnation();
    // Only an answer after the base's epoch shows that the client's incarnation is not outdated.
    // It may be a few epochs old, because an epoch begins before a distant memory has answered.
    long recent = Math.max(base.since() + 1, status.epoch() - sets.cycle());
    if (client.answeredIn() >= Math.min(recent, status.epoch())
        && answering != seat.incarnation()) {
      boolean first = seat.equals(Roster.FIRST.seat(memory)) && isFirst(client);
      return new Seat(answering, !first && rules.holds(Rule.ANNOUNCES_MEMORIES));
    }
    return committed >= base.since() || !rules.holds(Rule.ADMITS_AFTER_COMMIT)
        ? new Seat(seat.incarnation(), false)
        : seat;
  }

  /** The memories for which this replica asks for another seat now. */
  private List<Integer> unsettled(Roster base) {
    List<Integer> unsettled =
        those(memory ->
            !wanted(base, memory).equals(base.seat(memory)) && !budgets.get(memory - 1).isPaused());
    if (!config.trustsMemories() && rules.holds(Rule.LIMITS_ROSTER_CHANGES)) {
      unsettled.forEach(pursued::set); // A liar could settle its seat again once the vote is cast.
    }
    return unsettled;
  }

  /**
   * This replica is about to enter another epoch. The seats pay for epochs in turn. Returns whether
   * a lying memory may have ended this one, in a log that has worked before.
   *
   * @param isLate whether this replica has waited for half of the timeout
   */
  public boolean leavesEpoch(boolean isLate) {
    boolean disputed = !pursued.isEmpty() && seenIn > 0;
    // An epoch that could change no seat has stalled for another reason, such as full disks.
    if (!isLate || status.hasBegun() || status.mayChangeRoster()) {
      pursued.stream()
          .mapToObj(memory -> budgets.get(memory - 1))
          .min(Comparator.comparingLong(SeatBudget::spent))
          .ifPresent(SeatBudget::spend);
    }
    pursued.clear();
    return disputed;
  }

  /** Whether this replica wants another roster, which takes a new epoch. */
  public boolean wantsChange() {
    return !unsettled(roster).isEmpty();
  }

  /** The memories whose admission this replica has slowed or paused. */
  public List<Integer> disputed() {
    return those(
        memory -> budgets.get(memory - 1).isDisputed() || budgets.get(memory - 1).isPaused());
  }

  /** Whether each seat that this replica wants to change has taken many epochs already. */
  public boolean isDisputed() {
    return unsettled(roster).stream().allMatch(memory -> budgets.get(memory - 1).isDisputed());
  }

  /**
   * For the leader: the roster of the current epoch. An active may be unable to confirm a change.
   * So after an epoch that has not begun, none is proposed.
   */
  public Roster propose(Roster base) {
    List<Integer> unsettled = unsettled(base);
    if (unsettled.isEmpty() || !status.mayChangeRoster()) {
      return base;
    }
    List<Integer> changed = config.trustsMemories() ? unsettled : inTurn(unsettled);
    return base.with(
        status.epoch(),
        clients.size(),
        memory -> changed.contains(memory) ? wanted(base, memory) : base.seat(memory));
  }

  /**
   * All seats, and then one after the other. The actives may never agree on a liar's seat, and that
   * must not hold up the others.
   */
  private List<Integer> inTurn(List<Integer> unsettled) {
    int last = lastChanged;
    lastChanged =
        last < 0 ? 0 : unsettled.stream().filter(memory -> memory > last).findFirst().orElse(0);
    return lastChanged == 0 ? unsettled : List.of(lastChanged);
  }

  /** For another active: whether it wants each change that the leader proposes. */
  public boolean accepts(Roster base, Roster proposed) {
    Roster checked =
        base.with(
            status.epoch(),
            clients.size(),
            memory -> {
              Seat seat = wanted(base, memory);
              return seat.equals(proposed.seat(memory)) ? seat : base.seat(memory);
            });
    return checked.equals(proposed) || !rules.holds(Rule.CHECKS_THE_ROSTER);
  }

  /**
   * The memories that have answered, and are not yet safely in the roster. While there is one, the
   * log tolerates fewer failures of other memories.
   */
  public List<Integer> emptied() {
    return those(memory ->
        client(memory).incarnation() != 0
            && !awaitsCertificate(memory)
            && (!counts(memory) || (client(memory).hasRestarted() && !isCommitted())));
  }

  /** Whether a memory does not count only because too few others have answered for a read. */
  private boolean awaitsCertificate(int memory) {
    return seenIn == 0
        && !client(memory).hasRestarted()
        && !client(memory).wentBack()
        && those(each -> client(each).wasRead()).size() < config.quorum(clients.size());
  }

  /** Describes the loss of a quorum of the memories, for an operator; null if there is none. */
  public @Nullable String loss() {
    List<Integer> lost =
        those(memory ->
            client(memory).answeredIn() >= 0 && !counts(memory) && !awaitsCertificate(memory));
    int spare = clients.size() - config.removedMemories().size() - config.quorum(clients.size());
    // Until a certificate is read, a replica with entries counts no memory, not even an intact one.
    List<Integer> restarted =
        lost.stream().filter(memory -> client(memory).hasRestarted()).toList();
    return lost.size() <= spare
        ? null
        : "memories "
            + (restarted.size() > spare ? restarted : lost)
            + " have lost their contents, and the others are no quorum. The log decides nothing"
            + " more, because it could miss an answered command. Start these memories with their"
            + " stores again. If those are lost, stop the replicas, run 'remora client backup FILE"
            + " --from-stores', and restore that backup into a new group"
            + (seenIn == 0 && history.decided().index == 0
                ? ". If the group has never run, follow the warning that each memory logs at its start"
                : "");
  }

  /** The memories that lack earlier contents, and have not begun a new incarnation yet. */
  public List<Integer> wentBack() {
    return those(memory -> client(memory).wentBack());
  }

  private List<Integer> those(IntPredicate memories) {
    return IntStream.rangeClosed(1, clients.size()).filter(memories).boxed().toList();
  }
}
