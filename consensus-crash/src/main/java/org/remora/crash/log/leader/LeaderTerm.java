package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.state.EntryCache;
import org.remora.crash.log.state.Sessions;
import org.remora.memory.Value;

/**
 * One term of this process as the leader, under one proposal number and one configuration. The
 * leader first takes over the memories: it acquires their write permission, and reads what earlier
 * leaders have written. The class {@link Takeover} does this for one memory. Each log entry holds a
 * batch of commands.
 *
 * <pre>
 * b = the proposal number, c = the last entry that this process knows to be decided
 * the leader takes over all memories in parallel, and waits for a majority of them
 * for every index from c + 1 to the highest one found:
 *   the leader adopts the batch with the highest proposal number, or a no-op if it found none
 * then for each index i in order, with at most LogSettings.window entries undecided:
 *   entry i = the batch adopted for i, if there is one, else queued commands
 *   the leader writes (i, b, c, entry i) to every memory taken over
 *     (c tells the replicas that read this entry how far the log is decided)
 *   if a memory refuses the write, the leader ends the term
 *   when a majority of the memories has acknowledged the write, i is decided
 *     (c advances to i once all earlier entries are decided too)
 * </pre>
 *
 * <p>Why this is safe. Assume that a majority acknowledged batch v for index i under number b, and
 * that a leader with b' > b takes over. The two majorities share a memory. There the old leader
 * wrote before the new leader acquired the permission, or else the write would have been refused.
 * The takeover reads after it has acquired the permission. The comment of {@link Takeover} shows
 * that one of three cases then holds:
 *
 * <ul>
 *   <li>The new leader finds the old leader's write of v.
 *   <li>The new leader finds an entry for i with a number between b and b'. By induction, that
 *       entry holds v too.
 *   <li>The new leader sees that later entries may have overwritten entry i in the memory's ring
 *       buffer. It then ends its term without proposing anything.
 * </ul>
 *
 * <p>So only v is ever proposed for i again, and never a no-op.
 *
 * <p>A slow memory joins the term when the takeover of that memory completes, even if a majority
 * has finished earlier. The leader must read that memory too before it writes there, for the
 * following reason. The memory may hold an earlier leader's copy of an entry, and an interrupted
 * write must not destroy that copy. So a memory has two registers for each entry, and the leader
 * writes to the one that does not hold the newest copy. Only the read tells the leader which
 * register that is. The leader adopts no batches from this late read.
 *
 * <p>In the steady state an entry costs one write at every memory, nothing else. A leader that
 * loses the permission of a memory gets a refusal there, and ends the term. Its pending entries may
 * or may not be decided; the next leader finds out.
 */
public final class LeaderTerm {
  /** The part that owns this one. */
  interface Owner {
    /** The sessions after the entry {@link LogContext#applied}. */
    Sessions sessions();

    /** Records a proposal number that is in use. */
    void seen(long proposal);

    /** The next entry is decided: applies it. {@code known} has its commands, or is null. */
    void decide(long index, Value batch, @Nullable List<Command> known);

    /** This replica misses entries that it may not find in the memories. */
    void behind();

    /** This replica's term has taken over a majority. */
    void leads(LeaderTerm current);

    /**
     * This replica's term has ended.
     *
     * @param rival whether it ended because of a rival, so that it is better to wait before the
     *     next one
     */
    void termEnded(LeaderTerm ended, boolean rival);

    /** Begins no new term before this time has passed. */
    void rest(long nanos);

    /** Whether a log may be begun in empty memories; see {@code QuorumLossRecovery.mayBegin}. */
    boolean mayBegin();

    /** The identity to give the log now, or 0; see {@code HistoryComparison.nameToGive}. */
    long nameToGive(List<Long> incarnations);

    /** Whether new members may be named after a loss; see {@code QuorumLossRecovery.mayFound}. */
    boolean mayFound(long proposal);

    /** Whether this replica has stored the entry that {@code next} would overwrite. */
    boolean mayReuseRing(long next);

    /** The last entry that this replica would find again after a crash. */
    long kept();

    /** Asks this replica's store to write its entries now. */
    void hurry();
  }

  /** How long {@link #lacksDecided} waits for further memories, in {@code silenceNanos}. */
  private static final int SLOW_MEMORY_SILENCES = 40;

  /** The number b, which no other term has. */
  public final long proposal;

  private final LogContext core;
  private final Owner owner;
  private final Memories memories;
  private final Replicators pool;
  private final JoiningMemories joining;
  private final Configuration configuration;

  /**
   * The region of this term's entries. The log may have left it when the last of them is decided.
   */
  private final Layout layout;

  private final List<MemoryReplicator> replicators = new ArrayList<>();
  private final int quorum;

  /** Memories that were taken over before there was a majority. */
  private final List<MemoryReplicator> ready = new ArrayList<>();

  private boolean over;

  /** Whether a majority was taken over. */
  private boolean leading;

  private int prepared;

  /** How many memories cannot be used. */
  private int refused;

  /** The identity that this term has announced for a new log; 0 for none. */
  private long identity;

  /** How many writes of {@link #identity} are not acknowledged yet. */
  private int identityWrites;

  /** The last entry that this process had learned before the term. */
  private final long base;

  /** The batches found for the entries after {@link #base}. */
  private final AdoptedBatches adopted;

  /**
   * The highest index for which an entry was found, and the highest one that a promise says to be
   * decided.
   */
  private long top;

  private long saidDecided;

  /** The first index that has no entry yet. */
  private long next;

  /** The encoded entries, and how many memories have acknowledged each, by ring position. */
  private final Value[] entries;

  private final int[] acks;

  /** The commands of the entries made from the queue, so that they need not be decoded again. */
  private final @Nullable List<Command>[] made;

  private final CommitNotifier notifier;

  /** Whether the queue holds a {@link Command.Kind#MEMORIES} command, which will end the term. */
  private boolean mends;

  /** The index of the entry that ends the term; 0 for none. Nothing is proposed after it. */
  private long change;

  /** The last entry of this term that switches a feature on; 0 for none. */
  private long lastSwitch;

  /** The commands that wait for room in the window. */
  public final CommandQueue queue;

  private final ReadBarrier reads;
  private final RingGuard ring;
  private final CommitAnnouncer announcer;

  /** Null unless the term leads on durable memories. */
  private @Nullable GroupCommit groupCommit;

  private boolean filling;

  /** Whether {@link #fillInTurn} is scheduled. */
  private boolean turnSet;

  LeaderTerm(
      LogContext core,
      Owner owner,
      Memories memories,
      Replicators pool,
      FollowerProgress progress,
      EntryCache cache,
      long proposal) {
    this.core = core;
    this.owner = owner;
    this.memories = memories;
    this.pool = pool;
    this.proposal = proposal;
    configuration = memories.members();
    layout = core.layout();
    notifier = new CommitNotifier(core, cache, layout);
    base = core.decided();
    next = base + 1;
    quorum = core.rules().quorum(configuration.deciding().size());
    adopted = new AdoptedBatches(layout, core.rules());
    entries = new Value[layout.positions];
    Arrays.fill(entries, Value.EMPTY);
    acks = new int[layout.positions];
    made = newLists(layout.positions);
    queue = new CommandQueue(core, notifier);
    reads = new ReadBarrier(core, this, replicators, quorum);
    ring = new RingGuard(core, owner, this, progress);
    announcer = new CommitAnnouncer(core, this);
    joining = new JoiningMemories(core, owner, this, pool, memories);
  }

  @SuppressWarnings({"unchecked", "rawtypes"}) // there are no arrays of generic types
  private static @Nullable List<Command>[] newLists(int length) {
    return new List[length];
  }

  void begin() {
    memories.reachable(configuration).stream().forEach(memory -> replicators.add(pool.to(memory)));
    replicators.forEach(replicator -> replicator.begin(this, true));
  }

  /** Whether the term has ended; it never resumes. */
  public boolean isOver() {
    return over;
  }

  /** Whether a majority was taken over, and the term has not ended since. */
  public boolean isLeading() {
    return leading && !over;
  }

  /** Whether a majority was taken over, but the log's first entry still needs other memories. */
  boolean awaitsAllMemories() {
    return !leading && !over && prepared >= quorum;
  }

  /** Whether the term has adopted or queued an entry that will end it. */
  boolean isTransitional() {
    return change != 0 || mends;
  }

  /** Ends the term because of a rival; a later term may follow. */
  void giveUp() {
    if (!over) {
      over = true;
      owner.termEnded(this, true);
    }
  }

  /** Ends the term without a rival; a later term may follow at once. */
  private void stepDown() {
    over = true;
    owner.termEnded(this, false);
  }

  /** Ends the term. */
  void end() {
    over = true;
  }

  /** Records a proposal number found at a memory; gives up if it is not lower than this term's. */
  boolean isOutrunBy(long found) {
    owner.seen(found);
    if (core.rules().isOutrun(found, proposal)) {
      giveUp();
      return true;
    }
    return false;
  }

  /**
   * Whether an index found at a memory shows that this process misses entries that may be
   * overwritten. If so, it gives up.
   */
  boolean isBehind(long found) {
    // A leader has adopted everything that was decided, so it misses nothing that is found later.
    if (!leading && core.rules().isBehind(found, base, core.layout().reach)) {
      owner.behind();
      giveUp();
      return true;
    }
    return false;
  }

  /** A promise found in a slot says that all entries up to {@code upTo} are decided. */
  void foundDecided(long upTo) {
    if (!leading) {
      saidDecided = Math.max(saidDecided, upTo);
    }
  }

  /** An entry after {@link #base} was found at a memory. */
  void found(Entry entry) {
    if (leading) {
      return;
    }
    adopted.found(entry);
    top = Math.max(top, entry.index());
  }

  /** A memory was taken over. */
  void prepared(MemoryReplicator replicator) {
    prepared++;
    if (leading) {
      replicator.startWriting(reads.lastProbe());
      return;
    }
    ready.add(replicator);
    lead();
  }

  /** A memory has another region in place of this log's, and so no entries of this log. */
  void refused() {
    refused++;
    if (replicators.size() - refused < quorum) {
      giveUp();
    } else if (!leading) {
      lead();
    }
  }

  /** Begins to lead if a majority was taken over and no check forbids it. */
  private void lead() {
    if (prepared < quorum) {
      return;
    }
    for (long i = base + 1; i <= saidDecided; i++) {
      if (adopted.get(i) == null) {
        // The entry is decided, but no memory of a majority has it: it was overwritten. It must not
        // be replaced by a no-op.
        lacksDecided();
        return;
      }
    }
    if (lacksIncarnations() && !mayBegin()) {
      return;
    }
    top = Math.max(top, base);
    for (long i = base + 1; i <= top; i++) {
      Value batch = adopted.get(i);
      if (batch != null && Command.endsTerm(batch) && core.rules().endsTermWithMembership()) {
        // Later entries belong to another configuration, and to another term.
        top = i;
        change = i;
      }
    }
    leading = true;
    announcer.announced(base);
    if (core.settings().partialEntries() <= 2
        && memories.connection(ready.get(0).number()).isDurable()) {
      groupCommit = new GroupCommit(core.process().clock(), this::fill);
    }
    for (String feature : core.missingFeatures().reversed()) {
      Command command = FeatureProposer.command(feature);
      if (command.bytes() <= core.settings().entryBytes()) { // Else the exchange warns.
        queue.addFirst(command);
      }
    }
    mend(); // Its entry must be the first one.
    if (over) {
      return;
    }
    owner.leads(this);
    ready.forEach(each -> each.startWriting(reads.lastProbe()));
    fill();
  }

  /**
   * Gives up, because the memories taken over lack a decided entry. If this process has no entry
   * yet, the other memories get some time first. An emptied memory may have completed the majority,
   * and a slower one may hold the only copy. Each later term would miss it too.
   */
  private void lacksDecided() {
    if (base == 0 && lacksIncarnations() && prepared + refused < replicators.size()) {
      core.after(
          SLOW_MEMORY_SILENCES * core.settings().timing().silenceNanos(), this::giveUpAsBehind);
    } else {
      giveUpAsBehind();
    }
  }

  private void giveUpAsBehind() {
    if (!leading && !over) {
      owner.behind();
      giveUp();
    }
  }

  /** Whether the memories have incarnations, and this term does not know those of the members. */
  private boolean lacksIncarnations() {
    return !Membership.isNamed(configuration) && ready.get(0).incarnation() != 0;
  }

  /**
   * Whether this process may lead although it does not know the members' incarnations, and so has
   * learned no entry yet.
   *
   * <p>The first entry names the incarnations. A leader proposes it only after it has taken over
   * all memories and found no first entry. Assume that it was decided. A majority taken over by
   * this process can still lack it: one memory may have restarted empty, and the entry may not have
   * reached another. But among all memories at least one has the entry, or its leader's promise to
   * begin after it, unless a majority was lost. If the entry is found, it says which of the
   * answering incarnations count, and the takeover is repeated with those.
   *
   * <p>The same holds after the loss of a majority, for the entry that names the new members. If it
   * was decided, a majority of the present incarnations has it. If it is missing, {@code
   * QuorumLossRecovery} says whether this term may propose it.
   */
  private boolean mayBegin() {
    Value first = adopted.get(base + 1);
    if (first != null && Command.isMemories(first) && memories.found(first)) {
      stepDown();
      return false;
    }
    if (memories.isMajorityLost()) {
      if (owner.mayFound(proposal)) {
        // Entries after the last one that any replica knows were never applied.
        adopted.clear();
        top = base;
        return true;
      }
      stepDown();
      return false;
    }
    if (prepared + refused < configuration.deciding().size() && core.rules().beginsWithAll()) {
      return false;
    }
    if (first == null && !owner.mayBegin()) {
      owner.rest(
          core.settings().timing().silenceNanos()); // another replica may report the log meanwhile
      stepDown();
      return false;
    }
    return base > 0 || top > 0 || !core.rules().beginsWithAll() || announceIdentity();
  }

  /**
   * Writes the identity of a new log to all memories. Returns whether they have acknowledged it.
   *
   * <p>Once the first entry is decided, the memories join the log one by one, and then refuse the
   * replicas that do not know it. If this leader is lost meanwhile, those replicas need a majority
   * of the memories to confirm the identity ({@code Founding.seekIdentity}). Any majority may be
   * left, so all memories must have it before the first entry is proposed.
   *
   * <p>The write destroys nothing, because this term has found no entry in any memory.
   */
  private boolean announceIdentity() {
    long log = owner.nameToGive(pool.answering());
    if (identityWrites == 0 && log != identity) {
      identity = log;
      identityWrites = ready.size();
      ready.forEach(each -> each.announce(this, log));
    }
    return identityWrites == 0;
  }

  /** One more memory has acknowledged the identity. */
  void identityWritten() {
    if (--identityWrites == 0 && !leading) {
      lead();
    }
  }

  /**
   * Proposes an entry that names the memories that restarted without their contents, and those that
   * have joined, and the log itself if it has no identity yet. Ends the term if it can no longer
   * succeed with its own members.
   */
  void mend() {
    if (!over && memories.isMajorityLost() && !configuration.equals(memories.members())) {
      // These members can decide nothing more.
      stepDown();
      return;
    }
    if (!leading && !over && !Membership.isNamed(configuration) && hasLostMemory()) {
      // The first entry needs all memories, so another term must take over the incarnation that
      // answers now.
      stepDown();
    }
    if (!isLeading() || mends || change != 0) {
      return;
    }
    List<Long> answering = joining.members();
    long log = owner.nameToGive(answering);
    if (log != 0 || !configuration.equals(Membership.with(configuration, answering, next))) {
      mends = true;
      Command named =
          new Command(Command.Kind.MEMORIES, log, 0, 0, Membership.encodeIncarnations(answering));
      if (named.bytes() > core.settings().entryBytes()) {
        core.leave(
            "LogSettings.entryBytes is too small: it is "
                + core.settings().entryBytes()
                + ", but the entry that lists the log's memories needs "
                + named.bytes()
                + " bytes",
            null);
        return;
      }
      queue.addFirst(named);
      fillSoon();
    }
  }

  private boolean hasLostMemory() {
    return replicators.stream()
        .anyMatch(replicator ->
            replicator.incarnation() != memories.connection(replicator.number()).incarnation());
  }

  /** Puts a command into the queue; false if that is full. */
  public boolean enqueue(Command command) {
    return enqueue(command, core.process().self());
  }

  /** As above, for replica {@code from}, which is notified of the decision at once. */
  boolean enqueue(Command command, int from) {
    return (command.kind() == Command.Kind.OPEN && isOpenedAnyway(command.session()))
        || queue.add(command, from);
  }

  /**
   * Whether a session is open, or an earlier command will open it. A replica repeats the command
   * until its session is open. Each repetition would open another session, which nobody uses, and
   * which may end one that is in use. The leader drops repetitions, because a replica must apply
   * them: stored entries may hold some, and every replay must yield the same sessions.
   */
  private boolean isOpenedAnyway(long number) {
    if (queue.opens(number) || owner.sessions().openedAs(number) != null) {
      return true;
    }
    for (long index = core.decided() + 1; index <= top; index++) {
      Value batch = index < next ? Entry.batchOf(entry(index)) : adopted.get(index);
      if (batch != null && Command.opens(batch, number)) {
        return true;
      }
    }
    return false;
  }

  /** A session was opened. */
  public void opened(long number) {
    queue.opened(number);
  }

  /** Echoes a replica's marker once the commands that it has sent so far are decided. */
  public void echo(int to, long marker) {
    notifier.echo(to, marker, proposal);
  }

  /** Makes entries at the end of this turn of the event loop, so that its commands share one. */
  public void fillSoon() {
    if (!turnSet && leading && !over) {
      turnSet = true;
      core.process().execute(this::fillInTurn);
    }
  }

  private void fillInTurn() {
    turnSet = false;
    fill();
  }

  /** Makes entries of the adopted batches and the queued commands, as long as there is room. */
  void fill() {
    if (!leading || filling) {
      return;
    }
    filling = true;
    long before = next;
    while (!over && next <= core.rules().limit(core.decided(), core.settings().window())) {
      if (next <= top) {
        // The ring has room: an earlier leader has checked that before it proposed entry top.
        Value batch = Objects.requireNonNullElse(adopted.get(next), Value.EMPTY);
        propose(Entry.encode(next, proposal, core.decided(), batch), null);
      } else if (core.padding().isDue() && !isTransitional() && ring.mayWrite(next)) {
        propose(List.of()); // never before a founding entry, which mayBegin seeks at base + 1
      } else if (queue.isEmpty() || change != 0 || isTooFew() || !ring.mayWrite(next)) {
        break;
      } else if (core.decided() < lastSwitch) {
        break; // The next leader could adopt a command without the switch before it.
      } else if (queue.first().isAlone()) {
        // A change cannot wait in a backlog, so it would block the event loop during a pause.
        if (core.decided() < next - 1 || core.hasBacklog() || !ring.mayChange(queue.first())) {
          break;
        }
        if (queue.first().kind() == Command.Kind.FEATURE) {
          lastSwitch = next;
        } else {
          change = next;
        }
        propose(List.of(queue.removeFirst()));
      } else {
        propose(queue.removeBatch());
      }
    }
    filling = false;
    if (next != before) {
      for (int i = 0; i < replicators.size(); i++) {
        replicators.get(i).pump();
      }
      joining.pump();
    }
  }

  /**
   * Whether the queued commands should wait for more: they do not fill an entry, and enough entries
   * are under way to keep the memories busy. Clients that get their answers from those entries will
   * append more.
   */
  private boolean isTooFew() {
    long undecided = next - 1 - core.decided();
    return queue.bytes() < core.settings().entryBytes()
        && (undecided >= core.settings().partialEntries()
            || (groupCommit != null && groupCommit.holds(undecided, queue.size())));
  }

  private void propose(List<Command> commands) {
    notifier.proposed(next);
    propose(Entry.encode(next, proposal, core.decided(), commands), commands);
  }

  private void propose(Value entry, @Nullable List<Command> commands) {
    ring.proposed();
    int at = layout.position(next);
    entries[at] = entry;
    core.padding().proposed(entry, layout, core.settings().entryBytes());
    acks[at] = 0;
    made[at] = commands;
    adopted.remove(next);
    if (groupCommit != null) {
      groupCommit.proposed(next);
    }
    next++;
    announcer.announced(core.decided());
  }

  /** Names the replicas for whose stores commands have waited long; otherwise empty. */
  public String awaitedStores() {
    return ring.awaitedStores();
  }

  /** The first index that has no entry yet. */
  public long next() {
    return next;
  }

  /** The highest index for which the takeover found an entry. */
  public long top() {
    return top;
  }

  /** The first index whose entry is kept for memories that lag. */
  long firstKept() {
    return Math.max(base + 1, next - layout.positions);
  }

  /** The encoded entry of an index. */
  Value entry(long index) {
    return entries[layout.position(index)];
  }

  /** One more memory has acknowledged an entry. */
  void acked(long index) {
    if (index <= core.decided()) {
      return;
    }
    int at = layout.position(index);
    if (++acks[at] < quorum || index != core.decided() + 1) {
      return;
    }
    int clients = queue.size();
    while (!over && core.decided() + 1 < next) {
      long first = core.decided() + 1;
      int position = layout.position(first);
      if (acks[position] < quorum) {
        break;
      }
      List<Command> commands = made[position];
      made[position] = null;
      clients += commands == null ? 0 : commands.size();
      owner.decide(first, Entry.batchOf(entries[position]), commands);
      if (first == change && !over) {
        change = 0;
        if (core.rules().endsTermWithMembership()) {
          // The others are notified now, because the next term's claims will not cover this entry.
          // The next entries are decided by the new configuration's memories, which a new term must
          // take over.
          notice(false);
          stepDown();
        }
      }
    }
    if (over) {
      return;
    }
    if (groupCommit != null) {
      groupCommit.decided(core.decided(), clients);
    }
    notifier.tell(proposal, core.decided());
    announcer.noticeLater();
    reads.decided();
    // Entries are made at the end of the turn, so that the clients just answered can append their
    // next commands first.
    if (!queue.isEmpty() || next <= top) {
      fillSoon();
    }
  }

  /** Notifies the others of the last decisions now. */
  void notice(boolean wantsReport) {
    announcer.notice(wantsReport);
  }

  /** Runs {@code ready} once a linearizable read may be answered; see {@link ReadBarrier#read}. */
  public void read(Runnable ready) {
    reads.read(ready);
  }

  /** A memory has acknowledged the probe with this number. */
  void probed(long number) {
    reads.probed(number);
  }

  /** The last entry up to which a memory has acknowledged all; −1 if it was not taken over. */
  public long acknowledgedAt(int memory) {
    for (MemoryReplicator replicator : replicators) {
      if (replicator.number() == memory) {
        return replicator.isStreaming() ? replicator.acknowledged() : -1;
      }
    }
    return -1;
  }

  // ---- For the invariants.

  /** The last entry that this process had learned before the term. */
  public long base() {
    return base;
  }

  /** The index of the entry that ends the term; 0 for none. */
  public long endsAt() {
    return change;
  }

  /** Whether a majority has acknowledged an entry of this term that is still in the ring. */
  public boolean hasQuorum(long index) {
    return acks[layout.position(index)] >= quorum;
  }

  /** The replicators of the memories that this term uses; not to be changed. */
  public List<MemoryReplicator> replicators() {
    return replicators;
  }
}
