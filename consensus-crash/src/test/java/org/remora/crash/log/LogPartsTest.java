package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.testing.Journal;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.sim.SlowArchive;

/**
 * Tests the parts of a replica in isolation, without {@link LogCore}. Each nested test class stands
 * in for the replica that owns the part.
 */
class LogPartsTest {
  private static Value batch(String command) {
    return Command.encodeAll(List.of(new Command(Command.Kind.APPLY, 1, 1, 1, Value.of(command))));
  }

  /** Records the entries that a part decides. */
  static class Learning extends FakeReplica {
    final List<Value> learned = new ArrayList<>();
    final CommitTracker commits = new CommitTracker(rules());
    final Memories memories = new Memories(this);
    boolean isBehind;

    /** Puts an entry of an earlier leader into a memory. */
    void store(int memory, long index, long proposal, long decidedUpTo, String command) {
      Value entry = Entry.encode(index, proposal, decidedUpTo, batch(command));
      run(
          3,
          () ->
              process()
                  .memory(memory)
                  .write(layout().region, layout().registerOf(index), entry, outcome -> {}));
    }

    public void decide(long index, Value batch) {
      assertThat(index).isEqualTo(decided + 1);
      decided = index;
      learned.add(batch);
    }

    public void behind() {
      isBehind = true;
    }

    public boolean follows() {
      return true;
    }

    public void seen(long proposal) {}

    public void stand() {}

    public void continueChanges() {}
  }

  @Nested
  class OfReports extends FakeReplica implements FollowerProgress.Owner {
    private final FollowerProgress progress = new FollowerProgress(this, this);

    @Test
    void theRingWaitsForTheSlowestReplicaUntilItIsDropped() {
      progress.received(2, new LogMessage.Report(7));
      progress.received(3, new LogMessage.Report(2));
      assertThat(progress.lowest()).isEqualTo(2);
      progress.dropBelow(5);
      assertThat(progress.lowest()).isEqualTo(7);
    }

    @Test
    void onlyStoredEntriesAreReported() {
      decided = 5;
      run(30, progress::tell);
      assertThat(sent).containsExactly(new Sent(ALL, new LogMessage.Report(4)));
    }

    @Override
    public boolean hasTerm() {
      return false;
    }

    @Override
    public long kept() {
      return 4;
    }
  }

  @Nested
  class OfFollower extends Learning implements Follower.Owner {
    private final Follower follower = new Follower(this, this, memories, commits);

    @Test
    void anEntryIsLearnedWhenALaterOneClaimsIt() {
      store(1, 1, 4, 0, "red");
      run(50, follower::start);
      assertThat(learned).isEmpty();
      store(1, 2, 4, 1, "blue");
      run(50, follower::hurry);
      assertThat(learned).containsExactly(batch("red"));
    }

    @Test
    void anOverwrittenEntryIsReported() {
      store(1, 1 + layout().positions, 4, 3, "late");
      run(10, follower::start);
      assertThat(isBehind).isTrue();
      assertThat(learned).isEmpty();
    }

    @Override
    public void claimed(long proposal, long upTo) {
      commits.add(proposal, upTo);
    }

    @Override
    public boolean holdsFollower() {
      return false;
    }

    @Override
    public void found(Value batch) {}

    @Override
    public void seekLeader() {}
  }

  /** A term writes through its replicators, and {@link QuorumMonitor} observes them. */
  @Nested
  class OfTerm extends Learning
      implements LeaderTerm.Owner, FollowerProgress.Owner, QuorumMonitor.Owner {
    private final Replicators replicators =
        new Replicators(this, memories, new LogRegion(this, settings(), moved -> {}));
    private final LeaderTerm term =
        new LeaderTerm(
            this,
            this,
            memories,
            replicators,
            new FollowerProgress(this, this),
            new EntryCache(settings()),
            9);
    private boolean metRival;

    @Test
    void theEntryOfTheHighestProposalIsAdopted() {
      store(1, 1, 4, 0, "red");
      store(2, 1, 5, 0, "blue");
      world.crashMemory(3);
      run(20, term::begin);
      assertThat(learned).containsExactly(batch("blue"));
    }

    @Test
    void aHigherProposalEndsTheTerm() {
      store(1, 1, 10, 0, "red");
      run(20, term::begin);
      assertThat(metRival).isTrue();
      assertThat(learned).isEmpty();
    }

    @Test
    void aSilentMajorityCutsTheReplicaOff() {
      world.crashMemory(2);
      world.crashMemory(3);
      QuorumMonitor monitor = new QuorumMonitor(this, this, memories, replicators);
      run(20, term::begin);
      run(30 * settings().timing().silenceNanos() / LogWorld.DELAY, monitor::begin);
      assertThat(term.isLeading()).isFalse();
      assertThat(monitor.isCutOff()).isTrue();
      assertThat(monitor.silent()).containsExactly(2, 3);
    }

    @Override
    public void decide(long index, Value batch, @Nullable List<Command> known) {
      decide(index, batch);
    }

    @Override
    public void termEnded(LeaderTerm ended, boolean rival) {
      metRival = rival;
    }

    @Override
    public LeaderTerm term() {
      return term;
    }

    @Override
    public boolean hasTerm() {
      return true;
    }

    @Override
    public long kept() {
      return decided;
    }

    @Override
    public Sessions sessions() {
      return new Sessions(settings(), IllegalStateException::new);
    }

    @Override
    public void leads(LeaderTerm current) {}

    @Override
    public void rest(long nanos) {}

    @Override
    public boolean mayBegin() {
      return true;
    }

    @Override
    public boolean mayFound(long proposal) {
      return false;
    }

    @Override
    public boolean mayReuseRing(long next) {
      return true;
    }
  }

  @Nested
  class OfTransfer extends Learning implements Transfer.Owner {
    private final Transfer transfer = new Transfer(this, this, commits);
    private int ended;

    @Test
    void theNextReplicaIsAskedIfTheFirstIsSilent() {
      run(1 + settings().timing().silenceNanos() / LogWorld.DELAY, () -> transfer.begin(2));
      assertThat(sent).extracting(Sent::to).containsExactly(2, 3);
      transfer.received(3, new LogMessage.Entries(4, 1, 1, List.of(batch("red"))));
      assertThat(learned).containsExactly(batch("red"));
      assertThat(ended).isOne();
    }

    @Override
    public void transferred() {
      ended++;
    }

    @Override
    public Archive.Staging stage() {
      return Archive.NONE.stage();
    }

    @Override
    public boolean install(long index, Value snapshot, @Nullable Iterator<Value> parts) {
      return false;
    }
  }

  @Nested
  class OfStateKeeper extends Learning implements StateKeeper.Owner {
    private final List<Integer> limits = new ArrayList<>();
    private LogSettings sizes = LogWorld.quiet(64, 2);
    private final Archive archive =
        new SlowArchive(bound -> bound - 1) {
          @Override
          public void gatherAtMost(int records) {
            limits.add(records);
          }
        };

    /** The leader would wait for a follower whose archive gathers as many entries as the ring. */
    @Test
    void theArchiveGathersAQuarterOfTheRingEvenAfterAResize() {
      StateKeeper keeper = new StateKeeper(this, this, archive);
      run(1, () -> keeper.decided(1, batch("red")));
      run(1, () -> keeper.decided(2, batch("green")));
      sizes = LogWorld.quiet(8, 2);
      run(1, () -> keeper.decided(3, batch("blue")));
      assertThat(limits).containsExactly(16, 2);
    }

    @Override
    public LogSettings settings() {
      return sizes;
    }

    @Override
    public Value frame() {
      return Value.EMPTY;
    }

    @Override
    public Iterator<Value> capture() {
      return List.of(Value.EMPTY).iterator();
    }

    @Override
    public void recover(long index, Value frame, Iterator<Value> state) {}
  }

  /** Replica 2 leads. */
  @Nested
  class OfRequests extends FakeReplica implements Appends.Owner, Reads.Owner {
    private final Sessions sessions = new Sessions(settings(), IllegalStateException::new);
    private final CompletableFuture<Value> answer = new CompletableFuture<>();

    @Test
    void aCommandIsForwardedOnceItsSessionIsOpen() {
      Appends appends = new Appends(this, this);
      appends.append(Command.Kind.APPLY, Value.of("red"), answer);
      Command open =
          Command.decodeAll(((LogMessage.Forward) sent.remove(0).message()).batch()).get(0);
      assertThat(sent).isEmpty();
      appends.opened(sessions.open(open.session(), appends::ended));
      assertThat(sent).containsExactly(new Sent(2, new LogMessage.Forward(batch("red"))));
    }

    @Test
    void aReadWaitsForTheIndexThatTheLeaderNames() {
      Reads reads = new Reads(this, this, new UserMachine(this, new Journal().new Recorder(1)));
      reads.read(Value.EMPTY, answer);
      long id = ((LogMessage.ReadAsk) sent.get(0).message()).id();
      decided = 2;
      reads.received(2, new LogMessage.ReadFrom(id, 3));
      assertThat(answer).isNotDone();
      decided = 3;
      reads.answer();
      assertThat(answer).isCompleted();
    }

    @Override
    public int target() {
      return 2;
    }

    @Override
    public @Nullable LeaderTerm term() {
      return null;
    }

    @Override
    public Sessions sessions() {
      return sessions;
    }

    @Override
    public boolean refuses(CompletableFuture<?> future) {
      return false;
    }

    @Override
    public void overloaded(CompletableFuture<?> result, String why) {
      throw new AssertionError(why);
    }

    @Override
    public RuntimeException closedException() {
      return new IllegalStateException("closed");
    }

    @Override
    public void resendLater() {}

    @Override
    public void sessionOpened() {}

    @Override
    public void leadsElsewhere(int from, long upTo) {}
  }
}
