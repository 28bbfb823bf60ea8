package com.example.raft;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.microraft.RaftConfig;
import io.microraft.RaftNode;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;
import org.remora.testing.host.Host;
import org.remora.testing.host.HostedProgram;

/** Each node submits a command every second. After the faults, all must apply a last one. */
final class Cluster extends HostedProgram {
  private static final long UNSTABLE_NANOS = SECONDS.toNanos(30);
  private static final Worlds WORLDS =
      Worlds.of(3, 0)
          .adversarial(20)
          .unstable(UNSTABLE_NANOS)
          .restarts(n -> n, 2)
          .restartsWithoutOverlap()
          .troubledLinksAtAnyTime()
          .lostMessages()
          .repeatedMessages();

  private final RaftConfig config;
  private int submitted;

  private Cluster(int commitsPerSnapshot) {
    config =
        RaftConfig.newBuilder()
            .setLeaderHeartbeatPeriodSecs(1)
            .setLeaderHeartbeatTimeoutSecs(3)
            .setCommitCountToTakeSnapshot(commitsPerSnapshot)
            .build();
  }

  static Trial trial(int commitsPerSnapshot) {
    return Trial.of(() -> new Cluster(commitsPerSnapshot))
        .worlds(WORLDS)
        .nanosMax(SECONDS.toNanos(300))
        .shrinkRunsMax(300)
        .require(Requirement.agreement(), Requirement.termination());
  }

  @Override
  protected void start(Host host) {
    History history = new History(host.participant());
    var builder = RaftNode.newBuilder().setGroupId("g").setConfig(config).setStateMachine(history);
    RaftNode node = new Adapter(host).start(builder);
    Runnable client =
        () -> {
          // Only a leader accepts the command, so a failed future is no error here.
          if (host.nanoTime() < UNSTABLE_NANOS) {
            node.replicate("command " + ++submitted);
          } else if (!history.isComplete()) {
            node.replicate(History.LAST);
          }
        };
    host.executor().scheduleWithFixedDelay(client, 1, 1, SECONDS);
  }
}
