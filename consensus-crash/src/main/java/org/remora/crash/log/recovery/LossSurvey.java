package org.remora.crash.log.recovery;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.client.RequestContext;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.StatusProbe;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessSet;

/**
 * Finds out how much of the log is left, for example after a majority of the memories has lost its
 * contents. It asks every replica for its last entry, and checks which memories answer. The result
 * is a {@link LossReport}. Unlike the log's ordinary status query ({@link StatusProbe}), this
 * survey needs no leader. It changes nothing at the replicas or memories. If a report is requested
 * while a survey is running, the caller gets the result of that survey.
 */
public final class LossSurvey {
  /**
   * A member counts as silent after this many times {@link LogSettings.Timing#silenceNanos}. That
   * is far longer than elsewhere, because an operator may replace a member that the report calls
   * silent.
   */
  private static final int SILENCES = 10;

  private final LogContext core;
  private final RequestContext gate;
  private final Memories memories;
  private final QuorumLossRecovery recovery;
  private final RingGap gap;
  private List<CompletableFuture<LossReport>> waiting = new ArrayList<>();

  /** The number of the round; 0 before the first one. */
  private long round;

  private long until;

  /** When the replicas that have not answered are asked again. */
  private long askAt;

  /** The last entry of each process; −1 if it has not answered in this round. */
  private long[] entries;

  private boolean[] whole;

  /** Whether each memory has answered in this round. */
  private boolean[] answers;

  /** Asks nobody before the first {@link #ask}. */
  public LossSurvey(
      LogContext core,
      RequestContext gate,
      Memories memories,
      QuorumLossRecovery recovery,
      RingGap gap) {
    this.core = core;
    this.gate = gate;
    this.memories = memories;
    this.recovery = recovery;
    this.gap = gap;
    entries = new long[core.process().processes() + 1];
    whole = new boolean[entries.length];
    answers = new boolean[core.process().memories() + 1];
  }

  /** Completes the result once all members have answered, or after a bounded time. */
  public void ask(CompletableFuture<LossReport> result) {
    if (gate.refuses(result)) {
      return;
    }
    waiting.add(result);
    if (waiting.size() == 1) {
      begin();
    }
  }

  /** Fails the pending requests. */
  public void fail(RuntimeException why) {
    List<CompletableFuture<LossReport>> waited = waiting;
    waiting = new ArrayList<>();
    waited.forEach(each -> each.completeExceptionally(why));
  }

  private void begin() {
    if (round == 0) {
      // An answer to the previous run of this process may still arrive.
      round = core.process().coin().below(1L << 61);
    }
    long number = ++round;
    askAt = core.process().clock().now();
    until = askAt + SILENCES * core.settings().timing().silenceNanos();
    Arrays.fill(entries, -1);
    Arrays.fill(answers, false);
    memories.reachable(core.configuration()).without(memories.emptied()).stream()
        .forEach(memory ->
            memories
                .connection(memory)
                .read(
                    core.layout().region,
                    core.layout().slotOf(core.process().self()),
                    (outcome, value) -> {
                      if (number == round && outcome != Outcome.UNKNOWN) {
                        answers[memory] = true;
                      }
                    }));
    askReplicas();
  }

  /** Asks repeatedly, because messages can be lost. */
  private void askReplicas() {
    long number = round;
    Clock clock = core.process().clock();
    if (clock.now() >= askAt) {
      askAt = clock.now() + core.settings().timing().silenceNanos();
      for (int replica : silentReplicas().stream().toArray()) {
        core.send(replica, new LogMessage.Survey(number));
      }
    }
    var _ =
        clock.after(
            core.settings().timing().noticeNanos(),
            () -> {
              if (number != round || waiting.isEmpty()) {
                return;
              }
              boolean all = silentReplicas().isEmpty() && silentMemories().isEmpty();
              if (all || clock.now() >= until) {
                end();
              } else {
                askReplicas();
              }
            });
  }

  /** Processes the answer of a replica. */
  public void received(int from, LogMessage.Surveyed answer) {
    if (answer.round() == round) {
      entries[from] = answer.decided();
      whole[from] = answer.whole();
    }
  }

  /** Ends the round with the answers so far. */
  private void end() {
    List<CompletableFuture<LossReport>> waited = waiting;
    waiting = new ArrayList<>();
    LossReport report = report();
    waited.forEach(each -> each.complete(report));
  }

  private ProcessSet silentReplicas() {
    return ProcessSet.of(
        core.configuration().replicas().stream()
            .filter(p -> p != core.process().self() && (p >= entries.length || entries[p] < 0))
            .toArray());
  }

  private ProcessSet silentMemories() {
    return ProcessSet.of(
        core.configuration().deciding().without(memories.emptied()).stream()
            .filter(m -> m >= answers.length || !answers[m])
            .toArray());
  }

  private LossReport report() {
    ProcessSet replicas = core.configuration().replicas();
    entries[core.process().self()] = core.decided();
    whole[core.process().self()] = recovery.isWhole();
    List<Long> found = new ArrayList<>();
    List<Integer> incomplete = new ArrayList<>();
    long newest = 0;
    for (int p = 1; p < entries.length; p++) {
      long entry = replicas.contains(p) ? entries[p] : -1;
      found.add(entry);
      newest = Math.max(newest, entry);
      if (entry >= 0 && !whole[p]) {
        incomplete.add(p);
      }
    }
    LossReport.Loss loss = LossReport.Loss.NONE;
    if (gap.follows(newest)) {
      loss = LossReport.Loss.ENTRIES;
    } else if (memories.isMajorityLost()) {
      if (!incomplete.isEmpty() || !silentReplicas().isEmpty()) {
        loss = LossReport.Loss.MEMORIES;
      }
    } else if (recovery.waitsToBegin() && newest == 0) {
      loss = LossReport.Loss.LOG;
    } else if (waitsForMemories()) {
      loss = LossReport.Loss.UNREACHABLE;
    }
    return new LossReport(
        loss,
        numbers(replicas),
        found,
        incomplete,
        numbers(memories.emptied()),
        numbers(silentMemories()));
  }

  /** Whether nothing can be decided before a silent memory answers. */
  private boolean waitsForMemories() {
    int members = core.configuration().deciding().size();
    int silent = silentMemories().size();
    return silent > 0
        && members - memories.emptied().size() - silent < core.rules().quorum(members);
  }

  private static List<Integer> numbers(ProcessSet set) {
    return set.stream().boxed().toList();
  }

  /** Makes room for the machines that were added. */
  public void grow() {
    int known = entries.length;
    entries = Arrays.copyOf(entries, core.process().processes() + 1);
    Arrays.fill(entries, known, entries.length, -1);
    whole = Arrays.copyOf(whole, core.process().processes() + 1);
    answers = Arrays.copyOf(answers, core.process().memories() + 1);
  }
}
