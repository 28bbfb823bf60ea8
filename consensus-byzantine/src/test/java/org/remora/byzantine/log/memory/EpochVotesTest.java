package org.remora.byzantine.log.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.disk.Disk;
import org.remora.memory.Archive;

/** Tests {@link EpochVotes} alone. */
class EpochVotesTest {
  private final Rig rig = new Rig();
  private long reached;

  private EpochVotes votes(int process) {
    return votes(rig.context(process));
  }

  private EpochVotes votes(Context context) {
    Disk disk = new Disk(context, rig.history, Archive.NONE, () -> {});
    return new EpochVotes(
        context, new SignedWishes(context, disk), epoch -> reached = Math.max(reached, epoch));
  }

  @Test
  void oneVoteEndsNoEpochButTwoDo() {
    votes(1).want(7);
    rig.pass(Rig.TIMEOUT);
    assertThat(reached).isZero();
    votes(2).want(5);
    rig.pass(Rig.TIMEOUT);
    assertThat(reached).isEqualTo(5);
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "2, 1"})
  void aPassiveReplicaHoldsItsVoteForOneTimeout(int timeouts, long wish) {
    Context context = rig.context(3);
    EpochVotes votes = votes(context);
    context.status().enter(1);
    votes.entered(1);
    votes.timedOut(Rig.TIMEOUT);
    rig.pass(1 + timeouts * Rig.TIMEOUT);
    assertThat(votes.own()).isEqualTo(1);
    votes.told(2, 2);
    assertThat(votes.own()).isEqualTo(wish);
    votes.timedOut(Rig.TIMEOUT);
    assertThat(votes.own()).isEqualTo(2);
  }

  @Test
  void aProcessJoinsTheVotesOfTwoOthers() {
    EpochVotes votes = votes(1);
    votes.told(2, 9);
    assertThat(votes.own()).isZero();
    votes.told(3, 4);
    assertThat(votes.own()).isEqualTo(4);
  }
}
