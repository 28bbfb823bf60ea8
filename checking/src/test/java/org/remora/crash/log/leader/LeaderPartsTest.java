package org.remora.crash.log.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.FakeReplica;
import org.remora.crash.log.LearningReplica;
import org.remora.crash.log.LogWorld;
import org.remora.crash.log.StatefulReplica;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.EntryCache;
import org.remora.crash.log.state.LogRegion;
import org.remora.crash.log.state.Sessions;
import org.remora.memory.Value;

/**
 * Tests the parts of a leader without a whole replica. Each nested class stands in for the owner of
 * a part.
 */
class LeaderPartsTest {
  @Nested
  class OfFollowerProgress extends FakeReplica implements FollowerProgress.Owner {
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

  /** A term writes through its replicators, and {@link QuorumMonitor} observes them. */
  @Nested
  class OfTerm extends LearningReplica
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
      return new Sessions(settings());
    }

    @Override
    public void leads(LeaderTerm current) {}

    @Override
    public void rest(long nanos) {}

    @Override
    public void hurry() {}

    @Override
    public void checked() {}

    @Override
    public boolean mayBegin() {
      return true;
    }

    @Override
    public long nameToGive(List<Long> incarnations) {
      return 0;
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
  class OfCommandQueue extends FakeReplica {
    private final CommandQueue queue =
        new CommandQueue(this, new CommitNotifier(this, new EntryCache(settings()), layout()));

    @Test
    void aBatchEndsWhenItsEntryIsFull() {
      Command small = new Command(Command.Kind.APPLY, 1, 1, 1, Value.EMPTY);
      Command change = new Command(Command.Kind.CONFIGURE, 1, 2, 1, Value.EMPTY);
      List.of(small, small, small, change).forEach(command -> queue.add(command, 1));

      assertThat(queue.removeBatch()).containsExactly(small, small);
      assertThat(queue.first().isAlone()).isFalse();
      assertThat(queue.removeFirst()).isEqualTo(small);
      assertThat(queue.first().isAlone()).isTrue();
      assertThat(queue.bytes()).isEqualTo(change.bytes());
    }
  }

  /** Ω names this process. */
  @Nested
  class OfLeadership extends StatefulReplica implements Leadership.Owner {
    private final Leadership leadership =
        new Leadership(
            this, this, ScriptedOmega.start(process(), 1, List.of()), state, new Memories(this));
    private boolean fetches;
    private boolean follows = true;

    @Test
    void noTermBeginsWhileEntriesAreFetched() {
      fetches = true;
      run(20, leadership::advance);
      assertThat(leadership.hasTerm()).isFalse();

      fetches = false;
      run(20, leadership::advance);
      assertThat(leadership.leader()).isEqualTo(1);
      assertThat(follows).isFalse();
    }

    @Test
    void theNoticeOfARivalEndsTheTermAndTheNextOneOutbidsIt() {
      run(20, leadership::advance);
      leadership.received(2, new LogMessage.Notice(50, 0, false));
      assertThat(leadership.leader()).isEqualTo(2);
      assertThat(follows).isTrue();

      run(200, () -> {});
      assertThat(leadership.leader()).isEqualTo(1);
      assertThat(leadership.leaderProposal()).isGreaterThan(50);
    }

    @Override
    public boolean isFetching() {
      return fetches;
    }

    @Override
    public void follow() {
      follows = true;
    }

    @Override
    public void stopFollowing() {
      follows = false;
    }

    @Override
    public boolean isAdmitted() {
      return true;
    }

    @Override
    public boolean isRecoveryWaiting() {
      return false;
    }

    @Override
    public boolean mayBegin() {
      return true;
    }

    @Override
    public long nameToGive(List<Long> incarnations) {
      return 0;
    }

    @Override
    public boolean waitsToBegin() {
      return false;
    }

    @Override
    public boolean mayFound(long proposal) {
      return false;
    }

    @Override
    public void behind() {}

    @Override
    public void continueChanges() {}

    @Override
    public void termEnded() {}

    @Override
    public void pushAll() {}
  }
}
