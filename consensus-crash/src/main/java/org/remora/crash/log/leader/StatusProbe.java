package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.context.AdaptiveTimeout;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;

/**
 * Finds out which memories and replicas are alive and up to date, when a caller asks the leader for
 * the log's status. The leader queries every memory and replica each time, because a memory may
 * have crashed since it acknowledged the last entry. Only one round of questions runs at a time,
 * which bounds the cost. A caller that arrives during a round waits for the next one.
 *
 * <p>Each round has a number, so late answers to an earlier round are recognised.
 */
public final class StatusProbe {

  private final LogContext core;
  private final Leadership leadership;
  private final Function<StatusProbe, ReplicaStatus> report;
  private final Memories memories;

  /** The requests that wait for the next round, and for the one under way. */
  private List<Consumer<ReplicaStatus>> next = new ArrayList<>();

  private List<Consumer<ReplicaStatus>> now = new ArrayList<>();
  private @Nullable LeaderTerm term;

  /** The number of the round; 0 before the first one. */
  private long round;

  private long until;

  /** How long a round may take. It follows the round trips to the members. */
  private final AdaptiveTimeout timeout;

  /** Whether each process owes an answer in this round. */
  private boolean[] asked;

  /** Whether a late answer has lengthened the timeout since this round began. */
  private boolean wasLate;

  /** The last entry that was decided when the round began. */
  private long goal;

  private boolean[] answers;

  /** The last entry that each process has reported in this round; −1 if it has not answered. */
  private long[] applied;

  /** A probe whose answers {@code report} turns into a status at the end of each round. */
  public StatusProbe(
      LogContext core,
      Leadership leadership,
      Function<StatusProbe, ReplicaStatus> report,
      Memories memories) {
    this.core = core;
    this.leadership = leadership;
    this.report = report;
    this.memories = memories;
    timeout = new AdaptiveTimeout(core, 1, QuorumMonitor.LOOKS);
    asked = new boolean[core.process().processes() + 1];
    answers = new boolean[core.process().memories() + 1];
    applied = new long[core.process().processes() + 1];
  }

  /** Passes on the status once all members have everything, or after a bounded time. */
  public void ask(Consumer<ReplicaStatus> then) {
    next.add(then);
    if (now.isEmpty()) {
      begin();
    }
  }

  private void begin() {
    now = next;
    next = new ArrayList<>();
    term = leadership.term();
    if (!isLeading()) {
      end();
      return;
    }
    if (round == 0) {
      // An answer to the previous run of this process may still arrive.
      round = core.process().coin().below(1L << 61);
    }
    long number = ++round;
    goal = core.decided();
    until = core.process().clock().now() + timeout.nanos();
    wasLate = false;
    Arrays.fill(asked, false);
    Arrays.fill(answers, !core.rules().asksMemories());
    Arrays.fill(applied, -1);
    applied[core.process().self()] = goal;
    for (int memory : core.configuration().memories().stream().toArray()) {
      if (memory >= answers.length) {
        continue; // this process does not know how to reach it
      }
      memories
          .connection(memory)
          .read(
              core.layout().region,
              core.layout().slotOf(core.process().self()),
              (outcome, value) -> {
                if (outcome == Outcome.ACK && isInTime(number)) {
                  answers[memory] = true;
                  look();
                }
              });
    }
    askReplicas();
  }

  /** Asks repeatedly, because a replica may be only a moment behind. */
  private void askReplicas() {
    long number = round;
    for (int replica : core.configuration().replicas().stream().toArray()) {
      if (applied[replica] < goal && !asked[replica]) {
        asked[replica] = true;
        core.send(replica, new LogMessage.ProgressAsk(number));
      }
    }
    Clock clock = core.process().clock();
    var _ =
        clock.after(
            core.settings().timing().noticeNanos(),
            () -> {
              if (number != round || now.isEmpty()) {
                return;
              }
              look();
              if (number == round && !now.isEmpty()) {
                if (clock.now() < until) {
                  askReplicas();
                } else {
                  end();
                }
              }
            });
  }

  /** Processes the answer of a replica. */
  public void received(int from, LogMessage.Progress answer) {
    if (isInTime(answer.round())) {
      asked[from] = false;
      applied[from] = answer.decided();
      look();
    }
  }

  /** Whether an answer belongs to the running round. If not, the next round waits longer. */
  private boolean isInTime(long number) {
    boolean inTime = number == round && !now.isEmpty();
    if (!inTime && !wasLate) {
      wasLate = true;
      timeout.measured(Long.MAX_VALUE);
    }
    return inTime;
  }

  private void look() {
    if (!now.isEmpty() && isWhole()) {
      end();
    }
  }

  /** Ends the round with the answers so far. */
  public void end() {
    List<Consumer<ReplicaStatus>> waited = now;
    now = new ArrayList<>();
    ReplicaStatus status = report.apply(this);
    waited.forEach(each -> each.accept(status));
    if (!next.isEmpty() && now.isEmpty()) {
      begin();
    }
  }

  /** Whether this replica has led since the round began, so that the answers mean something. */
  public boolean isLeading() {
    LeaderTerm current = term;
    return current != null && current.isLeading();
  }

  /** Whether a memory has answered in this round. */
  public boolean answers(int memory) {
    return answers[memory];
  }

  /** The last entry that a process has reported in this round; −1 if it has not answered. */
  public long applied(int process) {
    return applied[process];
  }

  /** Whether all members have all that was decided when the round began. */
  public boolean isWhole() {
    LeaderTerm current = term;
    Configuration members = core.configuration();
    return current != null
        && current.isLeading()
        && members.deciding().equals(members.memories())
        && members.memories().stream()
            .allMatch(m -> m < answers.length && answers[m] && current.acknowledgedAt(m) >= goal)
        && members.replicas().stream().allMatch(p -> applied[p] >= goal);
  }

  /** Makes room for the machines that were added. */
  public void grow() {
    asked = Arrays.copyOf(asked, core.process().processes() + 1);
    int known = applied.length;
    applied = Arrays.copyOf(applied, core.process().processes() + 1);
    Arrays.fill(applied, known, applied.length, -1);
    answers = Arrays.copyOf(answers, core.process().memories() + 1);
  }
}
