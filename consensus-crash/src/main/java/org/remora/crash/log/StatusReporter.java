package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.catchup.CatchUp;
import org.remora.crash.log.client.HealthCheck;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.leader.QuorumMonitor;
import org.remora.crash.log.leader.StatusProbe;
import org.remora.crash.log.recovery.QuorumLossRecovery;
import org.remora.crash.log.recovery.RingGap;
import org.remora.crash.log.state.HistoryComparison;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.log.LogStatus;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;

/** Assembles the status of a replica from its parts. It sends nothing, and keeps no state. */
final class StatusReporter {
  private final LogContext core;
  private final ReplicatedState state;
  private final HistoryComparison comparison;
  private final Memories memories;
  private final Leadership leadership;
  private final CatchUp catchUp;
  private final RingGap gap;
  private final QuorumLossRecovery recovery;

  StatusReporter(
      LogContext core,
      ReplicatedState state,
      HistoryComparison comparison,
      Memories memories,
      Leadership leadership,
      CatchUp catchUp,
      RingGap gap,
      QuorumLossRecovery recovery) {
    this.core = core;
    this.state = state;
    this.comparison = comparison;
    this.memories = memories;
    this.leadership = leadership;
    this.catchUp = catchUp;
    this.gap = gap;
    this.recovery = recovery;
  }

  /** The summary of a status, with the reason if lost entries or a recovery hold up the log. */
  LogStatus summary(ReplicaStatus status) {
    LogStatus known = status.summary();
    if (!core.isClosed() && !known.health().serves() && gap.follows(core.decided())) {
      return HealthCheck.with(
          known,
          known.health(),
          known.detail()
              + "; the memories have overwritten the entries after "
              + core.decided()
              + ". Start the members that have them. If none has, run: remora client accept-loss");
    }
    String refusal = known.health() == LogStatus.Health.NO_LEADER ? recovery.refusal() : "";
    return refusal.isEmpty() ? known : HealthCheck.with(known, known.health(), "it " + refusal);
  }

  /**
   * The current status.
   *
   * @param asked has the answers of the other members; null if they were not asked
   * @param awaited as of {@link Admission#awaited}
   * @param ended the reason why the replica has stopped; empty while it runs
   */
  ReplicaStatus status(@Nullable StatusProbe asked, ProcessSet awaited, String ended) {
    ProcessContext process = core.process();
    StatusProbe answered = asked != null && asked.isLeading() ? asked : null;
    LeaderTerm current = leadership.term();
    QuorumMonitor monitor = leadership.monitor();
    List<Long> acknowledged = new ArrayList<>();
    for (int m = 1; m <= process.memories(); m++) {
      boolean silent = answered != null && !answered.answers(m);
      acknowledged.add(current == null || silent ? -1 : current.acknowledgedAt(m));
    }
    List<Long> applied = new ArrayList<>();
    for (int p = 1; p <= process.processes(); p++) {
      long said = answered == null ? -1 : answered.applied(p);
      applied.add(
          p == process.self() ? core.decided() : said >= 0 ? said : leadership.progress().of(p));
    }
    return new ReplicaStatus(
        process.self(),
        leadership.isLeading(),
        leadership.leader(),
        leadership.leaderProposal(),
        core.decided(),
        Math.max(core.decided(), catchUp.highestClaimed()),
        catchUp.isBehind(),
        core.isDisputed()
            || monitor.isCutOff()
            || catchUp.isCutOff()
            || memories.isMajorityLost()
            || !awaited.isEmpty(),
        awaited.isEmpty() ? monitor.silent() : awaited.stream().boxed().toList(),
        state.sessions().size(),
        core.configuration(),
        applied,
        acknowledged,
        ended,
        answered != null && answered.isWhole(),
        memories.emptiedBefore().stream().boxed().toList(),
        state.identity().name(),
        comparison.agreedUpTo());
  }
}
