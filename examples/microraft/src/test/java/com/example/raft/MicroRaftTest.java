package com.example.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.microraft.RaftConfig;
import org.junit.jupiter.api.Test;
import org.remora.testing.Counterexample;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;

class MicroRaftTest {
  /** No run is long enough for a snapshot at the default interval. */
  private static final Trial WITHOUT_SNAPSHOTS =
      Cluster.trial(RaftConfig.DEFAULT_COMMIT_COUNT_TO_TAKE_SNAPSHOT);

  @Test
  void survivesRestartsAndAnUnreliableNetwork() {
    Trials.of(1, 1000).check(WITHOUT_SNAPSHOTS);
  }

  @Test
  void aFollowerNeverCatchesUpAfterItsSnapshot() {
    Trial trial = Cluster.trial(2);
    Counterexample found = trial.hunt(1, 1000).orElseThrow();
    assertEquals("termination", found.requirement(), found.report());
    assertFalse(trial.run(found.plan()).decisions().isEmpty(), "the others go on");
    WITHOUT_SNAPSHOTS.check(found.plan());
  }

  @Test
  void aMajorityNeverReplacesItsCrashedLeader() {
    Trial trial = WITHOUT_SNAPSHOTS.worlds(WITHOUT_SNAPSHOTS.worlds().crashes(Worlds.minority()));
    Counterexample found = trial.hunt(1, 1000).orElseThrow();
    assertEquals("termination", found.requirement(), found.report());
    assertTrue(trial.run(found.plan()).decisions().isEmpty(), "nobody goes on");
  }
}
