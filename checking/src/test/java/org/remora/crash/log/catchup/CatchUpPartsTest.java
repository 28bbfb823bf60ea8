package org.remora.crash.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.LearningReplica;
import org.remora.crash.log.LogWorld;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.StatefulReplica;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.log.internal.FetchingMachine;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Tests the follower and the transfer without a whole replica. Each nested class stands in for the
 * owner of a part.
 */
class CatchUpPartsTest {
  @Nested
  class OfFollower extends LearningReplica implements Follower.Owner {
    private final CommitTracker commits = new CommitTracker(rules());
    private final Follower follower = new Follower(this, this, memories, commits);
    private boolean hasSource;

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
    void aReadThatEndsDuringATransferAppliesNothing() {
      store(1, 1, 4, 0, "red");
      commits.add(4, 1);
      run(
          50,
          () -> {
            follower.start();
            hasSource = true;
          });
      assertThat(learned).isEmpty();
      run(50, () -> hasSource = false);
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

    @Override
    public boolean isIdle() {
      return false;
    }

    @Override
    public boolean hasSource() {
      return hasSource;
    }
  }

  @Nested
  class OfTransfer extends LearningReplica implements Transfer.Owner {
    private final Transfer transfer = new Transfer(this, this, new CommitTracker(rules()));
    private int ended;
    int installs;

    @Test
    void theNextReplicaIsAskedIfTheFirstIsSilent() {
      run(1 + settings().timing().silenceNanos() / LogWorld.DELAY, () -> transfer.begin(2, 0));
      assertThat(sent).extracting(Sent::to).containsExactly(2, 3);
      transfer.received(3, new LogMessage.Entries(4, 1, 1, List.of(batch("red"))));
      assertThat(learned).containsExactly(batch("red"));
      assertThat(ended).isOne();
    }

    @Test
    void anInquiryIsNeededOnlyWhileTheMemoriesBringNothing() {
      run(
          1,
          () -> {
            transfer.begin(2, 0);
            transfer.countAttempt();
          });
      assertThat(transfer.isNeeded()).isFalse();
      run(settings().timing().silenceNanos() / LogWorld.DELAY, () -> {});
      assertThat(transfer.isNeeded()).isTrue();
      run(1, () -> decide(1, batch("red")));
      assertThat(transfer.isActive()).isTrue();
      assertThat(transfer.isNeeded()).isFalse();
      run(1, () -> transfer.received(3, new LogMessage.Offer(9, 5)));
      assertThat(transfer.isNeeded()).isTrue();
    }

    @Test
    void aChunkForAnEarlierRunBindsToNoTransfer() {
      run(1, () -> transfer.begin(2, 0));
      transfer.received(2, new LogMessage.SnapshotChunk(4, 9, -7, 512, false, Value.of("late")));
      run(1, () -> transfer.received(2, new LogMessage.Offer(9, 5)));
      assertThat(sent).last().isEqualTo(new Sent(2, new LogMessage.FetchSnapshot(1, false)));
    }

    @Test
    void onlyTheSourceOfASnapshotMaySendEntriesInstead() {
      run(1, () -> transfer.begin(2, 0));
      run(1, () -> transfer.received(2, new LogMessage.Offer(9, 5)));
      var entries = new LogMessage.Entries(4, 9, 1, List.of(batch("red")));
      run(1, () -> transfer.received(3, entries));
      assertThat(learned).isEmpty();
      run(1, () -> transfer.received(2, entries));
      assertThat(learned).containsExactly(batch("red"));
    }

    @Test
    void aRefusedSnapshotOfOneChunkIsTriedAgain() {
      Value frame = new ValueWriter().putValue(Value.of("frame")).toValue();
      var whole = new LogMessage.SnapshotChunk(4, 9, -7, 0, true, frame);
      run(1, () -> transfer.received(2, whole));
      run(1, () -> transfer.received(2, whole));
      assertThat(installs).isEqualTo(2);
    }

    @Override
    public int leader() {
      return 0;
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
    public boolean install(int from, long index, Value snapshot, Iterator<Value> parts) {
      installs++;
      return false;
    }
  }

  @Nested
  class OfTransferSource extends StatefulReplica implements StateMachine, FetchingMachine {
    private boolean lacksData = true;

    @Test
    void aStateIsOfferedOnlyWithItsSkippedData() {
      ReplicatedState own =
          new ReplicatedState(this, this, this, settings(), configuration(), Archive.NONE);
      assertThat(own.install(2, 9, own.decode(own.frame()), own.capture())).isTrue();
      TransferSource source = new TransferSource(this, own, null);
      LogMessage.Fetch inquiry = new LogMessage.Inquiry(1);
      sent.clear();

      source.received(2, inquiry);
      lacksData = false;
      source.received(2, inquiry);

      assertThat(sent)
          .map(Sent::message)
          .hasExactlyElementsOfTypes(LogMessage.Refused.class, LogMessage.Offer.class);
    }

    @Override
    public void expectSkip() {}

    @Override
    public boolean lacksSkippedData() {
      return lacksData;
    }

    @Override
    public Value apply(long index, Value command) {
      return Value.EMPTY;
    }

    @Override
    public Value query(Value question) {
      return Value.EMPTY;
    }

    @Override
    public Value snapshot() {
      return Value.EMPTY;
    }

    @Override
    public void restore(Value snapshot) {}
  }
}
